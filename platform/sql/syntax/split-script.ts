// Divides a script into statements at its semicolons without parsing them, for clients that only pass them on.
import type { Dialect } from "./dialect.ts";
import { Lexer } from "./lexer.ts";

export interface ScriptPart {
  readonly text: string;
  /** Whether a semicolon follows the statement. */
  readonly isComplete: boolean;
}

/** The statements of a script, without empty ones. `EXECUTE STATEMENT SET BEGIN … END` is one statement. */
export const splitScript = (script: string): ScriptPart[] =>
  placedStatements(script).map(({ isComplete, text }) => ({ text, isComplete }));

/** A statement with the index in the script at which it begins. */
export type PlacedStatement = ScriptPart & { readonly start: number };

/** Like `splitScript`, with the place of each statement. The default dialect is Flink's. */
export function placedStatements(script: string, dialect?: Dialect): PlacedStatement[] {
  const lexer = new Lexer(script, { dialect });
  const parts: PlacedStatement[] = [];
  const recent: string[] = [];
  let start: number | null = null;
  let end = 0;
  let isInSet = false;
  let openCases = 0;
  const finish = (isComplete: boolean) => {
    if (start !== null) parts.push({ text: script.slice(start, end), isComplete, start });
    start = null;
    recent.length = 0;
    isInSet = false;
  };
  for (let token = lexer.next(); token.kind !== "end"; token = lexer.next()) {
    // An open quote or comment belongs to the last statement, with all text after it.
    if (token.fault?.includes("has no end")) {
      start ??= token.start;
      end = script.length;
      break;
    }
    if (token.key === ";") openCases = 0;
    if (token.key === ";" && !isInSet) {
      finish(true);
      continue;
    }
    start ??= token.start;
    end = token.end;
    if (token.key === "CASE") openCases++;
    else if (token.key === "END" && openCases > 0) openCases--;
    else if (token.key === "END") isInSet = false;
    recent.push(token.key);
    if (recent.length > 2 && recent.slice(-3).join(" ") === "STATEMENT SET BEGIN") isInSet = true;
  }
  finish(false);
  return parts;
}
