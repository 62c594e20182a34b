// Explains an error in an SQL statement: shows the line, marks the place in it, and says what would be right.
import { SqlError } from "@blumfeld/sql/syntax";
import { CliFailure } from "../base/failure.ts";
import { plainText } from "../base/plain-text.ts";

/** Turns an `SqlError` into the message for the user, which shows the mistake in the statement. Returns any other error unchanged. */
export function statementFailure(statement: string, error: unknown): unknown {
  if (!(error instanceof SqlError)) return error;
  if (error.at === null) return new CliFailure(error.message);
  const { column, endColumn, endLine, line } = error.at;
  const text = statement.split(/\r\n|\r|\n/)[line - 1] ?? "";
  const length = endLine === line ? Math.max(endColumn - column + 1, 1) : Math.max(text.length - column + 1, 1);
  const number = `${line}`;
  const mark = `${" ".repeat(number.length + column + 2)}${"^".repeat(length)}`;
  return new CliFailure(`${error.message}\n${number} | ${plainText(text)}\n${mark}`);
}
