// In whatever order the partitions of a change topic are read, the position in the database's log decides.
import fc from "fast-check";
import { expect, test } from "vitest";
import { versionsMax } from "./follow/change-order.ts";
import { waitingBytesMax } from "./log-order.ts";
import { ChangeLab, evolving } from "./test-support/change-lab.ts";

test("a partition waits for the older changes of another, with its offsets, also through a restart", async () => {
  const lab = new ChangeLab(2);
  for (const id of [1, 2, 3]) lab.change("c", { id, note: "old" }, { partition: 1 });
  lab.change("u", { id: 1, note: "new" });
  lab.change("d", { id: 2 });
  const worker = await lab.follow(evolving);
  await worker.commit([0]);
  await worker.commit([1], 1);
  expect([await lab.shown(), await worker.commitGroup()]).toEqual(["1,old", [0, 1]]);
  expect([await lab.table(evolving), lab.said]).toEqual(["1,new 3,old", []]);
});

test("a partition with many waiting records is paused until their turn", async () => {
  const lab = new ChangeLab(2);
  lab.change("c", { id: 1, note: "old" }, { partition: 1 });
  for (let count = 0; count < 500; count++) lab.change("u", { id: 1, note: `new ${count}` });
  const worker = await lab.follow();
  await worker.put([0]);
  expect([...worker.paused]).toEqual([0]);
  await worker.commit();
  expect([await lab.shown(), [...worker.paused]]).toEqual(["1,new 499", []]);
});

test("a partition with a few large waiting records is paused too", async () => {
  const lab = new ChangeLab(2);
  lab.change("c", { id: 1, note: "old" }, { partition: 1 });
  const worker = await lab.follow();
  for (const paused of [[], [0]]) {
    lab.change("u", { id: 1, note: "x".repeat(waitingBytesMax / 2) });
    lab.change("u", { id: 1, note: "new" });
    await worker.put([0]);
    expect([...worker.paused]).toEqual(paused);
  }
  await worker.commit();
  expect([await lab.shown(), [...worker.paused]]).toEqual(["1,new", []]);
});

test("records without a position are merged by their timestamps", async () => {
  const lab = new ChangeLab(2);
  lab.produce({ id: 1, note: "new" }, { key: { id: 1 }, timestamp: 30 });
  lab.produce(null, { key: { id: 2 }, timestamp: 40 });
  for (const id of [1, 2]) lab.produce({ id, note: "old" }, { key: { id }, timestamp: 20, partition: 1 });
  expect(await lab.table()).toBe("1,new");
});

test("a change that reaches its partition after a later one of its key is dropped, with its tombstone", async () => {
  const lab = new ChangeLab(2);
  const worker = await lab.follow();
  for (const id of [1, 2, 3]) lab.change("c", { id, note: "new" }, { lsn: 20 + id });
  lab.change("d", { id: 3 }, { lsn: 30 });
  await worker.commit();
  lab.change("u", { id: 1, note: "old" }, { lsn: 11, partition: 1 });
  lab.change("d", { id: 2 }, { lsn: 12, partition: 1 });
  for (const id of [3, 4]) lab.change("c", { id, note: "old" }, { lsn: 10 + id, partition: 1 });
  await worker.commit();
  expect([await lab.shown(), lab.said]).toEqual(["1,new 2,new 4,old", []]);
});

test.each([
  ["a", []],
  ["d", [expect.stringContaining("offset 0 of orders-0 came after later ones")]],
])("after a restart, a late change is doubtful unless its key %s belongs to its partition", async (key, said) => {
  const lab = new ChangeLab(2);
  lab.change("c", { id: 1, note: "a" }, { lsn: 20, partition: 1 });
  await lab.table();
  lab.change("c", { id: 2, note: "b" }, { lsn: 10 });
  Object.assign(lab.records.at(-1)!.original, { key: Buffer.from(key) });
  expect([await lab.table(), lab.said]).toEqual(["1,a 2,b", said]);
});

