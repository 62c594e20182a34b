// The offsets at which a sink will continue in the partitions whose group offsets have expired.
import type { Admin, PartitionOffset } from "@blumfeld/client";
import type { Clock } from "@blumfeld/core/base";
import { continuationOf, offsetsRetentionMs, topicPartitionKey } from "@blumfeld/core/model";
import { InputLedger, type NoticeStore } from "@blumfeld/service/notices";

export interface CopiedOffsetsParts {
  readonly admin: Admin;
  readonly clock: Clock;
  readonly store: NoticeStore;
}

export async function copiedOffsets(
  { admin, clock, store }: CopiedOffsetsParts,
  connector: string,
  committed: readonly PartitionOffset[],
): Promise<PartitionOffset[]> {
  const missing = new Set(store.markNamesOf(connector));
  for (const { partition, topic } of committed) missing.delete(topicPartitionKey(topic, partition));
  if (missing.size === 0) return [];
  const names = new Set([...missing].map((name) => name.slice(0, name.lastIndexOf("-"))));
  const ledger = new InputLedger(store.boardOf(connector), store.marksOf(connector), () => clock.monotonicMs());
  const retentionMs = await offsetsRetentionMs(admin);
  return (await admin.describeTopics([...names])).flatMap((log) =>
    log.partitions.flatMap(({ partition }) => {
      const place = { topic: log.name, partition };
      const copy = missing.has(topicPartitionKey(log.name, partition)) ? ledger.copyOf(place, log) : null;
      if (copy === null) return [];
      const facts = { copy, groupOffset: null, isInherited: copy.isInherited, nowMs: clock.wallMs(), retentionMs };
      return continuationOf(facts) === "copy" ? [{ ...place, offset: copy.offset }] : [];
    }),
  );
}
