// The error for a value that does not fit its column, with the place of the value in the row.
import { type SqlType, typeText } from "./types.ts";

const shownLengthMax = 60;

export class TypeMismatch extends Error {
  /** Logs and the headers of dead letters can show this name, so it does not follow that of the class. */
  override readonly name = "Misfit";
  /** Such as `ADDRESS->ZIP`. Empty until the reader of a row has added the column. */
  readonly path: string;
  readonly reason: string;

  constructor(reason: string, path = "") {
    super(path === "" ? reason : `column ${path}: ${reason}`);
    this.path = path;
    this.reason = reason;
  }
}

/** Throws for a value, which is given as it was written, that is not of this type. */
export function throwMismatch(written: string, type: SqlType, why = ""): never {
  const shown = written.length > shownLengthMax ? `${written.slice(0, shownLengthMax)}…` : written;
  throw new TypeMismatch(`${shown} cannot be read as ${typeText(type)}${why === "" ? "" : `, because ${why}`}`);
}

/** Adds a column's or a field's name to the path of a TypeMismatch. Returns other errors as they are. */
export function withFieldPath(name: string, error: unknown): unknown {
  if (!(error instanceof TypeMismatch)) return error;
  const placed = new TypeMismatch(error.reason, error.path === "" ? name : `${name}->${error.path}`);
  if (falsified.has(error)) falsified.add(placed);
  return placed;
}

/** The errors for records that ksqlDB would keep, with a changed value. */
const falsified = new WeakSet<object>();

/** Calls `refuse`, and notes about its error that ksqlDB does not refuse this record. */
export function unlikeKsqldb<Result>(refuse: () => Result): Result {
  try {
    return refuse();
  } catch (error) {
    falsified.add(error as Error);
    throw error;
  }
}

export const isKeptByKsqldb = (error: unknown): boolean =>
  error instanceof Error && (falsified.has(error) || isKeptByKsqldb(error.cause));
