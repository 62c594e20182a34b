// Mends a log while there is no leader, which there cannot be if every voter has lost committed records. The node
// knows the epoch of each of those offsets, and a batch is identified by its offset and epoch. So it may take them from
// any node, and from the sound parts of the segments that its start has set aside.
import { fileSuffix } from "../../log/index.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { keptFiles, readWhole } from "./kept-files.ts";
import { BatchChain, findBatch, wholeBatches } from "./sound-batches.ts";

/** `records` are from a node that does not lead. Returns whether the log has grown. */
export function mendLog(core: QuorumCore, records: Buffer, append: (bytes: Buffer) => boolean): boolean {
  const { lineage, log, options } = core;
  const take = (bytes: Buffer): boolean => {
    const size = provenBytes(core, bytes);
    return size > 0 && append(bytes.subarray(0, size));
  };
  if (!core.isIncomplete || log.logEndOffset >= lineage.committedEnd || !take(records)) return false;
  const segments = keptFiles(options.disk, log.path).filter(({ original }) => original.endsWith(fileSuffix.log));
  for (const path of segments.map((segment) => segment.path).sort()) {
    const bytes = readWhole(options.disk, path);
    const position = findBatch(bytes, log.logEndOffset);
    if (position >= 0) take(bytes.subarray(position));
  }
  return true;
}

/** Beyond what is known to be committed, only the same epoch is sure to continue the same leader's log. */
function provenBytes({ lineage, logEnd }: QuorumCore, bytes: Buffer): number {
  const chain = new BatchChain(logEnd, lineage);
  let size = 0;
  for (const batch of wholeBatches(bytes)) {
    const isProven =
      batch.baseOffset < lineage.committedEnd
        ? lineage.spanAt(batch.baseOffset) !== undefined
        : batch.epoch === chain.epoch;
    if (!isProven || !chain.takes(batch)) break;
    size += batch.view.sizeBytes;
  }
  return size;
}
