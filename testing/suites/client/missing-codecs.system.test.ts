// Without the optional packages, client and broker lack some codecs. They must say so and keep working with everything else.
import Module from "node:module";
import { Admin, Consumer, KafkaError, Producer } from "@blumfeld/client";
import { ClusterClient } from "@blumfeld/client/connection/cluster-client.ts";
import { ModelCluster } from "@blumfeld/client/test-support/model-cluster.ts";
import { ApiKey } from "@blumfeld/core/protocol";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { type Subject, startMsMax, startSubject } from "./subject.ts";

/** By codec: the npm package, and a batch with one record as Kafka's client compresses it. */
const all = {
  snappy: {
    from: "snappy",
    batch:
      "0000000000007ebe0000006300000005028d7d47300002000000000000018bcfe5c0c00000018bcfe5c0c0ffffffffffffffffffffffffffff" +
      "0000000182534e415050590000000001000000010000001e1c6c360000000a6b65792d3001040a747261636506010200086e6f6e6501",
  },
  lz4: {
    from: "lz4-napi",
    batch:
      "00000000000111cb0000005d0000000502b92e7cd60003000000000000018bcfe686df0000018bcfe686dfffffffffffffffffffffffffffff" +
      "0000000104224d186040821d000000ff03fa0100000001ec0176616c7565203020616202005550616261620000000000",
  },
  zstd: {
    from: "@toondepauw/node-zstd",
    batch:
      "00000000000041f400000052000000050281667db80004000000000000018bcfe6dbdc0000018bcfe6dbdcffffffffffffffffffffffffffff" +
      "0000000128b52ffd0058a80000280000000c6b65792d32321076616c756520302000010000",
  },
} as const;
/** The codecs that need an npm package, which is missing in these tests. From 22.15 on, Node.js itself has zstd. */
const missing = (["snappy", "lz4", "zstd"] as const).filter((name) => name !== "zstd" || !("zstd" in process.versions));

const loader = Module as unknown as { _resolveFilename(request: string, ...rest: unknown[]): string };
const resolveFilename = loader._resolveFilename;
let broker: Subject;

beforeAll(async () => {
  // With koffi, the machine's own libraries would decompress lz4 and zstd.
  const absent = new Set<string>(["koffi", ...Object.values(all).map(({ from }) => from)]);
  // Throws the error that Node.js throws for a missing package.
  loader._resolveFilename = function (request, ...rest) {
    if (!absent.has(request)) return resolveFilename.call(this, request, ...rest);
    throw Object.assign(new Error(`Cannot find module '${request}'`), { code: "MODULE_NOT_FOUND" });
  };
  broker = await startSubject(keepsOldRecords);
}, startMsMax);
afterAll(async () => {
  loader._resolveFilename = resolveFilename;
  await broker.close();
});

describe.each(missing)("without %s", (compression) => {
  const { batch, from } = all[compression];
  const advice = `the package ${from} is not installed: npm install ${from}`;
  const unavailable = { code: "CLIENT_CODEC_UNAVAILABLE", retriable: false, message: expect.stringContaining(advice) };

  test("a producer refuses what it is to send, and closes", async () => {
    const producer = new Producer({ bootstrapServers: broker.bootstrap, compression });
    await expect(producer.send({ topic: "t", value: "1" })).rejects.toMatchObject(unavailable);
    await expect(producer.send([{ topic: "t", value: "1" }])).rejects.toMatchObject(unavailable);
    await producer.close();
  });

  test("a consumer names the package, and does not call the batch damaged", async () => {
    const cluster = new ModelCluster(1);
    const { bootstrapServers, ports, time } = cluster;
    const partition = cluster.createTopic("t", 1).partitions[0]!;
    const bytes = Buffer.from(batch, "hex");
    const baseOffset = Number(bytes.readBigInt64BE(0));
    partition.batches.push({ baseOffset, records: [], bytes });
    partition.startOffset = baseOffset;
    partition.endOffset = baseOffset + 1;
    const consumer = new Consumer({ bootstrapServers, ports });
    consumer.assign([{ topic: "t", partition: 0, startAt: "beginning" }]);
    const refused = expect(consumer.poll(5000)).rejects.toMatchObject(unavailable);
    await time.until(refused);
    await time.until(consumer.close());
  });

  test("a broker refuses the batch and a topic's own codec with the reason, and serves on", async () => {
    const bootstrapServers = broker.bootstrap;
    const admin = new Admin({ bootstrapServers });
    const plain = `plain-${compression}`;
    const packed = `packed-${compression}`;
    await admin.createTopics([
      { name: plain, partitions: 1 },
      { name: packed, partitions: 1, configs: { "compression.type": compression } },
    ]);
    const client = new ClusterClient({ bootstrapServers }, { allowAutoTopicCreation: false, topicIdleMsMax: 10_000 });
    const records = Buffer.from(batch, "hex");
    // Set the batch's base offset to 0, as producers do, because the broker assigns the offsets.
    records.writeBigInt64BE(0n, 0);
    const { id } = await client.metadata.waitForTopic(plain, Number.MAX_SAFE_INTEGER);
    const answer = await client.requestAny(ApiKey.Produce, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: plain, topicId: id, partitionData: [{ index: 0, records }] }],
    });
    const unsupported = { errorCode: 76, errorMessage: expect.stringContaining(advice) };
    expect(answer.responses[0]!.partitionResponses).toMatchObject([unsupported]);
    client.close();

    const producer = new Producer({ bootstrapServers });
    const refusal = await producer.send({ topic: packed, value: "1" }).catch((error: unknown) => error);
    expect(refusal).toBeInstanceOf(KafkaError);
    expect(refusal).toMatchObject({ code: "UNSUPPORTED_COMPRESSION_TYPE", message: expect.stringContaining(advice) });
    expect(await producer.send({ topic: plain, value: "1" })).toMatchObject({ offset: 0 });
    await Promise.all([producer.close(), admin.close()]);
  });
});
