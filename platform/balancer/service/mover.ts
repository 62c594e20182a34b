// Carries out moves: stores the intention, throttles, reassigns, and at the end elects, lifts the throttle and deletes
// the intention. Whichever step an instance dies at, the next one continues from the intention and the cluster alone.
import {
  addedBy,
  type ClusterPicture,
  isSafetyRule,
  isSameList,
  type Move,
  type MoveState,
  partitionName,
  removedBy,
  targetsOf,
  type Verdict,
  verdictOn,
} from "@blumfeld/core/balance";
import { assert } from "@blumfeld/core/base";
import { Reassignments, Throttles } from "../cluster/index.ts";
import {
  finishedCountMax,
  type Intention,
  isActing,
  type StateRecord,
  stateRecord,
  type Tuning,
} from "../state/index.ts";
import type { TermParts } from "./parts.ts";

/**
 * How long an ended move is remembered. Its topic is checked for throttles meanwhile, because a request that has timed
 * out, or one of a former instance, may still arrive.
 */
const memoryMs = 600_000;
/** The pause before a partition whose move has failed moves again. */
const retryMs = 5_000;

interface Progress {
  copiedBytes: number;
  copiedAtMs: number;
  seenAtMs: number;
}

interface Ended {
  readonly move: Intention;
  readonly verdict: Verdict;
  /** Whether the cluster has refused to begin it, and so would probably refuse again. */
  readonly isRefused?: boolean;
}

