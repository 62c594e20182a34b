// The delivery scenarios for the S3 connectors, on SeaweedFS.
import type { Config } from "@blumfeld/connect";
import { afterAll } from "vitest";
import { startLake } from "../../commands/compat/connect/lake.ts";
import { type Place, rowIn } from "./adapter.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { batchSize, jsonLines, rowsInLines } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { describeSource } from "./source-scenarios.ts";

const server = await startLake();
afterAll(() => server[Symbol.asyncDispose]());
const cluster = await ConnectCluster.start();
const serverPort = Number(new URL(server.settings["store.url"] ?? "").port);

const bucketConfig = ({ name, port }: Place): Config => ({
  ...server.settings,
  "store.url": `http://127.0.0.1:${port}`,
  "topics.dir": name,
  "format.class": "JsonFormat",
});

describeSink(cluster, {
  connector: "S3Sink",
  serverPort,
  keeps: "exact log",
  needsReport: true,
  refusedRecord: (id) => ({ key: id, value: null }),
  create: (place) => ({
    config: { ...bucketConfig(place), "flush.size": String(batchSize) },
    rows: async () => [...(await server.read(`${place.name}/`)).values()].flatMap((bytes) => rowsInLines(`${bytes}`)),
  }),
});

describeSource(cluster, {
  connector: "S3Source",
  serverPort,
  changeOf: rowIn,
  create(place) {
    const { name } = place;
    // An object of two batches lets a task end between objects and within one.
    const objectSize = 2 * batchSize;
    let offset = 0;
    return {
      topic: name,
      config: { ...bucketConfig(place), "record.batch.max.size": String(batchSize), "s3.poll.interval.ms": "200" },
      async insert(rows) {
        for (let first = 0; first < rows.length; first += objectSize) {
          const key = `${name}/${name}/partition=0/${name}+0+${String(offset + first).padStart(10, "0")}.json`;
          await server.objects.put(key, Buffer.from(jsonLines(rows.slice(first, first + objectSize))));
        }
        offset += rows.length;
      },
    };
  },
});
