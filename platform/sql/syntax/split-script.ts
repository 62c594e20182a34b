// Divides a script into statements at its semicolons without parsing them, for clients that only pass them on.
import { Lexer } from "./lexer.ts";

export interface ScriptPart {
  readonly text: string;
  /** Whether a semicolon follows the statement. */
  readonly isComplete: boolean;
}

/** The statements of a script, without empty ones. `EXECUTE STATEMENT SET BEGIN … END` is one statement. */
export const splitScript = (script: string): ScriptPart[] =>
  placedStatements(script).map(({ isComplete, text }) => ({ text, isComplete }));

/** Like `splitScript`, with the index in the script at which each statement begins. */
export function placedStatements(script: string): (ScriptPart & { readonly start: number })[] {
  const lexer = new Lexer(script);
  const parts: (ScriptPart & { readonly start: number })[] = [];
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
