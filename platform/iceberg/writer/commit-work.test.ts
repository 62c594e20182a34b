// Counts the work of a commit, with its maintenance, in a young table and in an old one.
import { writeExact } from "@blumfeld/core/json";
import { MemoryStore } from "@blumfeld/state";
import { ReadCounter } from "@blumfeld/testing/support/counted-work.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { metadataText, type Snapshot } from "../format/index.ts";
import { Maintenance } from "../maintenance/maintenance.ts";
import { FileIndex } from "../table/live-files.ts";
import { TableView } from "../table/table-view.ts";
import { range, rowsOf, TableLab, tableName } from "../test-support/table-lab.ts";

/** Puts this many older snapshots before the table's first one. */
function age(lab: TableLab, count: number, counter: ReadCounter): void {
  const [first, ...later] = lab.metadata.snapshots;
  const older = range(1, count + 1).map(
    (id): Snapshot => counter.watch({ ...first!, "snapshot-id": id, "parent-snapshot-id": id - 1 }),
  );
  const snapshots = [...older, { ...first!, "parent-snapshot-id": count }, ...later];
  lab.lake.tables.set(tableName, { ...lab.metadata, snapshots });
}

test("of an old snapshot, a commit reads only the id, to see that the new one is not among them", async () => {
  const lab = await TableLab.create();
  const writer = await lab.keyedWriter();
  const maintenance = new Maintenance(writer.table);
  const counter = new ReadCounter();
  const commit = async (id: number): Promise<void> => {
    await lab.commit(writer, rowsOf([id]));
    await maintenance.run();
    metadataText(lab.metadata);
  };
  await commit(1);
  age(lab, 1000, counter);
  expect(metadataText(lab.metadata)).toBe(writeExact(lab.metadata));
  counter.count = 0;
  await commit(2);
  // The writer does so once, and the catalog twice.
  expect(counter.count).toBeLessThanOrEqual(3 * 1000);
  expect(lab.metadata.snapshots.length).toBeGreaterThan(1001);
});

/** Returns the work of 20 commits to a table with this many partitions, each with a file. */
async function workWith(fileCount: number) {
  const lab = await TableLab.create({ partitionBy: "id", properties: { "blumfeld.snapshots-max": "5" } });
  const counter = new ReadCounter();
  const watched = new WeakSet<FileIndex>();
  const { filesIn } = TableView.prototype;
  const spy = vi.spyOn(TableView.prototype, "filesIn").mockImplementation(async function (this: TableView, manifest) {
    const files = await filesIn.call(this, manifest);
    const counted = watched.has(files) ? files : new FileIndex(files.all.map((file) => counter.watch(file)));
    watched.add(counted);
    return counted;
  });
  onTestFinished(() => spy.mockRestore());
  const store = new MemoryStore();
  const put = vi.spyOn(store, "put");
  const writer = await lab.keyedWriter(store);
  const maintenance = new Maintenance(writer.table);
  await lab.commit(writer, rowsOf(range(0, fileCount)));
  await maintenance.run();
  const commit = async (id: number): Promise<void> => {
    await lab.commit(writer, rowsOf([id]));
    await maintenance.run();
  };
  for (const id of range(0, 6)) await commit(10_000 + id);
  counter.count = 0;
  put.mockClear();
  for (const id of range(0, 20)) await commit(20_000 + id);
  spy.mockRestore();
  expect(lab.metadata.snapshots).toHaveLength(5);
  return { reads: counter.count, indexBytes: put.mock.calls.reduce((sum, [, value]) => sum + value.length, 0) };
}

test("upserts, the search for merges and the expiry cost no more with 1,000 files than with 80", async () => {
  const few = await workWith(80);
  const many = await workWith(1000);
  // Both pay for a search of up to 100 files in each commit, but the searches fall on whole commits.
  expect(many.reads).toBeLessThanOrEqual(1.5 * few.reads);
  expect(many.indexBytes).toBeLessThanOrEqual(1.2 * few.indexBytes);
});
