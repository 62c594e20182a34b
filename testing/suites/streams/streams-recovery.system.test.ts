// Applications whose tasks have to begin again: after a refused commit, a damaged store, or a full disk.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { string } from "@blumfeld/client";
import { DiskError } from "@blumfeld/core/base";
import { offsetCopiesTopic } from "@blumfeld/core/model";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { KafkaStreams, type KafkaStreamsOptions, StreamsBuilder, type Topology } from "@blumfeld/streams";
import { startCluster, type TestCluster } from "@blumfeld/testkit";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";

const text = { key: string(), value: string() };
const timeout = 120_000;
const patiently = { timeout: 60_000 };
const directory = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startCluster({
    properties: {
      ...keepsOldRecords,
      "group.streams.initial.rebalance.delay.ms": 0,
      "group.streams.min.heartbeat.interval.ms": 50,
      "group.streams.heartbeat.interval.ms": 100,
    },
  });
}, timeout);
afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true });
});

function newApp(topology: Topology, applicationId: string, options: Partial<KafkaStreamsOptions> = {}): KafkaStreams {
  const { bootstrapServers } = cluster;
  const common = { bootstrapServers, stateDirectory: directory, commitIntervalMs: 20, cacheBytesMax: 0 };
  return new KafkaStreams(topology, { ...common, applicationId, ...options });
}

async function createTopics(...names: string[]): Promise<void> {
  await cluster.admin().createTopics(names.map((name) => ({ name, partitions: 1 })));
}

async function committedOffset(applicationId: string, topic: string): Promise<number | undefined> {
  return (await cluster.admin().listGroupOffsets(applicationId)).find((each) => each.topic === topic)?.offset;
}

test("a join goes on after a refused commit, although its table gets no new record", { timeout }, async () => {
  await createTopics("prices", "orders");
  const joined: string[] = [];
  const builder = new StreamsBuilder();
  builder
    .stream("orders", text)
    .join(builder.table("prices", text), (order, price) => `${order} for ${price}`)
    .foreach((_key, value) => void joined.push(value));
  const producer = cluster.producer();
  await producer.send({ topic: "prices", key: "tea", value: "3", timestamp: 1 });
  // With such short fetches, none is in flight when the task begins again. So the consumer asks for the table's partition in the same fetch session as before.
  await using app = newApp(builder.build(), "quiet-table", {
    processingGuarantee: "at_least_once",
    clients: { mainConsumer: { fetchWaitMsMax: 1 } },
  });
  await app.start();
  await expect.poll(() => committedOffset("quiet-table", "prices"), patiently).toBe(1);
  cluster.fault.error({ api: "OffsetCommit", error: "STALE_MEMBER_EPOCH" });
  await producer.send({ topic: "orders", key: "tea", value: "a cup", timestamp: 2 });
  await expect.poll(() => committedOffset("quiet-table", "orders"), patiently).toBe(1);
  expect(joined).toEqual(["a cup for 3", "a cup for 3"]);
});

/** A topology that counts the records of each key in the store "counts", and writes the counts to the topic `${name}-out`. */
async function counting(name: string): Promise<Topology> {
  await createTopics(`${name}-in`, `${name}-out`);
  const builder = new StreamsBuilder();
  builder
    .stream(`${name}-in`, text)
    .groupByKey()
    .count({ store: "counts" })
    .toStream()
    .mapValues(String)
    .to(`${name}-out`, text);
  return builder.build();
}

/** Waits for so many committed counts, and returns them. */
async function countsOf(name: string, count: number): Promise<string[]> {
  const consumer = cluster.consumer({ isolationLevel: "read_committed" });
  await consumer.assignTopics([`${name}-out`], "beginning");
  const counts: string[] = [];
  while (counts.length < count) for (const { value } of await consumer.poll(100)) counts.push(String(value));
  return counts;
}

const exactlyOnce = { processingGuarantee: "exactly_once_v2" } as const;

test("a store whose damage is found while the application runs is restored from its changelog", {
  timeout,
}, async () => {
  const topology = await counting("damaged");
  const add = () => cluster.producer().send({ topic: "damaged-in", key: "k", value: "" });
  const run = async (counts: readonly string[], logger?: KafkaStreamsOptions["logger"]) => {
    await using app = newApp(topology, "damaged", { ...exactlyOnce, logger });
    await app.start();
    await add();
    expect(await countsOf("damaged", counts.length)).toEqual(counts);
    await app.close();
    expect(app.failure).toBeNull();
  };
  await run(["1"]);
  // A store that was restored writes its entries to a sorted file with its next commit.
  const folder = join(directory, "damaged", "0_0", "counts");
  rmSync(folder, { recursive: true });
  await run(["1", "2"]);
  const file = join(folder, readdirSync(folder).find((name) => name.startsWith("run-"))!);
  const bytes = readFileSync(file);
  bytes[2]! ^= 0xff;
  writeFileSync(file, bytes);
  const warn = vi.fn();
  await run(["1", "2", "3"], { ...silentLogger, warn });
  expect(JSON.stringify(warn.mock.calls)).toContain("block 0 does not match its checksum");
});

