// The index of keys is only a cache: whatever has happened to the table or to its store, it names the table's rows.
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { contents } from "../files/manifest.ts";
import { LakeUnavailable, type Row, TableProblem } from "../format/index.ts";
import { idAndNote, range, rowsOf, TableLab, tableName } from "../test-support/table-lab.ts";
import { outage } from "../test-support/watched-lake.ts";
import { forEachKey, KeyIndex, keyReader } from "./key-index.ts";

const keyOf = keyReader(idAndNote, [1]);

/** Catches up, and returns the rows of each id as `FILE:POSITION`, with the files counted from the oldest. */
async function placesOf(lab: TableLab, index: KeyIndex, ids: readonly number[]): Promise<string[]> {
  await index.catchUp((await lab.open()).view);
  const paths = (await lab.files(contents.rows)).map((file) => file.file_path);
  return ids.map((id) =>
    index
      .find(keyOf([id]))
      .map(({ path, position }) => `${paths.indexOf(path)}:${position}`)
      .join(" "),
  );
}

async function filesRead(lab: TableLab, index: KeyIndex): Promise<number> {
  const { view } = await lab.open();
  return new Set(await lab.requestsOf(() => index.catchUp(view), /^read .*parquet/)).size;
}

/** Notes what a crash would leave on the disk. */
class CommittingStore extends MemoryStore {
  committed = new MemoryStore();
  commitCount = 0;

  override commit(): void {
    this.commitCount++;
    this.committed = new MemoryStore();
    for (const { key, value } of this.range({})) this.committed.put(key, value);
  }
}

test("keys are equal only if all their columns are, and long ones are short in the index", () => {
  const both = keyReader(idAndNote, [1, 2]);
  const long = "x".repeat(5000);
  const rows: Row[] = [
    [1, "23"],
    [12, "3"],
    [1, null],
    [1, "null"],
    [1, ""],
    [1, `${long}a`],
    [1, `${long}b`],
  ];
  expect(new Set([...rows, ...rows].map(both)).size).toBe(rows.length);
  expect(both([1, long]).length).toBeLessThan(100);
  expect(keyOf([1, "a"])).toBe(keyOf([1n, "b"]));
  expect(() => keyReader(idAndNote, [1, 3])).toThrow(TableProblem);
});

test("the keys of a stored index stay: up to 256 characters they are plain, and longer ones are hashed", () => {
  const ofNote = keyReader(idAndNote, [2]);
  expect(ofNote([0, "x".repeat(252)])).toBe(`252:${"x".repeat(252)}`);
  expect(ofNote([0, "x".repeat(253)])).toMatch(/^#[\w+/]{43}=$/);
});

test("other work gets a turn after every 10,000 keys", async () => {
  const lab = await TableLab.create();
  const turns: number[] = [];
  await forEachKey((await lab.open()).view, range(0, 20_001), () => turns.push(lab.turnCount));
  expect([turns.length, turns.indexOf(1), turns.indexOf(2)]).toEqual([20_001, 10_000, 20_000]);
});

test("a new index omits deleted rows, and has a key's rows from the oldest to the newest", async () => {
  const lab = await TableLab.create();
  await lab.foreign({ rows: rowsOf([1, 2, 3]) });
  await lab.foreign({ rows: rowsOf([4, 1]), deleted: [[0, 1]] });
  await lab.foreign({ rows: rowsOf([1]) });
  const index = new KeyIndex(new MemoryStore(), [1]);
  expect(await placesOf(lab, index, [1, 2, 3, 4, 5])).toEqual(["0:0 1:1 2:0", "", "0:2", "1:0", ""]);
});

test("positions and deletions count through all row groups of a file", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  for (const id of [1, 2, 3]) {
    writer.add([id, "a"]);
    await writer.write(0);
  }
  await lab.commit(writer);
  await lab.foreign({ deleted: [[0, 1]] });
  expect(await placesOf(lab, new KeyIndex(new MemoryStore(), [1]), [1, 2, 3])).toEqual(["0:0", "", "0:2"]);
});

