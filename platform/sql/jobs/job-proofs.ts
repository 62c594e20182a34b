// Proves up to when a job's results are complete. A checkpoint proves the marks that all its sources had passed.
import { type Clock, groupBy, sum } from "@blumfeld/core/base";
import {
  Evidence,
  jointTimeMs,
  type Mark,
  type Obstacle,
  PendingMarks,
  type TaskEvidence,
} from "@blumfeld/core/freshness";
import { HeldWatermark } from "./held-watermark.ts";
import type { ReasonCount } from "./reason-counts.ts";
import type { InputFigures } from "./source-feed.ts";
import type { SubtaskFigures } from "./subtask-figures.ts";

type Figures = Pick<SubtaskFigures, "awaitedSplits" | "inputs" | "steps">;

const uncoveredReason =
  "It does not read some partitions of its topics. Check 'scan.topic-partition-discovery.interval'.";

export class JobProofs {
  /** What is known to be in the way of a running job. */
  obstacle: Obstacle | null = null;
  /** The topics that its sources read now, including those that a pattern matches. */
  topics: readonly string[] = [];
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #dropped: () => readonly ReasonCount[];
  readonly #evidence: Evidence;
  /** The marks of checkpoints, each with the files that readers could not see after it. */
  readonly #pending = new PendingMarks<Mark & { readonly hiddenFiles: readonly string[] }>();
  /** Each source and step counts its drops by itself. In a sum, a filter or a healthy table would hide them. */
  readonly #drops = new Map<string, Evidence>();
  #moveCounts: readonly number[] = [];

  constructor(clock: Pick<Clock, "wallMs">, dropped: () => readonly ReasonCount[]) {
    this.#clock = clock;
    this.#dropped = dropped;
    this.#evidence = new Evidence(clock);
  }

  report(): TaskEvidence {
    const counts = [...this.#drops.values()].map((drops) => drops.report().droppedInRow);
    const droppedInBulk = sum([...this.#drops.values()], (drops) => drops.droppedInBulk);
    return { ...this.#evidence.report(), droppedInRow: Math.max(0, ...counts), droppedInBulk };
  }

  /** Call this regularly. `delayMs`: how long checkpoints and sinks may keep a result from its readers. */
  onFigures(figures: Figures, delayMs: number): void {
    const { inputs } = figures;
    const evidence = this.#evidence;
    evidence.intervalMs = delayMs + Math.max(0, ...inputs.map(({ intervalMs }) => intervalMs));
    const topics = new Set(inputs.flatMap((input) => input.topics));
    if (topics.size > 0) this.topics = [...topics];
    this.obstacle = obstacleOf(figures);
    const before = this.#moveCounts;
    this.#moveCounts = inputs.map(({ moveCount, rows }) => moveCount ?? rows);
    const times = inputs.map((input) => this.#markOf(input)?.timeMs ?? Number.NEGATIVE_INFINITY);
    if (times.every(Number.isFinite) && this.#jointTimeMs(inputs) === null) {
      evidence.waitReason = uncoveredReason;
      return;
    }
    const slowest = times.indexOf(Math.min(...times));
    const input = inputs[slowest];
    if (input === undefined) return;
    if (this.#moveCounts[slowest]! > (before[slowest] ?? 0)) evidence.onProgress();
    const provenMs = evidence.report().proofs.at(-1)?.timeMs ?? Number.NEGATIVE_INFINITY;
    evidence.waitReason =
      times[slowest]! > provenMs
        ? "It waits for a checkpoint to make its results visible."
        : (input.waitReason ?? `It has not read the table ${input.table} to its present end.`);
  }

  /** Call this when the sinks have committed a checkpoint, while all subtasks are still paused. */
  onCheckpoint(figures: Figures, hiddenFiles: readonly string[]): void {
    this.countDrops(figures);
    const timeMs = this.#jointTimeMs(figures.inputs);
    if (timeMs !== null) this.#pending.add({ timeMs, hiddenFiles });
    const hidden = new Set(hiddenFiles);
    const mark = this.#pending.take((pending) => !pending.hiddenFiles.some((file) => hidden.has(file)));
    if (mark !== null) this.#evidence.prove(mark);
  }

  /** Whether each source has read what its system had at some moment of this run, as far as it can tell. */
  hasCaughtUp({ inputs, sources }: Pick<SubtaskFigures, "inputs" | "sources">): boolean {
    const proving = inputs.filter(({ canProve }) => canProve);
    if (this.#jointTimeMs(proving) === null) return false;
    return proving.length === inputs.length || [...sources.values()].every(({ pendingRecords }) => !pendingRecords);
  }

  #markOf({ hasEnded, mark }: InputFigures): Mark | null {
    return hasEnded ? { timeMs: this.#clock.wallMs() } : mark;
  }

  #jointTimeMs(inputs: readonly InputFigures[]): number | null {
    let earliestMs = this.#clock.wallMs();
    for (const shares of groupBy(inputs, ({ name }) => name).values()) {
      const marks = shares.flatMap((share) => this.#markOf(share) ?? []);
      const timeMs = marks.length === shares.length ? jointTimeMs(marks) : null;
      if (timeMs === null) return null;
      earliestMs = Math.min(earliestMs, timeMs);
    }
    return earliestMs;
  }

  countDrops({ inputs, steps }: Figures): void {
    for (const [name, shares] of groupBy(inputs, (input) => input.name)) {
      const droppedCount = sum(shares, (share) => share.droppedCount);
      this.#dropsOf(name).onTotals(droppedCount + sum(shares, ({ rows }) => rows), droppedCount);
    }
    const dropped = this.#dropped();
    for (const [name, alike] of groupBy(steps, (step) => step.name)) {
      const received = sum(alike, (step) => sum(step.inputs, (place) => steps[place]!.sent));
      const droppedCount = sum(dropped, ({ count, step }) => (step === name ? count : 0));
      this.#dropsOf(name).onTotals(received, droppedCount);
    }
  }

  #dropsOf(name: string): Evidence {
    if (!this.#drops.has(name)) this.#drops.set(name, new Evidence(this.#clock));
    return this.#drops.get(name)!;
  }
}

function obstacleOf({ awaitedSplits, inputs }: Figures): Obstacle | null {
  const open = inputs.filter(({ hasEnded }) => !hasEnded);
  const failing = open.find(({ isFailing }) => isFailing);
  if (failing !== undefined)
    return {
      state: "stalled",
      reason: `It cannot read the table ${failing.table}, and keeps trying. Its log says why.`,
    };
  const held = new HeldWatermark().warningFor(awaitedSplits);
  if (held !== null) return { state: "behind", reason: held };
  const silent = open.find(({ canProve }) => !canProve);
  if (silent === undefined) return null;
  return { state: "unknown", reason: `The connector of the table ${silent.table} does not say how far it has read.` };
}
