// Lets a source ask its system regularly where its input ends.
import type { Logger } from "@blumfeld/core/base";
import { keepMarking } from "@blumfeld/core/freshness";
import { systemClock, systemTimers } from "@blumfeld/host/process";

/** Returns the function that ends it. A failure does not end the reading: the connector only stops being current. */
export function startMarking(logger: Logger, takeMark: (signal: AbortSignal) => Promise<void>): () => void {
  const stop = new AbortController();
  void keepMarking(
    { clock: systemClock, timers: systemTimers, signal: stop.signal },
    () => takeMark(stop.signal),
    (error) => logger.warn({ err: error }, "the connector cannot look up the end of its input"),
  );
  return () => stop.abort();
}