test("it reads only the files that it does not know, also after a restart", async () => {
  const lab = await TableLab.create();
  const store = new CommittingStore();
  await lab.foreign({ rows: rowsOf([1]) });
  expect(await filesRead(lab, new KeyIndex(store, [1]))).toBe(1);
  const index = new KeyIndex(store.committed, [1]);
  expect(await filesRead(lab, index)).toBe(0);
  await lab.foreign({ rows: rowsOf([2]) });
  expect(await filesRead(lab, index)).toBe(1);
  await lab.foreign({ rows: rowsOf([3]) });
  await lab.foreign({ rows: rowsOf([1]) });
  expect(await filesRead(lab, index)).toBe(2);
  expect(await placesOf(lab, index, [1, 2, 3])).toEqual(["0:0 3:0", "1:0", "2:0"]);
});

test("it takes the writer's own commits without reading their files", async () => {
  const lab = await TableLab.create({ partitionBy: "note" });
  const store = new MemoryStore();
  const writer = await lab.keyedWriter(store);
  await lab.commit(writer, rowsOf([1, 2, 3]));
  writer.delete([2]);
  await lab.commit(writer, [...rowsOf([4, 1], "b"), ...rowsOf([5], "c")]);
  const index = new KeyIndex(store, [1]);
  expect(await placesOf(lab, index, [1, 2, 3, 4, 5])).toEqual(["1:1", "", "0:2", "1:0", "2:0"]);
  expect(lab.requests.filter((one) => /^read .*parquet/.test(one))).toEqual([]);
  expect(store.get(Buffer.from(keyOf([2])))).toBeNull();
});

test("it does not take a snapshot that does not follow its own", async () => {
  const lab = await TableLab.create();
  const index = new KeyIndex(new MemoryStore(), [1]);
  const first = await lab.foreign({ rows: rowsOf([1]) });
  await index.follow((await lab.open()).view, first, [], new Map());
  expect(await placesOf(lab, index, [1])).toEqual(["0:0"]);
  await lab.foreign({ rows: rowsOf([2]) });
  await index.follow((await lab.open()).view, await lab.foreign({}), [], new Map());
  expect(await placesOf(lab, index, [2])).toEqual(["1:0"]);
});

test("after a rewrite of unique keys, no former place is looked up", async () => {
  const lab = await TableLab.create();
  const store = new MemoryStore();
  const index = new KeyIndex(store, [1]);
  await lab.foreign({ rows: rowsOf([1, 2]) });
  await placesOf(lab, index, []);
  await lab.foreign({ rows: rowsOf([2, 1]), removed: [0], isRewrite: true });
  const get = store.get.bind(store);
  const asked: Uint8Array[] = [];
  store.get = (key) => {
    asked.push(key);
    return get(key);
  };
  await placesOf(lab, index, []);
  expect(asked).toEqual([]);
  expect(await placesOf(lab, index, [1, 2])).toEqual(["0:1", "0:0"]);
});

test.each([true, false])("a rewrite keeps both rows of a key (known before: %s)", async (isKnown) => {
  const lab = await TableLab.create();
  const index = new KeyIndex(new MemoryStore(), [1]);
  await lab.foreign({ rows: rowsOf([1]) });
  await placesOf(lab, index, []);
  await lab.foreign({ rows: rowsOf([1, 2]) });
  if (isKnown) await placesOf(lab, index, []);
  await lab.foreign({ rows: rowsOf([2, 1]), removed: [1], isRewrite: true });
  expect(await placesOf(lab, index, [1, 2])).toEqual(["0:0 1:1", "1:0"]);
});

