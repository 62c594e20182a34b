// Measures what many quiet tables cost in the set-up of `blum lake add --database --interval 1`: the worker's memory and
// CPU time, and the size of a commit to one table, beside that in a database with five tables.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { RestCatalog } from "@blumfeld/catalog/client";
import { sinkOptions } from "@blumfeld/cli/lake/add.ts";
import { databaseConnectors } from "@blumfeld/cli/lake/database-connectors.ts";
import { Consumer } from "@blumfeld/client";
import { plainFetch } from "@blumfeld/host/http";
import { headOf, totalsOf } from "@blumfeld/iceberg/format";
import { startWorker } from "../../compat/connect/workers.ts";
import { startCatalogProcess } from "../lake/commit-measure.ts";
import type { Figure } from "../measure.ts";
import { cpuSeconds, peakResidentMegabytes } from "../process-figures.ts";
import { changedDatabases } from "./changed-databases.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";

const manyTables = 500;
const fewTables = 5;
const waitMsMax = 900_000;

/** The REST API hides the fields that are in the record's header. */
async function lastOffsetBytes(bootstrapServers: string, topic: string): Promise<number> {
  await using consumer = new Consumer({ bootstrapServers });
  // The topic may end with a transaction's marker, so its last record is found only by reading all.
  await consumer.assign([{ topic, partition: 0, startAt: "beginning" }]);
  let bytes: number | null = null;
  for await (const message of consumer.messages({ until: "end" }))
    bytes = (message.valueText()?.length ?? 0) + (message.header("blumfeld.offset")?.length ?? 0);
  if (bytes === null) throw new Error(`${topic} has no offset`);
  return bytes;
}

export class QuietTablesMeasure implements ConnectMeasure {
  readonly title = `${manyTables} quiet tables`;
  readonly isOurs = true;
  readonly figures: readonly Figure[] = [
    { name: `${this.title}: the worker's memory, at most`, unit: "MB", better: "lower", bound: 250 },
    { name: `${this.title}: the worker's CPU time in a second`, unit: "ms", better: "lower" },
    {
      name: `a commit's summary and properties, by those with ${fewTables} tables`,
      unit: "times",
      better: "lower",
      bound: 1.1,
    },
    { name: `${this.title}: the source's offset, with their definitions`, unit: "bytes", better: "lower" },
  ];
  readonly #options: ConnectMeasureOptions;
  #runCount = 0;

  constructor(options: ConnectMeasureOptions) {
    this.#options = options;
  }

  async run(): Promise<number[]> {
    const few = await this.#copy(fewTables, 1);
    const many = await this.#copy(manyTables, this.#options.isQuick ? 20 : 120);
    return [many.megabytes, many.cpuMs, many.commitBytes / few.commitBytes, many.offsetBytes];
  }

  /** Copies a database with one row in each table, adds a row to one of them, and then leaves it alone. */
  async #copy(tableCount: number, quietSeconds: number) {
    const { bootstrap, folder } = this.#options;
    const name = `quiet${this.#runCount++}`;
    const tables = Array.from({ length: tableCount }, (_, at) => `t${at}`);
    await using database = await changedDatabases.postgresql.start();
    for (const table of tables) {
      await database.create(table);
      await database.fill(table, 1, 1);
    }
    await using service = await startCatalogProcess(bootstrap, join(folder, "lake"));
    const properties = {
      "blumfeld.catalog.url": service.url,
      "offset.flush.interval.ms": 1000,
      "offset.storage.partitions": 1,
    };
    await using worker = await startWorker({ kind: "blumfeld", folder, bootstrap, group: name, properties });
    const login = (part: string) => encodeURIComponent(database.config(name, bootstrap)[`database.${part}`]!);
    const connectors = databaseConnectors({
      url: new URL(`postgres://${login("user")}:${login("password")}@${login("hostname")}:${login("port")}`),
      name,
      tables: undefined,
      keyless: [],
      bootstrap,
      sinkOptions: (sink) => sinkOptions(sink, { interval: "1", set: [`iceberg.tables.index-dir=${folder}`] }),
      sourceOptions: {},
    });
    for (const connector of connectors) await worker.ask("POST", "/connectors", connector);

    const catalog = new RestCatalog({ uri: service.url }, plainFetch);
    const deadlineMs = performance.now() + waitMsMax;
    const metadataWith = async (table: string, rowCount: number) => {
      for (; performance.now() < deadlineMs; await delay(500)) {
        const loaded = await catalog.load(`${name}.${table}`);
        if (loaded !== null && totalsOf(loaded.metadata).rows === rowCount) return loaded.metadata;
      }
      throw new Error(
        `${table} does not fill: ${JSON.stringify(await worker.ask("GET", "/connectors?expand=status"))}`,
      );
    };
    for (const table of tables) await metadataWith(table, 1);
    await database.fill("t0", 2, 1);
    const metadata = await metadataWith("t0", 2);
    const cpuBefore = cpuSeconds(worker.pid);
    await delay(1000 * quietSeconds);
    return {
      megabytes: peakResidentMegabytes(worker.pid),
      cpuMs: (1000 * (cpuSeconds(worker.pid) - cpuBefore)) / quietSeconds,
      commitBytes: JSON.stringify([headOf(metadata)?.summary, metadata.properties]).length,
      offsetBytes: await lastOffsetBytes(bootstrap, `${name}-offsets`),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}