export class Mover {
  /** The moves that have ended lately, by their partitions' names. */
  readonly recent = new Map<string, Ended & { readonly atMs: number }>();
  readonly #parts: TermParts;
  readonly #reassignments: Reassignments;
  readonly #throttles: Throttles;
  readonly #progress = new WeakMap<Intention, Progress>();
  #active: ReadonlySet<number> = new Set();
  #written = new Map<string, number>();
  #bytesPerSecond = 0;
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: TermParts) {
    this.#parts = parts;
    this.#reassignments = new Reassignments(parts.admin);
    this.#throttles = new Throttles(parts.admin);
  }

  get running(): Intention[] {
    return [...this.#parts.state.move.values()];
  }

  /** Adapts the throttles to a new picture, and removes any that were left behind. */
  async adapt({ brokers, partitions }: ClusterPicture, bytesPerSecond: number): Promise<void> {
    const nowMs = this.#parts.clock.monotonicMs();
    this.#active = new Set(brokers.filter(({ fencedMs }) => fencedMs === null).map(({ nodeId }) => nodeId));
    const written = partitions.filter(({ bytesInPerSecond }) => bytesInPerSecond >= 1);
    this.#written = new Map(written.map((one) => [partitionName(one), one.bytesInPerSecond]));
    this.#bytesPerSecond = bytesPerSecond;
    for (const [name, { atMs }] of this.recent) if (nowMs - atMs > memoryMs) this.recent.delete(name);
    const isSweep = nowMs - this.#sweptAtMs > memoryMs;
    const lately = [...this.#parts.state.finished.values(), ...[...this.recent.values()].map(({ move }) => move)];
    await this.#throttle(this.running, isSweep ? partitions : lately, this.#active);
    if (isSweep) this.#sweptAtMs = nowMs;
  }

  /** Starts those of the moves whose partitions are still as the plan saw them. */
  async start(moves: readonly Move[]): Promise<void> {
    const { clock, logger, signal, write } = this.#parts;
    const intentions = (await this.#unchanged(moves.filter((move) => !this.#hasJustFailed(move)))).map((move) => ({
      ...move,
      startedMs: clock.wallMs(),
      downBrokers: move.from.filter((id) => !this.#active.has(id)),
    }));
    if (intentions.length === 0) return;
    await write(intentions.map((move) => stateRecord("move", partitionName(move), move)));
    const silent = await this.#throttle(this.running, [], this.#brokersOf(intentions));
    const ready = await this.#unchanged(
      intentions.filter((move) => !targetsOf(move).some((id) => silent.includes(id))),
    );
    const refused = await this.#reassignments.start(ready, { keepsReplicationFactor: true, signal });
    const ended = intentions.flatMap((move): Ended[] => {
      const why = ready.includes(move)
        ? refused.get(partitionName(move))?.message
        : "the partition has changed, or the target does not respond";
      if (why !== undefined)
        return [{ move, verdict: { kind: "failed", why }, isRefused: refused.has(partitionName(move)) }];
      logger.info(
        { partition: partitionName(move), from: move.from, to: move.replicas },
        `move started: ${move.reason}`,
      );
      return [];
    });
    await this.#finish(ended);
  }

  /** Ends the moves that are over or have to be given up. Returns whether there were any. */
  async follow(tuning: Tuning): Promise<boolean> {
    const { running } = this;
    const { signal } = this.#parts;
    const states = await this.#reassignments.states(running);
    assert(states.length === running.length, "each move has a state");
    const ended = running
      .map((move, at) => ({ move, verdict: this.#verdictOn(move, states[at]!, tuning) }))
      .filter(({ verdict }) => verdict.kind !== "running");
    const those = (...kinds: Verdict["kind"][]) =>
      ended.flatMap(({ move, verdict }) => (kinds.includes(verdict.kind) ? [move] : []));
    await this.#reassignments.cancel(those("cancelled", "failed"), signal);
    await this.#reassignments.elect(those("done"), signal);
    await this.#finish(ended);
    return ended.length > 0;
  }

  #verdictOn(move: Intention, state: MoveState, { mode }: Tuning): Verdict {
    const nowMs = this.#parts.clock.monotonicMs();
    const progress = this.#progress.get(move) ?? { copiedBytes: 0, copiedAtMs: nowMs, seenAtMs: nowMs };
    this.#progress.set(move, progress);
    if (state.copiedBytes !== progress.copiedBytes) progress.copiedAtMs = nowMs;
    if (state.reassignedTo !== null || state.directories === "copying") progress.seenAtMs = nowMs;
    progress.copiedBytes = state.copiedBytes;
    const isWanted = mode === "full" || (isActing(mode) && isSafetyRule(move.rule));
    return verdictOn(move, state, {
      activeBrokers: this.#active,
      downBrokers: move.downBrokers,
      withdrawal: isWanted ? this.#drainChange(move) : `the balancer's mode is ${mode}`,
      stalledMs: nowMs - progress.copiedAtMs,
      unseenMs: nowMs - progress.seenAtMs,
    });
  }

  #drainChange(move: Move): string | null {
    const { drain } = this.#parts.state;
    const target = addedBy(move).find((id) => drain.get(String(id))?.paths === null);
    if (target !== undefined) return `its target, broker ${target}, is being drained`;
    const isDrained = [...removedBy(move), ...targetsOf(move)].some((id) => drain.has(String(id)));
    return move.rule === "drain" && !isDrained ? "the drain was cancelled" : null;
  }

  async #finish(ended: readonly Ended[]): Promise<void> {
    if (ended.length === 0) return;
    const { clock, logger, onFinished, state, write } = this.#parts;
    const moves = ended.map(({ move }) => move);
    const names = new Set(moves.map(partitionName));
    const others = this.running.filter((move) => !names.has(partitionName(move)));
    await this.#throttle(others, moves, this.#brokersOf(moves));
    const first = (state.history[0]?.number ?? -1) + 1;
    const endedMs = clock.wallMs();
    const records: StateRecord[] = [];
    const finished = ended.map(({ isRefused, move, verdict }, at) => {
      const name = partitionName(move);
      const { downBrokers: _, ...told } = move;
      const one = { ...told, number: first + at, endedMs, failure: "why" in verdict ? verdict.why : null };
      const isOperators = verdict.kind === "overtaken";
      if (
        isOperators ||
        (!isSafetyRule(move.rule) && (isRefused || verdict.kind === "done" || verdict.kind === "vanished"))
      )
        records.push(stateRecord("rest", name, { sinceMs: endedMs, isOperators }));
      records.push(stateRecord("finished", one.number % finishedCountMax, one), stateRecord("move", name, null));
      this.recent.set(name, { move, verdict, atMs: clock.monotonicMs() });
      return one;
    });
    await write(records);
    for (const one of finished) {
      if (one.failure !== null) logger.warn({ partition: partitionName(one) }, `move given up: ${one.failure}`);
      onFinished(one);
    }
  }

  #hasJustFailed(move: Move): boolean {
    const last = this.recent.get(partitionName(move));
    return last?.verdict.kind === "failed" && this.#parts.clock.monotonicMs() - last.atMs < retryMs;
  }

  async #unchanged<One extends Move>(moves: readonly One[]): Promise<One[]> {
    const states = await this.#reassignments.states(moves);
    return moves.filter(({ from }, at) => {
      const state = states[at];
      assert(state !== undefined, "each move has a state");
      const { partition, reassignedTo } = state;
      return reassignedTo === null && partition !== null && isSameList(partition.replicas, from);
    });
  }

  #brokersOf(moves: readonly Move[]): Set<number> {
    const copying = moves.filter((move) => targetsOf(move).length > 0);
    return new Set(
      copying.flatMap(({ from, replicas }) => [...from, ...replicas]).filter((id) => this.#active.has(id)),
    );
  }

  #throttle(
    running: readonly Move[],
    others: readonly { topic: string }[],
    brokerIds: Iterable<number>,
  ): Promise<number[]> {
    const moves = running.map((move) => ({ ...move, bytesInPerSecond: this.#written.get(partitionName(move)) ?? 0 }));
    const topics = others.map(({ topic }) => topic);
    return this.#throttles.apply(
      { moves, bytesPerSecond: this.#bytesPerSecond, brokerIds, topics },
      this.#parts.signal,
    );
  }
}
