// Checks that an upload to a bucket is aborted when its broker stops or its topic is deleted, and that the broker's log says why. The bucket's server never
// answers in these tests.
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { deleteTopics } from "@blumfeld/core/controller";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { S3Storage } from "@blumfeld/host/remote";
import { afterEach, expect, test } from "vitest";
import { DataCluster, until } from "../test-support/data-cluster.ts";

let on: DataCluster;
let server: Server;
/** The number of uploads that the server has begun to read, and the number of those whose connection was closed. */
const uploads = { begun: 0, ended: 0 };

afterEach(async () => {
  await on.stop();
  server.closeAllConnections();
  server.close();
});

async function uploading(): Promise<void> {
  uploads.begun = uploads.ended = 0;
  server = createServer((request, response) => {
    if (request.method === "GET" && request.url!.includes(".json")) {
      response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
      return;
    }
    if (request.method !== "PUT" || !request.url!.includes(".log")) {
      request.resume().on("end", () => response.setHeader("etag", '"1"').end());
      return;
    }
    uploads.begun++;
    request
      .resume()
      .on("error", () => {})
      .socket.on("close", () => uploads.ended++);
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const { port } = server.address() as AddressInfo;
  on = await DataCluster.start({
    brokerCount: 1,
    properties: { "remote.log.manager.task.interval.ms": 30, "remote.log.manager.task.retry.backoff.ms": 10 },
    logConfig: { t: { remoteStorageEnable: true, segmentBytes: 8_000_000, fileDeleteDelayMs: 0 } },
    remoteStorage: () =>
      new S3Storage({
        bucket: "cold",
        prefix: "",
        endpoint: `http://127.0.0.1:${port}`,
        region: null,
        credentials: { accessKeyId: "who", secretAccessKey: "what" },
        isPathStyle: true,
      }),
  });
  on.createTopic("t", [[1]]);
  const partition = on.partition(1, "t");
  for (let count = 0; count < 10; count++) {
    const batch = new RecordBatchBuilder({ bytesInitial: 1_000_100 });
    batch.append(1_000, null, Buffer.alloc(1_000_000));
    partition.append(batch.build(), { origin: "client", nowMs: Date.now() });
    await until("it is written", () => partition.log!.writtenEndOffset === count + 1);
  }
  await until("an upload has begun", () => uploads.begun === 1);
}

const isLogged = (reason: string): boolean =>
  on.node(1).lines.some((line) => line.includes("remote storage") && line.includes(reason));

test("the topic is deleted", async () => {
  await uploading();
  on.decide((context) => deleteTopics(context, [on.image.topics.get("t")!.id]));
  await until("the upload ends", () => uploads.ended === 1);
  await until("the log says why", () => isLogged("no longer leads the partition"));
  expect(uploads.begun).toBe(1);
});

test("the broker stops", async () => {
  await uploading();
  await on.node(1).broker.stop();
  await until("the upload ends", () => uploads.ended === 1);
  await until("the log says why", () => isLogged("the broker stops"));
  expect(uploads.begun).toBe(1);
});
