// Limits the bytes per second to and from remote storage (remote.log.manager.copy.max.bytes.per.second and remote.log.manager.fetch.max.bytes.per.second): each
// transfer first waits until the limit allows it.
import { type Clock, sleep, type Timers } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { ReplicationThrottle } from "@blumfeld/core/replication";

/** While a transfer waits because of the rate limit, it checks this often whether it may begin. */
const paceRetryMs = 50;

export interface PaceParts {
  readonly settings: BrokerSettings;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Resolves when `bytes` more may be transferred, and counts them. Rejects with the reason of `signal` if that aborts. */
export function remotePace(
  way: "copy" | "fetch",
  { clock, settings, timers }: PaceParts,
): (bytes: number, signal: AbortSignal) => Promise<void> {
  const [sampleCount, sampleSeconds] =
    way === "copy"
      ? [
          settings.get("remote.log.manager.copy.quota.window.num"),
          settings.get("remote.log.manager.copy.quota.window.size.seconds"),
        ]
      : [
          settings.get("remote.log.manager.fetch.quota.window.num"),
          settings.get("remote.log.manager.fetch.quota.window.size.seconds"),
        ];
  const rate = new ReplicationThrottle(sampleCount, sampleSeconds * 1_000);
  return async (bytes, signal) => {
    for (;;) {
      signal.throwIfAborted();
      const bound =
        way === "copy"
          ? settings.get("remote.log.manager.copy.max.bytes.per.second")
          : settings.get("remote.log.manager.fetch.max.bytes.per.second");
      rate.bytesPerSecondMax = bound >= Number.MAX_SAFE_INTEGER ? Number.POSITIVE_INFINITY : bound;
      if (!rate.isExceeded(clock.monotonicMs())) break;
      await sleep(timers, paceRetryMs);
    }
    rate.record(bytes, clock.monotonicMs());
  };
}
