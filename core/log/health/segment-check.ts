// Checks one segment and the files that belong to it. Damaged batches become holes, which only a copy can fill. Everything
// else follows from the batches or from memory, and is rebuilt here.

import { DiskError } from "../../base/index.ts";
import { batchLastOffset, batchMaxTimestamp, type Offset } from "../../model/index.ts";
import { encodeLeaderEpochs, encodePartitionMetadata } from "../files/checkpoint-files.ts";
import { fileSuffix, partitionFile } from "../files/file-names.ts";
import { readIfThere } from "../files/sealed-file.ts";
import type { PartitionLog } from "../partition-log.ts";
import { encodeSnapshot } from "../producers/producer-snapshot.ts";
import { decodeAborted, encodeAborted } from "../segment/aborted-entries.ts";
import { isSuperfluous } from "../segment/holes.ts";
import { Segment } from "../segment/segment.ts";
import type { IndexImage } from "../segment/segment-indexes.ts";
import { EpochCheck } from "./epoch-check.ts";
import { IndexCheck } from "./index-check.ts";
import { rewriteSegment } from "./range-repair.ts";
import { type ReadPace, SegmentPass } from "./segment-pass.ts";
import { snapshotEntries, TransactionCheck } from "./transaction-check.ts";

export interface SegmentCheckReport {
  /** Where the next segment begins; null after the last. */
  readonly nextOffset: Offset | null;
  readonly bytes: number;
  readonly rebuiltFiles: readonly string[];
}

/** How often a check begins again because the log has changed. */
const attemptsMax = 3;
const suspected = new WeakMap<Segment, Promise<void>>();

function segmentAt({ forCleaner: state }: PartitionLog, offset: number): Segment {
  return state.segments[Math.max(state.segmentIndexFor(offset), 0)]!;
}

/** Checks the segment that holds `offset`, or the first one, and updates `log.damage`. Rejects with DiskError if the device fails. */
export async function checkSegment(log: PartitionLog, offset: number, pace?: ReadPace): Promise<SegmentCheckReport> {
  const rebuiltFiles: string[] = [];
  let bytes = 0;
  for (let attempt = 1; ; attempt++) {
    const pass = new SegmentPass(log, segmentAt(log, offset), pace);
    try {
      await new SegmentCheck(pass, rebuiltFiles).run();
    } catch (error) {
      if (!pass.isInterruption(error)) throw error;
      if (attempt < attemptsMax) continue;
    } finally {
      bytes += pass.bytesRead;
    }
    const next = log.segmentBaseOffsets.find((baseOffset) => baseOffset > Math.max(offset, pass.segment.baseOffset));
    return { nextOffset: log.isClosed ? null : (next ?? null), bytes, rebuiltFiles };
  }
}

/** Checks a segment at full speed, once for all who ask meanwhile. */
export function checkSuspect(log: PartitionLog, offset: number): Promise<void> {
  const segment = segmentAt(log, offset);
  const check = async (): Promise<void> => {
    try {
      // The caller may be in the middle of a change to the log.
      await Promise.resolve();
      await checkSegment(log, offset);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const { logger } = log.forCleaner.environment;
      logger.error({ path: error.path, code: error.code }, `a segment could not be checked: ${error.message}`);
    } finally {
      suspected.delete(segment);
    }
  };
  if (!suspected.has(segment)) suspected.set(segment, check());
  return suspected.get(segment)!;
}

class SegmentCheck {
  private readonly pass: SegmentPass;
  private readonly rebuiltFiles: string[];

  constructor(pass: SegmentPass, rebuiltFiles: string[]) {
    this.pass = pass;
    this.rebuiltFiles = rebuiltFiles;
  }

  async run(): Promise<void> {
    const { pass } = this;
    const { segment, state } = pass;
    pass.checkStill();
    if (!segment.isOnDisk) return;
    if (state.environment.disk.status(segment.pathOf(fileSuffix.log)) === null) await this.restoreFile();
    if (segment === state.active) this.checkSmallFiles();
    await this.checkSnapshots();
    pass.checkStill();
    const { baseOffset, holes: known, writtenBytes } = segment;
    const endOffset = pass.endOf(segment) as Offset;
    const { image, areFilesRight } = segment.indexes.inspect(segment.sizeBytes > writtenBytes ? endOffset : undefined);
    const isClosed = segment !== state.active;
    const producers = snapshotEntries(state, baseOffset);
    const indexes = new IndexCheck(image, baseOffset);
    const epochs = new EpochCheck(state);
    const transactions = new TransactionCheck(decodeAborted(image.aborted), producers ?? [], baseOffset);
    const { hasGaps, holes, nextOffset } = await pass.survey(segment, (head, position) => {
      indexes.visit(head, position);
      epochs.visit(head, position);
      transactions.visit(head);
    });
    pass.checkStill();
    // A faster check has overtaken this one, and knows better.
    if (segment.holes !== known) return;
    if (nextOffset < endOffset && holes.at(-1)?.endOffset !== endOffset) {
      const wasLost = known.at(-1)?.position === writtenBytes;
      const place = { position: writtenBytes, endPosition: writtenBytes };
      if (wasLost || state.isGapless || indexes.namesLostBatch(writtenBytes, nextOffset, endOffset))
        holes.push({ startOffset: nextOffset as Offset, endOffset, cause: "missing", ...place });
    }
    if (JSON.stringify(holes) !== JSON.stringify(known)) segment.holes = holes;
    if (holes.length + known.length > 0) state.damage.publish();
    segment.isChecked = true;
    if (epochs.mendBatches(segment, endOffset)) this.rebuiltFiles.push(segment.log.path);
    if (holes.length > 0) {
      if (holes.every((hole) => isSuperfluous(hole, state.logStartOffset))) await this.rewrite();
      return;
    }
    if (!pass.log.hasPending && epochs.mendCheckpoint(nextOffset)) {
      state.writeEpochs();
      this.note(`${state.folder}/${partitionFile.leaderEpochs}`);
    }
    const isUntouched =
      producers !== null && !hasGaps && baseOffset >= Math.max(state.cleanedOffset ?? 0, state.logStartOffset);
    const isAbortedRight = isUntouched
      ? encodeAborted(transactions.derived).equals(image.aborted)
      : transactions.isPlausible;
    const isMissing = segment.indexes.filePaths().some((path) => state.environment.disk.status(path) === null);
    if (isMissing || !indexes.isRight || !isAbortedRight) await this.rebuildIndexes(isAbortedRight);
    else if (!areFilesRight) this.replaceIndexes(segment.indexes.inspect().image);
    // Apache Kafka and earlier releases write no entry that tells a cut file from a compacted one. That is no damage.
    else if (isClosed && state.config.cleanupPolicy.compact && !indexes.namesLastBatch)
      await this.rebuildIndexes(true, (complete) => segment.indexes.replace(complete));
  }

