// Explains why a job of `blum sql` has failed. Mostly the cause is outside the program: a lost connection, a refused login, a record that cannot be read.
import { SqlError } from "@blumfeld/sql/syntax";
import { CliFailure, printFailure } from "@blumfeld/terminal/failure";
import { plainText } from "@blumfeld/terminal/plain-text";

/** The errors that JavaScript and assertions throw for mistakes in code. */
const bugNames = new Set(["TypeError", "ReferenceError", "AssertionError"]);

/**
 * Turns the error of a failed job into one sentence. Connectors and their drivers have error classes of their own, so any error counts as expected, unless it
 * is of a class that stands for a bug. Such an error is returned unchanged, and keeps its stack trace.
 */
export function jobFailure(error: Error): Error {
  // An error with a place in the statement is shown with that line, by `statementFailure`.
  if (error instanceof SqlError && error.at !== null) return error;
  // `fetch` reports a failed connection as a TypeError, with the network's error as its cause.
  if (bugNames.has(error.name) && error.cause instanceof Error)
    return new CliFailure(`${error.message}: ${error.cause.message}`);
  if (bugNames.has(error.name)) return error;
  // A message may quote the value of a record.
  const message = plainText(error.message, { lines: true });
  // Kafka's errors and those of the operating system have their sentences already, some with a next step.
  return printFailure(error).message === message ? error : new CliFailure(message);
}
