// Explains an error in an SQL statement: shows the line, marks the place in it, and says what would be right.
import { GatewayFailure } from "@blumfeld/sql/client";
import { SqlError } from "@blumfeld/sql/syntax";
import { CliFailure } from "@blumfeld/terminal/failure";
import { plainText } from "@blumfeld/terminal/plain-text";
import { widthOf } from "./text-width.ts";

export interface Script {
  /** The name of the script's file. Null: the script is an argument of the command. */
  readonly file: string | null;
  readonly text: string;
}

/** Where a statement stands: its script, and the index there of its first character. */
export interface Origin {
  readonly script: Script;
  readonly start: number;
}

const linesOf = (text: string): string[] => text.split(/\r\n|\r|\n/);

/** Turns an `SqlError` or a gateway's refusal into the message for the user, which shows the mistake in the statement. Returns any other error unchanged. */
export function statementFailure(statement: string, error: unknown, origin?: Origin): unknown {
  if (!(error instanceof SqlError || error instanceof GatewayFailure)) return error;
  const { script, start } = origin ?? { script: { file: null, text: statement }, start: 0 };
  const before = linesOf(script.text.slice(0, start));
  const at = error instanceof SqlError ? error.at : null;
  const line = before.length + (at?.line ?? 1) - 1;
  // A message may quote the value of a record.
  const message = plainText(`${script.file === null ? "" : `${script.file}, line ${line}: `}${error.message}`, {
    lines: true,
  });
  if (error instanceof GatewayFailure) return new CliFailure(message, error.nextStep || null);
  if (at === null) return new CliFailure(message);
  const shift = at.line === 1 ? before.at(-1)!.length : 0;
  const column = at.column + shift;
  const text = (linesOf(script.text)[line - 1] ?? "").replaceAll("\t", " ");
  const indent = widthOf(plainText(text.slice(0, column - 1).padEnd(column - 1)));
  const length = widthOf(plainText(text.slice(column - 1, at.endLine === at.line ? at.endColumn + shift : undefined)));
  const margin = `${line} | `;
  const mark = `${" ".repeat(margin.length + indent)}${"^".repeat(Math.max(length, 1))}`;
  return new CliFailure(`${message}\n${margin}${plainText(text)}\n${mark}`);
}
