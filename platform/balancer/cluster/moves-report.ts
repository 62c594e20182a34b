// What moves in a cluster and why, for the command line and the console.

import type { Admin, OngoingReassignment } from "@blumfeld/client";
import { isSameList, type Move, partitionName, targetsOf } from "@blumfeld/core/balance";
import { sum } from "@blumfeld/core/base";
import {
  type BalancerStatus,
  type Drain,
  type FinishedMove,
  readBalancer,
  type StoredBalancer,
} from "../state/index.ts";
import { Reassignments, targetOf } from "./reassignments.ts";

export interface RunningMove extends OngoingReassignment {
  readonly directories: Move["directories"];
  /** Null: the move is an operator's. */
  readonly reason: string | null;
  readonly startedMs: number | null;
  readonly bytes: number;
  readonly copiedBytes: number;
  /** Why the move cannot continue; null if nothing is known to hold it up. */
  readonly stuck: string | null;
}

export interface MovesReport {
  readonly moves: readonly RunningMove[];
  readonly balancer: StoredBalancer["presence"];
  /** Null unless a balancer is running. */
  readonly status: BalancerStatus | null;
  readonly drains: readonly (Drain & { readonly brokerId: number })[];
  /** The latest first. */
  readonly finished: readonly FinishedMove[];
}

/** Lists all moves in progress, the balancer's and the operators', with their progress and with what holds them up. */
export async function reportMoves(admin: Admin): Promise<MovesReport> {
  const { presence, state } = await readBalancer(admin);
  const ongoing = await admin.listReassignments();
  const names = new Set(ongoing.map(partitionName));
  // Kafka lists no reassignment for a move between the directories of one broker.
  for (const [name, { directories, partition, replicas, topic }] of state.move)
    if (directories.length > 0 && !names.has(name))
      ongoing.push({ topic, partition, replicas, addingReplicas: [], removingReplicas: [] });
  const copies = await new Reassignments(admin).copies(ongoing);
  const active = new Set((await admin.describeCluster()).nodes.map(({ nodeId }) => nodeId));
  const moves = ongoing.map((reassignment): RunningMove => {
    const stored = state.move.get(partitionName(reassignment));
    // The move is the balancer's only if its record has the same target. Otherwise an operator has started it.
    const balancerMove = stored !== undefined && isSameList(stored.replicas, targetOf(reassignment)) ? stored : null;
    const logs = copies.get(partitionName(reassignment)) ?? [];
    const newCopies = logs.filter(
      ({ brokerId, isFuture }) => isFuture || reassignment.addingReplicas.includes(brokerId),
    );
    const targets = balancerMove === null ? reassignment.addingReplicas : targetsOf(balancerMove);
    const deadTarget = targets.find((id) => !active.has(id));
    const hasSource = reassignment.replicas.some((id) => active.has(id) && !reassignment.addingReplicas.includes(id));
    const sourceProblem = hasSource ? null : "every broker that has its records is down";
    return {
      ...reassignment,
      directories: balancerMove?.directories ?? [],
      reason: balancerMove?.reason ?? null,
      startedMs: balancerMove?.startedMs ?? null,
      // Each target gets a whole copy, which will be as large as the largest existing one.
      bytes: targets.length * Math.max(0, ...logs.map(({ sizeBytes }) => sizeBytes)),
      copiedBytes: sum(newCopies, ({ sizeBytes }) => sizeBytes),
      stuck: deadTarget === undefined ? sourceProblem : `broker ${deadTarget} is down`,
    };
  });
  return {
    moves,
    balancer: presence,
    status: presence === "running" ? (state.status.get("now") ?? null) : null,
    drains: [...state.drain].flatMap(([id, drain]) => (drain.isRemoved ? [] : [{ ...drain, brokerId: Number(id) }])),
    finished: state.history,
  };
}
