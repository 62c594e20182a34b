// Writes the dead letters of one share partition (KIP-1191), one batch after another. Retries each batch with a back-off until it is written, or until an error
// shows that it can never be written. Only then archives the source records, so that the group can move past them. If the broker stops before that, a dead
// letter may be written twice. If a dead letter is given up, the broker logs that. Keeps offsets and counts in memory, and the bytes of source records only
// while they are being written.
import { backoffMs, DiskError, mebibyte, type TimerHandle } from "@blumfeld/core/base";
import type { DeadLetterRange, OffsetSpan, ShareKey } from "@blumfeld/core/coordinator";
import { DamagedSegment } from "@blumfeld/core/log";
import { RecordBatchBuilder, recordBytesMax } from "@blumfeld/core/model";
import { ErrorCode, errorOf } from "@blumfeld/core/protocol";
import type { DeadLetterTarget } from "../coordinators/share-config.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerParts } from "../parts.ts";
import { type FoundCopies, type RecordCopy, recordCopies } from "./dead-letter-copies.ts";
import type { DeadLetterTopics } from "./dead-letter-topics.ts";

/** The limits for one batch of dead letters: their number, and the size in bytes. */
const deadLettersPerBatchMax = 500;
const deadLetterBatchBytesMax = mebibyte;
const deadLetterRetryMsMin = 100;
export const deadLetterRetryMsMax = 10_000;

/** The share partition whose records become dead letters. */
export interface DeadLetterSource {
  readonly key: ShareKey;
  readonly partition: Partition;
  /** Whether this broker still has to write the dead letters. False once another broker leads the partition. */
  isWanted(): boolean;
  target(): DeadLetterTarget;
  /** Archives the records whose dead letters are written. Returns an error code if that could not be persisted. */
  finish(spans: readonly OffsetSpan[]): Promise<number>;
}

export interface DeadLetterParts extends Pick<BrokerParts, "clock" | "timers" | "logger"> {
  readonly deadLetterTopics: DeadLetterTopics;
}

interface Letter {
  readonly offset: number;
  readonly deliveryCount: number;
  readonly isRejected: boolean;
}

interface Batch {
  readonly letters: readonly Letter[];
  readonly bytes: Buffer;
  readonly hasCopies: boolean;
}

/** Errors of a write to the dead-letter topic that a retry cannot fix. */
const finalErrors: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.POLICY_VIOLATION,
]);

export class DeadLetterWriter {
  private readonly source: DeadLetterSource;
  private readonly parts: DeadLetterParts;
  /** The dead letters that are not written yet, by the offset of their record: a record has at most one. */
  private readonly waiting = new Map<number, Letter>();
  private isRunning = false;
  private isClosed = false;
  private timer: TimerHandle | null = null;
  private goOn: (() => void) | null = null;
  private hasWarnedOfRetention = false;
  private hasWarnedOfCompaction = false;
  private failureCount = 0;
  /**
   * The most dead letters in the next batch. After an error that a retry cannot fix, such as a batch that is too large, this is half the number of letters in
   * the failed batch. If a batch with a single letter fails, the letter is tried again without the copy of its record.
   */
  private countMax = deadLettersPerBatchMax;
  private isWithoutCopies = false;

  constructor(source: DeadLetterSource, parts: DeadLetterParts) {
    this.source = source;
    this.parts = parts;
  }

  get waitingCount(): number {
    return this.waiting.size;
  }

  add(ranges: readonly DeadLetterRange[]): void {
    for (const { deliveryCount, first, isRejected, last } of ranges)
      for (let offset = first; offset <= last; offset++)
        this.waiting.set(offset, { offset, deliveryCount, isRejected });
    if (this.waiting.size === 0 || this.isRunning || this.isClosed) return;
    this.isRunning = true;
    void this.run();
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.goOn?.();
  }

  private get isWanted(): boolean {
    return !this.isClosed && this.source.isWanted();
  }

