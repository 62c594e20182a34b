/** An operator cannot process a row, such as one without an event time. The job has to stop, because its results would be wrong from here on. */
export class RowError extends Error {
  override readonly name = "RowError";
}
