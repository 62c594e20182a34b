// Makes every periodic check run about once a second, in this process and in those that it starts.

export const eagerEnvironment = { BLUMFELD_HOUSEKEEPING_MS: "1000" } as const;

/** Returns a function that undoes it. A pace that is set already stays, and an empty one means the usual intervals. */
export function hastenHousekeeping(): () => void {
  if (process.env.BLUMFELD_HOUSEKEEPING_MS !== undefined) return () => {};
  Object.assign(process.env, eagerEnvironment);
  return () => {
    delete process.env.BLUMFELD_HOUSEKEEPING_MS;
  };
}

/**
 * For a broker whose test writes records with fixed times in the past, which retention would delete within a second.
 * `log.retention.ms` would not do, because the changelogs of windows have a retention of their own.
 */
export const keepsOldRecords = { "log.retention.check.interval.ms": 3_600_000 } as const;
