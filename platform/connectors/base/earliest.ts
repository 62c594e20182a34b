// Joins the times up to which the parts of a source, such as its tables, are complete.

/** Null if a part has no time yet, or if there is no part. */
export function earliestMs(timesMs: readonly (number | null)[]): number | null {
  if (timesMs.length === 0) return null;
  return timesMs.reduce((one, other) => (one === null || other === null ? null : Math.min(one, other)));
}
