// Proves up to when a thread has committed the results of its partitions.
import type { CommittedOffset, Consumer } from "@blumfeld/client";
import { type Clock, groupBy, sum } from "@blumfeld/core/base";
import { Evidence, type InputEnds, InputProgress } from "@blumfeld/core/freshness";
import type { DroppedReason } from "../../task/dropped-records.ts";
import type { Task } from "../../task/task.ts";
import type { InputVersionOf, ThreadEvidence } from "../evidence.ts";
import { inputTopics } from "../group-topology.ts";
import { placeOf } from "../restore.ts";
import type { RunningTask } from "../running-task.ts";
import type { TaskParts } from "../task-parts.ts";
import type { ApplicationThread } from "./application-thread.ts";

export interface ProvingTask extends Pick<RunningTask, "committedOffsets" | "inputs" | "part"> {
  readonly task: Pick<Task, "droppedRecords" | "processedCount" | "surplusDropCount">;
}

export interface ProofParts {
  readonly consumer: Pick<Consumer, "inputEnds" | "positions">;
  readonly parts: Pick<TaskParts, "list" | "update">;
  readonly running: { readonly tasks: readonly ProvingTask[]; readonly closedCount: number };
  readonly commits: { readonly intervalMs: number };
}

/** Such records are dropped before a task counts them as processed. */
const unprocessedReasons: readonly DroppedReason[] = ["unreadable", "negativeTime", "future"];
/** The other reasons, such as a tombstone in a stream, are part of what an operator means. */
const faultReasons: readonly DroppedReason[] = [
  ...unprocessedReasons,
  "late",
  "failed",
  "nullKey",
  "nullKeyToRepartition",
];

const processedBy = (tasks: readonly ProvingTask[]): number => sum(tasks, ({ task }) => task.processedCount);

export class ThreadProofs {
  readonly #parts: ProofParts;
  readonly #thread: Pick<ApplicationThread, "isIdle" | "state">;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #evidence: Evidence;
  readonly #input: InputProgress;
  /** Each subtopology counts its drops by itself, since the one before it has kept the same records. */
  readonly #drops = new Map<string, Evidence>();
  #closedCount = 0;
  /** The last ends, with the version of the topics and the assignment from just before their lookup. */
  #last: { readonly key: string; readonly ends: InputEnds } | null = null;

  constructor(parts: ProofParts, thread: Pick<ApplicationThread, "isIdle" | "state">, clock: Pick<Clock, "wallMs">) {
    this.#parts = parts;
    this.#thread = thread;
    this.#clock = clock;
    this.#evidence = new Evidence(clock);
    this.#input = new InputProgress(this.#evidence);
  }

  report(): ThreadEvidence {
    // The interval follows from the guarantee, which the thread may not have chosen yet when the proofs begin.
    this.#evidence.intervalMs = this.#parts.commits.intervalMs;
    this.onTasks();
    this.#countDrops();
    const { tasks } = this.#parts.running;
    return {
      ...this.#evidence.report(),
      droppedInRow: Math.max(0, ...tasks.map(({ part }) => this.#drops.get(part.id)?.report().droppedInRow ?? 0)),
      droppedInBulk: sum([...this.#drops.values()], (drops) => drops.droppedInBulk),
      partitionCount: this.#thread.state === "running" ? sum(tasks, ({ inputs }) => inputs.length) : null,
      processedCount: processedBy(tasks.filter(({ part }) => part.sources.size > 0)),
    };
  }

  /** Returns whether a mark waits for a commit. */
  async takeMark(signal: AbortSignal, versionOf?: InputVersionOf): Promise<boolean> {
    if (this.#thread.state !== "running") {
      const { isIdle } = this.#thread;
      this.#evidence.waitReason = isIdle ? "It waits for its group or its topics." : "It is restoring its tasks.";
      if (!isIdle) this.#evidence.onProgress();
      return false;
    }
    this.#input.onMark(await this.#ends(signal, versionOf), this.#committed());
    this.#countDrops();
    this.onCommitted();
    return this.#input.hasPending;
  }

  onError(error: unknown): void {
    this.#input.onError(error);
  }

  onCommitted(): void {
    this.onTasks();
    const mark = this.#input.hasPending ? this.#input.passed(this.#committed()) : null;
    if (mark !== null) this.#evidence.prove(mark);
  }

  /**
   * Call this when tasks may have been closed. The last proof is withdrawn, so that nobody takes it for one about
   * the partitions that the thread gets next.
   */
  onTasks(): void {
    const { closedCount } = this.#parts.running;
    if (closedCount === this.#closedCount) return;
    this.#closedCount = closedCount;
    const all = this.#evidence.report().proofs.at(-1)?.partitions?.all;
    if (all !== undefined) this.#evidence.prove({ timeMs: this.#clock.wallMs(), partitions: { own: 0, all } });
  }

  async #ends(signal: AbortSignal, versionOf: InputVersionOf | undefined): Promise<InputEnds> {
    const { consumer, parts, running } = this.#parts;
    // The time comes first, because a pattern may match a further topic right after the lookup.
    const timeMs = this.#clock.wallMs();
    await parts.update(signal);
    const topics = parts.list.flatMap(inputTopics);
    const shared = this.#input.hasPending ? null : await versionOf?.(topics);
    const key = `${shared?.version} ${running.tasks.flatMap(({ inputs }) => inputs.map(placeOf))}`;
    if (shared && key === this.#last?.key) return { ...this.#last.ends, timeMs: Math.min(timeMs, shared.timeMs) };
    const ends = await consumer.inputEnds({ topics, signal });
    // Partitions that a broker with older metadata has left out would otherwise stay hidden until the next record.
    this.#last = shared && shared.partitionCount === ends.partitions?.all ? { key, ends } : null;
    return { ...ends, timeMs };
  }

  /** After a truncation of the log, the consumer reads again below the committed offset. */
  #committed(): CommittedOffset[] {
    const { consumer, running } = this.#parts;
    const positions = new Map(consumer.positions().map((position) => [placeOf(position), position.offset]));
    return running.tasks
      .flatMap((task) => task.committedOffsets)
      .map((place) => ({ ...place, offset: Math.min(place.offset, positions.get(placeOf(place)) ?? 0) }));
  }

  #countDrops(): void {
    for (const [id, tasks] of groupBy(this.#parts.running.tasks, ({ part }) => part.id)) {
      const dropped = tasks.flatMap(({ task }) => task.droppedRecords());
      const countOf = (reasons: readonly DroppedReason[]): number =>
        sum(dropped, ({ count, reason }) => (reasons.includes(reason) ? count : 0));
      const lostCount = countOf(faultReasons) - sum(tasks, ({ task }) => task.surplusDropCount);
      if (!this.#drops.has(id)) this.#drops.set(id, new Evidence(this.#clock));
      this.#drops.get(id)!.onTotals(processedBy(tasks) + countOf(unprocessedReasons), lostCount);
    }
  }
}
