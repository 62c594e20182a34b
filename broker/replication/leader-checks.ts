// Asks a partition's leader to check the batches that it has sent from one offset.
import type { Logger } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import type { Partition } from "../partition/partition.ts";
import { PeerFailure } from "../peers/peer-failure.ts";
import type { PeerAddress, Peers } from "../peers/peers.ts";

export interface LeaderCheckParts {
  readonly nodeId: number;
  readonly peers: Peers;
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  readonly logger: Logger;
}

/** About the first batch. "unsupported": the leader is Apache Kafka or an earlier release. */
export type LeaderVerdict = "sound" | "unconfirmed" | "unsupported";

const requestOptions = { timeoutMs: 15_000, lane: "check" } as const;

export async function askLeaderToCheck(
  { addressOf, logger, nodeId, peers }: LeaderCheckParts,
  { index, leaderId, name, topic }: Partition,
  offset: number,
): Promise<LeaderVerdict> {
  const address = addressOf(leaderId);
  if (address === null) return "unconfirmed";
  const request = { topics: [], replicaId: nodeId, suspect: { topic, partition: index, offset } };
  try {
    const { verdict } = await peers.request(address, ApiKey.DescribeLogDirs, request, requestOptions);
    if (verdict === null) return "unsupported";
    return verdict === "sound" ? verdict : "unconfirmed";
  } catch (error) {
    if (!(error instanceof PeerFailure)) throw error;
    logger.debug({ partition: name, offset }, `the leader could not be asked to check its log: ${error.message}`);
    return "unconfirmed";
  }
}