test("a tombstone that a restart has parted from its deletion does not remove a later row", async () => {
  const lab = new ChangeLab(2);
  lab.change("c", { id: 1, note: "old" });
  lab.change("d", { id: 1 }, { partition: 1 });
  lab.change("c", { id: 1, note: "new" });
  const worker = await lab.follow();
  await worker.put([1], 1);
  await worker.commit([0], 2);
  expect(await lab.table()).toBe("1,new");
});

test("the copies of a truncate count once, also if one comes late and after a restart", async () => {
  const lab = new ChangeLab(2);
  lab.change("c", { id: 1, note: "old" }, { lsn: 1 });
  lab.change("t", null, { lsn: 5 });
  lab.change("c", { id: 2, note: "new" }, { lsn: 6 });
  await lab.table();
  lab.change("c", { id: 3, note: "old" }, { lsn: 2, partition: 1 });
  lab.change("t", null, { lsn: 5, partition: 1 });
  lab.change("c", { id: 4, note: "new" }, { lsn: 7, partition: 1 });
  expect([await lab.table(), lab.said]).toEqual(["2,new 4,new", []]);
});

test("a truncate in one partition keeps the rows that have overtaken it, committed or not", async () => {
  const lab = new ChangeLab(2);
  const worker = await lab.follow();
  lab.change("c", { id: 1, note: "old" }, { lsn: 1 });
  lab.change("c", { id: 2, note: "new" }, { lsn: 6 });
  await worker.commit();
  lab.change("c", { id: 3, note: "new" }, { lsn: 7 });
  await worker.put();
  lab.change("t", null, { lsn: 5, partition: 1 });
  await worker.commit();
  lab.change("u", { id: 2, note: "newer" }, { lsn: 8 });
  await worker.commit();
  expect([await lab.shown(), lab.said]).toEqual(["2,newer 3,new", []]);
});

test("a reading keeps the later rows that have overtaken it in a partition without its truncate", async () => {
  const lab = new ChangeLab(2);
  const worker = await lab.follow();
  lab.change("c", { id: 1, note: "gone" }, { lsn: 1 });
  lab.change("u", { id: 2, note: "later" }, { lsn: 6, partition: 1 });
  await worker.commit();
  lab.change("t", null, { lsn: 5, reading: "one" });
  for (const id of [2, 3]) lab.change("r", { id, note: "read" }, { lsn: 5, reading: "one" });
  await worker.commit();
  expect(await lab.shown()).toBe("2,later 3,read");
});

test("a truncate that more rows have overtaken than are remembered stops the table", async () => {
  const lab = new ChangeLab(2);
  const worker = await lab.follow();
  for (let id = 0; id < 2 * versionsMax; id++) lab.change("c", { id, note: null }, { lsn: 10 + id });
  await worker.put();
  lab.records = lab.records.slice(-1);
  lab.change("t", null, { lsn: 5, partition: 1 });
  await worker.put();
  expect(lab.said).toEqual([expect.stringMatching(/has stopped.*a truncation came after later changes/)]);
});

test("two readings at one position are two truncates, and late rows of the first do not come back", async () => {
  const lab = new ChangeLab(2);
  const read = (reading: string, partition: number, id: number): void => {
    lab.change("t", null, { lsn: 5, partition, reading });
    lab.change("r", { id, note: reading }, { lsn: 5, partition, reading });
  };
  read("one", 0, 1);
  read("two", 0, 2);
  await lab.table();
  read("one", 1, 3);
  read("two", 1, 4);
  expect(await lab.table()).toBe("2,two 4,two");
});

