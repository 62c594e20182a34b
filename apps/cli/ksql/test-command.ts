// `blum ksql test`: the options of ksqlDB's two test runners.
import { collect } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command, Option } from "commander";
import type { TestFlags } from "./run-tests.ts";

const examples = `
Examples:
  blum ksql test tests/                                        all SQL files in a folder
  blum ksql test orders.sql --functions functions/             with your own functions
  blum ksql test -s orders.sql -i input.json -o output.json    with records in JSON files`;

export function createTestCommand(io: CliIo): Command {
  return new Command("test")
    .description("Run tests of statements without a broker.")
    .argument("[paths...]", "SQL files with --@test: lines, or folders of them")
    .option("--test-directory <folder>", "the same as a path", collect)
    .addOption(new Option("--temp-folder <folder>", "not needed: tests run in memory").hideHelp())
    .option("-s, --sql-file <file>", "the statements of a test whose records are in JSON files")
    .option("-i, --input-file <file>", "its input records")
    .option("-o, --output-file <file>", "its expected records")
    .option("-e, --functions <folder>", "a folder of modules with your own functions")
    .addOption(new Option("--extension-dir <folder>", "the same as --functions").hideHelp())
    .option("--set <name=value>", "a setting of all tests; may be repeated", collect)
    .option("--strict", "fail a test if the message that it expects of a Java class is not ours")
    .option("--cases <file>", "run cases without expected results, one JSON object in each line")
    .option("--json", "print the results as JSON lines")
    .addHelpText("after", examples)
    .action(async (paths: string[], _: unknown, command: Command) => {
      await (await import("./run-tests.ts")).runTests(io, paths, command.optsWithGlobals<TestFlags>());
    });
}
