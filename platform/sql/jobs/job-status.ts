// The status of a job: its state, its progress, its last error, and the rows that it has dropped.

import type { ShownNotice } from "@blumfeld/service/notices";
import type { FailedRecord } from "../connectors/kafka/failed-record.ts";
import type { JobProgress } from "./job-run.ts";
import type { ReasonCount } from "./reason-counts.ts";
import type { PlanStep } from "./runnable-plan.ts";
import type { SourceProgress } from "./source-feed.ts";

/** The states of a job, with Flink's names. */
export type JobState = "RUNNING" | "RESTARTING" | "FINISHED" | "CANCELED" | "FAILED" | "SUSPENDED";

export type DroppedRows = ReasonCount;

export interface JobStatus {
  readonly id: string;
  readonly name: string;
  readonly statement: string;
  readonly state: JobState;
  readonly startedMs: number;
  /** When the job has ended; null while it runs. */
  readonly endedMs: number | null;
  /** The message of the last failure, even if the job runs again; null if there was none. */
  readonly error: string | null;
  /** The Kafka record that `error` is about. Null or missing: there is none, or it has been skipped. */
  readonly failedRecord?: FailedRecord | null;
  readonly restarts: number;
  /** How many subtasks the job has. */
  readonly parallelism: number;
  readonly sources: readonly SourceProgress[];
  readonly steps: readonly PlanStep[];
  readonly written: readonly number[];
  readonly watermark: number;
  readonly checkpoint: JobProgress;
  readonly stateBytes: number;
  readonly dropped: readonly DroppedRows[];
  /** The values that did not fit their columns and were read as other ones, such as null. Their rows were kept. */
  readonly changedValues: readonly ReasonCount[];
  /** What is missing, repeated or doubtful in the job's input or results. */
  readonly notices: readonly ShownNotice[];
  /** The folder with the last checkpoint of a job that has ended, from which a new job can begin; null if it was not kept. */
  readonly keptCheckpoint: string | null;
}
