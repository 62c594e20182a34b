// What a consumer does about a damaged batch: it asks that broker to check its log, and reads the batch from another
// in-sync replica. The program gets the error only if no replica has helped.
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { CorruptBatchError } from "../log/corrupt-batch.ts";
import { otherReplicas, reportDamage } from "../log/damage-report.ts";
import type { AssignedPartition } from "./assigned-partition.ts";

/** How long the consumer stays with the other replica before it returns to the leader. */
const detourMs = 5000;
/** How long after the last replica has failed they are all tried again, because one may have been repaired. */
const roundPauseMs = 1000;

interface Round {
  readonly offset: number;
  readonly tried: Set<number>;
  /** Null while replicas are left to try. */
  failedMs: number | null;
}

export class DamageDetours {
  readonly #cluster: ClusterClient;
  readonly #rounds = new WeakMap<AssignedPartition, Round>();

  constructor(cluster: ClusterClient) {
    this.#cluster = cluster;
  }

  /**
   * Call this when the broker `nodeId` has given damaged records. Returns true if they are to be fetched again, and has
   * then chosen the replica. Otherwise the program has to get the error.
   */
  retries(partition: AssignedPartition, nodeId: number, { message, place }: CorruptBatchError): boolean {
    const { clock, logger } = this.#cluster.context;
    const nowMs = clock.monotonicMs();
    let round = this.#rounds.get(partition);
    if (round?.offset !== place.offset) {
      logger.warn({ ...place, nodeId }, `a broker has given damaged records: ${message}`);
      round = { offset: place.offset, tried: new Set(), failedMs: null };
      this.#rounds.set(partition, round);
    }
    if (round.failedMs !== null) {
      if (nowMs - round.failedMs < roundPauseMs) return false;
      round.failedMs = null;
      round.tried.clear();
      return true;
    }
    void reportDamage(this.#cluster, nodeId, place);
    const { tried } = round;
    tried.add(nodeId);
    const other = otherReplicas(this.#cluster, place, nodeId).find((id) => !tried.has(id));
    partition.preferredReplica = other ?? -1;
    if (other === undefined) {
      round.failedMs = nowMs;
      return false;
    }
    tried.add(other);
    partition.preferredReplicaUntilMs = nowMs + detourMs;
    return true;
  }
}
