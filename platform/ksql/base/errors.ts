// How a statement is refused. The class is SQL's: the stage "parse" is a syntax error, every other stage a refusal.
import { type Place, SqlError } from "@blumfeld/sql/reading";

export { type Place, SqlError };

/** The error for a statement that is not allowed. `at` is the part of the script that is wrong, if it is known. */
export const refusal = (message: string, at: Place | null = null): SqlError => new SqlError("validate", message, at);

/** An error's message for the user: its line and column, its own message, and those of its causes. */
export function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const at = error instanceof SqlError && error.at !== null ? `line ${error.at.line}:${error.at.column}: ` : "";
  const cause = error.cause === undefined ? "" : errorText(error.cause);
  // A cause whose text is in the message already is not repeated.
  return `${at}${error.message}${error.message.includes(cause) ? "" : `: ${cause}`}`;
}
