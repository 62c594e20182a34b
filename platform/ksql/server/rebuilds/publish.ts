// Makes a table's topic equal to the staging topic of its rebuilt query: writes the latest row of each key, and a
// tombstone for each key that the new table lacks. It can be repeated, and holds a bounded number of keys in memory.
import { createHash } from "node:crypto";
import type { Message, PartitionOffset, ProducerRecord } from "@blumfeld/client";

export interface Publication {
  readonly from: string;
  readonly to: string;
  /** The first offset and the number of offsets of each partition. */
  spansOf(topic: string): Promise<readonly (PartitionOffset & { readonly count: number })[]>;
  /** The committed records of a partition, up to its present end. */
  read(start: PartitionOffset): AsyncIterable<readonly Message[]>;
  write(records: readonly ProducerRecord[]): Promise<unknown>;
  /** A partition with more records than this is read several times, each time for a share of its keys. */
  readonly keysMax?: number;
}

const keysMaxDefault = 500_000;
const listLengthMax = 1000;

const digestOf = (bytes: Buffer): Buffer => createHash("sha1").update(bytes).digest();

/**
 * Copies partition by partition. The keys of a large partition are divided by their hash into shares, so that only
 * those of one share are in memory at a time.
 */
export async function publish(publication: Publication): Promise<void> {
  const { from, keysMax = keysMaxDefault, spansOf, to } = publication;
  const [staged, published] = await Promise.all([spansOf(from), spansOf(to)]);
  for (const sink of published) {
    // The table's topic may have got more partitions meanwhile. The staged rows are in the first ones.
    const staging = staged.find(({ partition }) => partition === sink.partition);
    const shareCount = Math.ceil(((staging?.count ?? 0) + sink.count) / keysMax);
    for (let share = 0; share < shareCount; share++) {
      const isInShare = (digest: Buffer) => digest.readUInt32BE(0) % shareCount === share;
      await publishShare(publication, staging, sink, isInShare);
    }
  }
}

/**
 * Compares the rows of one share of a partition's keys in both topics, and writes the differences: first the
 * tombstones, then the new and changed rows. Only digests are kept in memory, so the records to write are read a second
 * time.
 */
async function publishShare(
  { read, to, write }: Publication,
  staging: PartitionOffset | undefined,
  sink: PartitionOffset,
  isInShare: (digest: Buffer) => boolean,
): Promise<void> {
  /** Yields the records from `start` on whose keys belong to this share, each with the digest of its key. */
  async function* recordsOfShare(start: PartitionOffset | undefined): AsyncIterable<readonly [id: string, Message]> {
    for await (const messages of start === undefined ? [] : read(start))
      for (const message of messages) {
        const digest = message.key && digestOf(message.key);
        if (digest !== null && isInShare(digest)) yield [digest.toString("latin1"), message];
      }
  }
  /** Returns, by the digest of its key, the offset of each latest row and the digest of its value. */
  const latestRowsOf = async (start: PartitionOffset | undefined) => {
    const rows = new Map<string, { readonly offset: number; readonly value: string }>();
    for await (const [id, { offset, value }] of recordsOfShare(start)) {
      if (value === null) rows.delete(id);
      else rows.set(id, { offset, value: digestOf(value).toString("latin1") });
    }
    return rows;
  };
  const wanted = await latestRowsOf(staging);
  const present = await latestRowsOf(sink);
  const unsent: ProducerRecord[] = [];
  const add = async (record: Omit<ProducerRecord, "topic">) => {
    unsent.push({ ...record, topic: to, partition: sink.partition });
    if (unsent.length >= listLengthMax) await write(unsent.splice(0));
  };
  // Only records with a key are yielded, and one that is the latest row of its key has a value.
  if ([...present.keys()].some((id) => !wanted.has(id)))
    for await (const [id, { key, offset }] of recordsOfShare(sink))
      if (present.get(id)?.offset === offset && !wanted.has(id)) await add({ key: Buffer.from(key!), value: null });
  for await (const [id, { headers, key, offset, timestamp, value }] of recordsOfShare(staging)) {
    const row = wanted.get(id);
    if (row?.offset === offset && row.value !== present.get(id)?.value)
      await add({ key: Buffer.from(key!), value: Buffer.from(value!), timestamp, headers });
  }
  if (unsent.length > 0) await write(unsent);
}
