// An index that forwards merged files finds the same rows as one that reads their keys.
import { seededRandom } from "@blumfeld/core/base";
import { MemoryStore } from "@blumfeld/state";
import { testSeeds } from "@blumfeld/testing/support/test-seeds.ts";
import { expect, test } from "vitest";
import { mergeFiles } from "../maintenance/merge.ts";
import { FileMoves, waitingRowsMax } from "../table/file-moves.ts";
import { idAndNote, range, rowsOf, TableLab } from "../test-support/table-lab.ts";
import { IndexedFiles } from "./indexed-files.ts";
import { KeyIndex, keyReader } from "./key-index.ts";
import { placeOf } from "./row-files.ts";
import type { TableWriter } from "./table-writer.ts";

const ids = range(0, 100);
const keyOf = keyReader(idAndNote, [1]);
const merge = ({ table }: TableWriter) => mergeFiles(table, new Set(), new AbortController().signal);
const found = (index: KeyIndex) => ids.map((id) => index.find(keyOf([id])));

async function start() {
  const lab = await TableLab.create();
  const store = new MemoryStore();
  const index = new KeyIndex(store, [1]);
  const writer = await lab.writer();
  writer.useKeys(index);
  await lab.commit(writer, rowsOf(ids));
  /** Compares the index, also after a restart, with a new one. Returns how many reads of files it has needed. */
  const compare = async (): Promise<number> => {
    const view = await writer.table.load();
    const reopened = async (from: MemoryStore) => {
      const other = new KeyIndex(from, [1]);
      await other.catchUp(view);
      return found(other);
    };
    const reads = await lab.requestsOf(() => index.catchUp(view).then(() => reopened(store)), /^read .*parquet/);
    const plain = await reopened(new MemoryStore());
    expect([found(index), await reopened(store)]).toEqual([plain, plain]);
    return reads.length;
  };
  return { lab, store, writer, compare };
}

test.each(testSeeds(2))("random upserts, deletions and merges leave each key at its row (seed %i)", async (seed) => {
  const { below } = seededRandom(seed);
  const { compare, lab, writer } = await start();
  for (let round = 0; round < 15; round++) {
    writer.delete([below(100)]);
    await lab.commit(writer, rowsOf(range(0, 1 + below(40)).map(() => below(100))));
    if (below(3) > 0) await merge(writer);
    if (round % 3 === 2) expect(await compare()).toBe(0);
  }
});

test("two merges in a row drop the rows that another engine has deleted, and release 0.4 distrusts the index", async () => {
  const { compare, lab, store, writer } = await start();
  const subject = () => JSON.parse(store.get(Buffer.of(0xff))!.toString()).subject;
  const plainSubject = `${lab.metadata["table-uuid"]} 1`;
  expect(subject()).toBe(plainSubject);
  for (const first of [20, 5]) {
    await lab.foreign({ deleted: range(first, first + 30).map((position) => [0, position]) });
    await writer.table.load();
    expect(await merge(writer)).toBe(true);
  }
  expect(await compare()).toBe(0);
  expect(subject()).not.toBe(plainSubject);
  await lab.foreign({ removed: [0] });
  await compare();
  expect([subject(), [...store.prefix(Buffer.of(0xfd))]]).toEqual([plainSubject, []]);
});

test.each([false, true])("a merge is rolled back (the index has followed it: %s)", async (hasFollowed) => {
  const { compare, lab, writer } = await start();
  const before = await lab.commit(writer, rowsOf(range(10, 50)));
  await merge(writer);
  if (hasFollowed) await compare();
  await lab.setRef("main", before);
  await lab.foreign({});
  expect((await compare()) > 0).toBe(hasFollowed);
});

const roomy = { countInFile: 2, rowsForAnother: 1000, bytesMax: 832 };

test.each([
  [roomy, "b", true],
  [roomy, "unknown", false],
  [{ ...roomy, bytesMax: 831 }, "b", false],
  [{ ...roomy, countInFile: 1, rowsForAnother: 3 }, "b", true],
  [{ ...roomy, countInFile: 1, rowsForAnother: 4 }, "b", false],
])("with the limits %o and the input %s, a merge is forwarded: %s", (limits, path, isForwarded) => {
  const files = new IndexedFiles(new MemoryStore(), limits);
  for (const [number, name] of ["a", "b", "empty"].entries()) files.set(number, name);
  const inputs = [
    { path, omitted: Uint8Array.of(0, 0), start: 0 },
    { path: "empty", omitted: Uint8Array.of(1), start: 2 },
    { path: "a", omitted: Uint8Array.of(1, 0), start: 2 },
  ];
  files.forward({ inputs, outputPath: "c" });
  files.forward({ inputs: [{ path: "c", omitted: new Uint8Array(3), start: 0 }], outputPath: "d" });
  expect(files.addressOf(placeOf(0, 1))).toEqual(isForwarded ? { path: "d", position: 2 } : { path: "a", position: 1 });
});

test("moves wait only for an index, and in bounded memory", () => {
  const moves = new FileMoves();
  const move = { inputs: [{ path: "a", omitted: new Uint8Array(waitingRowsMax / 2), start: 0 }], outputPath: "b" };
  const takenOf = (count: number): number => {
    for (let added = 0; added < count; added++) moves.add(move);
    return moves.take().length;
  };
  expect([1, 3, 1].map(takenOf)).toEqual([0, 2, 1]);
});
