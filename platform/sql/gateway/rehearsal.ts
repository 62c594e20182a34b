// Finds what a job would change outside the gateway's cluster. A rehearsal runs no such job.
import { takeOverCommand } from "@blumfeld/core/model";
import { addressesIn } from "../connectors/addresses.ts";
import { SqlError } from "../errors.ts";
import type { JobNeeds, TableUse } from "../jobs/job-guard.ts";
import { brokersOf, type JobHome } from "../jobs/job-home.ts";
import { isKafkaTable, withProtocol } from "./rights/table-places.ts";

/** Other sources may move a replication slot, or acknowledge messages. */
const harmless = {
  read: new Set(["datagen", "faker", "filesystem", "jdbc", "iceberg"]),
  write: new Set(["print", "blackhole"]),
};

export class RehearsalRefusal extends SqlError {
  constructor(change: string) {
    super(
      "validate",
      `This cluster is a rehearsal and changes nothing outside itself, but the statement would ${change}. If the original is gone, run: ${takeOverCommand}`,
    );
  }
}

/** Returns the end of a sentence that begins with "it would", or undefined if the job stays inside. */
export function outsideChangeOf({ bucket, folders, tables }: JobNeeds, home: JobHome): string | undefined {
  if (bucket !== undefined || folders.some(([setting]) => setting === "execution.checkpointing.dir"))
    return "write to its execution.checkpointing.dir";
  return tables.map((use) => changeOf(use, home)).find((change) => change !== undefined);
}

function changeOf(use: TableUse, home: JobHome): string | undefined {
  const { connector, operation, table } = use;
  const { options } = table.table;
  const name = table.path.at(-1);
  if (!isKafkaTable(use))
    return harmless[operation].has(connector.name) ? undefined : `${operation} the ${connector.name} table ${name}`;
  const isHome = isWithin(options.get("properties.bootstrap.servers")!, brokersOf(home));
  if (operation === "read")
    return isHome || !options.has("properties.group.id") ? undefined : `commit offsets of ${name} to another cluster`;
  if (!isHome) return `write the table ${name} of another cluster`;
  const urlsIn = (list: string): string => list.split(",").map(withProtocol).join(",");
  const isForeignRegistry = ([option, value]: [string, string]): boolean =>
    /-confluent\.(schema-registry\.)?url$/.test(option) && !isWithin(urlsIn(value), urlsIn(home.registry));
  return [...options].some(isForeignRegistry) ? `register the schemas of ${name} in another registry` : undefined;
}

const isWithin = (list: string, own: string): boolean =>
  addressesIn(list).every((address) => addressesIn(own).includes(address));
