// Reads recorded binlogs of MariaDB and MySQL, which have all column types, compressed events, and tables that were altered between changes of their rows. The
// tables are rebuilt from the records, and must equal those that the server printed. `record-binlog.ts` in testing/commands/compat/cdc makes the recordings.
import { readFileSync } from "node:fs";
import { type Position, type SourceRecord, struct } from "@blumfeld/connect";
import { TestLogger } from "@blumfeld/connect/harness/test-logger.ts";
import { describe, expect, test } from "vitest";
import {
  ChangeRecords,
  type ChunkSource,
  ColumnRules,
  IncrementalSnapshot,
  RecordQueue,
  SchemaChangeRecords,
  type Table,
  TableChoice,
  TableFormats,
} from "../cdc/index.ts";
import { EventDecoder } from "./binlog/events.ts";
import { applyStatement } from "./ddl/statements.ts";
import type { HistoryTopic } from "./history/history-topic.ts";
import { readOffset } from "./position/log-position.ts";
import { LogReader, type LogReaderOptions } from "./reader/log-reader.ts";
import { isBuiltIn, SchemaStore } from "./reader/schema-store.ts";
import { dialectOf, type ServerFacts } from "./reader/server-facts.ts";
import { Signals } from "./reader/signals.ts";
import { SourceFields } from "./reader/source-fields.ts";
import { Catalog } from "./tables/catalog.ts";
import { RowFormats } from "./values/table-format.ts";

interface Recording {
  readonly tables: readonly {
    readonly name: string;
    readonly create: string;
    readonly rows: readonly (readonly (string | null)[])[];
  }[];
  readonly events: readonly string[];
}

const recordingOf = (server: string): Recording =>
  JSON.parse(readFileSync(new URL(`testdata/${server}.json`, import.meta.url), "utf8")) as Recording;

const charsets = new Map([
  [8, "latin1"],
  [45, "utf8mb4"],
  [224, "utf8mb4"],
  [255, "utf8mb4"],
]);
const config = { "topic.prefix": "my", "skipped.operations": "none", "provide.transaction.metadata": "true" };
const start = { file: "bin.000001", position: 4, gtids: null, eventsDone: 0, rowsDone: 0 };

function memoryHistory(): HistoryTopic & { readonly values: string[] } {
  const values: string[] = [];
  return {
    values,
    exists: async () => true,
    create: async () => {},
    async *read() {
      yield* values;
    },
    append: async (added) => void values.push(...added),
    close: async () => {},
  };
}

/** Starts a reader that gets its events from the test and not from a server. `made` collects its records. */
function startReader(
  isMariadb: boolean,
  offset: Position | null = null,
  topic = memoryHistory(),
  signals: Signals | null = null,
  heldEventsMax = 0,
) {
  const facts: ServerFacts = { isMariadb, version: isMariadb ? 101_106 : 90_600, variables: new Map(), charsets };
  const connector = isMariadb ? "mariadb" : "mysql";
  const partition = { server: "my" };
  const choice = new TableChoice({ config, isBuiltIn, namespaceWord: "database" });
  const source = new SourceFields(connector, "my");
  const records = new ChangeRecords({ config, source: source.block, task: 0, partition, nowNs: () => 0n });
  const formats = new RowFormats({
    isMariadb,
    decimals: "precise",
    hasPreciseBigints: true,
    times: "adaptive_time_microseconds",
    binary: "bytes",
  });
  const made: SourceRecord[] = [];
  const queue = new RecordQueue({ batchMax: 1e6, recordsMax: 1e6, bytesMax: 1e9, batchBytesMax: 1e9 });
  queue.add = (added) => {
    made.push(...added);
    return null;
  };
  const storeOptions = {
    topic,
    partition,
    choice,
    signalTable: null,
    isMariadb,
    hasLowerCaseNames: false,
    onlyCaptured: null,
  };
  const store = new SchemaStore(storeOptions);
  const options: LogReaderOptions = {
    facts,
    store,
    choice,
    formats,
    source,
    records,
    queue,
    schemaRecords: new SchemaChangeRecords(records, connector, source.block.schema),
    hasComments: false,
    hasQueries: false,
    onFailure: "fail",
    onUnknownTable: "fail",
    skipsUnreadableStatements: false,
    sources: null,
    columns: new ColumnRules(config),
    skipped: new Set(),
    heldEventsMax,
    searchPrepared: () => expect.unreachable("the recordings have no XA transaction from before their beginning"),
    findValues: () => expect.unreachable("the recordings have whole rows"),
    programs: { forget() {}, tablesBehind: async () => [] },
    notify: (notice) => expect.unreachable(notice),
    signals,
    logger: new TestLogger(),
    nowMs: () => 0,
  };
  return {
    facts,
    formats,
    made,
    records,
    store,
    topic,
    reader: new LogReader(options, offset === null ? start : readOffset(offset), offset),
  };
}

