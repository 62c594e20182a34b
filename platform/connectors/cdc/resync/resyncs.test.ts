// Tests notices and readings with a made-up database, through the task as a worker uses it.
import type { Config, Position, SourceDestinations, SourceRecord } from "@blumfeld/connect";
import { MemoryNoticeBoard } from "@blumfeld/service";
import { expect, test } from "vitest";
import { resyncRowCountOf } from "../../base/resync-end.ts";
import { type ReaderRun, startChangeTask } from "../task/change-task.ts";
import { RecordQueue } from "../task/record-queue.ts";
import type { KnownTable } from "./capture-state.ts";
import { columnDropped, tableGone, tableReplaced } from "./losses.ts";
import { TableReading } from "./table-reading.ts";

const orders = { namespace: "public", name: "orders" };
const others = { namespace: "public", name: "others" };
const known = { tables: new Map([orders, others].map((id) => [`public.${id.name}`, { id, shape: 1 }])), facts: {} };

function record(table: string, op: string, id: number | null, at = 0, after: unknown = {}): SourceRecord {
  const data = {
    keySchema: null,
    key: id,
    valueSchema: null,
    value: { op, after, source: { schema: "public", table } },
  };
  return {
    topic: table,
    partition: null,
    timestamp: null,
    headers: [],
    ...data,
    sourcePartition: {},
    sourceOffset: { at },
  };
}

const shown = (records: readonly SourceRecord[]): string[] =>
  records.flatMap(({ isOffsetOnly, key, topic, value }) =>
    isOffsetOnly ? [] : [`${topic} ${(value as { op: string }).op} ${key ?? ""}`.trim()],
  );

interface Start {
  readonly config?: Config;
  readonly from?: Position;
  readonly board?: MemoryNoticeBoard;
  readonly destinations?: SourceDestinations;
  /** The sizes of the table's rows. The worker skips those above `bytesMax`. */
  readonly sizes?: readonly number[];
  readonly bytesMax?: number;
  /** Runs between the truncate record and the rows. */
  readonly meanwhile?: (run: ReaderRun, reading: TableReading) => Promise<unknown>;
}

async function start({
  board = new MemoryNoticeBoard(),
  config = {},
  from = { at: 0 },
  meanwhile,
  sizes = [1, 1],
  bytesMax = 100_000,
  ...rest
}: Start = {}) {
  const stop = new AbortController();
  let run!: ReaderRun;
  const read = async ({ name }: typeof orders, reading: TableReading): Promise<void> => {
    reading.hold();
    reading.setSnapshotFilter((_, [first]) => Number(first!.sourceOffset.at) <= 5);
    await reading.begin(record(name, "t", null), 2);
    // The truncate record is sent when the first row is read, and that row with the next.
    const ids = sizes.map((_, at) => at + 1);
    const { isRowsOnly } = run.resyncs.list().findLast(({ state }) => state === "reading")!;
    if (!isRowsOnly) await reading.add(record(name, "r", ids.shift()!), sizes[0]!);
    await meanwhile?.(run, reading);
    for (const id of ids) await reading.add(record(name, "r", id), sizes[id - 1]!);
  };
  const reader = {
    async run(given: ReaderRun) {
      run = given;
      run.resyncs.open({
        partition: {},
        topicOf: ({ name }) => name.trim(),
        sampleTruncate: ({ name }) => record(name.trim(), "t", null),
      });
      await run.resyncs.report({ known });
      run.resyncs.attach({ read, fail: expect.unreachable });
      run.connected();
      run.queue.add([{ ...record("", "", null), sourceOffset: run.from!, isOffsetOnly: true }], 0);
      await new Promise((resolve) => run.signal.addEventListener("abort", resolve));
    },
  };
  const task = startChangeTask({
    destinations: { ...compacted, isCompacted: async () => false },
    ...rest,
    reader,
    config,
    from,
    connector: "my shop",
    notices: board,
    signal: stop.signal,
  });
  const records = [...(await task.poll())];
  /** Polls until the condition holds. Each poll finds a record, so none waits. */
  const until = async (isDone: () => boolean): Promise<void> => {
    do {
      await new Promise(setImmediate);
      run.queue.push([{ ...record("", "", null), sourceOffset: run.queue.lastOffset!, isOffsetOnly: true }], 0);
      for (const polled of await task.poll()) {
        const bytes = sizes[Number(polled.key) - 1] ?? 0;
        if (bytes <= bytesMax) records.push(polled);
        else await task.skipOversized!(polled, { topic: polled.topic, bytes, setting: "max.message.bytes", bytesMax });
      }
    } while (!isDone());
  };
  return {
    board,
    records,
    run,
    task,
    until,
    untilDone: () => until(() => task.resyncs!.list().every(({ state }) => state === "done" || state === "failed")),
    async request(table: string, isRowsOnly = false) {
      let outcome: unknown;
      void task.resyncs!.request({ table, isRowsOnly }).then((answer) => {
        outcome = answer;
      });
      await until(() => outcome !== undefined);
      return outcome;
    },
    async [Symbol.asyncDispose]() {
      stop.abort();
      await task.close?.();
    },
  };
}

