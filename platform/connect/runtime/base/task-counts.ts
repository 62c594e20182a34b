// The figures that a task counts for its metrics.

import type { Clock } from "@blumfeld/core/base";
import { Evidence } from "@blumfeld/core/freshness";
import type { DropNotice } from "@blumfeld/service/notices";
import type { TaskMeasure } from "../../api/connector.ts";
import type { TableResyncs } from "../../api/resync.ts";

/** What a task counts about its errors, under the names of Kafka Connect's task-error-metrics. */
export interface ErrorCounts {
  recordFailures: number;
  recordErrors: number;
  recordsSkipped: number;
  retries: number;
  errorsLogged: number;
  deadLetterRequests: number;
  deadLetterFailures: number;
  lastErrorMs: number;
}

const noErrors = (): ErrorCounts => ({
  recordFailures: 0,
  recordErrors: 0,
  recordsSkipped: 0,
  retries: 0,
  errorsLogged: 0,
  deadLetterRequests: 0,
  deadLetterFailures: 0,
  lastErrorMs: 0,
});

export class TaskCounts {
  /** For a source task, how many records came from the other system. For a sink task, how many came from Kafka. */
  read = 0;
  /** The number of records that a source task has written to Kafka, or that a sink task has handed to its connector. */
  written = 0;
  /**
   * The number of records in progress. For a source: sent to Kafka and not acknowledged. For a sink: passed to the task, but their offsets are not committed.
   */
  active = 0;
  activeOf: () => number = () => this.active;
  /** Returns the metrics that the connector itself reports for this task. */
  measuresOf: () => readonly TaskMeasure[] = () => [];
  /** The source task's readings of single tables. Null if it has no such thing. */
  resyncs: TableResyncs | null = null;
  partitions = 0;
  offsetCommits = 0;
  offsetCommitFailures = 0;
  offsetCommitMs = 0;
  readonly errors: ErrorCounts = noErrors();
  #batches = 0;
  #batchMs = 0;
  #batchMsMax = 0;
  #batchSizeMax = 0;
  readonly evidence: Evidence;
  /** Null if a dead letter queue keeps the records that the task skips. */
  dropNotice: DropNotice | null = null;
  /** True for a source that cannot say how far it has read. */
  isEndHidden = (): boolean => false;

  /** False if it says nothing about the task's health that it has no recent proof. */
  get canProve(): boolean {
    return !this.isEndHidden() || this.evidence.isRecent;
  }

  constructor(clock: Clock) {
    this.evidence = new Evidence(clock);
  }

  /** Call this after each `poll` of a source that had records, and after each `put` of a sink. */
  onBatch(recordCount: number, tookMs: number): void {
    this.read += recordCount;
    this.#batches++;
    this.#batchMs += tookMs;
    this.#batchMsMax = Math.max(this.#batchMsMax, tookMs);
    this.#batchSizeMax = Math.max(this.#batchSizeMax, recordCount);
  }

  onOffsetCommit(isStored: boolean, tookMs: number): void {
    if (isStored) this.offsetCommits++;
    else this.offsetCommitFailures++;
    this.offsetCommitMs += tookMs;
  }

  /** How many records the task's batches had and how long they took: averages since the task has started, and the largest values. */
  get batches(): {
    readonly sizeAvg: number;
    readonly sizeMax: number;
    readonly msAvg: number;
    readonly msMax: number;
  } {
    const count = Math.max(1, this.#batches);
    return {
      sizeAvg: this.read / count,
      sizeMax: this.#batchSizeMax,
      msAvg: this.#batchMs / count,
      msMax: this.#batchMsMax,
    };
  }
}
