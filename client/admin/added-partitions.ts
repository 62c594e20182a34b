// Gives a group its first offsets in partitions that were just added, also while the group has members.
import { commitMetadataText } from "@blumfeld/core/model";
import type { ClientOptions } from "../connection/options.ts";
import { Producer } from "../producer/producer.ts";
import type { AdminCalls, CallOptions } from "./calls.ts";
import { alterGroupOffsets, type GroupOffset, listGroupOffsets, type NewGroupOffset } from "./groups.ts";

/** A topic's number of partitions before and after some were added. */
export interface TopicGrowth {
  readonly topic: string;
  readonly countBefore: number;
  readonly count: number;
}

/** The group's members wait for their offsets while the transaction is open, also if this process dies. */
const transactionTimeoutMs = 10_000;

const placesOf = ({ count, topic }: TopicGrowth) =>
  Array.from({ length: count }, (_, partition) => ({ topic, partition }));

/** The first offsets for those added partitions in which the group has none. */
function missingOffsets(growth: TopicGrowth, ofGroup: readonly GroupOffset[], timeMs: number): NewGroupOffset[] {
  const found = ofGroup.filter(({ topic }) => topic === growth.topic);
  // A program that keeps metadata of its own might fail to parse ours.
  const hasOwnMetadata = found.some(
    ({ metadata }) => !/^(?:$|blumfeld\.(?:added|partitions):|blumfeld-worker:)/.test(metadata ?? ""),
  );
  const metadata = hasOwnMetadata ? "" : commitMetadataText({ kind: "added", parentCount: growth.countBefore, timeMs });
  const committed = new Set(found.filter(({ offset }) => offset >= 0).map(({ partition }) => partition));
  return placesOf(growth)
    .filter(({ partition }) => partition >= growth.countBefore && !committed.has(partition))
    .map((place) => ({ ...place, offset: 0, metadata }));
}

export async function startAddedPartitions(
  calls: AdminCalls,
  client: ClientOptions,
  groupId: string,
  grown: TopicGrowth | readonly TopicGrowth[],
  options: CallOptions,
): Promise<void> {
  const growths = [grown].flat();
  const timeMs = calls.cluster.context.clock.wallMs();
  const missing = async (): Promise<NewGroupOffset[]> => {
    const found = await listGroupOffsets(calls, groupId, growths.flatMap(placesOf), options);
    return growths.flatMap((growth) => missingOffsets(growth, found, timeMs));
  };
  let offsets = await missing();
  if (offsets.length === 0) return;
  const results = await alterGroupOffsets(calls, groupId, offsets, options);
  if (results.every(({ error }) => error === null)) return;

  // For a group with members, a coordinator accepts offsets from outside only in a transaction.
  const transactionalId = `${groupId}.added-partitions`;
  const producer = new Producer({ ...client, transactionalId, transactionTimeoutMs });
  try {
    const outsider = { groupId, generation: -1, memberId: "", groupInstanceId: null };
    while (offsets.length > 0) {
      const sent = offsets;
      offsets = await producer.transaction(async (transaction) => {
        await transaction.sendOffsets(sent, outsider);
        const stillMissing = await missing();
        if (stillMissing.length === sent.length) return [];
        // A member has committed meanwhile, and its offset must not move back.
        await transaction.abort();
        return stillMissing;
      }, options);
    }
  } finally {
    await producer.close();
  }
}
