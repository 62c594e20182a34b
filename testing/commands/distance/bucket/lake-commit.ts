// One task of the Iceberg sink commits upserts to many tables. The catalog is nearby, and its warehouse is distant.
import { catalogService } from "@blumfeld/catalog";
import { openLake } from "@blumfeld/connectors/iceberg/lake.ts";
import { SinkLab, upserts } from "@blumfeld/connectors/iceberg/test-support/sink-lab.ts";
import { silentLogger } from "@blumfeld/host/logging";
import { scan } from "@blumfeld/iceberg/test-support/memory-lake.ts";
import { startService } from "@blumfeld/service";
import { distances } from "../work.ts";
import { bucketName, type Cost, credentials, DistantBucket, withBroker } from "./site.ts";

const config = {
  ...upserts,
  "iceberg.tables": "",
  "iceberg.tables.dynamic-enabled": "true",
  "iceberg.tables.route-field": "to",
  "iceberg.tables.default-id-columns": "id",
};

/** The cost of a commit that replaces a row and adds one in each table. */
export async function lakeCommitCost(tableCount: number): Promise<Cost> {
  await using bucket = await DistantBucket.start();
  const properties = {
    warehouse: `s3://${bucketName}/tables`,
    "s3.endpoint": bucket.endpoint,
    "s3.access-key-id": credentials.accessKeyId,
    "s3.secret-access-key": credentials.secretAccessKey,
    "s3.share-keys": "true",
  };
  const tables = Array.from({ length: tableCount }, (_, at) => `shop.table_${at}`);
  return await withBroker({ "group.initial.rebalance.delay.ms": 0 }, async (bootstrapServers) => {
    await using catalog = await startService(catalogService, { bootstrapServers, port: 0, properties });
    const lake = await openLake({ "iceberg.catalog.uri": catalog.url }, undefined, silentLogger);
    const lab = new SinkLab();
    Object.assign(lab.ports, { catalog: lake.catalog, timers: lake.timers });
    try {
      const worker = await lab.start(config);
      const commit = (round: number): Promise<void> => {
        for (const to of tables) for (const id of [round, round + 1]) lab.produce({ id, to });
        return worker.commit();
      };
      await commit(0);
      await commit(1);
      const cost = await bucket.costOf(distances.bucket, () => commit(2));
      await worker.stop();
      for (const name of tables) {
        const rows = await scan((await lake.catalog.load(name))!, "main");
        if (rows.length !== 4) throw new Error(`${name} has ${rows.length} rows`);
      }
      return cost;
    } finally {
      lake.close();
    }
  });
}