/** A record as text, without its schemas, which are long. */
const shown = ({ key, sourceOffset, topic, value }: SourceRecord): string =>
  stringifyValue({ topic, key, value, sourceOffset });
const stringifyValue = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? `${each}n` : each));

describe.each(["mariadb", "mysql"])("a recorded binlog of %s", (server) => {
  const recording = recordingOf(server);
  const isMariadb = server === "mariadb";

  test("gives the tables that the server has", async () => {
    const { facts, formats, made, reader, records } = startReader(isMariadb);
    const decoder = new EventDecoder(true);
    for (const event of recording.events) await reader.onEvent(decoder.decode(Buffer.from(event, "base64")));
    const rows = new Map<string, Map<string, unknown>>();
    for (const { key, topic, value } of made) {
      const table = rows.get(topic) ?? new Map<string, unknown>();
      rows.set(topic, table);
      const change = value as { readonly after?: unknown } | null;
      if (change?.after) table.set(stringifyValue(key), change.after);
      else table.delete(stringifyValue(key));
    }
    const catalog = new Catalog();
    const context = {
      database: "shop",
      dialect: dialectOf(facts, 0n),
      serverCharset: null,
      hasExplicitTimestamps: true,
    };
    for (const { create, name, rows: printed } of recording.tables) {
      applyStatement(create, catalog, context);
      const format = formats.of(catalog.table({ database: "shop", name })!);
      const texts = printed.map((row) => row.map((value) => (value === null ? null : Buffer.from(value, "base64"))));
      const expected = texts.map((row) => records.formats.of(format.table).row(format.fromText(row)));
      const found = [...(rows.get(`my.shop.${name}`) ?? new Map()).values()] as { readonly id: number }[];
      expect(
        found.sort((one, other) => one.id - other.id),
        name,
      ).toEqual(expected);
    }
  });

  test("gives the same records if transactions wait in a file", async () => {
    const runs = [0, 3].map((heldEventsMax) => startReader(isMariadb, null, memoryHistory(), null, heldEventsMax));
    for (const { reader } of runs) {
      const decoder = new EventDecoder(true);
      for (const event of recording.events) await reader.onEvent(decoder.decode(Buffer.from(event, "base64")));
    }
    expect(runs[1]!.made.map(shown)).toEqual(runs[0]!.made.map(shown));
  });

  test("can be continued at the offset of any record, and repeats and loses nothing", async () => {
    const events = recording.events.map((event) => Buffer.from(event, "base64"));
    const whole = startReader(isMariadb);
    const decoder = new EventDecoder(true);
    const decoded = events.map((event) => decoder.decode(event));
    for (const event of decoded) await whole.reader.onEvent(event);
    const expected = whole.made.map(shown);
    // The last record of each change, with its index. The test restarts only after these records: the other records of a change have the offset of the change
    // before.
    const ends = whole.made.flatMap(({ sourceOffset }, index) =>
      stringifyValue(sourceOffset) === stringifyValue(whole.made[index - 1]?.sourceOffset)
        ? []
        : [{ sourceOffset, index }],
    );
    for (const { index, sourceOffset } of ends.filter((_, count) => count % 5 === 1)) {
      const from = readOffset(sourceOffset);
      const again = startReader(isMariadb, sourceOffset, whole.topic);
      expect(await again.store.restore(from)).toBe(true);
      again.records.startAt(sourceOffset);
      // As a server does, first says in which file the events are, and then sends those after the offset's position.
      const rotation = { ...decoded[0]!, body: { kind: "rotate", file: from.file, position: from.position } } as const;
      const rest = decoded.filter(({ header }) => header.endPosition > from.position);
      for (const event of [rotation, ...rest]) await again.reader.onEvent(event);
      expect(again.made.map(shown)).toEqual(expected.slice(index + 1));
    }
  });

  test("can be continued at the offset of a heartbeat, which may be written after any event", async () => {
    const decoder = new EventDecoder(true);
    const decoded = recording.events.map((event) => decoder.decode(Buffer.from(event, "base64")));
    // Puts events that belong to no transaction before the transaction with the first rows. Each binlog file begins with such events.
    const rows = decoded.findIndex(({ body }) => body.kind === "rows");
    const transaction = decoded.slice(0, rows).findLastIndex(({ body }) => body.kind === "gtid");
    const { header } = decoded[transaction - 1]!;
    const between = [1, 2, 3, 4].map((bytes) => ({
      header: { ...header, bytes, endPosition: header.endPosition + bytes },
      body: { kind: "other" } as const,
    }));
    decoded.splice(transaction, 0, ...between);
    const whole = startReader(isMariadb);
    const heartbeats: { readonly offset: Position; readonly recordsBefore: number }[] = [];
    for (const event of decoded) {
      await whole.reader.onEvent(event);
      const offset = whole.records.place(whole.reader.position.offset(0));
      heartbeats.push({ offset, recordsBefore: whole.made.length });
    }
    const expected = whole.made.map(({ value }) => stringifyValue(value));
    for (const { offset, recordsBefore } of heartbeats.filter((_, index) => index < 24 || index % 25 === 0)) {
      const from = readOffset(offset);
      const again = startReader(isMariadb, offset, whole.topic);
      await again.store.restore(from);
      again.records.startAt(offset);
      const rotation = { ...decoded[0]!, body: { kind: "rotate", file: from.file, position: from.position } } as const;
      const rest = decoded.filter(({ header }) => header.endPosition > from.position);
      for (const event of [rotation, ...rest]) await again.reader.onEvent(event);
      expect(again.made.map(({ value }) => stringifyValue(value))).toEqual(expected.slice(recordsBefore));
    }
  });

  test("can be continued beyond 4 GiB of a file, which the server then sends from its beginning", async () => {
    const decoder = new EventDecoder(true);
    const recorded = recording.events.map((event) => decoder.decode(Buffer.from(event, "base64")));
    // Raises the events' positions so far that the later half of them is beyond 4 GiB. Events have only the lowest 32 bits of their position.
    const shift = 2 ** 32 - recorded[recorded.length >> 1]!.header.endPosition + 1;
    const events = recorded.map(({ body, header }) => {
      const endPosition = header.endPosition === 0 ? 0 : (header.endPosition + shift) % 2 ** 32;
      return { body, header: { ...header, endPosition } };
    });
    const whole = startReader(isMariadb);
    for (const event of events) await whole.reader.onEvent(event);
    const expected = whole.made.map(shown);
    const offsets = whole.made.map(({ sourceOffset }) => sourceOffset);
    const ends = offsets.flatMap((offset, index) =>
      Number(offset.pos) < 2 ** 32 || stringifyValue(offset) === stringifyValue(offsets[index - 1]) ? [] : [index],
    );
    expect(ends.length).toBeGreaterThan(10);
    for (const index of ends.filter((_, count) => count % 10 === 1)) {
      const offset = offsets[index]!;
      const again = startReader(isMariadb, offset, whole.topic);
      expect(await again.store.restore(readOffset(offset))).toBe(true);
      again.records.startAt(offset);
      for (const event of events) await again.reader.onEvent(event);
      expect(again.made.map(shown)).toEqual(expected.slice(index + 1));
    }
  });
});

