// The blum command. Finds the command that is called, loads only its module, and turns any error into a sentence and an exit code.

import { prepareForHangup } from "@blumfeld/host/stop-signals";
import type { CommandRow } from "@blumfeld/terminal/command-row";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, processIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { commandTable } from "./command-table.ts";
import { commandsHelp } from "./help-groups.ts";
import { kafkaToolTable, toolsWithoutCounterpart } from "./kafka-scripts/tool-table.ts";
import { inherit, programDescription, programWithoutCommands, runProgram } from "./program.ts";
import { withCommandName } from "./synonyms.ts";

/** Runs the command that the arguments name. Returns its exit code. */
export async function runBlum(given: readonly string[], io: CliIo): Promise<number> {
  const args = withHelpBehind(withCommandName(given));
  const called = args.find((arg) => !arg.startsWith("-"));
  const row = rowOf(called);
  return runProgram(args, io, () => {
    if (called === "stop") throw noStopCommand();
    const instead = toolsWithoutCounterpart.get(toolNameOf(called));
    if (instead !== undefined) throw new CliFailure(instead);
    return createProgram(io, row);
  });
}

const noStopCommand = (): CliFailure =>
  new CliFailure(
    "there is no command stop",
    "press Ctrl+C where `blum start` runs; `blum kafka-server-stop` stops all brokers of this machine",
    exitCode.usage,
  );

const topHelp = (): string => `Usage: blum COMMAND [options]

${programDescription}

${commandsHelp(commandTable)}
Examples:
  blum start                                  a broker on 127.0.0.1:9092, data in ./blumfeld-data
  echo hello | blum produce orders
  blum consume orders --exit

Each command explains itself: blum topic --help. blum --version shows the version.
Kafka's own tools are here by their names and options: blum kafka-topics --list, blum kafka-console-consumer …
`;

/**
 * Turns `blum help topic create` into `blum topic create --help`. `blum` loads only the command that comes first, and only a loaded command can show its
 * options.
 */
function withHelpBehind(args: readonly string[]): readonly string[] {
  const [first, ...words] = args;
  if (first !== "help" || words.length === 0) return args;
  const names = withCommandName(words);
  return rowOf(names[0]) === undefined ? names : [...names, "--help"];
}

function rowOf(called: string | undefined): CommandRow | undefined {
  return commandTable.find(({ name }) => name === called) ?? kafkaToolOf(called);
}

/** Returns the name of one of Kafka's tools without `.sh`, which scripts may put after it. */
function toolNameOf(called = ""): string {
  return called.replace(/\.sh$/, "");
}

function kafkaToolOf(called: string | undefined): CommandRow | undefined {
  const row = kafkaToolTable.find(({ name }) => name === toolNameOf(called));
  return row === undefined ? undefined : { ...row, name: called! };
}

/**
 * Creates commander's program for `blum`. Only the command `loaded` has its options and its action. The other commands have just a name and a summary, for the
 * help.
 */
export async function createProgram(io: CliIo, loaded: CommandRow | undefined): Promise<Command> {
  const program = programWithoutCommands(io);
  program.helpInformation = topHelp;
  // The subcommands of `blum ksql` have ksqlDB's options, such as --version and -d, each with a meaning of its own.
  if (loaded?.name === "ksql") program.enablePositionalOptions();
  for (const row of loaded === undefined || commandTable.includes(loaded) ? commandTable : [loaded]) {
    if (row !== loaded) {
      program.addCommand(new Command(row.name).description(row.summary));
      continue;
    }
    const command = (await row.load(io)).name(row.name);
    if (command.description() === "") command.description(row.summary);
    inherit(command, program);
    program.addCommand(command);
  }
  // Kafka's tools have their own --version. With positional options enabled, an option after the tool's name belongs to the tool and not to `blum`.
  if (loaded !== undefined && !commandTable.includes(loaded)) program.enablePositionalOptions();
  return program;
}

/**
 * Ends the command without an error if the reader of its output has closed the pipe, as in `blum consume … | head`.
 * Writes to a closed terminal fail too, and so do messages for a parent that is gone. Neither may cut a clean stop short.
 */
function handleClosedOutput(): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (process.stdout.isTTY) return;
    if (error.code === "EPIPE") process.exit(exitCode.ok);
    throw error;
  });
  process.stderr.on("error", (error: NodeJS.ErrnoException) => {
    if (!process.stderr.isTTY && error.code !== "EPIPE") throw error;
  });
}

export async function main(): Promise<void> {
  handleClosedOutput();
  prepareForHangup();
  const args = process.argv.slice(2);
  const compiled = args[0] === "sql" ? (await import("./load-sql.ts")).loadCompiledSql() : undefined;
  process.exitCode = await (compiled?.runSql ?? runBlum)(args, processIo);
  endWhenWritten();
}

const lingerMsMax = 1_000;

/** Exits even if a command has left something open, such as a socket. Otherwise the process of a stopped node would stay and ignore signals. */
function endWhenWritten(): void {
  const isWritten = (): boolean => process.stdout.writableLength + process.stderr.writableLength === 0;
  setInterval(() => isWritten() && process.exit(), lingerMsMax).unref();
}
