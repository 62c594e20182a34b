import { uuidZero } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { fillerBatch, fingerprintOf } from "../base/index.ts";
import { Cursor } from "../copy/index.ts";
import { batchAt } from "../test-support/batches.ts";
import { WithheldSlices } from "./withheld-slices.ts";

test("withheld batches are returned between the stored end and a cut, until they are stored", () => {
  const withheld = new WithheldSlices();
  const cursor = Object.assign(new Cursor("a", uuidZero, 0), { endOffset: 1 });
  const batches = [2, 3, 4].map((offset) => batchAt(offset).buffer);
  const slice = {
    cursor,
    batches,
    endOffset: 5,
    lastBatch: fingerprintOf(batchAt(4)),
    hasCommits: true,
    hasTransactions: true,
  };
  withheld.add(slice);
  withheld.add({ ...slice, batches: [], endOffset: 7 });
  expect(cursor).toMatchObject({ endOffset: 7, withheldCount: 6, lastBatch: slice.lastBatch });
  expect([withheld.of(cursor, 2), withheld.of(cursor, 3)]).toEqual([
    [],
    [{ startOffset: 1, endOffset: 3, bytes: batches[0] }],
  ]);
  cursor.withheldCount = 4;
  expect(withheld.of(cursor)).toEqual([
    { startOffset: 3, endOffset: 5, bytes: Buffer.concat(batches.slice(1)) },
    { startOffset: 5, endOffset: 7, bytes: fillerBatch(7) },
  ]);
  cursor.withheldCount = 1;
  withheld.prune(() => true);
  expect(withheld.bytes).toBe(61);
  withheld.prune(() => false);
  expect(withheld.cursors).toEqual([]);
  cursor.forgetEnd();
  withheld.add(slice);
  cursor.withheldCount = 0;
  withheld.prune(() => true);
  expect(withheld.cursors).toEqual([]);
});