test("a rollback brings back deleted rows, and takes away later ones", async () => {
  const lab = await TableLab.create();
  const store = new MemoryStore();
  const writer = await lab.keyedWriter(store);
  const first = await lab.commit(writer, rowsOf([1, 2]));
  writer.delete([1]);
  await lab.commit(writer, rowsOf([2, 3], "b"));
  await lab.setRef("main", first);
  await lab.foreign({ rows: rowsOf([4]) });
  expect(await placesOf(lab, new KeyIndex(store, [1]), [1, 2, 3, 4])).toEqual(["0:0", "0:1", "", "1:0"]);
});

test("it is rebuilt for other key columns, for another table, and before its file numbers run out", async () => {
  const lab = await TableLab.create();
  const store = new MemoryStore();
  await lab.foreign({ rows: rowsOf([1]) });
  await filesRead(lab, new KeyIndex(store, [2]));
  expect(await placesOf(lab, new KeyIndex(store, [1]), [1])).toEqual(["0:0"]);
  lab.lake.tables.set(tableName, { ...lab.metadata, "table-uuid": "f79c3e09-677c-4bbd-a479-3f349cb785e7" });
  expect(await filesRead(lab, new KeyIndex(store, [1]))).toBe(1);
  const readsAt = (nextNumber: number): Promise<number> => {
    const indexed = JSON.parse(String(store.get(Buffer.of(0xff))));
    store.put(Buffer.of(0xff), Buffer.from(JSON.stringify({ ...indexed, nextNumber })));
    return filesRead(lab, new KeyIndex(store, [1]));
  };
  expect([await readsAt(2 ** 22 - 1), await readsAt(2 ** 22)]).toEqual([0, 1]);
});

test("an index of format 3, with all locations in one entry, is used without reading a file", async () => {
  const lab = await TableLab.create();
  const store = new CommittingStore();
  await lab.foreign({ rows: rowsOf([1, 2]) });
  await filesRead(lab, new KeyIndex(store, [1]));
  const indexed = JSON.parse(String(store.get(Buffer.of(0xff))));
  const paths = (await lab.files(contents.rows)).map((file, number) => [number, file.file_path]);
  for (const { key } of [...store.range({})]) if (key[0]! >= 0xfe) store.delete(key);
  store.put(Buffer.of(0), Buffer.from(JSON.stringify([indexed, paths])));
  expect(await filesRead(lab, new KeyIndex(store, [1]))).toBe(0);
  const restarted = new KeyIndex(store.committed, [1]);
  expect(await filesRead(lab, restarted)).toBe(0);
  expect(await placesOf(lab, restarted, [1, 2])).toEqual(["0:0", "0:1"]);
});

test.each([true, false])("an interrupted catch-up leaves no half index (restarted: %s)", async (isRestarted) => {
  const lab = await TableLab.create();
  const store = new MemoryStore();
  const index = new KeyIndex(store, [1]);
  await lab.foreign({ rows: rowsOf([1]) });
  await placesOf(lab, index, []);
  await lab.foreign({ rows: rowsOf([2]) });
  await lab.foreign({ rows: rowsOf([3]) });
  lab.before(new RegExp(`^read ${(await lab.files(contents.rows))[2]?.file_path}`), outage);
  await expect(placesOf(lab, index, [])).rejects.toThrow(LakeUnavailable);
  expect(await placesOf(lab, isRestarted ? new KeyIndex(store, [1]) : index, [1, 2, 3])).toEqual(["0:0", "1:0", "2:0"]);
});

test.each([
  [2 ** 20, 1],
  [2 ** 20 + 1, 3],
])("with %i uncommitted bytes, the store of two keys is committed %i times", async (uncommittedBytes, count) => {
  const lab = await TableLab.create();
  const store = Object.assign(new CommittingStore(), { uncommittedBytes });
  await lab.foreign({ rows: rowsOf([1, 2]) });
  await placesOf(lab, new KeyIndex(store, [1]), []);
  expect(store.commitCount).toBe(count);
});
