// Tests how records are made from the messages of the write-ahead log, in cases where a mistake would lose a change or delete the wrong row. The messages are
// bytes as PostgreSQL sends them.
import { type Config, type Position, schemaOf } from "@blumfeld/connect";
import type { Client } from "pg";
import { expect, test } from "vitest";
import { ChangeRecords, RecordQueue, readAs, type Table, TableChoice } from "../../cdc/index.ts";
import { readPosition, snapshotOffset } from "../base/position.ts";
import type { RelationMessage } from "../replication/pgoutput.ts";
import { ReplicationStream } from "../replication/replication-stream.ts";
import { ChangeStream, type ChangeStreamOptions } from "./change-stream.ts";
import { PostgresSource } from "./source.ts";

const text = readAs({ schema: schemaOf("string"), convert: (value) => value }, (value: string) => value);
const column = (name: string) => ({ name, type: text, isOptional: false, typeName: "TEXT" });
const table: Table = {
  id: { namespace: "public", name: "people" },
  keyColumns: ["id"],
  columns: [column("id"), column("email")],
};

const int = (value: number | bigint, size: number): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes.subarray(8 - size);
};
const row = (...values: readonly (string | null)[]): Buffer =>
  Buffer.concat([
    int(values.length, 2),
    ...values.map((value) =>
      value === null ? Buffer.from("n") : Buffer.concat([Buffer.from("t"), int(value.length, 4), Buffer.from(value)]),
    ),
  ]);
const message = (kind: string, ...parts: readonly Buffer[]): Buffer => Buffer.concat([Buffer.from(kind), ...parts]);
const begin = (xid: number): Buffer => message("B", int(900, 8), int(0, 8), int(xid, 4));
/** A message with the columns of the table `people`. `identity`: the column that is the table's replica identity. */
const relation = (identity: string, names = ["id", "email"]): Buffer =>
  message(
    "R",
    int(1, 4),
    Buffer.from("public\0people\0i"),
    int(names.length, 2),
    ...names.map((name) =>
      Buffer.concat([int(name === identity ? 1 : 0, 1), Buffer.from(`${name}\0`), int(25, 4), int(-1, 4)]),
    ),
  );
const insert = (...values: readonly string[]): Buffer => message("I", int(1, 4), Buffer.from("N"), row(...values));

/**
 * Gives these messages to a `ChangeStream` that begins at the offset `from`. Each message comes with its place in the write-ahead log. Returns the resulting
 * records as texts, and their offsets.
 */
async function read(
  from: Position | null,
  messages: readonly (readonly [number, Buffer])[],
  config: Config = {},
  options: Partial<ChangeStreamOptions> = {},
) {
  const queue = new RecordQueue({ batchMax: 100, recordsMax: 100, bytesMax: 1e6, batchBytesMax: 1e6 });
  const source = new PostgresSource(config);
  const warnings: string[] = [];
  const altered: string[] = [];
  const records = new ChangeRecords({ config, source: source.block, task: 0, partition: {}, nowNs: () => 0n });
  records.startAt(from ?? {});
  const changes = new ChangeStream({
    config,
    queue,
    source,
    records,
    catalog: {
      ofRelation: async ({ columns, namespace }: RelationMessage) => ({
        ...table,
        id: { ...table.id, namespace },
        columns: columns.map(({ name }) => column(name)),
      }),
    },
    choice: new TableChoice({ config, namespaceWord: "schema", isBuiltIn: () => false }),
    snapshot: { isRunning: false, onTruncate() {}, onAltered: ({ name }: Table["id"]) => altered.push(name) },
    commits: { add: () => null },
    logger: { warn: (_: object, line: string) => warnings.push(line) },
    from: readPosition(from),
    onSignal: () => null,
    ...options,
  } as unknown as ChangeStreamOptions);
  for (const [lsn, bytes] of messages) await changes.onMessage(bytes, 0, BigInt(lsn));
  const taken = await queue.take(0, new AbortController().signal);
  const shown = taken.map(({ key, value }) => {
    const { op, status } = (value ?? {}) as { readonly op?: string; readonly status?: string };
    return `${op ?? status ?? "-"} ${(key as { readonly id: string } | null)?.id ?? "without a key"}`;
  });
  const topics = taken.map(({ topic }) => topic);
  return { shown, topics, offsets: taken.map(({ sourceOffset }) => sourceOffset), warnings, altered };
}

test("a run that has sent only the beginning of a transaction continues with its first change", async () => {
  const config = { "topic.prefix": "p", "provide.transaction.metadata": "true" };
  // The transaction's beginning and its first change have the same place in the write-ahead log, as PostgreSQL sends them.
  const messages = [
    [100, begin(7)],
    [0, relation("id")],
    [100, insert("1", "a")],
    [100, insert("2", "b")],
  ] as const;
  const whole = await read(null, messages, config);
  expect(whole.shown).toEqual(["BEGIN 7:900", "c 1", "c 2"]);
  expect((await read(whole.offsets[0]!, messages, config)).shown).toEqual(["c 1", "c 2"]);
  expect((await read(whole.offsets[1]!, messages, config)).shown).toEqual(["c 2"]);
});

