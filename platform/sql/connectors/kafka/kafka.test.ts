// Tests the source and the sink of Kafka tables without a job around them.
import { Admin, Producer, topic } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { avro } from "@blumfeld/registry/serdes";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, test } from "vitest";
import { kafkaSource } from "../../api/stream/sources.ts";
import { formatFinder } from "../../formats/index.ts";
import { stringType } from "../../types/index.ts";
import type { ConnectedTable, SinkHost, SourceOutput } from "../connector.ts";
import { failedRecordOf } from "./failed-record.ts";
import { kafkaConnector } from "./kafka-connector.ts";

const kafka = kafkaConnector(formatFinder(), false);

const tableOf = (bootstrap: string, options: Readonly<Record<string, string>>): ConnectedTable => ({
  path: ["c", "d", "lines"],
  table: {
    kind: "table",
    columns: [],
    watermark: null,
    primaryKey: null,
    partitionKeys: [],
    distribution: null,
    options: new Map(
      Object.entries({ connector: "kafka", "properties.bootstrap.servers": bootstrap, format: "raw", ...options }),
    ),
    comment: null,
  },
  columns: [{ name: "line", type: stringType, metadata: null }],
  primaryKey: [],
});

function jobHost(): SinkHost {
  const shared = new Map<string, unknown>();
  return {
    logger: silentLogger,
    timers: systemTimers,
    now: () => systemClock.wallMs(),
    timeZone: "UTC",
    random: () => 0.5,
    print() {},
    dropped() {},
    changed() {},
    jobName: "job",
    jobId: "0".repeat(32),
    number: 0,
    shared<Shared>(name: string, create: () => Shared): Shared {
      if (!shared.has(name)) shared.set(name, create());
      return shared.get(name) as Shared;
    },
  };
}

test("exactly-once tables on one cluster share a transaction, whatever their prefixes are", async () => {
  const host = jobHost();
  const sinks = ["one", "other"].map((topic) =>
    kafka.sink!(
      tableOf("127.0.0.1:1", {
        topic,
        "sink.delivery-guarantee": "exactly-once",
        "sink.transactional-id-prefix": topic,
      }),
      host,
    ),
  );
  expect(sinks[0]!.transaction).not.toBeNull();
  expect(sinks[1]!.transaction).toBe(sinks[0]!.transaction);
  for (const sink of sinks) await sink.close();
});

test.each<readonly [string, Readonly<Record<string, string>>]>([
  ["without an end", {}],
  ["with an end", { "scan.bounded.mode": "latest-offset" }],
])("a source %s knows how many records it has not read yet", async (_name, options) => {
  const broker = await startSubject({});
  try {
    await using producer = new Producer({ bootstrapServers: broker.bootstrap });
    for (const value of ["a", "b", "c"]) await producer.send({ topic: "behind", partition: 0, value });
    const table = tableOf(broker.bootstrap, { topic: "behind", "scan.startup.mode": "earliest-offset", ...options });
    const source = kafka.source!(table, [0], jobHost());
    expect(source.pendingRecords).toBeNull();
    const abort = new AbortController();
    const lags: unknown[] = [];
    const output: SourceOutput = {
      open: () => null,
      async deliver(_split, position) {
        if (position > 0) lags.push(source.pendingRecords);
        if (position === 3) abort.abort();
      },
      async end() {},
    };
    await source.run(output, abort.signal, null).catch((error: unknown) => expect(error).toBe(abort.signal.reason));
    expect(lags).toEqual([2, 1, 0]);
  } finally {
    await broker.close();
  }
});

