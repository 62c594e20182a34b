// The first offset and the end offset of each partition, for all topics. They are kept in arrays of numbers, in the order in which `TopicTable` has the
// partitions.
import type { TopicTable } from "./topic-table.ts";

const unknown = -1;

export class PartitionOffsets {
  readonly table: TopicTable;
  /** The end offset of each partition, in the order of the partitions in `table`; -1 if it is not known. */
  readonly ends: Float64Array;
  readonly firsts: Float64Array;
  /** For each topic, by its row in the table: when it was last seen to grow, or when its newest record was written; NaN if that is not known. */
  readonly writtenMs: Float64Array;

  /** `before`: the offsets that were known until now. A partition whose broker does not answer keeps them. */
  constructor(table: TopicTable, before: PartitionOffsets | null) {
    this.table = table;
    this.ends = new Float64Array(table.partitionCount).fill(unknown);
    this.firsts = new Float64Array(table.partitionCount).fill(unknown);
    this.writtenMs = new Float64Array(table.size).fill(Number.NaN);
    if (before === null) return;
    for (const [row, name] of table.names.entries()) {
      const old = before.table.rowOf(name);
      if (old === undefined || before.table.ids[old] !== table.ids[row]) continue;
      const from = before.table.starts[old]!;
      const to = from + Math.min(table.partitionsOf(row), before.table.partitionsOf(old));
      this.ends.set(before.ends.subarray(from, to), table.starts[row]!);
      this.firsts.set(before.firsts.subarray(from, to), table.starts[row]!);
      this.writtenMs[row] = before.writtenMs[old]!;
    }
  }

  /** The end of a partition; undefined if it is not known. */
  endOf(topic: string, partition: number): number | undefined {
    return known(this.#at(this.ends, topic, partition));
  }

  /** Undefined if the end of one of its partitions is not known. */
  wasEverWritten(topic: string): boolean | undefined {
    const row = this.table.rowOf(topic);
    if (row === undefined) return undefined;
    const ends = this.ends.subarray(this.table.starts[row], this.table.starts[row + 1]);
    return ends.some((end) => known(end) === undefined) ? undefined : ends.some((end) => end > 0);
  }

  firstOf(topic: string, partition: number): number | undefined {
    return known(this.#at(this.firsts, topic, partition));
  }

  /** How many offsets the topic has had since it was created. */
  writtenIn(row: number): number {
    return this.#sum(row, (at) => Math.max(0, this.ends[at]!));
  }

  /** How many offsets there are between the beginning and the end of the topic's partitions. */
  heldIn(row: number): number {
    return this.#sum(row, (at) => Math.max(0, this.ends[at]! - Math.max(0, this.firsts[at]!)));
  }

  #sum(row: number, of: (at: number) => number): number {
    let sum = 0;
    for (let at = this.table.starts[row]!; at < this.table.starts[row + 1]!; at++) sum += of(at);
    return sum;
  }

  #at(column: Float64Array, topic: string, partition: number): number | undefined {
    const row = this.table.rowOf(topic);
    return row === undefined || partition >= this.table.partitionsOf(row)
      ? undefined
      : column[this.table.starts[row]! + partition];
  }
}

const known = (offset: number | undefined): number | undefined => (offset === unknown ? undefined : offset);
