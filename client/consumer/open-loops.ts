// Knows which loop over a consumer has which messages, so that one loop does not declare those of another as done.
// Decision 0063 has the rules.
import type { Clock } from "@blumfeld/core/base";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { PartitionSet } from "./partition-set.ts";

/** A stream has a message for at least this long, and at most twice as long, before its next read finishes it. */
export const streamHoldMs = 10_000;

/** A place in a partition. A seek raises the partition's generation, and so makes the place void. */
interface Place {
  readonly offset: number;
  readonly generation: number;
}

/** One loop. It has the item that it has taken last, until it asks for the next. */
export class Loop {
  /** Whether it has asked more than once. Programs make iterators for a single `next`, and never end them. */
  isLasting = false;
  /** Whether it has begun in this turn of the program, as do workers that are started together. */
  isStarting = true;
  /** Whether `OpenLoops` keeps commits from passing the items of this loop. */
  isListed = false;
  #partition: AssignedPartition | null = null;
  #offset = 0;
  #generation = 0;

  get hasItems(): boolean {
    return this.#partition !== null;
  }

  /** `offset` is the partition's position before the item. */
  hold(partition: AssignedPartition, offset: number): void {
    this.#partition = partition;
    this.#offset = offset;
    this.#generation = partition.generation;
  }

  /** The loop asks for more. Returns whether that may have finished an item. */
  onAsk(): boolean {
    this.clear();
    return true;
  }

  clear(): void {
    this.#partition = null;
  }

  /** The offset from which the loop has items of this partition, or infinity. */
  heldFrom(partition: AssignedPartition): number {
    const isHeld = this.#partition === partition && this.#generation === partition.generation;
    return isHeld ? this.#offset : Number.POSITIVE_INFINITY;
  }
}

/** The loop of a stream. It reads ahead into buffers of unknown size, so asking does not mean that an item is done. */
export class StreamLoop extends Loop {
  override isLasting = true;
  readonly #clock: Clock;
  #older = new Map<AssignedPartition, Place>();
  #newer = new Map<AssignedPartition, Place>();
  #newerSinceMs: number;

  constructor(clock: Clock) {
    super();
    this.#clock = clock;
    this.#newerSinceMs = clock.monotonicMs();
  }

  override get hasItems(): boolean {
    return this.#older.size + this.#newer.size > 0;
  }

  override hold(partition: AssignedPartition, offset: number): void {
    const { generation } = partition;
    if (this.#newer.get(partition)?.generation !== generation) this.#newer.set(partition, { offset, generation });
  }

  override onAsk(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#newerSinceMs < streamHoldMs) return false;
    this.#older = this.#newer;
    this.#newer = new Map();
    this.#newerSinceMs = nowMs;
    return true;
  }

  override clear(): void {
    this.#older.clear();
    this.#newer.clear();
  }

  override heldFrom(partition: AssignedPartition): number {
    const places = [this.#older.get(partition), this.#newer.get(partition)];
    return places.find((place) => place?.generation === partition.generation)?.offset ?? Number.POSITIVE_INFINITY;
  }
}

/** Whether `Readable.from`, `pipeline` or a web stream is calling. Iterators have no other way to learn who reads. */
export function isCalledByStream(): boolean {
  const limit = Error.stackTraceLimit;
  // Generators of the program may lie between the stream and this call.
  Error.stackTraceLimit = 40;
  const { stack } = new Error();
  Error.stackTraceLimit = limit;
  const synchronousFrames = String(stack).split("\n    at async ")[0]!;
  return /node:internal\/(streams\/(from|pipeline)|webstreams\/readablestream):/.test(synchronousFrames);
}

export class OpenLoops {
  readonly #partitions: PartitionSet;
  #loops: Loop[] = [];
  /** Whether a loop has left items unfinished, which the next read has to fetch again. */
  #hasAbandoned = false;

  constructor(partitions: PartitionSet) {
    this.#partitions = partitions;
  }

  /** A loop asks for the first time. */
  begin(loop: Loop): void {
    this.#keepOnly((other) => other.hasItems && (other.isLasting || other.isStarting));
    void Promise.resolve().then(() => {
      loop.isStarting = false;
    });
    this.#finishOthers();
  }

  /** A loop asks again. */
  onAsk(loop: Loop): void {
    loop.isLasting = true;
    if (!loop.onAsk() && !this.#hasAbandoned) return;
    const isAlone = this.#loops.length === 1 && this.#loops[0] === loop;
    if (isAlone && !loop.hasItems && !this.#hasAbandoned) this.#partitions.onAsk();
    else this.#finishOthers();
  }

  onTaken(loop: Loop, partition: AssignedPartition, offset: number): void {
    if (!loop.isListed) {
      loop.clear();
      loop.isListed = true;
      this.#loops.push(loop);
    }
    loop.hold(partition, offset);
  }

  /** A loop has ended. The items that it still has are not done, even if another read has finished them. */
  onEnd(loop: Loop): void {
    for (const partition of this.#partitions.all) {
      const offset = loop.heldFrom(partition);
      if (!Number.isFinite(offset)) continue;
      if (loop.isListed) partition.tracker.abandonLent();
      else this.#partitions.rewind(partition, Math.min(offset, partition.tracker.committable));
    }
    this.#hasAbandoned ||= loop.hasItems;
    loop.clear();
    this.#keepOnly((other) => other !== loop);
  }

  /** `poll` or `run` reads on, which finishes what the loops have, unless they end before they ask again. */
  onOtherRead(): void {
    this.#keepOnly(() => false);
    this.#finishOthers();
  }

  /** Finishes the lent items that no loop has any more. */
  #finishOthers(): void {
    this.#hasAbandoned = false;
    this.#partitions.onAsk((partition) => Math.min(...this.#loops.map((loop) => loop.heldFrom(partition))));
  }

  #keepOnly(isKept: (loop: Loop) => boolean): void {
    for (const loop of this.#loops) loop.isListed = isKept(loop);
    this.#loops = this.#loops.filter(({ isListed }) => isListed);
  }
}
