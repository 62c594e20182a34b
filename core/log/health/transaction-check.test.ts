import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { controlKey, endTxnMarkerValue, RecordBatchBuilder } from "../../model/index.ts";
import type { AbortedEntry } from "../segment/aborted-entries.ts";
import { mergeAborted, TransactionCheck } from "./transaction-check.ts";

const entry = (firstOffset: number, lastOffset: number, lastStableOffset = lastOffset + 1, producerId = 0) =>
  ({ firstOffset, lastOffset, lastStableOffset, producerId }) as AbortedEntry;

/** d is data, a an abort and c a commit. */
function batchFor(letter: string, baseOffset: number): Buffer {
  const options = { baseOffset, transactional: true, producerId: 0, producerEpoch: 0 };
  if (letter === "d") return batchOf([{ key: "k" }], { ...options, baseSequence: 0 });
  const builder = new RecordBatchBuilder();
  builder.append(1000, controlKey(letter === "a" ? "abort" : "commit"), endTxnMarkerValue(0));
  return builder.build({ ...options, control: true, baseSequence: -1 });
}

test.each([
  ["the exact entry", "dda", [entry(10, 12)], true],
  ["an entry whose first records are gone", "dda", [entry(0, 12)], true],
  ["an entry whose records are all gone", "a", [entry(10, 10)], true],
  ["no entry for a marker without records", "a", [], true],
  ["no entry for a commit", "dc", [], true],
  ["no entry for an abort", "da", [], false],
  ["an entry that leaves an aborted record out", "dda", [entry(11, 12)], false],
  ["an entry that reaches into a committed transaction", "dcda", [entry(11, 13)], false],
  ["another producer's entry", "da", [entry(10, 11, 12, 1)], false],
  ["too high a stable offset", "da", [entry(10, 11, 13)], false],
  ["an entry without a marker", "dd", [entry(10, 11)], false],
])("a transaction index with %s", (_name, script, stored, isPlausible) => {
  const check = new TransactionCheck(stored, [], 10);
  for (const [index, letter] of [...script].entries()) check.visit(batchFor(letter, 10 + index));
  expect([check.isPlausible, check.derived.length]).toEqual([isPlausible, script.endsWith("da") ? 1 : 0]);
});

test("merged entries are in the order of their markers, and hide as much as either did", () => {
  const stored = [entry(5, 6), entry(7, 9), entry(10, 12, 3), entry(14, 15)];
  const added = [entry(4, 6), entry(8, 9, 2), entry(10, 12), entry(0, 13)];
  const merged = [entry(4, 6), entry(7, 9, 2), entry(10, 12, 3), entry(0, 13), entry(14, 15)];
  expect(mergeAborted(stored, added)).toEqual(merged);
});
