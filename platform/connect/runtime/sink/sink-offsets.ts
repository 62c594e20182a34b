// Decides which offsets a sink task may commit: never one beyond what `put` has accepted, and never one of a partition that the task has lost. Does no IO.
import type { PartitionOffset } from "@blumfeld/client";
import type { TopicPartition } from "../../api/partition.ts";

interface PartitionState {
  readonly where: TopicPartition;
  /** The offset after the last record that `put` has accepted; null if there was none yet. */
  accepted: number | null;
  /**
   * The offset that was committed last. Before the first commit, the offset of the first record that the task got. After a failed flush, the partition is read
   * again from here.
   */
  committed: number | null;
}

export interface CommitDecision {
  readonly offsets: ReadonlyMap<TopicPartition, number>;
  /** Offsets that the task's `preCommit` returned but that cannot be committed, for example because the task has not got the records before them. */
  readonly ignored: readonly string[];
}

export class SinkOffsets {
  readonly #partitions = new Map<string, PartitionState>();

  /**
   * The partitions that the task has now. As long as the task has a partition, the same object stands for it, so that the task can use this object as the key
   * of a Map.
   */
  get assignment(): TopicPartition[] {
    return [...this.#partitions.values()].map(({ where }) => where);
  }

  /** Adds partitions that the task has got. Returns a TopicPartition object for each, which stays the same object as long as the task has the partition. */
  open(partitions: readonly TopicPartition[]): TopicPartition[] {
    return partitions.map(({ partition, topic }) => {
      const key = keyOf(topic, partition);
      const known = this.#partitions.get(key);
      if (known !== undefined) return known.where;
      const where = { topic, partition };
      this.#partitions.set(key, { where, accepted: null, committed: null });
      return where;
    });
  }

  /** Removes partitions that the task has lost. Returns, for each that the task had, the same TopicPartition object that `open` returned. */
  close(partitions: readonly TopicPartition[]): TopicPartition[] {
    return partitions.flatMap(({ partition, topic }) => {
      const key = keyOf(topic, partition);
      const state = this.#partitions.get(key);
      this.#partitions.delete(key);
      return state === undefined ? [] : [state.where];
    });
  }

  /**
   * Returns the TopicPartition objects that the task already has for these partitions, so that it can look them up in a Map. Partitions that the task does not
   * have are left out.
   */
  own(partitions: readonly TopicPartition[]): TopicPartition[] {
    return partitions.flatMap(({ partition, topic }) => this.#partitions.get(keyOf(topic, partition))?.where ?? []);
  }

  /**
   * Call this when the task has read a record of this partition, and before `put` gets it. After a failed flush, the task reads the partition again from its
   * last committed offset. If it has committed none yet, it begins again at the first record that it has read. This method remembers the offset of that record.
   */
  read(topic: string, partition: number, offset: number): void {
    const state = this.#partitions.get(keyOf(topic, partition));
    if (state !== undefined) state.committed ??= offset;
  }

  /** Call this when the sink task's `put` has accepted the records of this partition up to `nextOffset`. */
  accepted(topic: string, partition: number, nextOffset: number): void {
    const state = this.#partitions.get(keyOf(topic, partition));
    if (state !== undefined) state.accepted = nextOffset;
  }

  /** Call this when the task has called `seek`: the partition continues at `offset`. */
  seeked({ partition, topic }: TopicPartition, offset: number): void {
    const state = this.#partitions.get(keyOf(topic, partition));
    if (state === undefined) return;
    state.accepted = offset;
    state.committed = offset;
  }

  /** Call this when the partition's topic was created again. The offsets of the old one must not be committed. */
  restart({ partition, topic }: TopicPartition): void {
    const state = this.#partitions.get(keyOf(topic, partition));
    if (state === undefined) return;
    state.accepted = null;
    state.committed = null;
    this.#hasCommit.delete(state);
  }

  /** For each of these partitions that the task has: what it has committed, and the end of what `put` has accepted. */
  progress(partitions: readonly TopicPartition[]) {
    return partitions.flatMap(({ partition, topic }) => {
      const state = this.#partitions.get(keyOf(topic, partition));
      return state === undefined ? [] : { topic, partition, offset: state.committed, recordsEnd: state.accepted };
    });
  }

  /**
   * Up to where the records are in the other system. `positions` are the consumer's, and all records before them must be
   * accepted. They count where nothing is left to commit, because they also pass the markers of transactions.
   */
  written(positions: readonly PartitionOffset[]): PartitionOffset[] {
    return positions.flatMap((position) => {
      const state = this.#partitions.get(keyOf(position.topic, position.partition));
      if (state === undefined) return [];
      const isSettled = state.accepted === null || state.accepted === state.committed;
      return isSettled ? position : { ...position, offset: state.committed ?? 0 };
    });
  }

  /** The offsets for the task's `preCommit`: for each partition, the end of what `put` has accepted. */
  current(): Map<TopicPartition, number> {
    const offsets = new Map<TopicPartition, number>();
    for (const { accepted, where } of this.#partitions.values()) if (accepted !== null) offsets.set(where, accepted);
    return offsets;
  }

  /**
   * Checks the offsets that `preCommit` has returned. Returns those that can be committed, without those that are committed already, and lists the others in
   * `ignored`. Also leaves out the partitions that a topic had only before it was created again: the consumer would try to commit them until its timeout,
   * and the whole task would wait.
   */
  toCommit(
    provided: ReadonlyMap<TopicPartition, number>,
    partitionCountOf?: (topic: string) => number | undefined,
  ): CommitDecision {
    const offsets = new Map<TopicPartition, number>();
    const ignored: string[] = [];
    for (const [{ partition, topic }, offset] of provided) {
      if (partition >= (partitionCountOf?.(topic) ?? Number.POSITIVE_INFINITY)) continue;
      const state = this.#partitions.get(keyOf(topic, partition));
      const isValid = Number.isSafeInteger(offset) && offset >= 0 && state !== undefined;
      if (!isValid || offset > (state.accepted ?? -1)) ignored.push(`${topic}-${partition}: ${offset}`);
      else if (offset !== state.committed || !this.#hasCommit.has(state)) offsets.set(state.where, offset);
    }
    return { offsets, ignored };
  }

  /** Call this when Kafka has stored the offsets. */
  committed(offsets: ReadonlyMap<TopicPartition, number>): void {
    for (const [{ partition, topic }, offset] of offsets) {
      const state = this.#partitions.get(keyOf(topic, partition));
      if (state === undefined) continue;
      state.committed = offset;
      this.#hasCommit.add(state);
    }
  }

  /**
   * Called when the task could not write everything. Returns the offset from which each partition has to be read again: the committed one or, before the first
   * commit, that of the first record. Nothing after it counts as accepted any more.
   */
  rewind(): Map<TopicPartition, number> {
    const offsets = new Map<TopicPartition, number>();
    for (const state of this.#partitions.values()) {
      if (state.committed === null) continue;
      offsets.set(state.where, state.committed);
      if (state.accepted !== null) state.accepted = state.committed;
    }
    return offsets;
  }

  /**
   * The partitions for which this task has committed an offset. For any other partition, `committed` is only the offset at which the task began to read. That
   * offset may still have to be committed.
   */
  readonly #hasCommit = new WeakSet<PartitionState>();
}

const keyOf = (topic: string, partition: number): string => `${partition}/${topic}`;