  private names(): { readonly partition: string; readonly group: string } {
    return { partition: this.source.partition.name, group: this.source.key.groupId };
  }

  private async run(): Promise<void> {
    while (this.waiting.size > 0 && this.isWanted) {
      try {
        await this.step();
      } catch (error) {
        this.parts.logger.error({ err: error, ...this.names() }, `dead letters cannot be written: ${error}`);
        await this.pause();
      }
    }
    this.isRunning = false;
  }

  private async step(): Promise<void> {
    const target = this.source.target();
    if (target.problem !== null) return this.giveUp([...this.waiting.values()], target, target.problem);
    const retentionMs = this.longerRetentionMs(target);
    if (target.isMissing) {
      await this.parts.deadLetterTopics.create(target.topic, retentionMs);
      // The controller may have created the topic already. This broker learns of the topic's partitions from the cluster's metadata, which may take a moment.
      if (this.source.target().isMissing) await this.pause();
      return;
    }
    if (retentionMs !== null && !this.hasWarnedOfRetention) {
      this.hasWarnedOfRetention = true;
      const message = `${target.topic} deletes dead letters earlier than their source would; set its retention.ms=${retentionMs}`;
      this.parts.logger.warn(this.names(), message);
    }
    // A refusal would drop all letters, so they are still written.
    if (target.isCompacted && !this.hasWarnedOfCompaction) {
      this.hasWarnedOfCompaction = true;
      const message = `${target.topic} is compacted, so it loses dead letters that have the same key; set its cleanup.policy=delete`;
      this.parts.logger.warn(this.names(), message);
    }
    const batch = await this.nextBatch(target);
    if (!this.isWanted) return;
    const { key } = this.source;
    const errorCode = await this.parts.deadLetterTopics.write(target.topic, key.partition, batch.bytes);
    if (errorCode === ErrorCode.NONE) {
      this.failureCount = 0;
      this.countMax = deadLettersPerBatchMax;
      this.isWithoutCopies = false;
      return this.finish(batch.letters);
    }
    if (!finalErrors.has(errorCode)) {
      if (this.retryMs === deadLetterRetryMsMax) this.warn(target, errorCode);
      return this.pause();
    }
    // Uses smaller batches, down to a single dead letter, so that a dead letter that can never be written does not hold back others.
    if (batch.letters.length > 1) this.countMax = Math.ceil(batch.letters.length / 2);
    else if (batch.hasCopies) this.isWithoutCopies = true;
    else await this.giveUp(batch.letters, target, errorOf(errorCode).name);
  }

  /** The `retention.ms` of the source, if that keeps records longer than the dead-letter topic. Otherwise null. */
  private longerRetentionMs({ retentionMs = -1 }: DeadLetterTarget): number | null {
    const source = this.source.partition.log?.config;
    if (source === undefined || retentionMs < 0) return null;
    if (!source.cleanupPolicy.delete || source.retentionMs < 0 || !Number.isSafeInteger(source.retentionMs)) return -1;
    return source.retentionMs > retentionMs ? source.retentionMs : null;
  }

  private warn({ topic }: DeadLetterTarget, errorCode: number): void {
    const context = { ...this.names(), topic, errorCode, count: this.waiting.size };
    this.parts.logger.warn(context, `dead letters cannot be written yet: ${errorOf(errorCode).name}`);
  }

