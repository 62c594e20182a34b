// The order of changes between the partitions of a topic, and its notices.
import { MemoryNoticeBoard } from "@blumfeld/connect";
import type { RecordCursor } from "@blumfeld/core/model";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { ChangeOrder } from "./change-order.ts";

const key = ["a", "b", "c", "d"].map((each) => Buffer.from(each)).find((each) => partitionOfKey(each, 3) !== 0)!;
const home = partitionOfKey(key, 3);
const at = (timestamp: number) => ({ key, timestamp, valueLength: 1, headerCount: 0 }) as RecordCursor;

function setUp(isResumed: boolean) {
  const notices = new MemoryNoticeBoard();
  const sourceOf = ({ timestamp }: RecordCursor) => ({
    connector: "postgresql",
    schema: "s",
    table: "t",
    lsn: timestamp,
  });
  const kept = { isComplete: true, isResumed, splitCount: 3, lastTruncate: "", truncate() {} };
  const order = new ChangeOrder("topic", sourceOf, { notices, now: () => 100 });
  const subjects = async () => {
    await order.takeStoring();
    return notices.list().map(({ subject, table }) => `${subject} ${table}`);
  };
  return { kept, order, subjects };
}

test("a change from before partitions were added does not replace a later one", async () => {
  const { kept, order, subjects } = setUp(false);
  expect([order.admits(at(20), home, kept), order.admits(at(10), 0, kept)]).toEqual([true, false]);
  expect(await subjects()).toEqual([]);
});

test("a resumed job cannot know, and says so until the table is read again", async () => {
  const { kept, order, subjects } = setUp(true);
  expect(order.admits(at(10), 0, kept)).toBe(true);
  expect(await subjects()).toEqual(["copy-order:topic-0 s.t"]);
  order.onTruncate(at(200), 0, kept);
  expect(await subjects()).toEqual([]);
});

test("a truncate that comes after later rows, and a key with more fields, get notices", async () => {
  const { kept, order, subjects } = setUp(false);
  order.admits(at(20), home, kept);
  order.admits({ ...at(10), key: null } as RecordCursor, 0, kept);
  order.onTruncate(at(10), 0, kept);
  order.checkKey(["id"], ["id"], 1);
  order.checkKey(["tenant", "id"], ["id"], 0);
  expect(await subjects()).toEqual([`copy-emptied:topic-${home} s.t`, "copy-key:topic-0 s.t"]);
});

test("a truncate changes nothing if the job lacks rows, but the copy of one that it has followed passes", () => {
  const { kept, order } = setUp(false);
  const truncate = (name: string): void => {
    kept.lastTruncate = name;
  };
  expect(order.onTruncate(at(10), 0, { ...kept, truncate, isComplete: false })).toBe(false);
  expect(kept.lastTruncate).toBe("");
  for (const partition of [0, 1]) order.admits({ ...at(10), key: null } as RecordCursor, partition, kept);
  expect(order.onTruncate(at(10), 0, { ...kept, truncate })).toBe(true);
  expect(order.onTruncate(at(10), 1, { ...kept, isComplete: false })).toBe(true);
});
