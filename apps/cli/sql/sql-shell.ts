// The prompt of `blum sql`, with Flink's dialect.
import { parseScript, SqlError, splitScript } from "@blumfeld/sql/syntax";
import type { CliIo } from "@blumfeld/terminal/io";
import { openPrompt, type PromptDialect, type PromptOptions } from "./prompt.ts";
import type { ShowOptions } from "./result-views.ts";
import { runStatement, warn } from "./run-statements.ts";
import { plainName } from "./shell-completion.ts";
import type { ShellSession } from "./shell-session.ts";
import { statementFailure } from "./statement-failure.ts";

const help = `
Statements end with a semicolon. Tab completes words, and the up arrow brings
back earlier statements. Ctrl+C ends a query, QUIT or Ctrl+D the shell.

  SHOW TABLES;                      the tables
  DESCRIBE orders;                  the columns of one
  SELECT * FROM orders LIMIT 10;    some of its rows
  SET 'execution.runtime-mode' = 'batch';
                                    return what is there now, and end

`;

/** The beginning of a query. Ctrl+C ends a query, but only stops waiting for any other statement. */
const queryStart = /^[\s(]*(select|with|values|table)\b/i;

export interface ShellOptions extends ShowOptions, PromptOptions {}

/** Reads and runs statements until the user ends the shell. */
export function openShell(io: CliIo, session: ShellSession, options: ShellOptions): Promise<void> {
  const dialect: PromptDialect = {
    name: "sql",
    quotedOrLineEnd: /('[^']*'|`[^`]*`|\/\*[\s\S]*?\*\/)|(?:[ \t]*(?:(?:--|\/\/).*)?\n[ \t]*)+/g,
    greeting: "SQL.",
    help,
    completion: { tableLists: ["SHOW TABLES"], isBare, namesOf: (statement) => firstColumnOf(session, statement) },
    split: splitScript,
    async run(text, signal) {
      const hasAnswered = await runStatement(io, session, text, options, signal).catch((error: unknown) => {
        throw statementFailure(text, error);
      });
      if (signal.aborted && !hasAnswered && !queryStart.test(text))
        warn(io, "the statement may still be running. SHOW JOBS lists the jobs, and STOP JOB 'ID' stops one");
    },
  };
  return openPrompt(io, dialect, options);
}

async function firstColumnOf(session: ShellSession, statement: string): Promise<string[]> {
  const names: string[] = [];
  for await (const { rows } of session.run(statement)) names.push(...rows.map(({ cells }) => cells[0]!));
  return names;
}

/** The parser knows the reserved words, such as `value`. */
function isBare(name: string): boolean {
  try {
    return plainName.test(name) && parseScript(`DROP TABLE ${name}`).length === 1;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
}
