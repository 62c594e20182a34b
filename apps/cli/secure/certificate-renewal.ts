// Renews the certificate of `blum start --secure` while it runs. The broker and the services follow the file.
import { type Clock, housekeepingMs, type Logger, sleep, type Timers } from "@blumfeld/core/base";
import { isRenewalDue } from "./certificates.ts";

/** Timers stand still while a machine sleeps, so the date is compared often instead of waiting for it once. */
const checkMs = 5000;
const retryMs = 600_000;

export interface RenewalParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Calls `issue` whenever the certificate needs a successor, until the signal aborts. */
export async function keepRenewed(
  issue: (nowMs: number) => Promise<void>,
  firstIssuedMs: number,
  { clock, logger, signal, timers }: RenewalParts,
): Promise<void> {
  let issuedMs = firstIssuedMs;
  while (!signal.aborted) {
    const nowMs = clock.wallMs();
    let pauseMs = checkMs;
    if (isRenewalDue(issuedMs, nowMs)) {
      try {
        await issue(nowMs);
        issuedMs = nowMs;
        logger.info({}, "the certificate of --secure is renewed");
      } catch (error) {
        pauseMs = retryMs;
        logger.error({ err: error }, `the certificate of --secure cannot be renewed; next attempt in ${retryMs} ms`);
      }
    }
    await sleep(timers, housekeepingMs(timers, pauseMs), signal);
  }
}
