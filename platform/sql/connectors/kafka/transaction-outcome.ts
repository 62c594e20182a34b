// Finds out from the last record of a transaction whether it was committed. That is needed if a job has failed in the
// middle of a commit, and has then rested until the group offset with the checkpoint's number has expired.
import type { Consumer, PartitionOffset } from "@blumfeld/client";
import { failureClassOf } from "@blumfeld/core/base";

export interface OutcomeReaders {
  /** Consumers with the isolation levels read_committed and read_uncommitted. */
  readonly committed: Consumer;
  readonly uncommitted: Consumer;
}

/** "unknown": the record was deleted, or the user may not read it. */
export async function outcomeOf(
  record: PartitionOffset,
  readers: OutcomeReaders,
): Promise<"committed" | "aborted" | "unknown"> {
  try {
    const [end] = await readers.uncommitted.endOffsets([record]);
    if (record.offset < 0 || record.offset >= end!.offset) return "unknown";
    if (await isVisible(record, readers.committed)) return "committed";
    return (await isVisible(record, readers.uncommitted)) ? "aborted" : "unknown";
  } catch (error) {
    if (failureClassOf(error) === "unavailable") throw error;
    return "unknown";
  }
}

async function isVisible({ offset, partition, topic }: PartitionOffset, consumer: Consumer): Promise<boolean> {
  consumer.assign([{ topic, partition, startAt: offset }]);
  for await (const message of consumer.messages({ until: [{ topic, partition, offset: offset + 1 }] }))
    return message.offset === offset;
  return false;
}
