// Joins the fetched batches of a partition for `eachBatch`, so that a backlog makes batches larger, however the producer
// has sent them.
import { type Clock, mebibyte } from "@blumfeld/core/base";
import { RecordBatchBuilder, RecordBatchView } from "@blumfeld/core/model";
import { BatchIterator, type Message, MessageBatch } from "./message.ts";
import type { PartitionSet, Take } from "./partition-set.ts";
import type { RunBatches } from "./run-options.ts";

type OnError = NonNullable<RunBatches["onError"]>;

/** No further batch is added once a batch has this size, or `pollRecordsMax` records. */
const joinedBytesMax = mebibyte;
/** Joining must not make a call outlast its transaction or the poll interval. */
const joinedMsMax = 5000;

class JoinedIterator extends BatchIterator {
  readonly #parts: readonly MessageBatch[];
  #index = 0;
  #part: BatchIterator;

  constructor(parts: readonly MessageBatch[]) {
    super(parts[0]!);
    this.#parts = parts;
    this.#part = parts[0]![Symbol.iterator]();
  }

  override nextMessage(): Message | null {
    for (;;) {
      const message = this.#part.nextMessage();
      if (message !== null || this.#index === this.#parts.length - 1) return message;
      this.#part = this.#parts[++this.#index]![Symbol.iterator]();
    }
  }
}

export class JoinedBatch extends MessageBatch {
  readonly #parts: readonly MessageBatch[];

  constructor(parts: readonly MessageBatch[]) {
    const first = parts[0]!;
    const last = parts.at(-1)!;
    super(first, first.view, first.records, first.firstOffset, last.progress);
    this.#parts = parts;
    // Only a program that reads the bytes, as with `columns`, needs them in one piece.
    let view: RecordBatchView | undefined;
    const joined = (): RecordBatchView => {
      view ??= encoded(this);
      return view;
    };
    Object.defineProperties(this, {
      nextOffset: { value: last.nextOffset },
      view: { get: joined },
      records: { get: () => joined().recordsBytes },
    });
  }

  override get recordCount(): number {
    return this.#parts.reduce((count, { recordCount }) => count + recordCount, 0);
  }

  override [Symbol.iterator](): BatchIterator {
    return new JoinedIterator(this.#parts);
  }
}

function encoded(batch: MessageBatch): RecordBatchView {
  const { firstOffset, nextOffset } = batch;
  const builder = new RecordBatchBuilder();
  for (const { headers, key, offset, timestamp, value } of batch)
    builder.appendAt(offset - firstOffset, timestamp, key, value, headers);
  return new RecordBatchView(builder.build({ baseOffset: firstOffset, lastOffsetDelta: nextOffset - 1 - firstOffset }));
}

/** Returns a function that takes as many batches as may be joined. */
export function joining(take: Take<MessageBatch>): Take<MessageBatch> {
  return (partition, options) => {
    const first = take(partition, options);
    if (first === null || first.firstOffset < partition.unjoinedUntil) return first;
    const parts = [first];
    let { recordCount } = first;
    let bytes = first.records.length;
    const recordCountMax = Math.min(options.pollRecordsMax, partition.joinedCountMax);
    while (recordCount < recordCountMax && bytes < joinedBytesMax) {
      let next: MessageBatch | null;
      try {
        next = take(partition, options);
      } catch {
        // The damaged batch stays in the partition's buffer, so the next call throws the error.
        break;
      }
      if (next === null) break;
      parts.push(next);
      recordCount += next.recordCount;
      bytes += next.records.length;
    }
    return parts.length === 1 ? first : new JoinedBatch(parts);
  };
}

/** Adapts `eachBatch` and its `onError` to joined batches. */
export function withJoining<Options extends object>(options: Options, partitions: PartitionSet, clock: Clock): Options {
  const { eachBatch, onError } = options as Partial<RunBatches>;
  if (eachBatch === undefined) return options;
  return {
    ...options,
    eachBatch: timed(eachBatch, partitions, clock),
    onError: onError && withPartsAfterFailure(onError, partitions),
  };
}

/** Lets later batches have as many records as the handler manages in time. */
function timed(eachBatch: RunBatches["eachBatch"], partitions: PartitionSet, clock: Clock): RunBatches["eachBatch"] {
  return (batch, context) => {
    const beganMs = clock.monotonicMs();
    async function whenDone(result: unknown): Promise<void> {
      await result;
      onDone();
    }
    function onDone(): void {
      const tookMs = Math.max(1, clock.monotonicMs() - beganMs);
      const partition = partitions.find(batch);
      if (partition !== undefined) partition.joinedCountMax = (batch.recordCount * joinedMsMax) / tookMs;
    }
    const result = eachBatch(batch, context);
    return typeof (result as PromiseLike<unknown> | undefined)?.then === "function" ? whenDone(result) : onDone();
  };
}

/**
 * Lets the parts of a joined batch come again one by one after its handler has failed. So `onError` decides only about
 * what a producer has sent together, and "skip" loses no more than that.
 */
function withPartsAfterFailure(onError: OnError, partitions: PartitionSet): OnError {
  return (error, batch, attempts) => {
    const partition = batch instanceof JoinedBatch ? partitions.find(batch) : undefined;
    // After a seek, the batch is void, and the position is the program's.
    if (partition?.tracker.deliveries[0]?.offset !== batch.firstOffset) return onError(error, batch, attempts);
    partition.unjoinedUntil = batch.nextOffset;
    partitions.rewind(partition, batch.firstOffset);
    return "retry";
  };
}
