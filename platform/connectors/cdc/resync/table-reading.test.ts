// Tests the records of one reading: their headers, their order, and what an abort leaves.
import type { SourceRecord } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import type { RecordQueue } from "../task/record-queue.ts";
import { lacksValues, TableReading, type TableReadingOptions } from "./table-reading.ts";

const record = (op: string, key: unknown = null, after: unknown = {}) =>
  ({ key, value: { op, after }, headers: [{ name: "own", value: op }], sourceOffset: {} }) as unknown as SourceRecord;

function held(options: Partial<TableReadingOptions> = {}) {
  const sent: string[] = [];
  const sizes: number[] = [];
  const stop = new AbortController();
  const queue = {
    room: null as Promise<void> | null,
    push([{ headers, isForEveryPartition, key }]: [SourceRecord], bytes: number) {
      sent.push([isForEveryPartition ? "all" : key, ...headers.map(({ value }) => value)].join(" "));
      sizes.push(bytes);
      return queue.room;
    },
  };
  const usual = {
    table: "s.t",
    id: "id",
    attempt: 3,
    isRowsOnly: false,
    isFirst: false,
    placeholder: "?",
    onHold() {},
  };
  const reading = new TableReading({
    ...usual,
    queue: queue as unknown as RecordQueue,
    signal: stop.signal,
    ...options,
  });
  reading.hold();
  return { queue, reading, sent, sizes, stop, end: () => reading.end(async () => void sent.push("flush")) };
}

test.each([
  [{}, [], ["flush", "all t id"]],
  [{}, [7], ["all t id pending", "flush", "7 r id 1"]],
  [{}, [7, 8], ["all t id pending", "7 r id", "flush", "8 r id 2"]],
  [{ mayLoseEnd: true }, [7], ["all t id", "flush", "7 r id"]],
  [{ isRowsOnly: true }, [7], ["7 r"]],
])("with %j, the rows %j are sent as %j", async (options, keys, expected) => {
  const { end, reading, sent, sizes } = held(options);
  await reading.begin(record("t"), 9);
  for (const key of keys) await reading.add(record("r", key), key);
  await end();
  expect([sent, sizes.at(-1), reading.rowsEstimate, reading.attempt]).toEqual([expected, keys.at(-1) ?? 1000, 9, 3]);
});

test("an aborted reading sends nothing more, and above all not its end", async () => {
  const { end, reading, sent, stop } = held();
  await reading.begin(record("t"), null);
  await reading.add(record("r", 1), 1);
  reading.onChange(record("c", 2), [], 1);
  stop.abort();
  expect(() => reading.add(record("r", 3), 1)).toThrow("aborted");
  await expect(end()).rejects.toThrow("aborted");
  await expect(reading.begin(record("t"), null)).rejects.toThrow("aborted");
  await reading.release();
  reading.hold();
  expect([sent, reading.isHolding]).toEqual([["all t id pending", "flush"], false]);
});

test.each([
  [false, ["2 c", "3 c", "4 c"]],
  [true, ["2 c"]],
])("held changes wait for room in the queue, with an abort meanwhile: %s", async (isAborted, expected) => {
  const { queue, reading, sent, stop } = held();
  for (const key of [1, 2, 3]) reading.onChange(record("c", key), [], 1);
  reading.setSnapshotFilter(({ key }) => key === 1);
  queue.room = Promise.resolve();
  const released = reading.release();
  reading.onChange(record("c", 4), [], 1);
  if (isAborted) stop.abort();
  await released;
  expect(sent).toEqual(expected);
});

test("the log waits from 64 MiB of held changes on", () => {
  const { reading } = held();
  reading.onChange(record("c", 1), [], 2 ** 26 - 1);
  expect(reading.room).toBeNull();
  reading.onChange(record("c", 1), [], 1);
  expect(reading.room).toBeInstanceOf(Promise);
  expect(reading.room).toBe(reading.room);
});

test("without a truncate, rows without a key are sent only the first time, and their changes follow them", async () => {
  expect(() => held({ isRowsOnly: true }).reading.add(record("r"), 1)).toThrow("s.t has no key");
  const onKeylessRows = vi.fn();
  const { reading, sent } = held({ isRowsOnly: true, isFirst: true, onKeylessRows });
  expect(reading.onChange(record("c"), [], 1)).toBe(false);
  await reading.add(record("r"), 1);
  await reading.add(record("r"), 1);
  await reading.release();
  expect([sent, onKeylessRows.mock.calls.length]).toEqual([[" r", " r", " c"], 1]);
});

test("only an update can lack values", () => {
  const lacking = [record("u", 1, null), record("u", 1, { id: 1n, note: "?" })];
  const whole = [record("u", 1, { id: 1n }), record("d", 1, null), { ...record("d"), value: null }];
  expect([...lacking, ...whole].filter((change) => lacksValues(change, "?"))).toEqual(lacking);
});
