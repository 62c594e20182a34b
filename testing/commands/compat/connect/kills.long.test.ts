// Kills the worker, the broker, the database and the S3 server by turns while connectors copy records between them, and compares what arrived.
// `npm run check -- compat connect-kills` fetches the servers.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import pg from "pg";
import { describe, expect, test, vi } from "vitest";
import { databasePassword, startPostgresql } from "./databases.ts";
import { startKilledBroker, startKilledWorker } from "./killed-servers.ts";
import { startLake } from "./lake.ts";

const minutes = 60_000;
const partitionCount = 2;
/** How many records the S3 sink writes into each object in the bucket. */
const objectRecords = 50;
/** How long connectors work between two kills. */
const workMs = 4_000;

/** The values of a topic's partitions by offset, as a reader that sees only committed transactions gets them. */
async function readTopic(bootstrapServers: string, topic: string) {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const records: { partition: number; offset: number; key: string | null; value: string | null }[] = [];
  for await (const message of consumer.messages({ until: "end" }))
    records.push({
      partition: message.partition,
      offset: message.offset,
      key: message.keyText(),
      value: message.valueText(),
    });
  return records.sort((one, other) => one.partition - other.partition || one.offset - other.offset);
}

describe("kills by turns under load", () => {
  test("sinks equal their topics, sources repeat nothing, and offsets never run ahead", {
    timeout: 20 * minutes,
  }, async () => {
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-kills-"));
    await using broker = await startKilledBroker(folder);
    await using database = await startPostgresql();
    await using lake = await startLake();
    const { bootstrap } = broker;
    const login = { host: "127.0.0.1", user: "postgres", password: databasePassword, database: "postgres" };
    const execute = async (text: string): Promise<unknown[][]> => {
      const client = new pg.Client({ ...login, port: database.port });
      // The database server may be killed while this client is connected. The client then rejects the running query and also emits `error`, which says nothing
      // more and is ignored.
      client.on("error", () => {});
      await client.connect();
      try {
        return ((await client.query({ text, rowMode: "array" })) as { rows: unknown[][] }).rows;
      } finally {
        await client.end().catch(() => {});
      }
    };
    await execute("CREATE TABLE states (id text PRIMARY KEY, n int)");
    const place = "__connect_topic text, __connect_partition int, __connect_offset bigint";
    await execute(
      `CREATE TABLE audit (${place}, n int, PRIMARY KEY (__connect_topic, __connect_partition, __connect_offset))`,
    );
    await execute("CREATE TABLE tickets (id serial PRIMARY KEY)");
    await using admin = new Admin({ bootstrapServers: bootstrap });
    await admin.createTopics(["states", "events"].map((name) => ({ name, partitions: partitionCount })));

    await using worker = await startKilledWorker(bootstrap, folder, {
      "exactly.once.source.support": "enabled",
      "blumfeld.task.restart.delay.max.ms": 2000,
    });
    const jdbc = {
      "connection.url": `jdbc:postgresql://127.0.0.1:${database.port}/postgres`,
      "connection.user": login.user,
      "connection.password": login.password,
    };
    const upsert = { ...jdbc, "connector.class": "JdbcSink", "insert.mode": "upsert", "tasks.max": "2" };
    await worker.put("states", {
      ...upsert,
      topics: "states",
      "pk.mode": "record_key",
      "pk.fields": "id",
      "delete.enabled": "true",
    });
    await worker.put("audit", { ...upsert, topics: "events", "table.name.format": "audit", "pk.mode": "kafka" });
    await worker.put("lake", {
      ...lake.settings,
      "connector.class": "S3Sink",
      "tasks.max": "2",
      topics: "events",
      "format.class": "JsonFormat",
      "flush.size": `${objectRecords}`,
    });
    await worker.put("tickets", {
      ...jdbc,
      "connector.class": "JdbcSource",
      "exactly.once.support": "required",
      mode: "incrementing",
      "incrementing.column.name": "id",
      "table.whitelist": "tickets",
      "topic.prefix": "from-",
      "poll.interval.ms": "50",
    });

    /**
     * Returns the end offset up to which the S3 sink has stored each partition, and all stored lines. Throws unless each object starts at the offset where the
     * partition's previous object ends.
     */
    const storedOffsets = async (): Promise<{ readonly ends: number[]; readonly lines: string[] }> => {
      const objects = [...(await lake.read("topics/events/"))].map(([key, bytes]) => {
        const [, partition, start] = /\+(\d+)\+(\d+)\.json$/.exec(key)!;
        return { partition: Number(partition), start: Number(start), lines: bytes.toString().trimEnd().split("\n") };
      });
      objects.sort((one, other) => one.partition - other.partition || one.start - other.start);
      const ends = Array.from({ length: partitionCount }, () => 0);
      for (const { lines, partition, start } of objects) {
        expect({ partition, start }).toEqual({ partition, start: ends[partition] });
        ends[partition]! += lines.length;
      }
      return { ends, lines: objects.flatMap(({ lines }) => lines) };
    };
    /**
     * Checks that the sinks have stored every record below their committed offsets. Called only while their worker is killed, so that they write nothing
     * meanwhile.
     */
    const checkCommitted = async (): Promise<void> => {
      const { ends } = await storedOffsets();
      for (const { offset, partition } of await admin.listGroupOffsets("connect-lake"))
        expect(offset, `the lake's committed offset of partition ${partition}`).toBeLessThanOrEqual(ends[partition]!);
      for (const { offset, partition } of await admin.listGroupOffsets("connect-audit")) {
        const where = `__connect_partition = ${partition} AND __connect_offset < ${offset}`;
        expect(await execute(`SELECT count(*)::int FROM audit WHERE ${where}`)).toEqual([[offset]]);
      }
    };

    const stop = new AbortController();
    await using producer = new Producer({ bootstrapServers: bootstrap, deliveryTimeoutMs: 5 * minutes });
    const counts = Array.from({ length: partitionCount }, () => 0);
    const produceEvent = (partition: number): Promise<unknown> =>
      producer.send({ topic: "events", partition, value: `{"n":${counts[partition]!++}}` });
    const load = async (): Promise<void> => {
      for (let n = 0; !stop.signal.aborted; n += 40) {
        const sent = Array.from({ length: 40 }, (_, index) => {
          const value = (n + index) % 7 === 0 ? null : `{"n":${n + index}}`;
          return producer.send({ topic: "states", key: `k${((n + index) * 7919) % 500}`, value });
        });
        for (let index = 0; index < 40; index++)
          sent.push(produceEvent(index % partitionCount) as (typeof sent)[number]);
        await Promise.all(sent);
        await delay(50);
      }
    };
    const insertTickets = async (): Promise<void> => {
      while (!stop.signal.aborted) {
        // An insert fails while the database is down. That does not matter, because the copy is compared with the rows that the table has at the end.
        await execute("INSERT INTO tickets SELECT FROM generate_series(1, 20)").catch(() => {});
        await delay(200);
      }
    };
    const loads = Promise.all([load(), insertTickets()]);
    for (const server of [worker, broker, database, lake, broker, worker, lake, database, worker]) {
      await delay(workMs);
      await server.kill();
      if (server === worker) await checkCommitted();
      await server.start();
    }
    stop.abort();
    await loads;
    // The S3 sink writes an object only when it has `objectRecords` records. So produce until each partition's last object is full.
    for (const partition of counts.keys()) while (counts[partition]! % objectRecords > 0) await produceEvent(partition);

    const patience = { timeout: 4 * minutes, interval: 1000 };
    const events = await readTopic(bootstrap, "events");
    expect(events).toHaveLength(counts.reduce((sum, count) => sum + count, 0));
    await vi.waitFor(async () => {
      expect((await storedOffsets()).lines).toEqual(events.map(({ value }) => value));
    }, patience);
    await vi.waitFor(async () => {
      const rows = await execute(
        "SELECT __connect_partition, __connect_offset::int, n FROM audit ORDER BY __connect_partition, __connect_offset",
      );
      expect(rows).toEqual(
        events.map(({ offset, partition, value }) => [partition, offset, (JSON.parse(value!) as { n: number }).n]),
      );
    }, patience);
    const states = new Map<string, number>();
    for (const { key, value } of await readTopic(bootstrap, "states"))
      if (value === null) states.delete(key!);
      else states.set(key!, (JSON.parse(value) as { n: number }).n);
    await vi.waitFor(async () => {
      const rows = (await execute("SELECT id, n FROM states")) as [string, number][];
      expect(new Map(rows.sort())).toEqual(new Map([...states].sort()));
    }, patience);
    const tickets = (await execute("SELECT id FROM tickets ORDER BY id")).map(([id]) => id);
    expect(tickets.length).toBeGreaterThan(100);
    await vi.waitFor(async () => {
      const found = await readTopic(bootstrap, "from-tickets");
      expect(found.map(({ value }) => (JSON.parse(value!) as { id: number }).id)).toEqual(tickets);
    }, patience);
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });
});
