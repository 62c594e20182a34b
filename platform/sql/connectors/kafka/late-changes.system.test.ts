// One table of cases for all that order the changes of a key between partitions: the JDBC and search sinks, the lake,
// and SQL's tables of changes and of upserts. The key has moved from partition 0 to `home`.
import { MemoryNoticeBoard, type SinkRecord } from "@blumfeld/connect";
import { type CopyContext, CopyWatch } from "@blumfeld/connectors/base/copy-watch.ts";
import { positionText } from "@blumfeld/connectors/base/log-position.ts";
import { positionOfSource } from "@blumfeld/connectors/changes";
import { ChangeOrder as LakeOrder } from "@blumfeld/connectors/iceberg/follow/change-order.ts";
import type { RecordCursor } from "@blumfeld/core/model";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { describe, expect, test } from "vitest";
import { ChangeOrder } from "./change-order.ts";
import { UpsertOrder } from "./upsert-order.ts";

const topic = "orders";
const home = 1;
const keyIn = (partition: number) =>
  [..."abcdefgh"].map((each) => Buffer.from(each)).find((each) => partitionOfKey(each, 2) === partition)!;
const key = keyIn(home);
const restartMs = 100;
const sourceAt = (lsn: number) => ({ connector: "postgresql", schema: "s", table: "t", lsn });
const recordOf = (partition: number, timestamp: number) =>
  ({
    timestamp,
    headers: [],
    original: { topic, partition, offset: 0, key },
    value: { op: "u", after: {}, source: sourceAt(timestamp) },
  }) as unknown as SinkRecord;

/** Returns a function that says whether a change is applied. */
type Reader = (notices: MemoryNoticeBoard, isResumed: boolean) => (partition: number, time: number) => Promise<boolean>;

const readers: Record<string, Reader> = {
  sink(notices, isResumed) {
    const worker = {
      describeTopics: async () => new Map(),
      committed: async (places: unknown[]) => places.map(() => Number(isResumed)),
    };
    const assignment = () => [0, home].map((partition) => ({ topic, partition }));
    const watch = new CopyWatch({ notices, assignment, worker } as unknown as CopyContext);
    return async (partition, time) => {
      const [change] = (await watch.read([recordOf(partition, time)])).values();
      const isApplied = watch.admits(change!, "copy", null);
      await watch.notices.store();
      return isApplied;
    };
  },
  lake(notices, isResumed) {
    const order = new LakeOrder(isResumed ? { high: positionText(positionOfSource(sourceAt(restartMs))!) } : {}, 2);
    return async (partition, time) => {
      const record = recordOf(partition, time);
      const position = positionOfSource(sourceAt(time))!;
      const isSuperseded = order.isLate(position) && order.isSuperseded(record, position, "key");
      if (isSuperseded === null) await notices.raise({ subject: "order", kind: "doubtful", text: "" });
      if (!isSuperseded) order.note(record, position, "key");
      return !isSuperseded;
    };
  },
  changes(notices, isResumed) {
    const kept = { isComplete: true, isResumed, splitCount: 2, lastTruncate: "", truncate() {} };
    const order = new ChangeOrder(topic, ({ timestamp }) => sourceAt(timestamp), { notices, now: () => restartMs });
    return async (partition, timestamp) => {
      const isApplied = order.admits(
        { key, timestamp, valueLength: 1, headerCount: 0 } as RecordCursor,
        partition,
        kept,
      );
      await order.takeStoring();
      return isApplied;
    };
  },
  upserts(notices, isResumed) {
    const order = new UpsertOrder(topic, () => 2);
    for (const partition of [0, home]) order.onOpened(partition, isResumed ? restartMs : Number.NEGATIVE_INFINITY);
    return async (partition, timestamp) => {
      const isApplied = order.admits({ key, timestamp }, partition);
      await order.store(notices);
      return isApplied;
    };
  },
};

describe.each(Object.entries(readers))("%s", (_, reader) => {
  // A change is PARTITION@TIME.
  test.each([
    ["changes in their order", false, "0@10 1@20", [10, 20], []],
    ["older changes from the former partition", false, "1@20 0@10 0@11 1@30", [20, 30], []],
    ["changes that a partition repeats", false, "1@20 1@10 1@20", [20, 10, 20], []],
    ["a later change from a producer with old metadata", false, "0@30 1@20", [30], []],
    ["a backlog in the present partition after a restart", true, "1@10", [10], []],
    ["a backlog in the former partition after a restart", true, "0@10", [10], ["doubtful"]],
    ["a known later change after a restart", true, "1@20 0@10", [20], []],
  ])("%s", async (_name, isResumed, changes, wanted, kinds) => {
    const notices = new MemoryNoticeBoard();
    const admits = reader(notices, isResumed);
    const applied: number[] = [];
    for (const change of changes.split(" ")) {
      const [partition, time] = change.split("@").map(Number);
      if (await admits(partition!, time!)) applied.push(time!);
    }
    expect([applied, notices.list().map(({ kind }) => kind)]).toEqual([wanted, kinds]);
  });
});

