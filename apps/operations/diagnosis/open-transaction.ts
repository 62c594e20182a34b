// Finds the open transaction that holds back, at an offset, all consumers that read only committed records.
import type { Admin } from "@blumfeld/client";
import type { Place } from "../groups/offsets.ts";

export interface OpenTransaction {
  /** The transactional id. Null if no coordinator knows of the transaction, or if the user may not see it. */
  readonly id: string | null;
  readonly sinceMs: number | null;
  /** The offset of its first record in the partition. Null if the user may not see it. */
  readonly offset: number | null;
}

/** Returns the open transaction that holds back consumers at this offset. Null if no transaction is open in the partition any more. */
export async function openTransactionAt(
  admin: Admin,
  { partition, topic }: Place,
  offset: number,
): Promise<OpenTransaction | null> {
  const options = { timeoutMs: 3_000 };
  try {
    const producers = await admin.describeProducers({ topic, partition }, options);
    const open = producers
      .filter(({ transactionStartOffset: start }) => start !== null && start <= offset)
      .sort((one, other) => one.transactionStartOffset! - other.transactionStartOffset!)[0];
    const found = open ?? producers.find(({ transactionStartOffset }) => transactionStartOffset !== null);
    if (found === undefined) return null;
    const [listed] = await admin.listTransactions({ producerIds: [found.producerId] }, options);
    const hanging = { id: null, sinceMs: found.lastTimestampMs, offset: found.transactionStartOffset };
    if (listed === undefined) return hanging;
    const { partitions, startMs } = await admin.describeTransaction(listed.transactionalId, options);
    // If the coordinator does not know of this partition, ending the id's transaction would not end this one.
    if (!partitions.some((one) => one.topic === topic && one.partition === partition)) return hanging;
    return { ...hanging, id: listed.transactionalId, sinceMs: startMs };
  } catch {
    // The user may not see which transaction is open. The page then still says that an open transaction holds the group back.
    return { id: null, sinceMs: null, offset: null };
  }
}
