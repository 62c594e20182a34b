// Deletes expired delegation tokens. Runs while this node is the active controller. Logins check a token's expiry themselves.
import { type Clock, expiryNowMs, type Logger, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { type Controller, removeExpiredTokens } from "@blumfeld/core/controller";
import type { BrokerSettings } from "@blumfeld/core/model/settings";

export class ExpiredTokens {
  private timer: TimerHandle | null = null;

  constructor(options: {
    readonly controller: Controller;
    readonly settings: BrokerSettings;
    readonly clock: Clock;
    readonly timers: Timers;
    readonly logger: Logger;
  }) {
    const { clock, controller, logger, settings, timers } = options;
    const checkMs = settings.get("delegation.token.expiry.check.interval.ms");
    const sweep = (): void => {
      this.timer = timers.after(checkMs, () => {
        sweep();
        controller
          .execute((context) => removeExpiredTokens({ ...context, nowMs: expiryNowMs(clock) }))
          .catch((error: unknown) => {
            if (controller.isActive) logger.warn({ error: String(error) }, "cannot remove expired delegation tokens");
          });
      });
    };
    controller.observe({
      onActive: () => {
        this.stop();
        if (settings.get("delegation.token.secret.key") !== null) sweep();
      },
      onStandby: () => this.stop(),
    });
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
  }
}
