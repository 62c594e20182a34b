// Compares the bucket with the segments that the metadata counts on, for the partitions that this broker leads. It uploads
// again what the local log still has, names the rest, and skips it only when the operator says so: a wrong prefix or a
// share that is not mounted looks just like a loss.
import {
  type CallBounds,
  type Clock,
  housekeepingMs,
  type Logger,
  readAhead,
  sideBySide,
  type Timers,
} from "@blumfeld/core/base";
import { hourMs } from "@blumfeld/core/java";
import {
  gapsOf,
  type MissingSegment,
  missingSegments,
  neededKeys,
  type RemoteGap,
  type RemoteSegment,
  type RemoteStorage,
  RemoteStorageError,
  remoteFolder,
  skippedMark,
  updateRecord,
} from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import type { PartitionManager } from "../partition/partition-manager.ts";
import { RemoteReadQueue } from "./remote-cache.ts";
import type { RemoteLogMetadata } from "./remote-log-metadata.ts";
import type { SegmentCopier } from "./segment-copier.ts";
import type { TieringFailures } from "./tiering-failures.ts";

/** A listing costs as much as an upload, so the regular ones are rare. */
const regularMs = 6 * hourMs;
/** Consumers retry a missing object many times a second, which must not cause a listing each. */
const afterReadMs = { gapKnown: 60_000, gapUnknown: 1000 } as const;
const listingsMax = 4;
/** Leaves most of the connections to uploads and to the reads of consumers. */
const probeBounds: CallBounds<unknown> = { countMax: 8 };

export interface SegmentAuditParts {
  readonly nodeId: number;
  readonly storage: RemoteStorage;
  readonly ownership: { readonly isReadOnly: boolean };
  readonly partitions: PartitionManager;
  readonly metadata: RemoteLogMetadata;
  readonly copier: SegmentCopier;
  readonly failures: TieringFailures;
  readonly closing: AbortSignal;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface Audited {
  beganMs: number;
  missing: readonly MissingSegment[];
  running: Promise<void> | null;
}

export class SegmentAudit {
  private readonly parts: SegmentAuditParts;
  private readonly audited = new WeakMap<Partition, Audited>();
  private readonly turns = new RemoteReadQueue({
    countMax: () => listingsMax,
    waitingMax: () => Number.POSITIVE_INFINITY,
  });

  constructor(parts: SegmentAuditParts) {
    this.parts = parts;
  }

  /** How many partitions are being audited. */
  get runningCount(): number {
    return this.led().filter((partition) => this.audited.get(partition)?.running != null).length;
  }

  gaps(): RemoteGap[] {
    return this.led().flatMap((partition) => gapsOf(this.missingIn(partition)));
  }

  /** Audits the partitions that were not audited for long. */
  runDue(): void {
    for (const partition of this.led()) void this.run(partition, housekeepingMs(this.parts.timers, regularMs));
  }

  /** Audits all partitions now. Never rejects. */
  async runAll(): Promise<void> {
    await Promise.all(this.led().map((partition) => this.run(partition, 0)));
  }

  /** Call this when a read has found an object missing. */
  onMissing(partition: Partition): void {
    if (!partition.isLeader) return;
    void this.run(partition, this.missingIn(partition).length > 0 ? afterReadMs.gapKnown : afterReadMs.gapUnknown);
  }

  /**
   * The offset up to which the oldest local segments, of about `bytes`, are really in the bucket. A store that fails is
   * believed to have them, or its outage would also fill the disks.
   */
  async confirmedEnd(partition: Partition, bytes: number): Promise<number> {
    const { failures } = this.parts;
    const { index, log, topicId } = partition;
    const remote = this.parts.metadata.segmentsOf(topicId, index);
    if (remote === null || log === null) return 0;
    const { endOffset, segments } = remote.chain(log.localLogStartOffset, log.leaderEpochs);
    let leftBytes = bytes;
    const beyond = segments.find(({ sizeBytes }) => {
      leftBytes -= sizeBytes;
      return leftBytes + sizeBytes <= 0;
    });
    const needed = segments
      .slice(0, beyond && segments.indexOf(beyond))
      .flatMap((segment) => (segment.isSkipped === true ? [] : neededKeys(segment)).map((key) => ({ key, segment })));
    const ifMissing = async ({ key, segment }: (typeof needed)[number]) => ((await this.exists(key)) ? null : segment);
    try {
      for await (const missing of readAhead(needed, ifMissing, probeBounds)) {
        if (missing === null) continue;
        this.onMissing(partition);
        return missing.startOffset;
      }
      if (beyond !== undefined) return beyond.startOffset;
    } catch (error) {
      failures.add("audit", partition.name, error);
    }
    return endOffset;
  }