test("upserts of another partitioner are doubtful only when a key has really moved", async () => {
  const notices = new MemoryNoticeBoard();
  const order = new UpsertOrder(topic, () => 2);
  const countAfter = async (own: Buffer | null, partition: number, timestamp: number) => {
    order.admits({ key: own, timestamp }, partition);
    await order.store(notices);
    return notices.list().length;
  };
  expect(await countAfter(null, 0, 10)).toBe(0);
  expect(await countAfter(key, 0, 10)).toBe(1);
  expect(await countAfter(keyIn(0), 1, 20)).toBe(0);
  expect(await countAfter(keyIn(0), 0, 10)).toBe(1);
});

test("upserts without a key or with an equal time are applied, and a key's former partition leaves a doubt", async () => {
  const notices = new MemoryNoticeBoard();
  const order = new UpsertOrder(topic, () => 3);
  const keys = Array.from({ length: 100 }, (_, at) => Buffer.of(at));
  const moved = keys.find((each) => partitionOfKey(each, 2) === 1 && partitionOfKey(each, 3) === 2)!;
  expect(order.admits({ key: null, timestamp: 10 }, 0)).toBe(true);
  expect([1, 2].map((partition) => order.admits({ key: moved, timestamp: 10 }, partition))).toEqual([true, true]);
  await order.store(notices);
  expect(notices.list()).toMatchObject([{ subject: `order:${topic}` }]);
  expect(order.store(notices)).toBeNull();
});

test("all upserts of a topic with one partition are applied", () => {
  const order = new UpsertOrder(topic, () => 1);
  expect([20, 10].map((timestamp) => order.admits({ key, timestamp }, 0))).toEqual([true, true]);
});

test("an older upsert of another partitioner raises a notice if its key's later one is forgotten", async () => {
  const notices = new MemoryNoticeBoard();
  const order = new UpsertOrder(topic, () => 2);
  for (const partition of [0, home]) order.onOpened(partition, Number.NEGATIVE_INFINITY);
  order.admits({ key, timestamp: 20 }, home);
  for (let id = 0; id < 50_000; id++) order.admits({ key: Buffer.from(String(id)), timestamp: 10 }, id % 2);
  expect(order.store(notices)).toBeNull();
  order.admits({ key, timestamp: 10 }, 0);
  await order.store(notices);
  expect(notices.list()).toMatchObject([{ kind: "doubtful" }]);
});

test.each([
  ["from the start", 0, 1000, 1],
  ["after a long time", 40_000, 80_000, 1],
  ["never", 40_000, 40_000, 0],
])("a default partitioner that joins another %s shows without a moved key", async (_, from, count, noticeCount) => {
  const notices = new MemoryNoticeBoard();
  const order = new UpsertOrder(topic, () => 2);
  for (let repeat = 0; repeat < 200; repeat++) order.admits({ key, timestamp: 10 }, home);
  for (let id = 0; id < count; id++) {
    const own = Buffer.from(`other ${id}`);
    order.admits({ key: own, timestamp: 10 }, id >= from && id % 4 < 2 ? partitionOfKey(own, 2) : id % 2);
  }
  await order.store(notices);
  expect(notices.list()).toHaveLength(noticeCount);
});

// Of four partitions, CRC-32 gives the key "d" the first one, and Java's murmur2 the second.
test.each([
  ["librdkafka alone", { a: 3, b: 1, c: 3, d: 0 }, 0],
  ["librdkafka and the default partitioner", { a: 3, b: 1, c: 3, d: 1 }, 1],
])("four keys of %s", async (_, partitions, noticeCount) => {
  const notices = new MemoryNoticeBoard();
  const order = new UpsertOrder(topic, () => 4);
  for (const [name, partition] of Object.entries(partitions))
    order.admits({ key: Buffer.from(name), timestamp: 10 }, partition);
  await order.store(notices);
  expect(notices.list()).toHaveLength(noticeCount);
});
