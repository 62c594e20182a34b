// A first copy only adds and updates rows. In a table that has some already, those that the database has deleted would
// stay for ever, so `blum lake add --database` refuses such a table.

import { loadBounds, type RestCatalog } from "@blumfeld/catalog/client";
import { type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { readAhead } from "@blumfeld/core/base";
import { totalsOf, writersOf } from "@blumfeld/iceberg/format";
import { CliFailure } from "@blumfeld/terminal/failure";
import { plainText } from "@blumfeld/terminal/plain-text";
import type { PlannedConnector, TableWay } from "./database-connectors.ts";
import { databaseSetup } from "./removal-plan.ts";
import { createStandIn } from "./stand-in-source.ts";

interface NewSource {
  /** The `--name` of the database. */
  readonly name: string;
  /** The worker must not have this connector. */
  readonly source: PlannedConnector;
  readonly ways: readonly TableWay[];
}

export async function refuseFormerRows(
  catalog: RestCatalog,
  worker: ConnectClient,
  { name, source, ways }: NewSource,
): Promise<void> {
  const { sinks } = databaseSetup(name);
  const copies = new Set(ways.map(({ copy }) => copy));
  // A former copy that is not chosen now would look as if the new sink kept it up to date.
  const concerned = (await catalog.tables()).filter((table) => copies.has(table) || table.startsWith(`${name}.`));
  const load = async (table: string) => ({ table, loaded: await catalog.load(table) });
  for await (const { loaded, table } of readAhead(concerned, load, loadBounds)) {
    if (loaded === null) continue;
    const isFormerCopy = writersOf(loaded.metadata).some((writer) => sinks.includes(writer));
    const isFilled = copies.has(table) && totalsOf(loaded.metadata).rows > 0;
    if (!isFormerCopy && !isFilled) continue;
    if (await hasOffsets(worker, source)) return;
    const state = isFormerCopy ? "is left from an earlier copy" : "has rows already";
    const removal = isFormerCopy ? `delete the earlier tables with blum lake remove ${name} --yes` : "drop the table";
    throw new CliFailure(
      plainText(`the table ${table} ${state}, and would keep rows that the database lacks, so nothing was created`),
      `choose another namespace with --name, or ${removal}`,
    );
  }
}

/** A source that was merely deleted continues at its offsets. A worker shows them only while the connector exists. */
async function hasOffsets(worker: ConnectClient, { config, name }: PlannedConnector): Promise<boolean> {
  await createStandIn(worker, name, config);
  try {
    const { offsets } = (await worker.call("GET", `${pathOf(name)}/offsets`)) as { offsets: readonly unknown[] };
    return offsets.length > 0;
  } finally {
    await worker.call("DELETE", pathOf(name));
  }
}