const session = {
  sqlMode: 0n,
  clientCollation: 45,
  serverCollation: 8,
  databaseCollation: null,
  explicitTimestamps: true,
} as const;
const header = { seconds: 1, type: 0, serverId: 1, bytes: 100, endPosition: 0 };

/** Starts a reader with a signal table and an incremental snapshot, which reads its chunks from `source`. */
async function startSnapshot(source: ChunkSource) {
  const logger = new TestLogger();
  const snapshot = new IncrementalSnapshot({
    source,
    formats: new TableFormats(config, struct({})),
    rowsMax: 10,
    logger,
    fail: (error) => expect.unreachable(String(error)),
  });
  const started = startReader(true, null, memoryHistory(), new Signals("shop.signals", snapshot, logger));
  const { reader, records } = started;
  records.positions.push(() => snapshot.position());
  const run = (sql: string) =>
    reader.onEvent({
      header,
      body: { kind: "query", threadId: 1, database: "shop", sql: Buffer.from(sql), session },
    });
  await run("CREATE TABLE signals (id varchar(64) PRIMARY KEY, type varchar(32), data varchar(2048))");
  return {
    ...started,
    snapshot,
    run,
    async signal(id: string, type: string, data: string) {
      const map = { id: 1, database: "shop", table: "signals", types: [15, 15, 15], metadata: [], readers: [] };
      const after = [id, type, data].map((text) => Buffer.from(text));
      const rows = { kind: "rows", change: "insert", tableId: 1, rows: () => [{ before: null, after }] } as const;
      for (const body of [{ kind: "tableMap", map } as const, rows]) await reader.onEvent({ header, body });
    },
  };
}

