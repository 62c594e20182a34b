// Explains why a server has refused a statement, with a mark under the place that its message names.
import { KsqlFailure } from "@blumfeld/ksql/client";
import { ksqlDialect, SqlError } from "@blumfeld/ksql/syntax";
import { Lexer, type Place } from "@blumfeld/sql/reading";
import { CliFailure } from "@blumfeld/terminal/failure";
import { plainText } from "@blumfeld/terminal/plain-text";
import { type Origin, statementFailure } from "../sql/statement-failure.ts";

/** Returns an error of another kind unchanged. */
export function ksqlFailure(statement: string, error: unknown, origin?: Origin): unknown {
  if (!(error instanceof KsqlFailure)) return statementFailure(statement, error, origin);
  if (error.nextStep !== "") return new CliFailure(plainText(error.message, { lines: true }), error.nextStep);
  const [prefix = "", line, column] = /^line (\d+):(\d+): /.exec(error.message) ?? [];
  const at = line === undefined ? null : tokenAt(statement, Number(line), Number(column));
  return statementFailure(statement, new SqlError("validate", error.message.slice(prefix.length), at), origin);
}

function tokenAt(statement: string, line: number, column: number): Place {
  const lexer = new Lexer(statement, { dialect: ksqlDialect });
  for (let token = lexer.next(); token.kind !== "end"; token = lexer.next())
    if (token.line === line && token.column === column) return token;
  return { line, column, endLine: line, endColumn: column };
}
