// `blum ksql migrations`: the commands and options of ksql-migrations.
import { profileOption } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import type { MigrationFlags } from "./migrations-project.ts";

const examples = `
Examples:
  blum ksql migrations new-project shop http://127.0.0.1:8088
  blum ksql migrations -c shop/ksql-migrations.properties initialize-metadata
  blum ksql migrations -c shop/ksql-migrations.properties create "Add orders"
  blum ksql migrations -c shop/ksql-migrations.properties apply --all`;

const withConfig = (command: Command): Command =>
  command.option("-c, --config-file <file>", "the project's properties file (default ksql-migrations.properties)");

export function createMigrationsCommand(io: CliIo): Command {
  const migrations = withConfig(new Command("migrations"))
    .description("Apply numbered SQL files once, in their order, as ksql-migrations does.")
    .addHelpText("after", examples);
  const onServer = (name: string, description: string, run: "initialize" | "apply" | "info" | "validate" | "destroy") =>
    withConfig(migrations.command(name))
      .description(description)
      .option("--headers <file>", "a properties file with HTTP headers for each request")
      .addOption(profileOption())
      .option("--json", "print the result as JSON")
      .action(async (_: unknown, command: Command) => {
        await (await import("./migrations-run.ts"))[run](io, command.optsWithGlobals<MigrationFlags>());
      });
  migrations
    .command("new-project")
    .description("Create a folder with a properties file and a folder for the migrations.")
    .argument("<folder>")
    .argument("<url>", "the server")
    .action(async (folder: string, url: string) =>
      (await import("./migrations-project.ts")).newProject(io, folder, url),
    );
  withConfig(migrations.command("create"))
    .description("Create the empty file of the next migration.")
    .argument("<description...>")
    .option("-v, --version <version>", "its version (default: the next one)")
    .action(async (words: string[], _: unknown, command: Command) => {
      (await import("./migrations-project.ts")).createFile(io, words.join(" "), command.optsWithGlobals());
    });
  onServer("initialize-metadata", "Create the stream and the table that remember the migrations.", "initialize");
  onServer("apply", "Apply migrations that are newer than the current version.", "apply")
    .option("-a, --all", "all of them")
    .option("-n, --next", "the next one")
    .option("-u, --until <version>", "all up to this version")
    .option("-v, --version <version>", "only this version")
    .option("--dry-run", "print the statements, and run none")
    .option("-d, --define <name=value>", "a variable for all files; may be repeated", collect);
  onServer("info", "List the migrations with their states.", "info");
  onServer("validate", "Check that the files of applied migrations have not changed.", "validate");
  onServer("destroy-metadata", "Drop the stream and the table with their topics. What was applied stays.", "destroy");
  return migrations;
}
