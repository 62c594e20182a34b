// A writer's commits: each row once, whoever comes first and whichever response is lost.
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import {
  CommitConflict,
  currentSchema,
  LakeUnavailable,
  type Row,
  type Schema,
  type TableMetadata,
  totalsOf,
} from "../format/index.ts";
import { idAndNote, input, range, rowsOf, TableLab, tidy } from "../test-support/table-lab.ts";
import { outage } from "../test-support/watched-lake.ts";
import { KeyIndex } from "./key-index.ts";
import { type DecodedRow, rowBytes } from "./row-files.ts";
import { batchLimits, TableWriter } from "./table-writer.ts";
import { unchanged } from "./upserts.ts";

const other = "orders/id/1";
const wider: Schema = {
  ...idAndNote,
  fields: [...idAndNote.fields, { id: 3, name: "size", type: "int", required: false }],
};
const widen = (lab: TableLab, schema = wider): Promise<void> =>
  lab.update({ action: "add-schema", schema }, { action: "set-current-schema", "schema-id": -1 });
const columnsIn = (metadata: TableMetadata): string[] => currentSchema(metadata).fields.map(({ name }) => name);

test("rows become visible with the commit, and not with the seal", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  expect(writer.hasChanges).toBe(false);
  writer.add([1, "a"]);
  writer.add([1, null]);
  expect(writer.hasChanges).toBe(true);
  const batch = await lab.seal(writer);
  expect([writer.hasChanges, await lab.rows()]).toEqual([false, []]);
  writer.add([2, "of the next batch"]);
  expect(await writer.commit(batch)).toBe(true);
  expect(await lab.rows()).toEqual([
    [1, "a"],
    [1, null],
  ]);
  expect(lab.head.summary).toMatchObject({ operation: "append", "added-records": "2" });
  await lab.commit(writer);
  expect(await lab.rowCounts()).toEqual([2, 1]);
  expect(await lab.audit()).toEqual(tidy);
});

test("the table keeps each input's first and next offset, and the time of the newest record", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const first = [
    { input, expected: null, start: 5, end: 10 },
    { input: other, expected: null, start: 0, end: 3 },
  ];
  await writer.commit(await writer.seal(first, 2000));
  expect(totalsOf(lab.metadata).newestRowMs).toBe(2000);
  await writer.commit(await writer.seal([{ input, expected: 10, start: 10, end: 20 }], 1000));
  expect(totalsOf(lab.metadata).newestRowMs).toBe(2000);
  const { offsets, starts } = (await lab.open()).view.progress;
  expect(Object.fromEntries(offsets)).toEqual({ [input]: 20, [other]: 3 });
  expect(Object.fromEntries(starts)).toEqual({ [input]: 5, [other]: 0 });
  expect(lab.head.summary?.["blumfeld.offsets.sink"]).toBe('{"orders/id":{"0":20,"1":3}}');
  await writer.commit(await writer.seal([], 3000));
  expect(totalsOf(lab.metadata).newestRowMs).toBe(3000);
});

test("a batch without a record's time stores the time 0", async () => {
  const lab = await TableLab.create();
  await lab.commit(await lab.writer());
  expect(lab.metadata.properties["blumfeld.newest-record-ms"]).toBe("0");
});

test.each([
  [10, 10, true],
  [0, 0, true],
  [undefined, null, true],
  [11, 10, false],
  [9, 10, false],
  [0, null, false],
  [undefined, 0, false],
])("a table at %s is continued by a batch that expects %s: %s", async (stored, expected, isContinued) => {
  const writer = await (await TableLab.create()).writer();
  const offsets = new Map(stored === undefined ? [] : [[input, stored]]).set(other, 7);
  const stretches = [
    { input: other, expected: 7, start: 7, end: 8 },
    { input, expected, start: 0, end: 20 },
  ];
  expect(writer.continues(offsets, stretches)).toBe(isContinued);
});

test.each(["before its commit", "during its commit"])("a writer that is replaced %s is fenced", async (moment) => {
  const lab = await TableLab.create();
  const replaced = await lab.writer();
  const batch = await lab.seal(replaced, rowsOf([1], "replaced"));
  const takeOver = async () => lab.commit(await lab.writer(), rowsOf([1], "successor"));
  if (moment === "before its commit") await takeOver();
  else lab.before(/^commit/, takeOver);
  expect(await replaced.commit(batch)).toBe(false);
  await replaced.abort(batch);
  expect(await lab.rows()).toEqual(rowsOf([1], "successor"));
  expect(await lab.audit()).toEqual(tidy);
});

test("a rollback fences the writer, which then finds the earlier offset", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const first = await lab.commit(writer, rowsOf([1]));
  await lab.commit(writer, rowsOf([2]));
  await lab.setRef("main", first);
  expect(await writer.commit(await lab.seal(writer, rowsOf([3])))).toBe(false);
  expect(writer.table.view.progress.offsets.get(input)).toBe(1);
  expect(await lab.rows()).toEqual(rowsOf([1]));
});

