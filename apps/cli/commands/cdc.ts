// `blum cdc check`: checks whether a connector could read the changes of a database (change data capture). Changes nothing, and prints the SQL statements that
// the database still needs.
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { databaseAt } from "../cdc/database-url.ts";
import { findingLines } from "../cdc/finding-lines.ts";

const examples = `
Examples:
  blum cdc check postgresql://shop:secret@127.0.0.1/shop
  blum cdc check postgresql://shop@db.example/shop --tables 'public.orders,public.customers'
  blum cdc check mysql://cdc:secret@127.0.0.1/shop
  blum cdc check mongodb://127.0.0.1/shop
  blum cdc check postgresql://postgres@127.0.0.1/shop | psql -h 127.0.0.1 -U postgres shop

The password may also be in the environment variable DATABASE_PASSWORD. Findings go to standard error, and the SQL that is missing to standard output.
Exit code ${exitCode.failed} where there is a problem. Nothing is changed.`;

export function createCdcCommand(io: CliIo): Command {
  const command = new Command("cdc")
    .description("Change data capture: look a database over.")
    .addHelpText("after", examples);
  command
    .command("check")
    .description("Check whether a connector can read a database's changes, and print the SQL that is missing.")
    .argument("<url>", `the database, such as postgresql://USER:PASSWORD@HOST:PORT/DATABASE`)
    .option("--tables <pattern,…>", "the tables to read, as in table.include.list (default: all)")
    .option("--json", "print the findings as JSON")
    .addHelpText("after", examples)
    .action((url: string, flags: { readonly tables?: string; readonly json?: boolean }) => check(io, url, flags));
  return command;
}

async function check(
  io: CliIo,
  text: string,
  { json, tables }: { readonly tables?: string; readonly json?: boolean },
): Promise<void> {
  const { check: checkDatabase, url } = await databaseAt(io, text);
  const findings = await checkDatabase(url, tables === undefined ? {} : { tables });
  if (json === true) report(io, { json }, { findings }, () => "");
  else {
    io.error(findingLines(findings));
    io.out(findings.flatMap(({ sql }) => sql.map((statement) => `${statement}\n`)).join(""));
  }
  if (findings.some(({ level }) => level === "problem")) process.exitCode = exitCode.failed;
}
