// The interactive prompt of `blum sql`: statements over several lines, completion, and a history that is kept for the next start.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { completionsOf, splitScript } from "@blumfeld/sql/syntax";
import { printFailure } from "../base/failure.ts";
import type { CliIo } from "../base/io.ts";
import { profilePath } from "../connection/profile-file.ts";
import { runStatement, type ShowOptions } from "./run-statements.ts";
import type { ShellSession } from "./shell-session.ts";
import { statementFailure } from "./statement-failure.ts";

const historyCountMax = 1_000;

const help = `
Statements end with a semicolon. Ctrl+C ends a query, QUIT; or Ctrl+D the shell.

  SHOW TABLES;                      the tables
  DESCRIBE orders;                  the columns of one
  SELECT * FROM orders LIMIT 10;    some of its rows
  SET 'execution.runtime-mode' = 'batch';
                                    answer with what is there now, instead of going on

`;

export async function openShell(io: CliIo, session: ShellSession, options: ShowOptions): Promise<void> {
  const path = historyPath(io.environment);
  const tables = await namesIn(session, "SHOW TABLES");
  const lines = createInterface({
    input: process.stdin,
    output: process.stdout,
    prompt: "sql> ",
    history: readHistory(path),
    historySize: historyCountMax,
    removeHistoryDuplicates: true,
    completer: (line: string): [string[], string] => {
      const { candidates, word } = completionsOf(line, line.length, { tables, others: [] });
      return [[...candidates], word];
    },
  });
  lines.on("history", (history: readonly string[]) => writeHistory(path, history));
  io.out("SQL. Statements end with a semicolon; HELP; says more.\n");
  let pending = "";
  let running: AbortController | null = null;
  lines.on("SIGINT", () => {
    if (running !== null) running.abort();
    else if (pending === "" && lines.line === "") lines.close();
    else {
      pending = "";
      lines.write(null, { ctrl: true, name: "u" });
      lines.setPrompt("sql> ");
      lines.prompt();
    }
  });
  lines.prompt();
  for await (const line of lines) {
    pending += `${line}\n`;
    const parts = splitScript(pending);
    if (parts.length > 0 && !parts.at(-1)!.isComplete) {
      lines.setPrompt("  -> ");
      lines.prompt();
      continue;
    }
    pending = "";
    for (const { text } of parts) {
      if (/^(quit|exit)$/i.test(text)) return lines.close();
      if (/^help$/i.test(text)) io.out(help);
      else if (/^clear$/i.test(text)) io.out("\u001b[2J\u001b[H");
      else {
        running = new AbortController();
        const isDone = await runShown(io, session, text, options, running.signal);
        running = null;
        if (!isDone) break;
        if (/^(create|drop|alter|use)\b/i.test(text))
          tables.splice(0, tables.length, ...(await namesIn(session, "SHOW TABLES")));
      }
    }
    lines.setPrompt("sql> ");
    lines.prompt();
  }
}

/** Runs a statement and prints its result or its error. Returns false if the statement has failed; the shell then reads the next one. */
async function runShown(
  io: CliIo,
  session: ShellSession,
  text: string,
  options: ShowOptions,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await runStatement(io, session, text, options, signal);
    return true;
  } catch (error) {
    const { message, nextStep } = printFailure(statementFailure(text, error));
    io.error(`${message}\n${nextStep === null ? "" : `${nextStep}\n`}`);
    return false;
  }
}

async function namesIn(session: ShellSession, statement: string): Promise<string[]> {
  const names: string[] = [];
  for await (const { rows } of session.run(statement)) names.push(...rows.map(({ cells }) => cells[0]!));
  return names;
}

/**
 * The path of the shell's history: in the same folder as the connection profiles. Only the user may read the file, because statements may have passwords in
 * their options.
 */
function historyPath(environment: CliIo["environment"]): string | null {
  const profiles = profilePath(environment);
  return profiles === null ? null : join(dirname(profiles), "sql-history");
}

/** Returns the lines of the history, the newest first. */
function readHistory(path: string | null): string[] {
  if (path === null) return [];
  try {
    return readFileSync(path, "utf8")
      .split("\n")
      .filter((line) => line !== "");
  } catch {
    return [];
  }
}

function writeHistory(path: string | null, history: readonly string[]): void {
  if (path === null) return;
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, `${history.join("\n")}\n`, { mode: 0o600 });
  } catch {
    // If the history cannot be written, the shell goes on without it.
  }
}