test("after a conflict the commit keeps the other writer's rows and offsets", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const neighbour = await lab.writer();
  neighbour.add([2, "a"]);
  const batch = await neighbour.seal([{ input: other, expected: null, start: 0, end: 4 }], 0);
  lab.before(/^commit/, () => neighbour.commit(batch));
  await lab.commit(writer, rowsOf([1]));
  expect(await lab.rows()).toEqual(rowsOf([1, 2]));
  expect(Object.fromEntries(writer.table.view.progress.offsets)).toEqual({ [input]: 1, [other]: 4 });
  expect(await lab.audit()).toEqual(tidy);
});

test.each(["before", "after"] as const)("a commit that fails %s its effect is repeated once", async (moment) => {
  const lab = await TableLab.create();
  const writer = await lab.keyedWriter();
  const batch = await lab.seal(writer, rowsOf([1, 2]));
  lab[moment](/^commit/, outage);
  await expect(writer.commit(batch)).rejects.toThrow(LakeUnavailable);
  await lab.foreign({ rows: rowsOf([3]) });
  expect(await writer.commit(batch)).toBe(true);
  expect(lab.metadata.snapshots).toHaveLength(2);
  await lab.commit(writer, rowsOf([2, 3], "b"));
  expect(await lab.rows()).toEqual([...rowsOf([1]), ...rowsOf([2, 3], "b")]);
});

test.each(["manifest", "data file"])("a commit in doubt is not repeated without its %s", async (lost) => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const batch = await lab.seal(writer, rowsOf([1]));
  lab.before(/^commit/, outage);
  await expect(writer.commit(batch)).rejects.toThrow(LakeUnavailable);
  const location = lost === "manifest" ? batch.manifests[0]!.manifest_path : batch.files[0]!.file_path;
  await writer.table.view.store.remove(location);
  expect(await writer.commit(batch)).toBe(false);
  expect(lab.metadata.snapshots).toEqual([]);
});

test("abort keeps the files of a commit whose response was lost", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const batch = await lab.seal(writer, rowsOf([1]));
  lab.after(/^commit/, outage);
  await expect(writer.commit(batch)).rejects.toThrow(LakeUnavailable);
  await writer.abort(batch);
  expect(await lab.audit()).toEqual(tidy);
});

test.each([/^load/, /^finish.*-list/, /^commit/])(
  "abort keeps the files of a commit that is at %s",
  async (request) => {
    const lab = await TableLab.create();
    const writer = await lab.writer();
    const batch = await lab.seal(writer, rowsOf([1]));
    lab.after(request, () => writer.abort(batch));
    expect([await writer.commit(batch), await lab.audit()]).toEqual([true, tidy]);
  },
);

test("files that abort has removed are neither sealed nor committed", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const batch = await lab.seal(writer, rowsOf([1]));
  await writer.abort(batch);
  expect(await writer.commit(batch)).toBe(false);
  lab.after(/^finish.*-m.avro/, () => writer.abort());
  await expect(lab.seal(writer, rowsOf([2]))).rejects.toThrow("was stopped while it finished its files");
});

test.each([0, 1])(
  "a commit that conflicts with its own repetition keeps its files, with %i good loads",
  async (count) => {
    const lab = await TableLab.create();
    const writer = await lab.writer();
    const batch = await lab.seal(writer, rowsOf([1]));
    lab.after(/^commit/, () => {
      if (count === 1) lab.before(/^load/, () => {});
      lab.before(/^load/, outage);
      throw new CommitConflict("the branch has changed");
    });
    const [outcome] = await Promise.allSettled([writer.commit(batch)]);
    await writer.abort(batch);
    expect([outcome.status, await lab.audit()]).toEqual([count === 1 ? "fulfilled" : "rejected", tidy]);
  },
);

test("a truncation needs none of the table's files", async () => {
  const lab = await TableLab.create();
  await lab.commit(await lab.keyedWriter(), rowsOf([1]));
  lab.lake.files.clear();
  const writer = await lab.keyedWriter();
  await writer.truncate();
  writer.add([2, "b"]);
  await writer.write();
  await lab.commit(writer, [[2, unchanged]]);
  expect(await lab.rows()).toEqual([[2, "b"]]);
});

test("abort keeps the files of a commit after which the index has failed", async () => {
  const lab = await TableLab.create();
  const store = new MemoryStore();
  const writer = await lab.keyedWriter(store);
  const batch = await lab.seal(writer, rowsOf([1]));
  lab.after(/^commit/, () => {
    store.put = () => {
      throw new Error("the disk is full");
    };
  });
  await expect(writer.commit(batch)).rejects.toThrow("the disk is full");
  await writer.abort(batch);
  expect(await lab.audit()).toEqual(tidy);
  expect(await lab.rows()).toEqual(rowsOf([1]));
});

test("abort drops the rows in memory, in open files and in a sealed batch", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const batch = await lab.seal(writer, rowsOf([1]));
  writer.add([2, "in a file"]);
  await writer.write(0);
  writer.add([3, "in memory"]);
  await writer.abort(batch);
  expect([writer.hasChanges, writer.heldBytes, await lab.audit()]).toEqual([false, 0, tidy]);
  writer.add([4, "in memory"]);
  await writer.abort();
  await lab.commit(writer, rowsOf([5]));
  expect(await lab.rows()).toEqual(rowsOf([5]));
});