  /** Marks the missing segments between two offsets as skipped. Returns how many there were. */
  async skip(partition: Partition, startOffset: number, endOffset: number): Promise<number> {
    const { clock, logger, metadata, nodeId } = this.parts;
    await this.run(partition, 0);
    let count = 0;
    for (const { object, segment } of this.missingIn(partition)) {
      const isAsked = segment.startOffset >= startOffset && segment.endOffset <= endOffset;
      // Some stores list a new object late, so only a read settles it.
      if (!isAsked || (await this.exists(object))) continue;
      await metadata.publish(segment.of, updateRecord(segment, "copied", nodeId, clock.wallMs(), skippedMark));
      const fields = { partition: partition.name, startOffset: segment.startOffset, endOffset: segment.endOffset };
      logger.warn(fields, "the records of a segment that is missing in remote storage are skipped from now on");
      count++;
    }
    partition.wakeFetches();
    return count;
  }

  private led(): Partition[] {
    return [...this.parts.partitions.all()].filter(({ isLeader, log }) => isLeader && log?.isTiered === true);
  }

  /** The segments from which the partition is read. */
  private segmentsOf({ index, log, topicId }: Partition): RemoteSegment[] {
    const remote = this.parts.metadata.segmentsOf(topicId, index);
    if (remote === null || log === null) return [];
    return remote.chain(log.logStartOffset, log.leaderEpochs).segments.filter(({ isSkipped }) => isSkipped !== true);
  }

  /** Leaves out what has expired or was skipped since the audit. */
  private missingIn(partition: Partition): MissingSegment[] {
    const missing = this.audited.get(partition)?.missing ?? [];
    const used = new Set(missing.length === 0 ? [] : this.segmentsOf(partition).map(({ id }) => id));
    return missing.filter(({ segment }) => used.has(segment.id));
  }

  private run(partition: Partition, ageMsMin: number): Promise<void> {
    const { clock, closing, failures } = this.parts;
    const audited = this.audited.get(partition) ?? { beganMs: Number.NEGATIVE_INFINITY, missing: [], running: null };
    this.audited.set(partition, audited);
    if (audited.running !== null) return audited.running;
    const isRecent = clock.monotonicMs() - audited.beganMs < ageMsMin;
    if (isRecent || this.segmentsOf(partition).length === 0) return Promise.resolve();
    audited.beganMs = clock.monotonicMs();
    audited.running = this.turns
      .inTurn(() => this.audit(partition, audited))
      .catch((error: unknown) => {
        if (!closing.aborted) failures.add("audit", partition.name, error);
      })
      .finally(() => {
        audited.running = null;
      });
    return audited.running;
  }

  private async audit(partition: Partition, audited: Audited): Promise<void> {
    const { closing, copier, failures, logger, ownership, storage } = this.parts;
    // Only segments that were complete before the listing began must be in it.
    const segments = this.segmentsOf(partition);
    if (segments[0] === undefined) return;
    const keys = await this.existingKeys(remoteFolder(segments[0].of), segments);
    failures.clear(partition.name, ["audit"]);
    const known = new Set(audited.missing.map(({ object }) => object));
    audited.missing = missingSegments(segments, keys);
    for (const one of ownership.isReadOnly ? [] : this.missingIn(partition)) {
      if (!(await copier.restore(partition, one.segment, closing))) continue;
      audited.missing = audited.missing.filter((other) => other !== one);
      logger.warn({ partition: partition.name }, `${one.object} was missing in remote storage, and was uploaded again`);
    }
    for (const gap of gapsOf(this.missingIn(partition).filter(({ object }) => !known.has(object))))
      logger.error(
        { partition: partition.name, segments: gap.segmentCount, place: storage.place },
        `the offsets ${gap.startOffset} to ${gap.endOffset - 1} are missing in remote storage, beginning with ${gap.object}; restore the objects, or give the records up with \`blum tier skip ${gap.topic}\``,
      );
  }

  /** Keys that may not list the bucket ask for each object that the segments need. */
  private async existingKeys(folder: string, segments: readonly RemoteSegment[]): Promise<Set<string>> {
    const keys = new Set<string>();
    try {
      for await (const { key } of this.parts.storage.list(folder)) keys.add(key);
    } catch (error) {
      if (!(error instanceof RemoteStorageError && error.isDenied)) throw error;
      const needed = segments.flatMap(neededKeys);
      const found = await sideBySide(needed, (key) => this.exists(key), probeBounds);
      for (const key of needed.filter((_, at) => found[at])) keys.add(key);
    }
    return keys;
  }

  private async exists(key: string): Promise<boolean> {
    try {
      await this.parts.storage.read(key, Buffer.alloc(1), 0);
      return true;
    } catch (error) {
      if (error instanceof RemoteStorageError && error.isMissing) return false;
      throw error;
    }
  }
}
