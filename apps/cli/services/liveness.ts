// Notices that a service's process hangs. It counts probes and not time, so a machine that sleeps restarts nothing.
import { assert, type Clock, type Logger, sleep, type Timers } from "@blumfeld/core/base";
import { callHttp, HttpClient, HttpFailure } from "@blumfeld/host/http";
import { tlsForClient } from "@blumfeld/host/security";

const pauseMs = 5000;
const probeMsMax = 10_000;
/** If this process is itself late by more than this, the machine is busy, and a timeout proves nothing. */
const lateMsMax = 1000;
const warningMissCount = 2;
const missCountMax = 7;

export interface LivenessParts {
  readonly title: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Resolves with false if the service has not reacted in time. */
export type Probe = (timeoutMs: number) => Promise<boolean>;

/** Probes until the signal aborts, or until the service hangs and `kill` is called. */
export async function watchLiveness(probe: Probe, kill: () => void, parts: LivenessParts): Promise<void> {
  const { clock, logger, signal, timers, title } = parts;
  let missCount = 0;
  while (missCount < missCountMax) {
    const startMs = clock.monotonicMs();
    await sleep(timers, pauseMs, signal);
    const isLive = signal.aborted || (await probe(probeMsMax));
    if (signal.aborted) return;
    if (isLive) {
      if (missCount >= warningMissCount) logger.info({}, `${title} responds again`);
      missCount = 0;
    } else if (clock.monotonicMs() - startMs <= pauseMs + probeMsMax + lateMsMax) {
      missCount++;
      if (missCount === warningMissCount)
        logger.warn({}, `${title} does not respond to GET /live, and is restarted if that lasts`);
    }
  }
  logger.error(
    {},
    `${title} hangs and is killed: ${missCount} requests for /live in a row timed out after ${probeMsMax} ms`,
  );
  kill();
}

/** `url` is the service's address. The MQTT gateway serves HTTP at its `mqtt://` address too. */
export function liveProbe(
  url: string,
  { clock, logger, signal }: Pick<LivenessParts, "clock" | "logger" | "signal">,
): Probe {
  // The request has no credentials and the response is not used, so it does not matter who signed the certificate.
  const tls = tlsForClient({ checkCertificate: false }, { clock, logger, what: "the liveness probe" });
  assert(typeof tls === "function", "TLS options without files are valid");
  const { fetch } = new HttpClient({ tls });
  const headers = { connection: "close" };
  return async (timeoutMs) => {
    try {
      await callHttp(`${url.replace(/^mqtt/, "http")}/live`, { fetch, headers, signal, timeoutMs });
      return true;
    } catch (error) {
      // A service that rejects the connection, for lack of a client certificate or of room, is running.
      return !(error instanceof HttpFailure && error.kind === "timeout");
    }
  };
}
