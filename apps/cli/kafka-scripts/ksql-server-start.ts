// `ksql-server-start`: starts a server with the properties file of ksqlDB's. `-daemon` starts it in the background.
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { ksqlRow } from "../services/ksql-row.ts";
import { createServiceCommand } from "../services/service-command.ts";
import { type DaemonFlags, daemonOption, startsAsDaemon } from "./daemon.ts";

const name = "ksql-server-start";
const output = "ksql.out";

export function createKsqlServerStartCommand(io: CliIo): Command {
  return new Command(name)
    .description("Start a ksqlDB server.")
    .argument("<ksql-server.properties>")
    .option("--queries-file <file>", "run this file's statements, without a REST API")
    .addOption(daemonOption(output))
    .action(async (file: string, flags: DaemonFlags & { readonly queriesFile?: string }) => {
      const { queriesFile } = flags;
      if (startsAsDaemon(io, flags, output, [name, file, ...(queriesFile ? ["--queries-file", queriesFile] : [])]))
        return;
      const settings = queriesFile ? ["--set", `ksql.queries.file=${queriesFile}`] : [];
      await createServiceCommand(io, ksqlRow).parseAsync(["start", "--config", file, ...settings], { from: "user" });
    });
}
