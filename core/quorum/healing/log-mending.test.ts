import { MemoryDisk } from "@blumfeld/host/disk";
import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { Lineage } from "../base/lineage.ts";
import { mendLog } from "./log-mending.ts";
import { wholeBatches } from "./sound-batches.ts";

const batches = (offsets: number[], leaderEpoch = 2) =>
  Buffer.concat(offsets.map((baseOffset) => plainBatch(1, 0, { baseOffset, leaderEpoch, control: true })));

/** The log ends at 3, and epoch 2 is known to reach 5. Returns the new end, or null if the log has not grown. */
function mended(records: Buffer, { committedEnd = 5, isIncomplete = true } = {}, files: Record<string, Buffer> = {}) {
  const disk = new MemoryDisk();
  disk.makeDirectory("/log");
  for (const [name, bytes] of Object.entries(files)) disk.writeFileAtomic(`/log/${name}.1.damaged`, bytes);
  const lineage = new Lineage();
  lineage.add({ epoch: 2, startOffset: 0, endOffset: 5, crc: -1, timestampMs: 0 });
  lineage.commit(committedEnd);
  const log = { path: "/log", logEndOffset: 3 };
  const core = { isIncomplete, lineage, log, logEnd: { endOffset: 3, epoch: 2 }, options: { disk } };
  const append = (bytes: Buffer): boolean => {
    log.logEndOffset += [...wholeBatches(bytes)].length;
    core.logEnd.endOffset = log.logEndOffset;
    return true;
  };
  return mendLog(core as never, records, append) ? log.logEndOffset : null;
}

test.each([
  ["the same epoch beyond the commit", batches([3, 4, 5]), {}, 6],
  ["a new epoch beyond the commit", Buffer.concat([batches([3, 4]), batches([5], 3)]), {}, 5],
  ["committed offsets of an unknown epoch", batches([3, 4, 5]), { committedEnd: 6 }, 5],
  ["another epoch", batches([3], 3), {}, null],
  ["a gap", batches([3, 5]), {}, 4],
  ["batches for a complete node", batches([3]), { isIncomplete: false }, null],
  ["only uncommitted batches", batches([3]), { committedEnd: 3 }, null],
])("a node that does not lead sends %s", (_name, records, node, endOffset) => {
  expect(mended(records, node)).toBe(endOffset);
});

test("the log continues with the segments that were set aside, but with no snapshot", () => {
  const behindDamage = Buffer.concat([batches([4]).fill(9, 30), batches([4, 5])]);
  const files = { "6.log": batches([6]), "3.log": behindDamage, "7.checkpoint": batches([7]), "8.log": batches([8]) };
  expect(mended(batches([3]), {}, files)).toBe(7);
});
