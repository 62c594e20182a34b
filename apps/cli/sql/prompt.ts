// The interactive prompt of `blum sql` and `blum ksql`: statements over several lines, completion, and a history that is
// kept for the next start.
import { createInterface, type Interface } from "node:readline";
import type { Writable } from "node:stream";
import type { ScriptPart } from "@blumfeld/sql/syntax";
import { printFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { type Keyboard, type PasteOptions, PromptKeys } from "./prompt-keys.ts";
import { warn } from "./run-statements.ts";
import { type CompletionSource, ShellCompletion } from "./shell-completion.ts";
import { type HistoryDialect, historyCountMax, ShellHistory } from "./shell-history.ts";

/** The words that the shell itself answers. They need no semicolon. */
const shellWord = /^(quit|exit|help|clear)$/i;

/** The language of a prompt, and what runs its statements. */
export interface PromptDialect extends HistoryDialect {
  readonly greeting: string;
  readonly help: string;
  readonly completion: CompletionSource;
  split(typed: string): readonly ScriptPart[];
  /** Runs a statement and prints its result. `history` has the newest entry first. */
  run(statement: string, signal: AbortSignal, history: readonly string[]): Promise<void>;
}

export interface PromptOptions extends Pick<PasteOptions, "pasteGap"> {
  readonly keyboard: Keyboard;
  /** Where the prompt and the typed text are shown. */
  readonly screen: Writable;
}

/** Reads and runs statements until the user ends the shell. */
export async function openPrompt(io: CliIo, dialect: PromptDialect, options: PromptOptions): Promise<void> {
  const shell = new Shell(io, dialect, options);
  try {
    await shell.run();
  } finally {
    shell.close();
  }
}

class Shell {
  readonly #io: CliIo;
  readonly #dialect: PromptDialect;
  readonly #keys: PromptKeys;
  readonly #history: ShellHistory;
  /** What the up arrow brings back. `readline` adds each line to this array; when a statement ends, its lines are replaced by the whole statement. */
  readonly #recalled: string[];
  readonly #completion: ShellCompletion;
  readonly #lines: Interface;
  /** The earlier lines of the statement that is being typed. */
  #typed = "";

  constructor(io: CliIo, dialect: PromptDialect, options: PromptOptions) {
    this.#io = io;
    this.#dialect = dialect;
    this.#keys = new PromptKeys(options.keyboard, {
      pasteGap: options.pasteGap,
      markPastes(isOn) {
        if (options.keyboard.setRawMode !== undefined && io.isTerminal && io.environment.TERM !== "dumb")
          options.screen.write(isOn ? "\u001b[?2004h" : "\u001b[?2004l");
      },
    });
    this.#history = new ShellHistory(io.environment, dialect, (text) => warn(io, text));
    this.#recalled = [...this.#history.entries];
    this.#completion = new ShellCompletion(dialect.completion);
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
    this.#io.out(`${this.#dialect.greeting} Statements end with a semicolon; HELP says more.\n`);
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
    const first = `${this.#dialect.name}> `;
    this.#lines.setPrompt(this.#typed === "" ? first : "-> ".padStart(first.length));
    this.#lines.prompt();
  }

  /** Adds a line to what was typed. Returns the statements, or none if the last one is still unfinished. */
  #statementsEndedBy(line: string): string[] {
    this.#typed += `${line}\n`;
    const parts = this.#dialect.split(this.#typed);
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
      this.#io.out(/^help$/i.test(text) ? this.#dialect.help : "\u001b[2J\u001b[H");
      return true;
    }
    this.#completion.forget();
    try {
      return await this.#keys.untilInterrupt(async (signal) => {
        await this.#dialect.run(text, signal, this.#history.entries);
        return !signal.aborted;
      });
    } catch (error) {
      const { message, nextStep } = printFailure(error);
      this.#io.error(`${message}\n${nextStep === null ? "" : `${nextStep}\n`}`);
      // A pasted script stops at its first failure, like one in a file.
      if (await this.#keys.dropWaiting()) warn(this.#io, "the lines after this statement were not run");
      return false;
    }
  }
}
