// Commits to a table beside other writers, and the snapshots that they make, by Iceberg's specification.
import { expect, test } from "vitest";
import { readRows } from "../files/file-reader.ts";
import { contents } from "../files/manifest.ts";
import { readManifestList } from "../files/manifest-list.ts";
import { CommitConflict, LakeUnavailable, type Properties, type Schema, TableProblem } from "../format/index.ts";
import { contentOf } from "../test-support/memory-lake.ts";
import { idAndNote, input, range, rowsOf, TableLab, tableName, tidy } from "../test-support/table-lab.ts";
import { positionDeleteSchema } from "./live-files.ts";
import { Table } from "./table.ts";

const offsetIn = async (lab: TableLab, branch = "main") =>
  (await lab.open({ branch })).view.progress.offsets.get(input);

test("a table that is missing, replaced, encrypted or of another version is not written, and neither is a tag", async () => {
  const lab = await TableLab.create();
  const table = await lab.open();
  expect(await Table.open({ ...table.view.use, name: "a.none" }, lab.ports)).toBeNull();
  await lab.setRef("release", await lab.foreign({}), { type: "tag" });
  await expect(lab.open({ branch: "release" })).rejects.toThrow("has a tag release");
  const { metadata } = lab;
  const changes = [
    { "table-uuid": "f79c3e09-677c-4bbd-a479-3f349cb785e7" },
    { "format-version": 1 },
    { "format-version": 3 },
    { properties: { "encryption.key-id": "key" } },
  ];
  for (const change of changes) {
    lab.lake.tables.set(tableName, { ...metadata, ...change });
    await expect(table.load()).rejects.toThrow(TableProblem);
  }
});

test("after twenty conflicts with growing pauses, a commit gives up for now and is not in doubt", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const batch = await lab.seal(writer, rowsOf([1]));
  for (const _ of range(0, 21)) lab.before(/^commit/, () => Promise.reject(new CommitConflict("too late")));
  await expect(writer.commit(batch)).rejects.toThrow(LakeUnavailable);
  expect([batch.isInDoubt, lab.delaysMs.length, Math.max(...lab.delaysMs) > 500]).toEqual([false, 20, true]);
  expect([await writer.commit(batch), await lab.rows()]).toEqual([true, rowsOf([1])]);
});

test("a commit that took effect although a proxy's second attempt met a conflict keeps its files", async () => {
  const lab = await TableLab.create();
  lab.after(/^commit/, () => Promise.reject(new CommitConflict("main has changed")));
  await lab.commit(await lab.writer(), rowsOf([1]));
  expect([await lab.rows(), await lab.audit()]).toEqual([rowsOf([1]), tidy]);
});

test("two writers that add a column at once give it different ids", async () => {
  const lab = await TableLab.create();
  const add = async (name: string) =>
    (await lab.open()).evolve((metadata): Schema => {
      const field = { id: metadata["last-column-id"] + 1, name, type: "int", required: false };
      return { ...idAndNote, fields: [...metadata.schemas.at(-1)!.fields, field] };
    });
  lab.before(/^commit/, () => add("first"));
  const { schema } = await add("second");
  expect(schema.fields.map(({ id, name }) => `${id} ${name}`)).toEqual(["1 id", "2 note", "3 first", "4 second"]);
});

test("a branch begins at main, has offsets of its own and keeps its retention", async () => {
  const lab = await TableLab.create();
  await lab.foreign({ rows: rowsOf([1]) });
  const writer = await lab.writer({ branch: "staging" });
  await lab.setRef("staging", await lab.commit(writer, rowsOf([2])), { "min-snapshots-to-keep": 7 });
  await lab.commit(writer, rowsOf([3]));
  expect([await lab.rows(), await lab.rows("staging")]).toEqual([rowsOf([1]), rowsOf([1, 2, 3])]);
  expect([await offsetIn(lab), await offsetIn(lab, "staging")]).toEqual([undefined, 2]);
  expect(lab.metadata.refs.staging).toMatchObject({ "min-snapshots-to-keep": 7 });
});

test("merged manifests keep each file's sequence number and snapshot, so its deletes still apply", async () => {
  const lab = await TableLab.create({ properties: { "commit.manifest.min-count-to-merge": "3" } });
  const writer = await lab.keyedWriter();
  for (const id of range(0, 4)) await lab.commit(writer, rowsOf([id, id + 1], `of ${id}`));
  const table = lab.lake.frozen(tableName);
  const { entries } = await contentOf(table, lab.head);
  const ofData = entries.filter(({ data_file: file }) => file.content === contents.rows);
  expect(new Set(ofData.map((entry) => `${entry.sequence_number} ${entry.snapshot_id}`))).toEqual(
    new Set(lab.metadata.snapshots.map((one) => `${one["sequence-number"]} ${one["snapshot-id"]}`)),
  );
  const manifests = await readManifestList(table.store, lab.head);
  expect(manifests.map((one) => `${one.content}: ${one.min_sequence_number}`).sort()).toEqual([
    "0: 1",
    "0: 4",
    "1: 2",
    "1: 4",
  ]);
  expect((await lab.rows()).map(([, note]) => note)).toEqual(["of 0", "of 1", "of 2", "of 3", "of 3"]);
});

