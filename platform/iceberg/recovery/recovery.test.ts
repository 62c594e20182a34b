// Tests moving a table to another folder, and finding its state in a surviving one.
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { metadataText, outlineOf, recoveryProperty } from "../format/index.ts";
import { progressOf } from "../table/progress.ts";
import { contentOf, scan } from "../test-support/memory-lake.ts";
import { StoredTable } from "../test-support/stored-table.ts";
import { input, rowsOf, tableName, tidy } from "../test-support/table-lab.ts";
import { relocate, statesNear } from "./index.ts";
import { returnToOffset } from "./return-to-offset.ts";
import { nameIn } from "./table-files.ts";

test("a moved table has its rows and its history, and takes upserts with the old index", async () => {
  const { files, lab, store } = await StoredTable.create();
  const index = new MemoryStore();
  const writer = await lab.keyedWriter(index);
  await lab.commit(writer, rowsOf([1, 2, 3]));
  await lab.commit(writer, [[1, "b"]]);
  const old = [...files.keys()];
  const moved = (await relocate(lab.metadata, store, store, "file:///new"))!;
  for (const file of old) files.delete(file);
  lab.lake.tables.set(tableName, { ...moved, properties: { ...moved.properties, [recoveryProperty]: "exact" } });
  expect([moved.snapshots.length, await lab.audit()]).toEqual([2, tidy]);
  expect([...files.values(), metadataText(moved)].join()).not.toContain("///old");
  for (const { data_file: file } of (await contentOf({ metadata: moved, store }, lab.head)).entries)
    expect(files.get(file.file_path)).toHaveLength(file.file_size_in_bytes);
  await lab.commit(await lab.keyedWriter(index), [[2, "c"]]);
  expect((await lab.rows()).join(" ")).toBe("1,b 2,c 3,a");
});

test("a move omits an old snapshot that lacks a file, and fails if the current one does", async () => {
  const table = await StoredTable.create();
  const { files, lab, store } = table;
  await table.commit([1, "a"]);
  await table.commit([2, "a"]);
  files.delete(lab.metadata.snapshots[0]!["manifest-list"]);
  expect((await relocate(lab.metadata, store, store, "/new"))?.snapshots).toHaveLength(1);
  files.delete((await lab.files(0))[0]!.file_path);
  expect(await relocate(lab.metadata, store, store, "/new")).toBeNull();
});

test("only the files in a table's folder are copied", () => {
  expect([nameIn("file:///t", "file:/t/a"), nameIn("s3://b/t/", "s3a://b/t/d/a")]).toEqual(["a", "d/a"]);
  for (const file of ["/t2/a", "/t/../a"]) expect(() => nameIn("/t", file)).toThrow("outside");
});

test("the wanted state is found for as long as its snapshot exists", async () => {
  const table = await StoredTable.create();
  const { files, store } = table;
  const empty = await table.commit();
  const first = await table.commit([1, "a"]);
  const second = await table.commit([2, "a"]);
  const best = async (wanted: typeof first) => {
    const { metadata, recovery } = (await statesNear(store, wanted, true))[0]!;
    const offset = progressOf(metadata, "main", "sink").offsets.get(input);
    return [recovery, (await scan({ metadata, store })).length, offset, metadata.snapshots.length];
  };
  expect(await best(first)).toEqual(["exact", 1, 1, 1]);
  const bytes = files.get(first["metadata-location"])!;
  files.set(first["metadata-location"], bytes.subarray(0, 9));
  files.delete(empty["metadata-location"]);
  expect(await best(first)).toEqual(["exact", 1, 1, 1]);
  expect(await best(empty)).toEqual(["exact", 0, 0, 0]);
  expect(await best({ ...first, "metadata-location": "/9-a", snapshot: "7" })).toEqual(["earlier", 2, 2, 2]);
  files.set(first["metadata-location"], bytes);
  await table.expire();
  expect(await best(first)).toEqual(["later", 2, 2, 1]);
  expect(await best(second)).toEqual(["exact", 2, 2, 1]);
  files.clear();
  expect(await statesNear(store, first, false)).toEqual([]);
});

test("an outline outlasts commits, and sends the writer back to its start", async () => {
  const table = await StoredTable.create();
  await table.commit([1, "a"]);
  const outline = outlineOf(table.lab.metadata);
  await table.commit([2, "a"]);
  expect(outlineOf(table.lab.metadata)).toEqual(outline);
  expect(progressOf(outline, "main", "sink").offsets.get(input)).toBe(0);
});

test("the later commits of another engine stay", async () => {
  const table = await StoredTable.create();
  const wanted = await table.commit([1, "a"]);
  await table.lab.foreign({ rows: [[2, "a"]] });
  await table.commit();
  const [first, second] = await statesNear(table.store, wanted, true);
  expect([first, second]).toMatchObject([{ recovery: "later", isPreferred: true }, { recovery: "exact" }]);
  await table.lab.update({ action: "set-properties", updates: { [recoveryProperty]: "later" } });
  await returnToOffset(await table.lab.open(), input, 1);
  expect(await table.lab.rows()).toHaveLength(2);
});

test("a SQL job gets its later commits, and once takes back those that its checkpoint lacks", async () => {
  const table = await StoredTable.create();
  const { lab, store } = table;
  const use = { writer: `sql-${"a".repeat(32)}-0` };
  const writer = await lab.writer(use);
  await lab.commit(writer, rowsOf([1]));
  const wanted = await table.commit();
  const best = async () => (await statesNear(store, wanted, true))[0]!.recovery;
  expect(await best()).toBe("exact");
  for (const id of [2, 3]) await lab.commit(writer, rowsOf([id]));
  await table.commit();
  expect(await best()).toBe("later");
  await lab.update({ action: "set-properties", updates: { [recoveryProperty]: "later" } });
  for (const offset of [0, 2, 1]) await returnToOffset(await lab.open(use), input, offset);
  expect(await lab.rows()).toEqual(rowsOf([1, 2]));
  await table.commit([9, "a"]);
  expect(await best()).toBe("exact");
});

test.each([true, false])(
  "a state from within a staging goes back to before it (still staged: %s)",
  async (isStaged) => {
    const table = await StoredTable.create();
    const { files, lab, store } = table;
    await table.commit([1, "a"]);
    const writer = await lab.writer();
    await writer.commit({ ...(await lab.seal(writer, rowsOf([2]))), isStaged: true });
    const wanted = await table.commit();
    await writer.commit({ ...(await lab.seal(writer, rowsOf([3]))), isStaged });
    await table.commit();
    const best = async () => {
      const { metadata, recovery } = (await statesNear(store, wanted, true))[0]!;
      return [recovery, Object.keys(metadata.refs), metadata.snapshots.length];
    };
    expect(await best()).toEqual(["exact", ["main", "blumfeld-staged-sink"], 2]);
    files.delete(wanted["metadata-location"]);
    expect(await best()).toEqual(["earlier", ["main"], 1]);
  },
);