const changes = async ({ queue }: ReaderRun): Promise<void> => {
  for (const each of [record("orders", "u", 1, 5), record("orders", "d", 2, 6), record("others", "c", 9, 7)])
    queue.add([each], 1);
};
const compacted = { topicOf: ({ topic }: SourceRecord) => topic, isCompacted: async () => true };

test("a table's later changes follow its rows, those that the rows contain are dropped, and other tables go on", async () => {
  await using shop = await start({ meanwhile: changes });
  await shop.request("orders");
  await shop.untilDone();
  expect(shown(shop.records)).toEqual(["orders t", "others c 9", "orders r 1", "orders r 2", "orders d 2"]);
  const offsets = shop.records.map(({ sourceOffset }) => Number(sourceOffset.at));
  expect(offsets).toEqual(offsets.toSorted());
  expect(shop.board.list()).toEqual([]);
});

test.each([
  [[1, 200_000, 2], 100_000, "1,3 of 2", "done"],
  [[1, 2, 200_000], 100_000, "1,2 of 2", "done"],
  [[200_000, 50_000, 60_000], 100_000, "3,2 of 2", "done"],
  [[200_000], 100_000, "", "failed"],
  [[2, 2], 1, "", "failed"],
])("of rows with %j bytes, the end counts those that fit into %i", async (sizes, bytesMax, expected, state) => {
  await using shop = await start({ sizes, bytesMax, config: { "blumfeld.resync.mode": "auto" } });
  await shop.request("orders");
  await shop.untilDone();
  const rows = shop.records.filter(({ key }) => key !== null);
  expect(rows.map((row) => [row.key, resyncRowCountOf(row)].filter(Boolean).join(" of ")).join()).toBe(expected);
  expect(shop.task.resyncs!.list()).toMatchObject([{ state }]);
  expect(shop.board.list().map(({ subject }) => subject)).toContain('rows of "public.orders": size');
});

const partial = (id: number, at: number) => record("orders", "u", id, at, { text: "__debezium_unavailable_value" });

test.each([
  ["a whole change passes at once, and its row is left out", [record("orders", "u", 2, 6)], "u 2,r 1"],
  ["an update that lacks values follows its row", [partial(2, 6)], "r 1,r 2,u 2"],
  ["it is dropped if the row contains it", [partial(2, 5)], "r 1,r 2"],
  ["it does not follow a later delete", [partial(2, 6), record("orders", "d", 2, 7)], "d 2,r 1"],
  ["it passes behind a whole change", [record("orders", "c", 2, 6), partial(2, 7)], "c 2,u 2,r 1"],
])("without a truncate record: %s", async (_, log, expected) => {
  await using shop = await start({ meanwhile: async ({ queue }) => log.map((change) => queue.add([change], 1)) });
  await shop.request("orders", true);
  await shop.untilDone();
  expect(shown(shop.records).join().replaceAll("orders ", "")).toBe(expected);
  expect(shop.board.list()).toEqual([]);
});

test("an update that lacks values does not come before the rows of a table that has joined", async () => {
  await using shop = await start();
  shop.run.resyncs.detach();
  await shop.run.resyncs.report({ joined: [orders] });
  shop.run.queue.add([partial(1, 1), record("orders", "d", 2, 2)], 1);
  await shop.until(() => shown(shop.records).length > 0);
  expect(shown(shop.records)).toEqual(["orders d 2"]);
});

test("a loss is stored before the next offset, outlasts the task, and is withdrawn by a resync that a crash has interrupted", async () => {
  await using first = await start({ meanwhile: () => new Promise(() => {}) });
  await first.run.resyncs.report({ losses: [columnDropped(orders, "note"), columnDropped(others, "note")] });
  await first.task.poll();
  const repair = "blum resync 'my shop' public.orders";
  expect(first.board.list()[0]).toMatchObject({ kind: "missing", table: "public.orders", repair });
  await first.request("public.orders");
  await first.until(() => shown(first.records).includes("orders t"));
  expect(first.board.list().map(({ table }) => table)).toEqual(["public.others", "public.orders"]);
  await using second = await start({ board: first.board, from: first.records.at(-1)!.sourceOffset });
  await second.untilDone();
  expect(shown(second.records)).toEqual(["orders t", "orders r 1", "orders r 2"]);
  expect(second.board.list().map(({ table }) => table)).toEqual(["public.others"]);
});