test("partitions that were added while a job was stopped are read from their beginning", async () => {
  const broker = await startSubject({});
  try {
    await using admin = new Admin({ bootstrapServers: broker.bootstrap });
    const write = async (partition: number, value: string): Promise<void> => {
      await using producer = new Producer({ bootstrapServers: broker.bootstrap });
      await producer.send({ topic: "lines-1", partition, value });
    };
    const table = tableOf(broker.bootstrap, { "topic-pattern": "lines.*", "scan.startup.mode": "latest-offset" });
    const positions = new Map<string, number>();
    let saved: Uint8Array | null = null;

    /** Reads the table as one run of a job does, until at least `count` rows have come and the source has a position to save. */
    const read = async (count: number): Promise<string[]> => {
      const lines: string[] = [];
      const source = kafka.source!(table, [0], jobHost());
      const abort = new AbortController();
      const output: SourceOutput = {
        open: (split) => positions.get(split) ?? null,
        async deliver(split, position, push) {
          push({ onRow: (_kind, [line]) => void lines.push(line as string), onWatermark() {}, onIdle() {} });
          positions.set(split, position);
        },
        async end() {},
      };
      const running = source.run(output, abort.signal, saved).catch(() => {});
      do {
        await new Promise((resolve) => setTimeout(resolve, 5));
        saved = source.save!();
      } while (lines.length < count || Buffer.from(saved).toString() === "null");
      abort.abort();
      await running;
      return lines;
    };

    // When the source runs for the first time, the topic does not exist yet.
    expect(await read(0)).toEqual([]);
    await write(0, "a");
    expect(await read(1)).toEqual(["a"]);
    await admin.createPartitions([{ name: "lines-1", count: 2 }]);
    await write(1, "b");
    expect(await read(1)).toEqual(["b"]);
  } finally {
    await broker.close();
  }
});

test("records that were deleted from an added partition before the job found it are a gap", async () => {
  const broker = await startSubject({});
  try {
    await using admin = new Admin({ bootstrapServers: broker.bootstrap });
    await using producer = new Producer({ bootstrapServers: broker.bootstrap });
    await admin.createTopic({ name: "grown", partitions: 2 });
    await producer.send(["a", "b", "c"].map((value) => ({ topic: "grown", partition: 1, value })));
    await admin.deleteRecords([{ topic: "grown", partition: 1, beforeOffset: 2 }]);
    const table = tableOf(broker.bootstrap, { topic: "grown", "scan.startup.mode": "earliest-offset" });
    const gapsWith = async (positions: ReadonlyMap<string, number>): Promise<unknown[]> => {
      const gaps: unknown[] = [];
      const source = kafka.source!(table, [0], { ...jobHost(), onGap: async (gap) => void gaps.push(gap) });
      await source.findStarts!((split) => positions.get(split) ?? null, null);
      return gaps;
    };
    expect(await gapsWith(new Map())).toEqual([]);
    expect(await gapsWith(new Map([["grown-0", 0]]))).toMatchObject([{ partition: 1, offset: 0, nextOffset: 2 }]);
  } finally {
    await broker.close();
  }
});

test("a table and a data stream name a record without a known schema, and can skip it", async () => {
  const broker = await startSubject({});
  try {
    const bootstrapServers = broker.bootstrap;
    await using producer = new Producer({ bootstrapServers });
    const values = [Buffer.from('{"line":"a"}'), Buffer.of(0, 0, 0, 0, 99, 0)];
    await producer.send(values.map((value) => ({ topic: "poison", partition: 0, value })));
    const url = "mock://poison";
    const format = { format: "avro-confluent", "avro-confluent.url": url };
    const table = tableOf(bootstrapServers, { topic: "poison", "scan.startup.mode": "earliest-offset", ...format });
    const stream = kafkaSource(topic("poison", avro({ registry: { url }, schema: '"string"' })), { bootstrapServers });
    const output: SourceOutput = {
      open: () => null,
      deliver: async (_split, _position, send) => send({ onRow() {}, onWatermark() {}, onIdle() {} }),
      async end() {},
    };
    for (const records of [[], [{ topic: "poison", partition: 0, offset: 0 }]]) {
      const host = { ...jobHost(), skips: { records } };
      for (const source of [kafka.source!(table, [0], host), stream.open(host)]) {
        const failed = await source.run(output, new AbortController().signal, null).catch(failedRecordOf);
        expect(failed).toMatchObject({ topic: "poison", offset: records.length });
      }
    }
  } finally {
    await broker.close();
  }
});
