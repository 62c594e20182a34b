// `blum ksql import`: its options.
import { withConnection } from "@blumfeld/terminal/connection/connection";
import { collect, withYes } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import type { ImportFlags } from "./run-import.ts";

const examples = `
Examples:
  blum ksql import -b kafka1:9092 --service-id default_          show the script, and how each query continues
  blum ksql import -b kafka1:9092 --service-id default_ --yes    do it, after ksqlDB's servers have stopped`;

export function createImportCommand(io: CliIo): Command {
  return withYes(withConnection(new Command("import")))
    .description("Take over the streams, tables and queries of a ksqlDB service, with their offsets and state.")
    .option("--service-id <id>", "ksql.service.id of the old servers and of the new ones", "default_")
    .option("--registry <url>", "the Schema Registry ($BLUM_REGISTRY)")
    .option("--functions <folder>", "a folder of modules that replace your Java functions")
    .option("--skip <name>", "leave out a query, or a stream or table with its queries; may be repeated", collect)
    .option("--replay <query>", "rebuild a query from the start of all its sources; may be repeated", collect)
    .option("--allow-loss", "import also if a query needs records that are gone")
    .addHelpText("after", examples)
    .action(async (_: unknown, command: Command) => {
      await (await import("./run-import.ts")).runImport(io, command.optsWithGlobals<ImportFlags>());
    });
}