test("a table that is gone can be emptied once more, also after a restart, for a sink that has missed the first time", async () => {
  const gone = { id: { namespace: "public", name: "gone" }, shape: null };
  await using first = await start();
  await first.run.resyncs.report({
    known: { ...known, tables: new Map<string, KnownTable>([...known.tables, ["public.gone", gone]]) },
  });
  await first.request("public.gone");
  await first.untilDone();
  expect(first.run.resyncs.known()!.tables.has("public.gone")).toBe(false);
  await using second = await start({ from: first.records.at(-1)!.sourceOffset });
  expect(await second.request("public.gone")).toMatchObject({ table: "public.gone" });
  await second.untilDone();
  expect(shown(second.records)).toContain("gone t");
});

test("a notice that cannot be stored holds back the records behind it", async () => {
  await using shop = await start();
  const raise = shop.board.raise.bind(shop.board);
  shop.board.raise = () => Promise.reject(new Error("no broker"));
  shop.run.notices.lose(columnDropped(orders, "note"));
  shop.run.queue.add([record("orders", "c", 1, 1)], 1);
  await expect(shop.task.poll()).rejects.toThrow("a notice cannot be stored: no broker");
  shop.board.raise = raise;
  expect([shown(await shop.task.poll()), shop.board.list().length]).toEqual([["orders c 1"], 1]);
  await shop.board.withdraw(shop.board.list()[0]!.subject);
  await shop.until(() => shop.task.report!().notice === null);
});

test("a reading that fails leaves a notice, and the table's changes go on", async () => {
  await using shop = await start({ meanwhile: (run) => changes(run).then(() => Promise.reject(new Error("denied"))) });
  await shop.request("orders");
  await shop.untilDone();
  const error = "public.orders could not be read again: denied.";
  expect([shop.task.resyncs!.list(), shop.board.list()]).toMatchObject([
    [{ state: "failed", error }],
    [{ text: error }],
  ]);
  expect(shown(shop.records)).toContain("orders d 2");
});

test.each([
  ["orders", compacted, "the topic orders is compacted"],
  ["orders", { ...compacted, topicOf: () => null }, "drops truncate records"],
  ["orders", { topicOf: () => "all", isCompacted: async () => false }, "also has the rows of public.others"],
  ["order", compacted, "reads no table order. Name one of these: public.orders, public.others"],
])("a resync of %s is refused where it cannot work (%#)", async (table, destinations, complaint) => {
  await using shop = await start({ destinations });
  expect(await shop.request(table)).toMatchObject({ message: expect.stringContaining(complaint) });
});

test("on a compacted topic, the automatic mode sends only rows, and keeps the notices about rows that are gone", async () => {
  await using shop = await start({ destinations: compacted, config: { "blumfeld.resync.mode": "auto" } });
  await shop.run.resyncs.report({ losses: [columnDropped(orders, "note"), tableReplaced(orders)] });
  shop.run.queue.add([{ ...record("others", "t", null, 1), isForEveryPartition: true }], 1);
  await shop.untilDone();
  expect(shown(shop.records)).toEqual(["orders r 1", "orders r 2"]);
  expect(shop.board.list().map(({ text }) => text)).toEqual([
    expect.stringContaining("public.orders was replaced"),
    expect.stringMatching(/public.others was emptied by TRUNCATE.*is compacted/),
  ]);
});

const withTable = (name: string, shape: 1 | null) => ({
  ...known,
  tables: new Map<string, KnownTable>(known.tables).set(`public.${name}`, { id: { namespace: "public", name }, shape }),
});

test("the notices about names that differ by case outlast the reading of the new table", async () => {
  await using shop = await start({ config: { "blumfeld.resync.mode": "auto" } });
  await shop.run.resyncs.report({ known: withTable("Orders", 1), joined: [{ ...orders, name: "Orders" }] });
  await shop.untilDone();
  await shop.until(() => shop.board.list().every(({ text }) => text.includes("differ only by case")));
  expect(
    shop.board
      .list()
      .map(({ table }) => table)
      .sort(),
  ).toEqual(["public.Orders", "public.orders"]);
});

test("a table that has shared its topic is repaired once the other has left", async () => {
  await using shop = await start();
  await shop.run.resyncs.report({ known: withTable("orders ", 1) });
  expect(await shop.request("orders")).toMatchObject({ reason: "impossible" });
  expect(shop.board.list().map(({ table }) => table)).toEqual(["public.orders", "public.orders "]);
  await shop.run.resyncs.report({ known: withTable("orders ", null) });
  await shop.request("orders");
  await shop.untilDone();
  expect(shown(shop.records)).toEqual(["orders t", "orders r 1", "orders r 2"]);
  expect(shop.board.list().map(({ table }) => table)).not.toContain("public.orders");
});

