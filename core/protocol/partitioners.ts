// The ways in which Kafka's clients choose a key's partition, and which of them has written a topic.
import { crc32 } from "node:zlib";
import { partitionOfKey } from "./murmur2.ts";

function fnv1a(key: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (const byte of key) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash;
}

/** Null: the client spreads such keys at random. */
export const partitioners = {
  murmur2: partitionOfKey,
  crc32: (key, count) => (key.length === 0 ? null : crc32(key) % count),
  fnv1a: (key, count) => Math.abs(fnv1a(key)) % count,
} satisfies Record<string, (key: Uint8Array, count: number) => number | null>;

export type PartitionerName = keyof typeof partitioners;
export const partitionerNames = Object.keys(partitioners) as PartitionerName[];

export interface PlacedKey {
  readonly key: Uint8Array;
  readonly partition: number;
}

export interface Layout {
  readonly partitioner: PartitionerName;
  /** The numbers of partitions that the topic may have had, the present one first. Each is a multiple of the next. */
  readonly counts: readonly number[];
}

export function fits({ counts, partitioner }: Layout, key: Uint8Array, partition: number): boolean {
  const present = partitioners[partitioner](key, counts[0]!);
  return present === null || present === partition || counts.some((count) => present % count === partition);
}

/** The layouts that explain all keys with the fewest changes of the number of partitions. */
export function fittingLayouts(keys: readonly PlacedKey[], count: number, names = partitionerNames): Layout[] {
  let layouts: Layout[] = names.map((partitioner) => ({ partitioner, counts: [count] }));
  while (layouts.length > 0) {
    const fitting = layouts.filter((layout) => keys.every(({ key, partition }) => fits(layout, key, partition)));
    if (fitting.length > 0) return fitting;
    layouts = layouts.flatMap(({ counts, partitioner }) =>
      divisorsOf(counts.at(-1)!).map((divisor) => ({ partitioner, counts: [...counts, divisor] })),
    );
  }
  return [];
}

function divisorsOf(count: number): number[] {
  return [...new Array(count).keys()].filter((divisor) => count % divisor === 0);
}
