// Finds where partitions on any broker begin or end: from the local log if this broker leads the partition, otherwise with one request to each leader.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type AddressParts, addressOfPartition, shardLane, shardRequestMsMax } from "../coordinators/shard-address.ts";
import type { BrokerParts } from "../parts.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";

const timestamps = { highWatermark: -1n, logStartOffset: -2n };
const noEpoch = -1;
const consumerReplicaId = -1;

/** Resolves with the offsets by partition number. Partitions without an answer are missing. */
export async function logOffsets(
  parts: AddressParts & Pick<BrokerParts, "partitions">,
  topic: string,
  partitions: readonly number[],
  edge: keyof typeof timestamps,
): Promise<ReadonlyMap<number, number>> {
  const found = new Map<number, number>();
  const elsewhere = new Map<number, { peers: Peers; address: PeerAddress; indexes: number[] }>();
  for (const index of partitions) {
    const at = addressOfPartition(parts, topic, index);
    const leader = parts.metadata.image.topics.partition(topic, index)?.leader ?? -1;
    if (at === "here") {
      const log = parts.partitions.get(topic, index)?.log ?? null;
      if (log !== null) found.set(index, log[edge]);
    } else {
      const asked = elsewhere.get(leader);
      if (asked === undefined) elsewhere.set(leader, { ...at, indexes: [index] });
      else asked.indexes.push(index);
    }
  }
  await Promise.all(
    [...elsewhere.values()].map(async ({ address, indexes, peers }) => {
      for (const { errorCode, offset, partitionIndex } of await ask(peers, address, topic, indexes, timestamps[edge]))
        if (errorCode === ErrorCode.NONE && offset >= 0n) found.set(partitionIndex, Number(offset));
    }),
  );
  return found;
}

async function ask(peers: Peers, address: PeerAddress, topic: string, indexes: readonly number[], timestamp: bigint) {
  const rows = indexes.map((partitionIndex) => {
    return { partitionIndex, currentLeaderEpoch: noEpoch, timestamp };
  });
  const request = { replicaId: consumerReplicaId, topics: [{ name: topic, partitions: rows }] };
  try {
    const options = { timeoutMs: shardRequestMsMax, lane: shardLane };
    const { topics } = await peers.request(address, ApiKey.ListOffsets, request, options);
    return topics[0]?.partitions ?? [];
  } catch {
    // The broker that was asked is gone or too busy, so the offsets of its partitions are unknown.
    return [];
  }
}