test.each([
  ["auto", null],
  ["manual", "public.orders"],
  ["manual", "public.orders "],
])("all notices of a shared topic end after a rename, in the mode %s with a resync of %j", async (mode, table) => {
  await using shop = await start({ config: { "blumfeld.resync.mode": mode } });
  await shop.run.resyncs.report({ known: withTable("orders ", 1) });
  const losses = [tableGone({ ...orders, name: "orders " }, "was renamed")];
  await shop.run.resyncs.report({ known: withTable("orders ", null), losses });
  if (table !== null) await shop.request(table);
  await shop.untilDone();
  await shop.until(() => true);
  expect(shown(shop.records)).toEqual(["orders t", "orders r 1", "orders r 2"]);
  expect(shop.board.list()).toEqual([]);
  expect([...shop.run.resyncs.known()!.tables.keys()]).toEqual(["public.orders", "public.others"]);
});

test("a notice about values ends with a reading of its table, unless that finds them again", async () => {
  await using shop = await start({
    meanwhile: async ({ notices }) => notices.setUntilRead("public.orders", "b", "found again"),
  });
  shop.run.notices.setUntilRead("public.orders", "a", "corrected");
  shop.run.notices.setUntilRead("public.orders", "b", "found again");
  shop.run.notices.setUntilRead("public.others", "a", "not read");
  await shop.request("orders");
  await shop.untilDone();
  expect(shop.run.notices.text).toBe("not read\nfound again");
});

test("the log waits when too many changes wait, but not while the reading waits for the log", async () => {
  const queue = new RecordQueue({ batchMax: 9, recordsMax: 9, bytesMax: 1e6, batchBytesMax: 1e6 });
  const rest = { table: "t", id: "1", attempt: 1, isRowsOnly: false, isFirst: false, placeholder: "?", onHold() {} };
  const reading = new TableReading({ ...rest, queue, signal: new AbortController().signal, heldBytesMax: 10 });
  reading.hold();
  reading.onChange(record("t", "c", 1), [], 10);
  const beforeSnapshot = reading.room;
  reading.setSnapshotFilter(() => false);
  await beforeSnapshot;
  expect([beforeSnapshot === null, reading.room]).toEqual([false, null]);
  await reading.begin(record("t", "t", null), null);
  await reading.add(record("t", "r", 1), 1);
  const duringRows = reading.room;
  await Promise.all([duringRows, reading.release()]);
  expect([duringRows === null, queue.recordCount]).toEqual([false, 2]);
});

test("a reading that gives way begins again, once, and the task goes on", async () => {
  let first: TableReading | undefined;
  await using lab = await start({
    async meanwhile(_, reading) {
      first ??= reading;
      first.lockHolder.giveWay();
    },
  });
  await lab.request("orders");
  await lab.untilDone();
  expect(shown(lab.records)).toEqual(["orders t", "orders t", "orders r 1", "orders r 2"]);
});

test.each([true, false])("a row without a key can be repeated only behind a truncate record: %s", (isRowsOnly) => {
  const queue = new RecordQueue({ batchMax: 9, recordsMax: 9, batchBytesMax: 9, bytesMax: 9 });
  const rest = { table: "t", id: "1", attempt: 1, isFirst: true, placeholder: "?", onHold() {} };
  const reading = new TableReading({ ...rest, queue, isRowsOnly, signal: new AbortController().signal });
  void reading.begin(record("t", "t", null), null);
  void reading.add(record("t", "r", 1), 1);
  expect(reading.lockHolder.isRepeatable()).toBe(true);
  void reading.add(record("t", "r", null), 1);
  expect([reading.lockHolder.isRepeatable(), reading.lockHolder.rowCount()]).toEqual([!isRowsOnly, 2]);
});

test("the task is complete up to a time when the records before it are polled, and not during a reading", async () => {
  await using shop = await start({ config: { "max.batch.size": "1" }, meanwhile: async (run) => run.onComplete(200) });
  const { run, task } = shop;
  while (run.queue.recordCount > 0) await task.poll();
  await changes(run);
  run.onComplete(100);
  await changes(run);
  for (const expected of [null, null, 100, 100, 100, 100]) {
    await task.poll();
    expect(task.completeUpToMs!()).toBe(expected);
  }
  await shop.request("orders");
  await shop.untilDone();
  while (run.queue.recordCount > 0) await task.poll();
  expect(task.completeUpToMs!()).toBe(100);
  run.onComplete(300);
  expect(task.completeUpToMs!()).toBe(300);
});
