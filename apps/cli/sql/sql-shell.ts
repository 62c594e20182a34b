// The interactive prompt of `blum sql`: statements over several lines, completion, and a history that is kept for the next start.
import { createInterface, type Interface } from "node:readline";
import type { Writable } from "node:stream";
import { splitScript } from "@blumfeld/sql/syntax";
import { printFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { type Keyboard, type PasteOptions, PromptKeys } from "./prompt-keys.ts";
import type { ShowOptions } from "./result-views.ts";
import { runStatement, warn } from "./run-statements.ts";
import { ShellCompletion } from "./shell-completion.ts";
import { historyCountMax, ShellHistory } from "./shell-history.ts";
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

/** The words that the shell itself answers. They need no semicolon. */
const shellWord = /^(quit|exit|help|clear)$/i;

/** The beginning of a query. Ctrl+C ends a query, but only stops waiting for any other statement. */
const queryStart = /^[\s(]*(select|with|values|table)\b/i;

export interface ShellOptions extends ShowOptions, Pick<PasteOptions, "pasteGap"> {
  readonly keyboard: Keyboard;
  /** Where the prompt and the typed text are shown. */
  readonly screen: Writable;
}

/** Reads and runs statements until the user ends the shell. */
export async function openShell(io: CliIo, session: ShellSession, options: ShellOptions): Promise<void> {
  const shell = new Shell(io, session, options);
  try {
    await shell.run();
  } finally {
    shell.close();
  }
}

class Shell {
  readonly #io: CliIo;
  readonly #session: ShellSession;
  readonly #options: ShowOptions;
  readonly #keys: PromptKeys;
  readonly #history: ShellHistory;
  /** What the up arrow brings back. `readline` adds each line to this array; when a statement ends, its lines are replaced by the whole statement. */
  readonly #recalled: string[];
  readonly #completion: ShellCompletion;
  readonly #lines: Interface;
  /** The earlier lines of the statement that is being typed. */
  #typed = "";

  constructor(io: CliIo, session: ShellSession, options: ShellOptions) {
    this.#io = io;
    this.#session = session;
    this.#options = options;
    this.#keys = new PromptKeys(options.keyboard, {
      pasteGap: options.pasteGap,
      markPastes(isOn) {
        if (options.keyboard.setRawMode !== undefined && io.isTerminal && io.environment.TERM !== "dumb")
          options.screen.write(isOn ? "\u001b[?2004h" : "\u001b[?2004l");
      },
    });
    this.#history = new ShellHistory(io.environment, (text) => warn(io, text));
    this.#recalled = [...this.#history.entries];
    this.#completion = new ShellCompletion(session);
    this.#lines = createInterface({
      input: this.#keys,
      output: options.screen,
      terminal: true,
      history: this.#recalled,
      historySize: historyCountMax,
      completer: (before: string, answer: (error: Error | null, result?: [string[], string]) => void) => {
        const after = this.#lines.line.slice(before.length);
        this.#completion.complete(this.#typed + before, after).then((result) => answer(null, result), answer);
      },
    });
    this.#lines.on("SIGINT", () => this.#discardTyped());
    // When the shell comes back after Ctrl+Z, `readline` pauses its input.
    this.#lines.on("SIGCONT", () => this.#lines.resume());
  }

  async run(): Promise<void> {
    this.#io.out("SQL. Statements end with a semicolon; HELP says more.\n");
    const lines = this.#lines[Symbol.asyncIterator]();
    for (;;) {
      this.#prompt();
      this.#keys.passLine();
      const line = await lines.next();
      if (line.done === true) return this.#io.out("\n");
      for (const statement of this.#statementsEndedBy(line.value)) {
        if (/^(quit|exit)$/i.test(statement)) return;
        if (!(await this.#runStatement(statement))) break;
      }
    }
  }

  close(): void {
    this.#lines.close();
    this.#keys.release();
  }

  #prompt(): void {
    this.#lines.setPrompt(this.#typed === "" ? "sql> " : "  -> ");
    this.#lines.prompt();
  }

  /** Adds a line to what was typed. Returns the statements, or none if the last one is still unfinished. */
  #statementsEndedBy(line: string): string[] {
    this.#typed += `${line}\n`;
    const parts = splitScript(this.#typed);
    const last = parts.at(-1);
    if (last !== undefined && !last.isComplete && !shellWord.test(last.text)) return [];
    this.#endTyped();
    return parts.map(({ text }) => text);
  }

  /** Moves what was typed into the history. */
  #endTyped(): void {
    this.#history.add(this.#typed);
    this.#recalled.splice(0, this.#recalled.length, ...this.#history.entries);
    this.#typed = "";
  }

  /** Ctrl+C at the prompt. It never ends the shell: one press too many after a query would lose the session's tables and jobs. */
  #discardTyped(): void {
    const isEmpty = this.#typed === "" && this.#lines.line === "";
    this.#lines.write(null, { ctrl: true, name: "e" });
    this.#lines.write(null, { ctrl: true, name: "u" });
    this.#io.out(isEmpty ? "\nQUIT or Ctrl+D ends the shell.\n" : "^C\n");
    this.#endTyped();
    this.#prompt();
  }

  /** Runs a statement and prints its result or its error. Returns whether the statements that were typed after it are to run. */
  async #runStatement(text: string): Promise<boolean> {
    if (shellWord.test(text)) {
      this.#io.out(/^help$/i.test(text) ? help : "\u001b[2J\u001b[H");
      return true;
    }
    this.#completion.forget();
    try {
      return await this.#keys.untilInterrupt(async (signal) => {
        const hasAnswered = await runStatement(this.#io, this.#session, text, this.#options, signal);
        if (signal.aborted && !hasAnswered && !queryStart.test(text))
          warn(this.#io, "the statement may still be running. SHOW JOBS lists the jobs, and STOP JOB 'ID' stops one");
        return !signal.aborted;
      });
    } catch (error) {
      const { message, nextStep } = printFailure(statementFailure(text, error));
      this.#io.error(`${message}\n${nextStep === null ? "" : `${nextStep}\n`}`);
      // A pasted script stops at its first failure, like one in a file.
      if (await this.#keys.dropWaiting()) warn(this.#io, "the lines after this statement were not run");
      return false;
    }
  }
}
