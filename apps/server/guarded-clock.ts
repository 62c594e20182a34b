// Gives a node a clock whose leaps are logged, shown in a metric, and kept from retention and expiry for a while.
import {
  type Clock,
  ExpiryClock,
  housekeepingMs,
  type Logger,
  type Meter,
  type TimerHandle,
  type Timers,
} from "@blumfeld/core/base";

const checkMs = 5000;

export interface GuardedClockParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

export function guardedClock(
  { clock, logger, meter, timers }: GuardedClockParts,
  delayMs: number,
): Clock & { close(): void } {
  const expiry = new ExpiryClock(clock, logger, delayMs);
  meter.gauge(
    "blumfeld_clock_leap_seconds",
    "The size of the wall clock's recent leaps, which retention and expiry still ignore.",
    () => expiry.behindMs / 1000,
  );
  let timer: TimerHandle;
  // Checks of retention are minutes apart, and the warning must not wait for one.
  const check = (): void => {
    expiry.nowMs();
    timer = timers.after(housekeepingMs(timers, checkMs), check);
  };
  check();
  return { ...clock, expiryMs: () => expiry.nowMs(), close: () => timer.cancel() };
}
