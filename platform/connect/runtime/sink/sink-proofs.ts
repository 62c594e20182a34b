// Proves up to when a sink task has written its partitions to the other system.
import type { Consumer } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { InputProgress, keepMarking } from "@blumfeld/core/freshness";
import type { SinkTask } from "../../api/connector.ts";
import type { TopicPartition } from "../../api/partition.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { TaskCounts } from "../base/task-counts.ts";
import type { SinkOffsets } from "./sink-offsets.ts";

export interface SinkProofParts {
  readonly consumer: Pick<Consumer, "inputEnds" | "positions">;
  readonly control: Pick<TaskControl, "clock" | "timers" | "secrets">;
  readonly counts: TaskCounts;
  readonly commitIntervalMs: number;
}

type Offsets = ReadonlyMap<TopicPartition, number>;

/** A busy task ends a batch far more often than its proofs are needed. */
const spacingMsMin = 250;

export class SinkProofs {
  readonly #parts: SinkProofParts;
  readonly #offsets: SinkOffsets;
  readonly #input: InputProgress;
  readonly #stop = new AbortController();
  #isBuffering = true;
  #hasWriteInterval = false;
  #nextLookMs = 0;

  constructor(parts: SinkProofParts, offsets: SinkOffsets) {
    this.#parts = parts;
    this.#offsets = offsets;
    this.#input = new InputProgress(parts.counts.evidence);
  }

  start(task: SinkTask): void {
    const { commitIntervalMs, consumer, control, counts } = this.#parts;
    const { signal } = this.#stop;
    this.#isBuffering = task.preCommit !== undefined || task.flush !== undefined;
    this.#hasWriteInterval = task.writeIntervalMs !== undefined;
    counts.evidence.intervalMs = this.#isBuffering ? commitIntervalMs + (task.writeIntervalMs ?? 0) : 0;
    void keepMarking(
      { clock: control.clock, timers: control.timers, signal },
      async () => this.#input.onMark(await consumer.inputEnds({ signal }), consumer.positions()),
      (error) => this.#input.onError(control.secrets.hide(errorMessage(error))),
    );
  }

  /** Call this whenever `put` has accepted all records that the consumer has handed out. */
  onSettled(): void {
    const { consumer, control, counts } = this.#parts;
    counts.evidence.onTotals(counts.read, counts.errors.recordsSkipped);
    const nowMs = control.clock.monotonicMs();
    if (!this.#input.hasPending || nowMs < this.#nextLookMs) return;
    this.#nextLookMs = nowMs + spacingMsMin;
    const positions = consumer.positions();
    const mark = this.#input.passed(this.#isBuffering ? this.#offsets.written(positions) : positions);
    if (mark !== null) counts.evidence.prove(mark);
  }

  /** A sink that chooses to keep records, as until a file is full, is behind and not stuck. */
  onFlushed(accepted: Offsets, written: Offsets): void {
    const keepsRecords = [...accepted].some(([partition, offset]) => written.get(partition) !== offset);
    if (keepsRecords && !this.#hasWriteInterval) this.#parts.counts.evidence.onProgress();
  }

  stop(): void {
    this.#stop.abort();
  }
}