test("a transaction that was open during a snapshot is sent whole, also the last one that had begun", async () => {
  const offset = snapshotOffset({ lsn: 200n, timeUs: 0n, txId: 7, visible: null }, true);
  const messages = [
    [100, begin(7)],
    [0, relation("id")],
    [100, insert("1", "a")],
  ] as const;
  expect((await read(offset, messages, { "topic.prefix": "p" })).shown).toEqual(["c 1"]);
});

test("an update deletes no other row if the replica identity is not the key, and a delete tells that its key is incomplete", async () => {
  const update = message("U", int(1, 4), Buffer.from("K"), row(null, "a"), Buffer.from("N"), row("5", "b"));
  const start = [
    [100, begin(7)],
    [0, relation("email")],
  ] as const;
  const updated = await read(null, [...start, [101, update]], { "topic.prefix": "p" });
  expect(updated.shown).toEqual(["u 5"]);
  const removal = message("D", int(1, 4), Buffer.from("K"), row(null, "b"));
  const removed = await read(null, [...start, [101, removal]], { "topic.prefix": "p" });
  expect(removed.shown).toEqual(["d without a key"]);
  expect(removed.warnings.join()).toContain("REPLICA IDENTITY FULL");
  expect(removed.warnings.join()).toContain("unpublished generated column");
});

test("an incremental snapshot is told when the log announces other columns, and not when it repeats the known ones", async () => {
  const alteredBy = async (...relations: readonly Buffer[]) =>
    (
      await read(
        null,
        relations.map((bytes) => [0, bytes] as const),
        { "topic.prefix": "p" },
      )
    ).altered;
  expect(await alteredBy(relation("id"), relation("id"))).toEqual(["people"]);
  expect(await alteredBy(relation("id"), relation("id", ["id", "email", "age"]))).toEqual(["people", "people"]);
});

test.each([
  ["an insert", insert("1", "a")],
  ["a TRUNCATE", message("T", int(1, 4), int(0, 1), int(1, 4))],
])("%s follows a schema's rename that the log has not announced", async (_, change) => {
  const messages = [
    [100, begin(7)],
    [0, relation("id")],
    [101, change],
    [200, begin(8)],
    [201, change],
  ] as const;
  const config = { "topic.prefix": "p", "skipped.operations": "none" };
  const { topics } = await read(null, messages, config, {
    laterName: (_relation, announcedXid, xid) => (announcedXid < xid ? { namespace: "hr", name: "people" } : null),
  });
  expect(topics).toEqual(["p.public.people", "p.hr.people"]);
});

test.each(["public", "hr"])("a renamed table has its generated column once, if chosen from %s on", async (first) => {
  const messages = [
    [100, begin(7)],
    [0, relation("id")],
    [101, insert("1", "a")],
  ] as const;
  const rows: unknown[] = [];
  await read(
    null,
    messages,
    { "topic.prefix": "p" },
    {
      laterName: ({ namespace }) => (namespace === "hr" ? null : { namespace: "hr", name: "people" }),
      completed(announced) {
        if (![first, "hr"].includes(announced.namespace)) return announced;
        const columns = [{ name: "g", type: 25, modifier: -1, isIdentity: false }, ...announced.columns];
        return { ...announced, columns, generated: { places: [0], identity: [1] } };
      },
      async fetch(wanted) {
        wanted.row[0] = "made";
        rows.push(
          wanted.relation.columns.map(({ name }) => name),
          wanted.row,
        );
      },
    },
  );
  expect(rows).toEqual([
    ["g", "id", "email"],
    ["made", "1", "a"],
  ]);
});

test("work that waits for the stream ends with it", async () => {
  const socket = { pause() {}, resume() {} };
  let receive = (_: { readonly chunk: Buffer }): void => {};
  const client = {
    connection: { stream: socket },
    query: ({ handleCopyData }: { readonly handleCopyData: typeof receive }) => {
      receive = handleCopyData;
    },
  };
  // The stream's function for messages returns a promise that never resolves, as when the queue is full and the task ends.
  const stream = new ReplicationStream(client as unknown as Client, () => new Promise(() => {}));
  const running = stream.run("START_REPLICATION");
  receive({ chunk: Buffer.concat([Buffer.from("w"), Buffer.alloc(24)]) });
  let isDone = false;
  const waiting = stream.alone(async () => {
    isDone = true;
  });
  stream.stop();
  await Promise.all([running, waiting]);
  expect(isDone).toBe(false);
});
