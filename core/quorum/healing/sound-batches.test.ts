import { MemoryDisk } from "@blumfeld/host/disk";
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { mebibyte } from "../../base/index.ts";
import { Lineage } from "../base/lineage.ts";
import { BatchChain, findBatch, wholeBatchesOf } from "./sound-batches.ts";

const batch = (baseOffset: number, length = 1) => batchOf([{ value: Buffer.alloc(length, 9) }], { baseOffset });

test("a file is read up to its damage, also through a batch that is larger than a piece", () => {
  const disk = new MemoryDisk();
  disk.writeFileAtomic("/log", Buffer.concat([batch(0), batch(1, mebibyte), batch(2), batch(3).fill(9, 30), batch(4)]));
  const offsetsFrom = (start?: number) =>
    [...wholeBatchesOf(disk.open("/log", "read"), start)].map((one) => one.baseOffset);
  expect([offsetsFrom().join(), offsetsFrom(batch(0).length).join()]).toEqual(["0,1,2", "1,2"]);
});

test("a search finds only a sound batch", () => {
  const bytes = Buffer.concat([batch(7).fill(9, 30), batch(7), batch(8).fill(9, 30)]);
  expect([findBatch(bytes, 7), findBatch(bytes, 8)]).toEqual([batch(7).length, -1]);
});

test.each([
  [2, 5, 2, false, true],
  [2, 5, 2, true, true],
  [2, 5, 3, true, true],
  [2, 5, 3, false, false],
  [2, 5, 1, true, false],
  [2, 6, 2, false, false],
  [null, 5, 3, false, true],
])(
  "a chain of epoch %s up to 5, and a batch at %i of epoch %i (control: %s)",
  (before, baseOffset, epoch, isControl, isTaken) => {
    const chain = new BatchChain({ endOffset: 5, epoch: before }, new Lineage());
    expect(chain.takes({ baseOffset, epoch, isControl, lastOffset: 8, crc: 0, timestampMs: 0 })).toBe(isTaken);
    expect([chain.endOffset, chain.epoch]).toEqual(isTaken ? [9, epoch] : [5, before]);
  },
);
