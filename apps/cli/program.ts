// Commander's program for `blum`, and the exit code of a run. Imports no command, so that a bundle can hold a single one (sql-entry.ts).

import { version } from "@blumfeld/core/base";
import { withLocalExamples } from "@blumfeld/host/system";
import { errorColors } from "@blumfeld/terminal/colors";
import { connectionHeading } from "@blumfeld/terminal/command-row";
import { printFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { Command, CommanderError, Help, type Option } from "commander";
import { withOwnNames } from "./synonyms.ts";

export const programDescription = "Kafka without a JVM: a broker, and the tools to work with any Kafka cluster.";

export function programWithoutCommands(io: CliIo): Command {
  const program = new Command("blum")
    .description(programDescription)
    .version(version)
    .showHelpAfterError("(blum --help shows all commands)")
    .configureHelp({ groupItems: withConnectionLast });
  program.configureOutput({ writeOut: (text) => io.out(withLocalExamples(text)), writeErr: (text) => io.error(text) });
  program.exitOverride();
  return program;
}

/** Most commands declare the options of the connection first, but a reader looks for the command's own. */
function withConnectionLast<Item extends Command | Option>(
  all: Item[],
  visible: Item[],
  headingOf: (item: Item) => string,
): Map<string, Item[]> {
  const groups = new Help().groupItems(all, visible, headingOf);
  const isLast = ([heading]: readonly [string, Item[]]): number => Number(heading === connectionHeading);
  return new Map([...groups].sort((one, other) => isLast(one) - isLast(other)));
}

/** Runs the program that `create` makes, and returns its exit code. Any error becomes a sentence on standard error. */
export async function runProgram(
  args: readonly string[],
  io: CliIo,
  create: () => Command | Promise<Command>,
): Promise<number> {
  try {
    const program = await create();
    await program.parseAsync(withOwnNames(program, args), { from: "user" });
    return Number(process.exitCode ?? exitCode.ok);
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? exitCode.ok : exitCode.usage;
    const reported = printFailure(error);
    io.error(
      `${errorColors.red("blum:")} ${plainText(reported.message, { lines: true }).replaceAll("\n", "\n      ")}\n${reported.nextStep === null ? "" : `      ${reported.nextStep.replaceAll("\n", "\n      ")}\n`}`,
    );
    return reported.exitCode;
  }
}

/**
 * Gives a command and its subcommands the settings of `parent` for output and errors. commander does not do this by itself for commands that are added with
 * `addCommand`.
 */
export function inherit(command: Command, parent: Command, parentPath = parent.name()): void {
  const path = `${parentPath} ${command.name()}`;
  command.copyInheritedSettings(parent).showHelpAfterError(`(${path} --help shows its usage)`);
  for (const child of command.commands) inherit(child, command, path);
}