test.each(["writer", "keyedWriter"] as const)("a %s changes the schema between two rows", async (kind) => {
  const lab = await TableLab.create();
  const writer = await lab[kind]();
  writer.add([1, "a"]);
  await writer.evolve(() => ({ ...wider, fields: [0, 2, 1].map((at) => wider.fields[at]!) }));
  expect(columnsIn(writer.metadata)).toEqual(["id", "size", "note"]);
  await lab.commit(writer, [[2, 7, "b"]]);
  expect(await lab.rows()).toEqual([
    [1, null, "a"],
    [2, 7, "b"],
  ]);
});

test("the writer takes another engine's schema only while no rows are waiting", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  writer.add([1, "a"]);
  await widen(lab);
  await writer.table.load();
  writer.renew();
  expect(columnsIn(writer.metadata)).toEqual(["id", "note"]);
  await lab.commit(writer);
  expect(columnsIn(writer.metadata)).toEqual(["id", "note", "size"]);
});

test("keys follow their column to another place in the schema", async () => {
  const lab = await TableLab.create();
  const writer = await lab.keyedWriter();
  await lab.commit(writer, rowsOf([1, 2]));
  await widen(lab, { ...idAndNote, fields: idAndNote.fields.toReversed() });
  await writer.table.load();
  writer.renew();
  writer.delete([2]);
  await lab.commit(writer, [["b", 1]]);
  expect(await lab.rows()).toEqual([["b", 1]]);
});

test("equal keys have one identity, and a writer without keys deletes nothing", async () => {
  const lab = await TableLab.create();
  const keyed = await lab.keyedWriter(new MemoryStore(), [2]);
  expect(new Set([["a"], ["b"], ["a"]].map((key) => keyed.identityOf(key))).size).toBe(2);
  const plain = await lab.writer();
  expect(() => plain.delete([1])).toThrow("useKeys");
});

test.each(["writer", "keyedWriter"] as const)("a %s is full at 16 MiB, until it has written", async (kind) => {
  const writer = await (await TableLab.create())[kind]();
  writer.add([1, "a"]);
  expect(writer.isFull).toBe(false);
  expect(writer.heldBytes).toBeGreaterThan(0);
  const note = "x".repeat(2 ** 20);
  for (const id of range(2, 18)) writer.add([id, note]);
  expect(writer.isFull).toBe(true);
  await writer.abort();
  expect([writer.isFull, writer.heldBytes]).toEqual([false, 0]);
});

test("a commit is overdue at a limit of keys, of replaced rows or of files", async () => {
  expect(batchLimits).toEqual({ keysMax: 250_000, replacedMax: 1_000_000, filesMax: 5000 });
  const lab = await TableLab.create({ partitionBy: "note" });
  const overdueAfterEach = async (isKeyed: boolean, rows: readonly (readonly unknown[])[]): Promise<boolean[]> => {
    const writer = new TableWriter(await lab.open(), { keysMax: 4, replacedMax: 2, filesMax: 3 });
    if (isKeyed) writer.useKeys(new KeyIndex(new MemoryStore(), [1]));
    const verdicts: boolean[] = [];
    for (const row of rows) {
      writer.add(row);
      await writer.write(0);
      verdicts.push(writer.isOverdue);
    }
    return verdicts;
  };
  expect(await overdueAfterEach(true, rowsOf([1, 2, 3, 4]))).toEqual([false, false, false, true]);
  expect(await overdueAfterEach(true, rowsOf([1, 1, 1]))).toEqual([false, false, true]);
  const inThreePartitions = ["a", "b", "c"].map((note) => [1, note]);
  expect(await overdueAfterEach(false, inThreePartitions)).toEqual([false, false, true]);
});

/** Only the fields that decide the partition may be asked for one by one. */
function decodedRow(row: Row, askable: readonly number[]): DecodedRow {
  return {
    byteCount: rowBytes(row) - 24 * row.length,
    value: (at) => (askable.includes(at) ? row[at] : expect.unreachable()),
    toRow: () => row,
    copyTo: (columns) => {
      for (const [at, column] of columns.entries()) column.add(row[at]);
    },
  };
}

test.each([
  ["", [], [200]],
  ["note", [1], [3, 197]],
])("decoded rows are written like others, with the partitions '%s'", async (partitionBy, askable, rowCounts) => {
  const lab = await TableLab.create({ partitionBy });
  const writer = await lab.writer();
  const plain = await lab.writer();
  const rows = [...rowsOf(range(0, 3), "few"), ...rowsOf(range(3, 200), "many")];
  for (const row of rows) {
    writer.addDecoded(decodedRow(row, askable));
    plain.add(row);
  }
  expect([writer.hasChanges, writer.heldBytes]).toEqual([true, plain.heldBytes]);
  await lab.commit(writer);
  expect([await lab.rows(), (await lab.rowCounts()).sort((one, other) => one - other)]).toEqual([rows, rowCounts]);
});