  /** The file was removed. If it is still open, its batches are copied from there. */
  private async restoreFile(): Promise<void> {
    const { segment, state } = this.pass;
    state.environment.disk.makeDirectory(state.folder);
    try {
      if ((segment.openedLog?.sizeBytes() ?? 0) > 0) return await this.rewrite();
    } catch (error) {
      if (!(error instanceof DiskError && error.code === "ENOENT")) throw error;
    }
    this.pass.checkStill();
    segment.release();
    void segment.log;
  }

  private async rewrite(): Promise<void> {
    const path = this.pass.segment.pathOf(fileSuffix.log);
    await rewriteSegment(this.pass);
    this.note(path);
    // This makes the check begin again, with the new segment.
    this.pass.checkStill();
  }

  private checkSmallFiles(): void {
    const { environment, epochs, folder, savedEpochs, topicId } = this.pass.state;
    const compare = (name: string, content: Buffer): void => {
      const path = `${folder}/${name}`;
      const found = readIfThere(environment.disk, path).toString("latin1").replaceAll("\r\n", "\n");
      if (found.trimEnd() === content.toString("latin1").trimEnd()) return;
      environment.disk.writeFileAtomic(path, content);
      this.note(path);
    };
    if (topicId !== null) compare(partitionFile.metadata, encodePartitionMetadata(topicId));
    if (!epochs.isDirty && savedEpochs !== null && savedEpochs.length > 0)
      compare(partitionFile.leaderEpochs, encodeLeaderEpochs(savedEpochs));
  }

  private async checkSnapshots(): Promise<void> {
    const { pass } = this;
    const { segment, state } = pass;
    const end = segment === state.active ? Number.POSITIVE_INFINITY : pass.endOf(segment);
    for (const offset of state.snapshots.filter((one) => one >= segment.baseOffset && one < end)) {
      if (snapshotEntries(state, offset) !== null) continue;
      const isRebuildable = offset === segment.baseOffset && segment !== state.segments[0];
      const entries = isRebuildable ? await pass.producersAtStart() : null;
      pass.checkStill();
      if (entries === null) state.removeSnapshot(offset);
      else state.environment.disk.writeFileAtomic(state.snapshotPath(offset), encodeSnapshot(entries));
      this.note(state.snapshotPath(offset));
    }
  }

  private async rebuildIndexes(
    isAbortedRight: boolean,
    store = (image: IndexImage): void => this.replaceIndexes(image),
  ): Promise<void> {
    const { pass } = this;
    const { segment, state } = pass;
    if (segment.sizeBytes > 0) await pass.closeSegment();
    const producers = isAbortedRight ? [] : await pass.producersAtStart();
    if (producers === null) return;
    const transactions = new TransactionCheck([], producers, segment.baseOffset);
    const draft = new Segment(state.environment, state.folder, segment.baseOffset, null);
    const { holes } = await pass.survey(segment, (head, _position, sizeBytes) => {
      draft.noteBatch(sizeBytes, batchLastOffset(head, 0), batchMaxTimestamp(head, 0), state.config.indexIntervalBytes);
      transactions.visit(head);
    });
    pass.checkStill();
    if (holes.length > 0 || draft.sizeBytes !== segment.sizeBytes) return;
    draft.closeTimeIndex();
    draft.indexLastBatch(state.config);
    const aborted = isAbortedRight ? segment.indexes.inspect().image.aborted : encodeAborted(transactions.derived);
    store({ ...draft.indexes.image(), aborted });
    segment.forgetTimestamps();
  }

  private replaceIndexes(image: IndexImage): void {
    for (const path of this.pass.segment.indexes.replace(image)) this.note(path);
  }

  private note(path: string): void {
    this.pass.state.damage.noteRebuilt(path);
    this.rebuiltFiles.push(path);
  }
}
