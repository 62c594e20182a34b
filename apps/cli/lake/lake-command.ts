// `blum lake`: topics as tables of Apache Iceberg.
import { withConnection } from "@blumfeld/terminal/connection/connection";
import { withYes } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Argument, Command, Option } from "commander";
import { withWorker } from "../connect/worker-flags.ts";
import { withRegistryAddress } from "../schema/registry-flags.ts";
import { type AddDatabaseFlags, addToLake, withDatabase } from "./add-database.ts";
import { type AttachFlags, attach, type Reader, readers } from "./attach.ts";
import { type LakeFlags, withCatalog, withCatalogFailures } from "./lake-flags.ts";
import { formats } from "./record-format.ts";
import { type RemoveFlags, removeFromLake } from "./remove.ts";
import { showStatus } from "./status.ts";

const examples = `
Examples:
  blum start --with registry,connect,catalog
  blum lake add orders                      the table lake.orders, from the beginning of the topic
  blum lake add shop.public.customers       change records: the table follows the database
  blum lake add clicks --partition-by 'day(at)'
  blum lake add --database postgres://shop@127.0.0.1/shop
  blum lake status
  blum lake attach duckdb > lake.sql && duckdb -init lake.sql
  blum lake remove shop                     shows all that add has made; --yes removes it
  blum connector delete lake-orders         stops writing; the table stays`;

export function createLakeCommand(io: CliIo): Command {
  const lake = new Command("lake").description("Topics as Apache Iceberg tables.").addHelpText("after", examples);
  const add = (usage: string, description: string) =>
    withCatalog(withConnection(lake.command(usage).description(description)));
  withDatabase(
    withRegistryAddress(withWorker(add("add [topic]", "keep a topic in a table, or a whole database in many"))),
  )
    .option("--table <namespace.table>", "default: lake.TOPIC, with _ for dots and hyphens")
    .option(
      "--key <columns>",
      "keep only the last row for each value of these columns; default for change records: their key",
    )
    .addOption(new Option("--append", "a row for each record, also for change records").conflicts("key"))
    .option("--partition-by <list>", "such as 'region, day(created), bucket(id, 16)'")
    .option("--interval <seconds>", "the time between commits", "60")
    .addOption(
      new Option("--format <format>", "that of the values; default: as in the topic's records").choices(formats),
    )
    .option("--set <name=value...>", "further options of the connector")
    .option("--dry-run", "print the connector, and create nothing")
    .action((topic: string | undefined, flags: AddDatabaseFlags) => withCatalogFailures(addToLake(io, topic, flags)));
  withWorker(
    add("status", "for each table: the age of its newest row, its rows and files, refused records, and notices"),
  ).action((flags: LakeFlags) => withCatalogFailures(showStatus(io, flags)));
  withYes(withWorker(add("remove <name>", "take away all that add has made for a database, a topic or a table")))
    .option("--keep-tables", "leave the lake's tables and their files")
    .option("--database <url>", "connect to the database from here, as when its source connector is gone")
    .addOption(new Option("--skip-database", "leave the slot and the publication").conflicts("database"))
    .action((name: string, flags: RemoveFlags) => withCatalogFailures(removeFromLake(io, name, flags)));
  add("attach", "print the statements with which a reader finds the tables")
    .addArgument(new Argument("<reader>").choices(readers))
    .option("--with-password", "for duckdb: print the password or the token, instead of where to find it")
    .action((reader: Reader, flags: AttachFlags) => withCatalogFailures(attach(io, reader, flags)));
  return lake;
}
