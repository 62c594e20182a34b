// Reads the committed records of a topic between two offsets of each partition.
import { type ClientOptions, Consumer, type MessageBatch } from "@blumfeld/client";
import type { Offsets } from "./topic-offsets.ts";

/** A partition that ends in a transaction marker finishes without a last batch, so all are checked now and then. */
const batchesPerCheck = 100;

export interface Range {
  readonly topic: string;
  readonly from: Offsets;
  readonly to: Offsets;
}

/** A partition's last batch may go beyond the range. With "none", it fails if records of the range were deleted. */
export async function* batchesIn(
  client: ClientOptions,
  { from, to, topic }: Range,
  autoOffsetReset: "earliest" | "none" = "earliest",
): AsyncGenerator<MessageBatch> {
  const until = to
    .map((offset, partition) => ({ topic, partition, offset }))
    .filter(({ offset, partition }) => from[partition]! < offset);
  if (until.length === 0) return;
  await using consumer = new Consumer({
    ...client,
    autoOffsetReset,
    isolationLevel: "read_committed",
    fetchWaitMsMax: 20,
  });
  consumer.assign(until.map(({ partition }) => ({ topic, partition, startAt: from[partition]! })));
  let batchCount = 0;
  for await (const batch of consumer.batches({ until })) {
    // The later records of finished partitions would fill the consumer's buffer.
    if (batch.nextOffset >= to[batch.partition]! || ++batchCount % batchesPerCheck === 0) {
      const finished = consumer.positions().filter(({ offset, partition }) => offset >= to[partition]!);
      const numbers = new Set(finished.map(({ partition }) => partition));
      consumer.assign(consumer.assignment().filter(({ partition }) => !numbers.has(partition)));
    }
    yield batch;
  }
}

/** Names a record of the range for a message. Null if there are only transaction markers and aborted records. */
export async function recordIn(client: ClientOptions, range: Range): Promise<string | null> {
  for await (const batch of batchesIn(client, range))
    for (const { offset, partition, topic } of batch)
      if (offset < range.to[partition]!) return `offset ${offset} of partition ${partition} of ${topic}`;
  return null;
}
