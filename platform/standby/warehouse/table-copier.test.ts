import { FileMissing } from "@blumfeld/iceberg/format";
import { StoredTable } from "@blumfeld/iceberg/test-support/stored-table.ts";
import { expect, test, vi } from "vitest";
import { type FileTarget, TableCopier } from "./table-copier.ts";

async function twoCommits() {
  const table = await StoredTable.create();
  const first = await table.commit([1, "a"]);
  table.files.delete(first["metadata-location"]);
  const { location, "metadata-location": metadataFile } = await table.commit([2, "b"]);
  const copies = new Map<string, string>();
  const target: FileTarget = {
    has: (file) => copies.has(file),
    async put(file) {
      expect(copies.has(file.location)).toBe(false);
      copies.set(file.location, Buffer.concat([await file.read(0, 1), await file.read(1, file.size)]).toString("hex"));
    },
  };
  return { copies, metadataFile, newCopier: () => new TableCopier(table.store, location), table, target };
}

test("each file is copied once, the metadata file last, and an unchanged table is not read again", async () => {
  const { copies, metadataFile, newCopier, table, target } = await twoCommits();
  const copier = newCopier();
  expect(await copier.copy(metadataFile, target)).toEqual({
    metadataFile,
    snapshotCount: 2,
    locations: new Set(table.files.keys()),
  });
  expect(copies).toEqual(new Map([...table.files].map(([file, bytes]) => [file, bytes.toString("hex")])));
  expect([...copies.keys()].at(-1)).toBe(metadataFile);
  await newCopier().copy(metadataFile, target);
  using read = vi.spyOn(table.store, "read");
  await copier.copy(metadataFile, target);
  expect(read).not.toHaveBeenCalled();
  copies.clear();
  await copier.copy(metadataFile, target);
  expect(copies.size).toBe(table.files.size);
});

test("only an old snapshot that nobody has asked for may lack a file", async () => {
  const { metadataFile, newCopier, table, target } = await twoCommits();
  const copy = (snapshotCount?: number) => newCopier().copy(metadataFile, target, snapshotCount);
  const [oldList, currentList] = table.lab.metadata.snapshots.map((snapshot) => snapshot["manifest-list"]);
  expect((await copy(1)).snapshotCount).toBe(1);
  const full = { ...target, put: vi.fn().mockRejectedValueOnce(new Error("full")) };
  await expect(newCopier().copy(metadataFile, full)).rejects.toThrow("full");
  table.files.delete(oldList!);
  expect((await copy()).snapshotCount).toBe(1);
  await expect(copy(2)).rejects.toThrow(FileMissing);
  table.files.delete(currentList!);
  await expect(copy()).rejects.toThrow(FileMissing);
});