  private async nextBatch(target: DeadLetterTarget): Promise<Batch> {
    const chosen: Letter[] = [];
    for (const letter of this.waiting.values()) {
      if (chosen.length >= this.countMax) break;
      chosen.push(letter);
    }
    chosen.sort((one, other) => one.offset - other.offset);
    const hasCopies = target.isCopied && !this.isWithoutCopies;
    const found = hasCopies ? await this.copies(chosen) : null;
    const bytesMax = Math.min(deadLetterBatchBytesMax, target.batchBytesMax);
    const builder = new RecordBatchBuilder();
    const letters: Letter[] = [];
    const nowMs = this.parts.clock.wallMs();
    for (const letter of chosen) {
      if (found !== null && letter.offset > found.through) break;
      const { key, value } = found?.records.get(letter.offset) ?? noCopy;
      const headers = this.headersOf(letter);
      if (letters.length > 0 && builder.sizeBytes + recordBytesMax(key, value, headers) > bytesMax) break;
      builder.append(nowMs, key, value, headers);
      letters.push(letter);
    }
    return { letters, bytes: builder.build(), hasCopies };
  }

  private async copies(letters: readonly Letter[]): Promise<FoundCopies> {
    const { log } = this.source.partition;
    const offsets = letters.map(({ offset }) => offset);
    const none = { records: new Map<number, RecordCopy>(), through: offsets[offsets.length - 1]! };
    if (log === null) return none;
    try {
      return await this.parts.deadLetterTopics.inTurn(() => recordCopies(log, offsets));
    } catch (error) {
      // After damage the letters wait, because a repair brings their records back.
      if (!(error instanceof DiskError) || error instanceof DamagedSegment) throw error;
      this.parts.logger.error(
        { err: error, ...this.names() },
        "records cannot be read to write them to the dead-letter topic",
      );
      return none;
    }
  }

  private headersOf({ deliveryCount, isRejected, offset }: Letter): { readonly key: string; readonly value: string }[] {
    const { key, partition } = this.source;
    return [
      { key: "__dlq.errors.topic", value: partition.topic },
      { key: "__dlq.errors.partition", value: String(key.partition) },
      { key: "__dlq.errors.offset", value: String(offset) },
      { key: "__dlq.errors.group", value: key.groupId },
      { key: "__dlq.errors.delivery.count", value: String(deliveryCount) },
      {
        key: "__dlq.errors.message",
        value: isRejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.",
      },
    ];
  }

  /** Archives these records although their dead letters cannot be written: otherwise the group could never move past them. */
  private async giveUp(letters: readonly Letter[], { topic }: DeadLetterTarget, why: string): Promise<void> {
    const first = Math.min(...letters.map(({ offset }) => offset));
    const context = { ...this.names(), topic, offset: first, count: letters.length };
    this.parts.logger.error(context, `dead letters are not written: ${why}`);
    await this.finish(letters);
  }

  /**
   * Archives the records whose dead letters are written. Retries until this is persisted, because otherwise the same dead letters would be written a second
   * time.
   */
  private async finish(letters: readonly Letter[]): Promise<void> {
    const spans = spansOf(letters);
    while (this.isWanted) {
      if ((await this.source.finish(spans)) === ErrorCode.NONE) {
        for (const { offset } of letters) this.waiting.delete(offset);
        return;
      }
      await this.pause();
    }
  }

  private get retryMs(): number {
    return backoffMs(deadLetterRetryMsMin, deadLetterRetryMsMax, this.failureCount);
  }

  private pause(): Promise<void> {
    if (!this.isWanted) return Promise.resolve();
    const { retryMs } = this;
    this.failureCount++;
    return new Promise((resolve) => {
      this.goOn = resolve;
      this.timer = this.parts.timers.after(retryMs, resolve);
    });
  }
}

const noCopy: RecordCopy = { key: null, value: null };

/** Returns the offsets of the records that these dead letters are for, with adjacent offsets joined into spans. */
function spansOf(letters: readonly Letter[]): OffsetSpan[] {
  const offsets = letters.map(({ offset }) => offset).sort((one, other) => one - other);
  const spans: { first: number; last: number }[] = [];
  for (const offset of offsets) {
    const last = spans[spans.length - 1];
    if (last !== undefined && last.last + 1 === offset) last.last = offset;
    else spans.push({ first: offset, last: offset });
  }
  return spans;
}
