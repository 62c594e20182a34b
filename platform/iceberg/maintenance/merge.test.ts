// A merge changes no row, whatever is committed while it copies.
import { expect, test } from "vitest";
import { contents } from "../files/manifest.ts";
import { LakeUnavailable, TableProblem } from "../format/index.ts";
import { scan } from "../test-support/memory-lake.ts";
import { input, range, rowsOf, TableLab, tableName, tidy } from "../test-support/table-lab.ts";
import { outage } from "../test-support/watched-lake.ts";
import { mergeFiles } from "./merge.ts";

const running = new AbortController().signal;
const merge = async (lab: TableLab, unreadable = new Set<string>(), signal = running): Promise<boolean> =>
  mergeFiles(await lab.open(), unreadable, signal);
/** Acts when the next merge has copied its rows, before it loads the table for its commit. */
const meanwhile = (lab: TableLab, act: () => unknown): void => lab.after(/^finish .*parquet/, act);
const dataFilesIn = (locations: readonly string[]): string[] => locations.filter((one) => one.endsWith(".parquet"));

/** The files have the ids 0 to 4 and 5 to 9, of which 1, 5 and 8 are deleted. */
async function wornTable() {
  const lab = await TableLab.create();
  const writer = await lab.keyedWriter();
  await lab.commit(writer, rowsOf(range(0, 5)));
  const whole = await lab.commit(writer, rowsOf(range(5, 10)));
  for (const id of [1, 5, 8]) writer.delete([id]);
  await lab.commit(writer);
  return { lab, whole, writer };
}
const left = [0, 2, 3, 4, 6, 7, 9];

test("ten files become one, with the rows in their order and with the writer's offsets", async () => {
  const lab = await TableLab.create({ partitionBy: "note" });
  const writer = await lab.writer();
  for (const id of range(0, 9)) await lab.commit(writer, rowsOf([id]));
  expect(await lab.requestsOf(() => mergeFiles(writer.table, new Set(), running), /^(load|open|commit)/)).toEqual([]);
  expect(await merge(lab)).toBe(false);
  await lab.commit(writer, rowsOf([9]));
  expect(await merge(lab)).toBe(true);
  expect(await scan(lab.lake.frozen(tableName))).toEqual(rowsOf(range(0, 10)));
  expect(await lab.files(contents.rows)).toMatchObject([{ partition: ["a"], record_count: 10 }]);
  expect(lab.head.summary).toMatchObject({ operation: "replace", "blumfeld.offsets.sink": '{"orders/id":{"0":10}}' });
  expect((await lab.open()).view.progress.offsets.get(input)).toBe(10);
});

test("deleted rows are not copied, and their delete files go", async () => {
  const { lab } = await wornTable();
  expect(await merge(lab)).toBe(true);
  expect([await lab.rowCounts(), await lab.rowCounts(contents.positionDeletes)]).toEqual([[7], []]);
  expect([await lab.rows(), await lab.audit()]).toEqual([rowsOf(left), tidy]);
});

test("a file without a row left is removed, and nothing is written for it", async () => {
  const lab = await TableLab.create();
  await lab.foreign({ rows: rowsOf([1]) });
  await lab.foreign({ deleted: [[0, 0]] });
  expect(await lab.requestsOf(() => merge(lab), /^open .*parquet/)).toEqual([]);
  expect([await lab.rowCounts(), await lab.rowCounts(contents.positionDeletes)]).toEqual([[], []]);
});

test("deleted rows are counted through all row groups", async () => {
  const lab = await TableLab.create();
  const writer = await lab.keyedWriter();
  for (const start of [0, 2, 4]) {
    for (const row of rowsOf([start, start + 1])) writer.add(row);
    await writer.write();
  }
  for (const id of [0, 1, 5]) writer.delete([id]);
  await lab.commit(writer);
  await merge(lab);
  expect([await lab.rowCounts(), await lab.rows()]).toEqual([[3], rowsOf([2, 3, 4])]);
});

test("a delete file of several data files applies to the merged one, and stays for the other", async () => {
  const { lab } = await wornTable();
  await lab.foreign({ rows: rowsOf([10, 11]) });
  await lab.foreign({
    deleted: [
      [0, 0],
      [2, 1],
    ],
  });
  await merge(lab);
  expect([await lab.rowCounts(), await lab.rows()]).toEqual([[2, 6], rowsOf([...left.slice(1), 10])]);
});

