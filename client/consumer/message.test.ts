// Tests that messages and the columns of a batch give back what was written.
import { inspect } from "node:util";
import { codecByName } from "@blumfeld/core/compression";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ConsumerFixture, orders0 } from "../test-support/consumer-fixture.ts";
import type { MessageBatch } from "./message.ts";

let fixture: ConsumerFixture;

const written = [
  { timestamp: 1000, key: "first", value: "left out", headers: [] },
  { timestamp: 1007, key: null, value: "größe", headers: [] },
  { timestamp: 990, key: "", value: "", headers: [{ key: "h", value: "0" }] },
  {
    timestamp: 1001,
    key: "ключ",
    value: null,
    headers: [
      { key: "h", value: "1" },
      { key: "h", value: "2" },
      { key: "other", value: "3" },
    ],
  },
];
const expected = written.map((record, index) => ({ ...record, offset: 2 + index })).slice(1);

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 2);
  fixture.cluster.append(fixture.partition(0), (builder) => {
    for (const { headers, key, timestamp, value } of written) builder.append(timestamp, key, value, headers);
    return builder.build();
  });
});
afterEach(() => fixture.close());

const textOf = (bytes: Uint8Array | string | null): string | null => (bytes === null ? null : String(bytes));

async function batchAt(offset: number): Promise<MessageBatch> {
  const consumer = fixture.consumer({ checkCrcs: false });
  consumer.assign([{ ...orders0, startAt: offset }]);
  return (await fixture.until(consumer.batches().next())).value;
}

test("messages have their keys, values, headers and times, as bytes and as text", async () => {
  const messages = [...(await batchAt(3))];
  const read = messages.map(({ headers, key, offset, timestamp, value }) => ({
    offset,
    timestamp,
    key: textOf(key),
    value: textOf(value),
    headers: headers.map((header) => ({ key: header.key, value: textOf(header.value) })),
  }));
  expect(read).toEqual(expected);
  expect(messages.map((message) => [message.keyText(), message.valueText(), message.headerCount])).toEqual(
    expected.map(({ headers, key, value }) => [key, value, headers.length]),
  );
  const last = messages.at(-1)!;
  expect([String(last.header("h")), last.timestampType]).toEqual(["2", "CreateTime"]);
  expect(last.toJSON()).toEqual({ ...orders0, offset: 5, timestamp: 1001, keyLength: 8, valueLength: -1 });
  expect(inspect(last)).toContain("offset: 5");
});

test("columns have the same, from the position on", async () => {
  const columns = (await batchAt(3)).columns();
  const read = [...columns.offsets].map((offset, index) => ({
    offset,
    timestamp: columns.timestamps[index],
    key: textOf(columns.key(index)),
    value: textOf(columns.value(index)),
    headers: columns.headers(index).map(({ key, value }) => ({ key, value: textOf(value) })),
  }));
  expect([columns.count, columns.timestamps.length, read]).toEqual([3, 3, expected]);
});

test("with LogAppendTime, every message has the broker's time", async () => {
  fixture.partition(0).batches[1]!.bytes[22]! |= 0b1000;
  const times = [...(await batchAt(4))].map(({ timestamp, timestampType }) => `${timestampType} ${timestamp}`);
  expect(times).toEqual(["LogAppendTime 1007", "LogAppendTime 1007"]);
});

test("a batch knows its offsets and its lag", async () => {
  expect(await batchAt(1)).toMatchObject({ ...orders0, firstOffset: 1, nextOffset: 2, recordCount: 2, lag: 4 });
});

test("a batch that begins in a loop over messages has only the rest", async () => {
  const consumer = fixture.consumer({ pollRecordsMax: 3 });
  consumer.assign([orders0]);
  await fixture.poll(consumer);
  const { value } = await fixture.until(consumer.batches().next());
  expect([...(value as MessageBatch)].map(({ offset }) => offset)).toEqual([3, 4, 5]);
  expect(await fixture.poll(consumer, 50)).toEqual([]);
});

test("a damaged record is refused with its batch's offsets, by columns too", async () => {
  fixture.partition(0).batches[1]!.bytes[61] = 0xfe;
  const batch = await batchAt(2);
  const refusal = expect.objectContaining({
    code: "CLIENT_CORRUPT_BATCH",
    place: { ...orders0, offset: 2, nextOffset: 6 },
  });
  expect(() => batch.columns()).toThrow(refusal);
  expect(() => [...batch]).toThrow(refusal);
});

test("a large compressed batch is read, unless it exceeds decompressedBytesMax", async () => {
  fixture.cluster.append(fixture.partition(0), (builder) => {
    builder.append(1000, null, "x".repeat(2000));
    return builder.build({ compressor: codecByName("gzip")! });
  });
  expect([...(await batchAt(6))][0]!.valueLength).toBe(2000);
  const consumer = fixture.consumer({ decompressedBytesMax: 1000 });
  consumer.assign([{ ...orders0, startAt: 6 }]);
  await expect(fixture.poll(consumer)).rejects.toMatchObject({
    code: "CLIENT_CORRUPT_BATCH",
    place: { offset: 6, nextOffset: 7 },
  });
});

test("the headers of a message begin behind its value", async () => {
  fixture.cluster.append(fixture.partition(0), (builder) => {
    builder.append(1000, "key", "a value", [{ key: "h", value: "1" }]);
    return builder.build();
  });
  expect(String([...(await batchAt(6))][0]!.header("h"))).toBe("1");
});
