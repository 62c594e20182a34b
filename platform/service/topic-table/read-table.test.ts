// Tests one reading of a table's topic, whose brokers send one batch with one record for each request.
import type { Admin } from "@blumfeld/client";
import { expect, test, vi } from "vitest";
import { readTable } from "./read-table.ts";

function batch(key: string | null, value: string | null, more = {}) {
  let count = 0;
  const cursor = { key: key && Buffer.from(key), value: value && Buffer.from(value), next: () => count++ === 0 };
  return { mark: null, transactionEnd: null, cursor: () => cursor, ...more };
}

const failure = (code: string, retriable = false) => Object.assign(new Error(code), { code, retriable });

function table(
  batches: readonly object[],
  { described = {}, errors = [] as Error[], start = 0, end = batches.length } = {},
) {
  const admin = {
    describeTopics: async () => [{ error: null, partitions: [{ leader: 0 }], ...described }],
    listOffsets: vi.fn(async () => [{ offset: start }]),
    readLogs: async (places: { offset: number }[]) =>
      places.map(({ offset }) => ({
        error: errors.shift() ?? null,
        batches: batches.slice(offset, offset + 1),
        nextOffset: Math.min(offset + 1, batches.length),
        highWatermark: end,
      })),
  };
  const records: string[] = [];
  const onRecord = (key: string | null, value: string | null): void => {
    if (value === "damaged") throw new Error("unreadable");
    records.push(`${key}=${value}`);
  };
  const read = async (fromOffset?: number) => ({
    ...(await readTable(admin as unknown as Admin, "t", onRecord, fromOffset)),
    records,
  });
  return { admin, read };
}

test("markers and aborted records are skipped, and damaged ones are counted", async () => {
  const skipped = [batch("b", "2", { transactionEnd: "aborted" }), batch("c", "3", { mark: {} })];
  const { read } = table([batch("a", "1"), ...skipped, batch("d", "damaged"), batch(null, null)]);
  expect(await read()).toEqual({ presence: "present", nextOffset: 5, damagedCount: 1, records: ["a=1", "null=null"] });
});

test.each([
  [{ start: 1, end: 2 }, 0, ["b=1"], 2],
  [{ start: 1, end: 9 }, 2, ["c=1"], 3],
])("a log with %j that is read from %i gives %j", async (log, fromOffset, records, nextOffset) => {
  const { read } = table([batch("a", "1"), batch("b", "1"), batch("c", "1")], log);
  expect(await read(fromOffset)).toMatchObject({ presence: "present", records, nextOffset });
});

test.each([
  ["absent", { described: { error: failure("UNKNOWN_TOPIC_OR_PARTITION") } }],
  ["hidden", { described: { error: failure("TOPIC_AUTHORIZATION_FAILED") } }],
  ["hidden", { errors: [failure("TOPIC_AUTHORIZATION_FAILED")] }],
  ["offline", { described: { partitions: [{ leader: -1 }] } }],
])("the topic is %s with %j", async (presence, faults) => {
  expect(await table([], faults).read(7)).toMatchObject({ presence, nextOffset: 7 });
});

test("a reading waits three times for a leader, and other errors end it", async () => {
  const moved = (length: number) => ({ errors: Array.from({ length }, () => failure("NOT_LEADER_OR_FOLLOWER", true)) });
  const { admin, read } = table([batch("a", "1")], moved(3));
  expect((await read()).records).toEqual(["a=1"]);
  const specs = ["earliest", "latest", "latest", "latest"];
  expect(admin.listOffsets.mock.calls).toEqual(specs.map((spec) => [[{ topic: "t", partition: 0, spec }]]));
  await expect(table([], moved(4)).read()).rejects.toThrow("NOT_LEADER_OR_FOLLOWER");
  const error = failure("UNKNOWN_SERVER_ERROR");
  for (const faults of [{ errors: [error] }, { described: { error } }])
    await expect(table([], faults).read()).rejects.toBe(error);
});
