// Tracks which partitions the planner has to leave alone: those that are moving, and those in a cooldown because they
// have just moved or an operator has placed them. In the balancer's topic, a cooldown is a record of the kind `rest`.
import { addedBy, type ClusterState, isSameList, type PartitionState, partitionName } from "@blumfeld/core/balance";
import { groupByTopic } from "@blumfeld/core/base";
import { type StateRecord, stateRecord } from "../state/index.ts";
import type { Mover } from "./mover.ts";
import type { LoopParts } from "./parts.ts";

export class Cooldowns {
  readonly #parts: LoopParts;
  readonly #mover: Mover;
  #last: ClusterState | null = null;
  /** When the cluster's state was read the last two times. Only a move that has ended since explains a change. */
  #readAtMs: readonly [earlier: number, last: number] = [0, 0];

  constructor(parts: LoopParts, mover: Mover) {
    this.#parts = parts;
    this.#mover = mover;
  }

  /**
   * Ends the cooldowns that are over, and begins one for each partition that an operator has reassigned since the last
   * call. Returns the cluster's state with each partition's `freedom` set accordingly. `freedom` tells the planner
   * which of its rules may move the partition.
   */
  async mark(clusterState: ClusterState, cooldownMs: number): Promise<ClusterState> {
    const { clock, state, write } = this.#parts;
    const last = this.#last ?? clusterState;
    const nowMs = clock.wallMs();
    // When a broker joins, the cooldowns after the balancer's own moves end early, so that it can get its share of
    // these partitions too.
    const hasJoined = undrainedBrokersOf(clusterState).some((id) => !undrainedBrokersOf(last).includes(id));
    const records: StateRecord[] = [];
    for (const [name, cooldown] of state.rest)
      if (nowMs - cooldown.sinceMs >= cooldownMs || (hasJoined && !cooldown.isOperators))
        records.push(stateRecord("rest", name, null));
    const earlier = groupByTopic(last.partitions);
    for (const partition of clusterState.partitions) {
      const was = earlier.get(partition.topic)?.[partition.partition] ?? partition;
      // A reassignment shows as other replicas than at the last read, or as a move that has ended since.
      const hasChanged =
        !isSameList(was.replicas, partition.replicas) || (was.freedom === "moving" && partition.freedom !== "moving");
      if (hasChanged && !this.#isMovedByBalancer(partition))
        records.push(stateRecord("rest", partitionName(partition), { sinceMs: nowMs, isOperators: true }));
    }
    await write(records);
    this.#last = clusterState;
    this.#readAtMs = [this.#readAtMs[1], clock.monotonicMs()];
    if (state.rest.size + state.move.size + this.#mover.recent.size === 0) return clusterState;
    return {
      brokers: clusterState.brokers,
      partitions: clusterState.partitions.map((partition) => this.#withRestraints(partition)),
    };
  }

  /**
   * Whether one of the balancer's own moves explains the replicas that the partition has now. If not, an operator has
   * reassigned it. Only a move counts that is running, or has ended since the cluster was read the last time but one.
   */
  #isMovedByBalancer(partition: PartitionState): boolean {
    const name = partitionName(partition);
    if (this.#parts.state.move.has(name)) return true;
    const recent = this.#mover.recent.get(name);
    const [readBeforeLastMs] = this.#readAtMs;
    if (recent === undefined || recent.atMs < readBeforeLastMs) return false;
    const { from, replicas } = recent.move;
    // A broker whose metadata is behind still lists the old and the new replicas together.
    const oldAndNew = [...new Set([...replicas, ...from])];
    // A move that was given up leaves the old replicas, in their former order or in the one that they had meanwhile.
    const afterGivingUp = recent.verdict.kind === "done" ? [] : [from, oldAndNew.filter((id) => from.includes(id))];
    return [replicas, oldAndNew, ...afterGivingUp].some((list) => isSameList(partition.replicas, list));
  }

  /**
   * The partition as the planner should see it. With a running move, it counts as being at its target already. If a
   * move of it has failed lately, that move's new brokers are to be avoided. In a cooldown, it is "resting" and moves
   * only to protect data. If an operator has placed it, it is "excluded" and moves only to replace a lost replica or
   * for a drain.
   */
  #withRestraints(partition: PartitionState): PartitionState {
    const name = partitionName(partition);
    const { move, rest } = this.#parts.state;
    const recorded = move.get(name);
    if (recorded !== undefined)
      return partition.freedom === "moving"
        ? partition
        : { ...partition, replicas: recorded.replicas, paths: [], freedom: "moving" };
    const recent = this.#mover.recent.get(name);
    const avoided = recent?.verdict.kind === "failed" ? addedBy(recent.move) : partition.avoided;
    const cooldown = partition.freedom === "free" ? rest.get(name) : undefined;
    if (cooldown === undefined) return avoided === partition.avoided ? partition : { ...partition, avoided };
    return { ...partition, avoided, freedom: cooldown.isOperators ? "excluded" : "resting" };
  }
}

function undrainedBrokersOf({ brokers }: ClusterState): number[] {
  return brokers.filter(({ isDraining }) => !isDraining).map(({ nodeId }) => nodeId);
}