test.each([[[0]], [[2, 4]], [[6]], [[3, 9]], [left]])("the rows %j are changed during a merge", async (ids) => {
  const { lab, writer } = await wornTable();
  meanwhile(lab, () => lab.commit(writer, rowsOf(ids, "new")));
  expect(await merge(lab)).toBe(true);
  expect(await lab.rows()).toEqual(left.map((id) => [id, ids.includes(id) ? "new" : "a"]));
  expect(await lab.rowCounts(contents.positionDeletes)).toEqual([ids.length]);
  expect(await lab.audit()).toEqual(tidy);
});

test("delete files that have not changed are read once", async () => {
  const { lab, writer } = await wornTable();
  writer.delete([0]);
  await lab.commit(writer);
  let copiedAt = 0;
  meanwhile(lab, () => {
    copiedAt = lab.requests.length;
  });
  await merge(lab);
  expect(lab.requests.slice(copiedAt).filter((one) => one.endsWith("deletes.parquet"))).toEqual([]);
});

test.each([
  ["a rollback brings back a deleted row", "rollback", range(0, 10)],
  ["another engine rewrites an input", "rewrite", left],
  ["another engine adds an equality delete", "equality", left],
])("a merge gives up if %s", async (_, kind, ids) => {
  const { lab, whole } = await wornTable();
  meanwhile(lab, () => {
    if (kind === "rollback") return lab.setRef("main", whole);
    if (kind === "rewrite") return lab.foreign({ rows: rowsOf([6, 7, 9]), removed: [1], isRewrite: true });
    return lab.foreign({ rows: rowsOf([2]), entry: { content: contents.equalityDeletes } });
  });
  expect(await merge(lab)).toBe(false);
  expect(await lab.rows()).toEqual(rowsOf(ids));
  const { missing, unused } = await lab.audit();
  expect([missing, dataFilesIn(unused)]).toEqual([[], []]);
});

test("a delete file whose data file is gone is removed, once", async () => {
  const lab = await TableLab.create();
  await lab.foreign({ rows: rowsOf([1, 2]) });
  await lab.foreign({ deleted: [[0, 0]] });
  await lab.foreign({ removed: [0] });
  const stale = await lab.open();
  expect(await merge(lab)).toBe(true);
  expect(await lab.rowCounts(contents.positionDeletes)).toEqual([]);
  expect(await mergeFiles(stale, new Set(), running)).toBe(false);
});

test("the output stays if the commit's response is lost, and goes if no commit was sent", async () => {
  const { lab } = await wornTable();
  meanwhile(lab, () => lab.before(/^load/, outage));
  await expect(merge(lab)).rejects.toThrow(LakeUnavailable);
  expect(dataFilesIn((await lab.audit()).unused)).toEqual([]);
  lab.after(/^commit/, outage);
  await expect(merge(lab)).rejects.toThrow(LakeUnavailable);
  expect([await lab.rowCounts(), await lab.rows()]).toEqual([[7], rowsOf(left)]);
});

test("an outage or a stop ends the copy, aborts its upload and blames no file", async () => {
  const { lab } = await wornTable();
  const unreadable = new Set<string>();
  lab.before(/^write/, outage);
  await expect(merge(lab, unreadable)).rejects.toThrow(LakeUnavailable);
  lab.before(/^read .*parquet/, outage);
  await expect(merge(lab, unreadable)).rejects.toThrow(LakeUnavailable);
  const stop = new AbortController();
  lab.after(/^open/, () => stop.abort(new Error("stopped")));
  await expect(merge(lab, unreadable, stop.signal)).rejects.toThrow("stopped");
  lab.before(/^finish/, () => Promise.reject(new TableProblem("refused")));
  await expect(merge(lab, unreadable)).rejects.toThrow("refused");
  expect([unreadable.size, await lab.audit()]).toEqual([0, tidy]);
});

test("a file that cannot be read is left alone from then on", async () => {
  const { lab } = await wornTable();
  const unreadable = new Set<string>();
  const path = (await lab.files(contents.rows))[1]?.file_path;
  lab.before(new RegExp(`^read ${path}`), () => Promise.reject(new TableProblem("damaged")));
  await expect(merge(lab, unreadable)).rejects.toThrow("damaged");
  expect([...unreadable]).toEqual([path]);
  expect(await merge(lab, unreadable)).toBe(true);
  expect([await lab.rowCounts(), await lab.rows()]).toEqual([[5, 4], rowsOf(left)]);
});

test.each([
  ["ORC", false],
  ["parquet", true],
])("a worn file of the format %s is merged: %s", async (format, isMerged) => {
  const lab = await TableLab.create();
  await lab.foreign({ rows: rowsOf([1, 2]), entry: { file_format: format } });
  await lab.foreign({ deleted: [[0, 0]] });
  expect(await merge(lab)).toBe(isMerged);
});
