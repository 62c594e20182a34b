// Commander's program for `blum`, and the exit code of a run. Imports no command, so that a bundle can hold a single one (sql-entry.ts).

import { version } from "@blumfeld/core/base";
import { withLocalExamples } from "@blumfeld/host/system";
import { errorColors } from "@blumfeld/terminal/colors";
import { printFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { Command, CommanderError } from "commander";

const examples = `
Examples:
  blum start                                  a broker on 127.0.0.1:9092, data in ./blumfeld-data
  blum topic create orders --partitions 3
  echo hello | blum produce orders
  blum consume orders --from beginning

Each command explains itself: blum topic --help
Kafka's own tools are here by their names and options: blum kafka-topics --list, blum kafka-console-consumer …`;

export function programWithoutCommands(io: CliIo): Command {
  const program = new Command("blum")
    .description("Kafka without a JVM: a broker, and the tools to work with any Kafka cluster.")
    .version(version)
    .showHelpAfterError("(blum --help shows all commands)")
    .addHelpText("after", examples);
  program.configureOutput({ writeOut: (text) => io.out(withLocalExamples(text)), writeErr: (text) => io.error(text) });
  program.exitOverride();
  return program;
}

/** Runs the program that `create` makes, and returns its exit code. Any error becomes a sentence on standard error. */
export async function runProgram(
  args: readonly string[],
  io: CliIo,
  create: () => Command | Promise<Command>,
): Promise<number> {
  try {
    const program = await create();
    await program.parseAsync(args, { from: "user" });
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
export function inherit(command: Command, parent: Command): void {
  command.copyInheritedSettings(parent);
  for (const child of command.commands) inherit(child, command);
}