test("the offset of a signal's record includes the snapshot that the signal has begun", async () => {
  const table = { id: { namespace: "shop", name: "orders" }, columns: [], keyColumns: [] } as Table;
  const { made, signal, snapshot } = await startSnapshot({
    tables: async () => [table],
    largestKey: async () => null,
    chunk: async () => ({ rows: [], lastKey: null }),
    mark: () => new Promise(() => {}),
  });
  await signal("1", "execute-snapshot", '{"data-collections": ["shop.orders"]}');
  expect(made.at(-1)?.topic).toBe("my.shop.signals");
  expect(made.at(-1)?.sourceOffset).toMatchObject(snapshot.position());
  expect(snapshot.isRunning).toBe(true);
});

test.each([
  ["ALTER TABLE orders ADD COLUMN price int", [{ id: 1, price: 7 }]],
  ["TRUNCATE TABLE orders", []],
  ["DROP TABLE orders", []],
])("a chunk that was read before %s is not sent", async (statement, expected) => {
  const marks: (readonly [kind: "open" | "close", id: string])[] = [];
  let isChanged = false;
  const source: ChunkSource = {
    tables: async () => store.catalog.tables.map((definition) => formats.of(definition).table),
    largestKey: async () => ["1"],
    async chunk({ table }, { after }) {
      const isThere = after === null && !(isChanged && expected.length === 0);
      return isThere ? { rows: [[1, 7].slice(0, table.columns.length)], lastKey: ["1"] } : { rows: [], lastKey: null };
    },
    mark: async (kind, id) => void marks.push([kind, id]),
  };
  const { formats, made, run, signal, snapshot, store } = await startSnapshot(source);
  await run("CREATE TABLE orders (id int PRIMARY KEY)");
  await signal("1", "execute-snapshot", '{"data-collections": ["shop.orders"]}');
  for (let window = 0; snapshot.isRunning && window < 5; window++) {
    await expect.poll(() => marks.length).toBe(2);
    const [, id] = marks.splice(0)[0]!;
    await signal(`${id}-open`, "snapshot-window-open", "{}");
    if (!isChanged) await run(statement);
    isChanged = true;
    await signal(`${id}-close`, "snapshot-window-close", "{}");
  }
  const rows = made.filter(({ topic }) => topic === "my.shop.orders").map(({ value }) => value as { op: string });
  expect(rows.filter(({ op }) => op === "r")).toMatchObject(expected.map((after) => ({ after })));
});
