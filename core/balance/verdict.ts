// What becomes of a move that was begun: it continues, it is over, or it has to be cancelled.
import { addedBy, isSameList, type Move, removedBy, targetsOf } from "./cluster-state.ts";

/** A move that copies nothing for this long is cancelled. */
export const stallMsMax = 600_000;
/** How long a broker's metadata may contradict the controller's list of reassignments. */
const metadataLagMsMax = 5_000;

export interface MoveState {
  /** Null: the partition does not exist. */
  readonly partition: { readonly replicas: readonly number[]; readonly isr: readonly number[] } | null;
  /** The replicas that the partition's reassignment leads to; null if none is in progress. */
  readonly reassignedTo: readonly number[] | null;
  /** Of the replicas that only change their directory: whether all have arrived, or one is being copied. */
  readonly directories: "arrived" | "copying" | "absent";
  readonly copiedBytes: number;
}

export interface MoveContext {
  readonly activeBrokers: ReadonlySet<number>;
  /** The brokers that were down when the move began. */
  readonly downBrokers: readonly number[];
  /** Why the move is no longer wanted; null if it is. */
  readonly cancelReason: string | null;
  /** The time since the move last copied something, and since it was last seen in progress. */
  readonly stalledMs: number;
  readonly unseenMs: number;
}

export type Verdict =
  | { readonly kind: "running" | "done" }
  /**
   * A move is "overtaken" if an operator has reassigned the partition. A "failed" move is cancelled too, and later
   * moves avoid its target.
   */
  | { readonly kind: "vanished" | "overtaken" | "cancelled" | "failed"; readonly why: string };

/**
 * Decides what to do with a move that was begun, from what the cluster says about its partition. `reassignedTo` is the
 * target of the reassignment in progress, or null if there is none. `directories` is the progress of replicas that only
 * change their log directory, and `unseenMs` is the time since the move was last seen in progress. The caller cancels a
 * move that is "cancelled" or "failed".
 */
export function verdictOn(move: Move, state: MoveState, context: MoveContext): Verdict {
  const { directories, partition, reassignedTo } = state;
  if (reassignedTo !== null && !isSameList(reassignedTo.toSorted(), move.replicas.toSorted()))
    return { kind: "overtaken", why: "an operator has reassigned the partition" };
  if (reassignedTo === null && directories !== "copying") {
    if (partition !== null && isSameList(partition.replicas, move.replicas) && directories === "arrived")
      return { kind: "done" };
    // The metadata may only be behind the controller, which has finished the move.
    if (context.unseenMs < metadataLagMsMax) return { kind: "running" };
    const why = partition === null ? "the topic was deleted" : "an operator has cancelled it, or it never began";
    return { kind: "vanished", why };
  }
  // If only new replicas are in sync, going back to the old ones would be an unclean election.
  if (!partition?.isr.some((id) => move.from.includes(id))) return { kind: "running" };
  if (context.cancelReason !== null) return { kind: "cancelled", why: context.cancelReason };
  const dead = addedBy(move).find((id) => !context.activeBrokers.has(id));
  if (dead !== undefined) return { kind: "failed", why: `its target, broker ${dead}, is down` };
  if (context.stalledMs >= stallMsMax)
    return {
      kind: "failed",
      why: `broker ${targetsOf(move)[0]} has copied nothing for ${stallMsMax / 60_000} minutes`,
    };
  // Replacing a replica is pointless once its broker has returned, unless half of it is copied already.
  const wasDownAtStart = (id: number): boolean => context.downBrokers.includes(id);
  const isBack = removedBy(move).every((id) => wasDownAtStart(id) && context.activeBrokers.has(id));
  if (move.rule === "replace" && isBack && state.copiedBytes < move.bytes / 2)
    return { kind: "cancelled", why: `broker ${removedBy(move)[0]} is back` };
  return { kind: "running" };
}