test("a snapshot's summary counts what it adds and removes, and what the table has", async () => {
  const lab = await TableLab.create();
  const writer = await lab.keyedWriter();
  const first = await lab.commit(writer, rowsOf([1, 2, 3]));
  const second = await lab.commit(writer, rowsOf([1, 2]));
  const files = [...(await lab.files(contents.rows)), ...(await lab.files(contents.positionDeletes))];
  expect(second).toMatchObject({ "parent-snapshot-id": first["snapshot-id"], "sequence-number": 2 });
  expect(second.summary).toMatchObject({
    "added-records": "2",
    "added-position-deletes": "2",
    "total-records": "5",
    "total-data-files": "2",
    "total-delete-files": "1",
    "total-files-size": String(files.reduce((sum, file) => sum + lab.lake.files.get(file.file_path)!.length, 0)),
  });
  await writer.truncate();
  expect((await lab.commit(writer)).summary).toMatchObject({
    operation: "delete",
    "deleted-records": "5",
    "removed-delete-files": "1",
    "total-records": "0",
    "total-files-size": "0",
  });
});

test("a rollback to before the writer's first commit returns to the offset at which it began", async () => {
  const lab = await TableLab.create();
  const before = await lab.foreign({});
  const writer = await lab.writer();
  await writer.commit(await writer.seal([{ input, expected: null, start: 5, end: 9 }], 0));
  await lab.foreign({});
  expect(await offsetIn(lab)).toBe(9);
  await lab.setRef("main", before);
  expect(await offsetIn(lab)).toBe(5);
});

test("a rollback to a snapshot whose offsets are lost is refused, and not guessed", async () => {
  const lab = await TableLab.create();
  lab.lake.keepsMetadataFiles = false;
  const writer = await lab.writer();
  const first = await lab.commit(writer);
  const foreign = await lab.foreign({});
  await lab.commit(writer);
  await lab.setRef("main", foreign);
  await lab.update({ action: "remove-snapshots", "snapshot-ids": [first["snapshot-id"]] });
  await expect(offsetIn(lab)).rejects.toThrow("have expired");
});

test.each([
  [{}, 3],
  [{ "commit.manifest.min-count-to-merge": "2" }, 2],
  [{ "commit.manifest.min-count-to-merge": "2", "commit.manifest-merge.enabled": "false" }, 3],
])("with %j, three commits leave %i manifests", async (properties, count) => {
  const lab = await TableLab.create({ properties: properties as Properties });
  const writer = await lab.writer();
  for (const id of [1, 2, 3]) await lab.commit(writer, rowsOf([id]));
  expect(await readManifestList(writer.table.view.store, lab.head)).toHaveLength(count);
  expect(await lab.rows()).toEqual(rowsOf([1, 2, 3]));
});

test("a manifest with as many added as existing files is kept", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const batch = await lab.seal(writer, rowsOf([1]));
  await writer.commit({ ...batch, manifests: batch.manifests.map((one) => ({ ...one, existing_files_count: 1 })) });
  await lab.commit(writer, rowsOf([2]));
  expect(await lab.rows()).toEqual(rowsOf([1, 2]));
});

test("a delete file has each position once and in order, in the table's folder for data", async () => {
  const lab = await TableLab.create({ properties: { "write.data.path": "s3://other/" } });
  await lab.foreign({ rows: rowsOf([1]) });
  const { view } = await lab.open();
  const file = await view.writeDeletes((await lab.files(contents.rows))[0]!, [10, 2, 10, 0]);
  const positions: unknown[] = [];
  for await (const { rows } of readRows(view.store, file, positionDeleteSchema))
    positions.push(...rows.map(([, position]) => position));
  expect(positions).toEqual([0n, 2n, 10n]);
  expect(file.file_path).toMatch(/^s3:\/\/other\/blum-[\da-f]{12}-1700000000000-\w+-deletes\.parquet$/);
});

test("a snapshot has the clock's time, unless that has gone back", async () => {
  const lab = await TableLab.create();
  const writer = await lab.writer();
  const times: number[] = [];
  for (const elapsedMs of [5, 2]) {
    lab.elapsedMs = elapsedMs;
    times.push((await lab.commit(writer))["timestamp-ms"] % 1000);
  }
  expect(times).toEqual([5, 5]);
});

test("one table's commits take turns, and a plan without a change sends nothing", async () => {
  const lab = await TableLab.create();
  const table = await lab.open();
  const change = { isRewrite: false, files: [], manifests: [], deletes: [], removed: [] };
  const commit = () => table.commit(table.newIntent(), async () => change);
  const all = () => Promise.all([commit(), table.evolve(() => null), commit()]);
  expect(await lab.requestsOf(all, /^commit/)).toHaveLength(2);
  expect(lab.metadata.snapshots).toHaveLength(2);
});
