// Prepares the error of a failed run for being kept in its job's status.
import { SqlError } from "../errors.ts";

/** Returns the error that a failed run is remembered by. */
export function keptError(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  // Until its stack has been read, an error holds the objects of its stack frames, and so the whole state of the run.
  void error.stack;
  if (!(error instanceof RangeError) || !/^(Map|Set) maximum size exceeded/.test(error.message)) return error;
  return new SqlError(
    "plan",
    "A step of the query has more than 16,777,216 keys in memory, which is the most that Node.js allows. Let it forget old ones with 'table.exec.state.ttl' = '1 d'.",
  );
}