test("a reading's truncate that comes after a restart does not silently remove the reading's earlier rows", async () => {
  const lab = new ChangeLab(2);
  lab.change("r", { id: 1, note: "read" }, { lsn: 5, reading: "one" });
  await lab.table();
  lab.change("t", null, { lsn: 5, partition: 1, reading: "one" });
  expect([await lab.table(), lab.said]).toEqual(["1,read", [expect.stringMatching(/has stopped/)]]);
  lab.change("u", { id: 2, note: "later" }, { lsn: 6 });
  lab.change("t", null, { lsn: 7, reading: "two" });
  lab.change("r", { id: 2, note: "later" }, { lsn: 7, reading: "two" });
  expect([await lab.table(), lab.said]).toEqual(["2,later", []]);
});

test("a later change with an earlier time does not hide that a reading's rows came before its truncate", async () => {
  const lab = new ChangeLab(2);
  const stamp = (ts_ms: number) => Object.assign((lab.records.at(-1)!.value as { source: object }).source, { ts_ms });
  lab.change("r", { id: 1, note: "read" }, { lsn: 5, reading: "one" });
  stamp(10_400);
  lab.change("u", { id: 2, note: "held" }, { lsn: 6 });
  stamp(10_000);
  await lab.table();
  lab.change("t", null, { lsn: 5, partition: 1, reading: "one" });
  stamp(10_400);
  expect([await lab.table(), lab.said]).toEqual(["1,read 2,held", [expect.stringMatching(/has stopped/)]]);
});

test("the lower positions of a database that was restored are not taken for old ones", async () => {
  const lab = new ChangeLab(2);
  lab.change("t", null, { lsn: 500 });
  lab.change("c", { id: 1, note: "a" }, { lsn: 501 });
  await lab.table();
  lab.change("r", { id: 1, note: "b" }, { lsn: 3, partition: 1 });
  Object.assign((lab.records.at(-1)!.value as { source: object }).source, { snapshot: "true", ts_ms: 100_000 });
  expect(await lab.table()).toBe("1,b");
});

const event = fc.tuple(fc.constantFrom(..."uuuuuuddtTr"), fc.nat(5), fc.nat(2));
const reading = fc.tuple(fc.nat(2), fc.integer({ min: 1, max: 6 }), fc.constantFrom("put", "commit", "kill"));

test("any changes in any partitions, read in any order between kills, leave the database's rows", async () => {
  const events = fc.array(event, { minLength: 10, maxLength: 30 });
  const property = fc.asyncProperty(events, fc.array(reading, { maxLength: 12 }), async (changes, readings) => {
    const lab = new ChangeLab(3);
    const rows = new Map<number, { id: number; note: string }>();
    for (const [at, [op, id, partition]] of changes.entries()) {
      if (op === "u") lab.change(op, rows.set(id, { id, note: `n${at}` }).get(id)!, { partition });
      if (op === "d" && rows.delete(id)) lab.change(op, { id }, { partition });
      if (op === "t") lab.change(op, null, { partition });
      if (op === "T") lab.truncate();
      if (op === "t" || op === "T") rows.clear();
      if (op === "r") lab.resync(`reading ${at}`, [...rows.values()]);
    }
    let worker = await lab.follow();
    for (const [partition, count, action] of readings)
      if (action === "kill") worker = await lab.follow();
      else await worker[action]([partition], count);
    await worker.catchUp();
    const expected = [...rows.values()].map(({ id, note }) => `${id},${note}`);
    expect([await lab.shown(), lab.said]).toEqual([expected.sort().join(" "), []]);
  });
  await fc.assert(property, { numRuns: 25 });
});

test("a replaced task that lacks a new partition does not erase its successor's note that the table has stopped", async () => {
  const lab = new ChangeLab(1);
  lab.change("c", { id: 1, note: "truncated" }, { lsn: 1 });
  lab.change("c", { id: 2, note: "later" }, { lsn: 6 });
  const replaced = await lab.follow();
  await replaced.commit();
  lab.partitionCount = 2;
  lab.change("t", null, { lsn: 5, partition: 1 });
  await lab.table();
  lab.change("c", { id: 3, note: "latest" }, { lsn: 7 });
  await replaced.commit();
  await lab.table();
  expect(lab.said).toEqual([expect.stringMatching(/has stopped/)]);
});