test("a store is read again if its changelog was replaced, and has grown past the store's offset", {
  timeout,
}, async () => {
  const topology = await counting("replaced");
  let total = 0;
  /** Returns the last count. */
  const run = async (machine: string, keys: readonly string[]): Promise<string | undefined> => {
    await using app = newApp(topology, "replaced", { ...exactlyOnce, stateDirectory: join(directory, machine) });
    await app.start();
    await cluster.producer().send(keys.map((key) => ({ topic: "replaced-in", key, value: "" })));
    total += keys.length;
    return (await countsOf("replaced", total)).at(-1);
  };
  expect(await run("first", ["tea", "tea", "tea"])).toBe("3");
  await cluster.admin().deleteTopics(["replaced-counts-changelog", offsetCopiesTopic("replaced")]);
  expect(await run("second", ["tea", ...Array<string>(9).fill("milk")])).toBe("9");
  expect(await run("first", ["tea"])).toBe("2");
});

test("a full disk stops the application, and the next start goes on with the committed counts", {
  timeout,
}, async () => {
  const topology = await counting("full");
  const add = () => cluster.producer().send({ topic: "full-in", key: "k", value: "" });
  const { open } = FileDisk.prototype;
  const full = vi.spyOn(FileDisk.prototype, "open").mockImplementation(function (this: FileDisk, path, mode) {
    if (path.includes("/counts/log-")) throw new DiskError("ENOSPC", path, "write");
    return open.call(this, path, mode);
  });
  try {
    await using first = newApp(topology, "full", exactlyOnce);
    await first.start();
    await add();
    await expect.poll(() => first.state, patiently).toBe("error");
    expect(String(first.failure)).toContain("cannot write: the disk is full");
  } finally {
    full.mockRestore();
  }
  await using second = newApp(topology, "full", exactlyOnce);
  await second.start();
  await add();
  expect(await countsOf("full", 2)).toEqual(["1", "2"]);
});

test("the program sets how long its transactions may take", { timeout }, async () => {
  const clients = { producer: { transactionTimeoutMs: 90_000 } };
  await using app = newApp(await counting("patient"), "patient", { ...exactlyOnce, clients });
  await app.start();
  const admin = cluster.admin();
  const ids = (await admin.listTransactions()).map(({ transactionalId }) => transactionalId);
  const described = await admin.describeTransaction(ids.find((id) => id.startsWith("patient-"))!);
  expect(described).toMatchObject({ timeoutMs: 90_000 });
});

test("a table is restored from its own topic only up to the committed offset, also inside a batch", {
  timeout,
}, async () => {
  await createTopics("rates");
  await cluster.producer().send(["1", "2", "3"].map((value) => ({ topic: "rates", key: "usd", value })));
  await cluster.admin().alterGroupOffsets("halfway", [{ topic: "rates", partition: 0, offset: 1 }]);
  const builder = new StreamsBuilder({ topologyOptimization: "all" });
  builder.table("rates", { ...text, store: "rates" });
  await using app = newApp(builder.build(), "halfway");
  app.pause();
  await app.start();
  await expect.poll(() => app.state, patiently).toBe("running");
  expect(await app.query("rates").get("usd")).toMatchObject({ value: "1" });
  app.resume();
  await expect.poll(() => app.query("rates").get("usd"), patiently).toMatchObject({ value: "3" });
});

test.for(["exactly_once_v2", "at_least_once"] as const)(
  "an application that has lost its group and its disk counts nothing twice, with %s",
  { timeout },
  async (processingGuarantee) => {
    const name = `rested-${processingGuarantee}`;
    await createTopics(name);
    const counts: number[] = [];
    const builder = new StreamsBuilder();
    builder
      .stream(name, text)
      .groupBy(() => "all", text)
      .count()
      .toStream()
      .foreach((_key, count) => void counts.push(Number(count)));
    const topology = builder.build();
    for (const round of [1, 2]) {
      await cluster.producer().send({ topic: name, key: "k", value: "v" });
      await using app = newApp(topology, name, { processingGuarantee, stateDirectory: join(directory, `${round}`) });
      await app.start();
      await expect.poll(() => counts.length, patiently).toBeGreaterThanOrEqual(round);
      await app.close();
      expect(await cluster.admin().deleteGroups([name])).toMatchObject([{ error: null }]);
    }
    expect(counts).toEqual([1, 2]);
  },
);
