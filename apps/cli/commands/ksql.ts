// `blum ksql`: ksqlDB's shell and its tools. Each tool's code is loaded only when the tool runs.

import { commandConfigVariable, profileOption } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { createChangeCommands } from "../ksql/change-commands.ts";
import { createImportCommand } from "../ksql/import-command.ts";
import { createMigrationsCommand } from "../ksql/migrations-command.ts";
import type { ShellFlags } from "../ksql/run-shell.ts";
import { createTestCommand } from "../ksql/test-command.ts";
import { ksqlRow } from "../services/ksql-row.ts";
import { createServiceCommand } from "../services/service-command.ts";

const { usual: ksqlDefault, variable: ksqlVariable } = calledServices.ksql;

const examples = `
Examples:
  blum ksql                                      a prompt
  blum ksql https://ksql1:8088 -u ana            the same on another server, Blumfeld's or ksqlDB's
  blum ksql "SELECT * FROM totals" --json        a line of JSON for each row
  blum ksql --file setup.sql -d env=prod         all statements of a script, up to the first that fails
  blum ksql apply queries.sql                    change running queries to what the file says
  blum ksql start                                the server
  blum ksql test tests/                          test statements without a broker
  blum ksql migrations -c ksql-migrations.properties apply --all
  blum ksql import --service-id default_         show what taking over from ksqlDB would do`;

function withServer(command: Command): Command {
  return command
    .option("--server <url>", `the server ($${ksqlVariable}; default ${ksqlDefault})`)
    .option("-s, --set <name=value>", "a setting of the session; may be repeated", collect)
    .option("-d, --define <name=value>", "a variable of the session; may be repeated", collect)
    .option("--json", "print each row and each other result as a line of JSON")
    .option("-u, --user <name>", "log in as this user")
    .option("-p, --password <password>", `the user's password ($${ksqlVariable}_PASSWORD)`)
    .option("--config-file <file>", "a properties file with ssl.* settings, and settings of the session")
    .option(
      "--command-config <file>",
      `take the login and the certificates from a Kafka client's file ($${commandConfigVariable})`,
    )
    .addOption(profileOption());
}

export function createKsqlCommand(io: CliIo): Command {
  const [start] = createServiceCommand(io, ksqlRow).commands;
  const [apply, rebuild, skip] = createChangeCommands(io, withServer);
  return withServer(new Command("ksql"))
    .description("ksqlDB's language on topics.")
    .argument("[url-and-statements...]", "a server's URL, and statements to run; without statements, a prompt")
    .option("-e, --execute <statements>", "run these statements")
    .option("-f, --file <path>", "run a script; - stands for standard input")
    .option("--output <format>", "TABULAR, or JSON, which is the same as --json")
    .option("--query-row-limit <count>", "end each query after this many rows")
    .option("--query-timeout <ms>", "end each query and each PRINT after this time")
    .addCommand(start!)
    .addCommand(apply!)
    .addCommand(rebuild!)
    .addCommand(skip!)
    .addCommand(createTestCommand(io))
    .addCommand(createMigrationsCommand(io))
    .addCommand(createImportCommand(io))
    .addHelpText("after", examples)
    .action(async (args: string[], flags: ShellFlags) => {
      const { runShell } = await import("../ksql/run-shell.ts");
      await runShell(io, args, flags);
    });
}
