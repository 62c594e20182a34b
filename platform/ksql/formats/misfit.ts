// The error for a value that does not fit its column, with the place of the value in the row.
import { type SqlType, typeText } from "../base/types.ts";

const shownLengthMax = 60;

export class Misfit extends Error {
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
export function misfit(written: string, type: SqlType, why = ""): never {
  const shown = written.length > shownLengthMax ? `${written.slice(0, shownLengthMax)}…` : written;
  throw new Misfit(`${shown} cannot be read as ${typeText(type)}${why === "" ? "" : `, because ${why}`}`);
}

/** Adds a column's or a field's name to the path of a Misfit. Returns other errors as they are. */
export const within = (name: string, error: unknown): unknown =>
  error instanceof Misfit ? new Misfit(error.reason, error.path === "" ? name : `${name}->${error.path}`) : error;
