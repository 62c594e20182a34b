// What the subtasks of a job tell each other, and the port through which they do it. Messages are copied between threads, so they have only plain data.

import type { PositionGap } from "@blumfeld/client";
import { type FailureClass, failureClassOf, withFailureClass } from "@blumfeld/core/base";
import type { NoticeInit } from "@blumfeld/service/notices";
import type { OffsetMark, TableStop } from "../connectors/connector.ts";
import type { LoginData } from "../connectors/kafka/cluster-login.ts";
import type { RecordSkips } from "../connectors/kafka/failed-record.ts";
import { type Place, SqlError, type Stage } from "../errors.ts";
import { type ExchangeMessage, RowError, type StateShare, type Subtask } from "../operators/index.ts";
import { isRefusal } from "./job-guard.ts";
import type { JobCounts } from "./job-host.ts";
import type { SubtaskFigures } from "./subtask-figures.ts";
import type { Drained, SubtaskSettings } from "./subtask-run.ts";

/** Connects one subtask with all others of its run. Messages from one subtask to another arrive in their order. */
export interface SubtaskLink {
  send(to: number, message: SubtaskMessage): void;
  onMessage(listener: (from: number, message: SubtaskMessage) => void): void;
}

/** Starts the threads in which subtasks run. */
export interface SubtaskThreads {
  /** How many subtasks a job may have: as many as the machine has cores. */
  readonly countMax: number;
  /** Starts all subtasks but the first, and returns the link of the first. `onFailure` is called if a thread ends by itself. */
  start(count: number, onFailure: (error: Error) => void): SubtaskLink & { end(): Promise<void> };
}

/** What is the same for each run of a job. */
export interface SubtaskJob extends SubtaskSettings {
  readonly id: string;
  readonly name: string;
  readonly timeZone: string;
  /** The data from which a thread plans the job's statement again. */
  readonly program: unknown;
  /** The login of the job's user when the run begins. The message `login` renews it. */
  readonly login?: LoginData | undefined;
  /** The values of the stored secrets that the job's tables name. */
  readonly storedSecrets?: ReadonlyMap<string, string>;
  /** How far a watermark may be ahead of the clock. */
  readonly aheadMsMax?: number;
  readonly hasOldDefaults?: boolean | undefined;
  readonly advancesIdleWindows?: boolean | undefined;
  readonly offsetMark?: OffsetMark | undefined;
  readonly skips?: Pick<RecordSkips, "records">;
}

/** Where a run begins. Sources and operators are identified by their places in the plan. */
export interface RunBeginning {
  readonly positions: ReadonlyMap<string, number>;
  /** What each source that all subtasks read has saved. */
  readonly saved: ReadonlyMap<number, Uint8Array>;
  /** The numbers under which the positions of the sources, and the states of the operators, are stored. */
  readonly sourceNumbers: readonly number[];
  readonly operatorNumbers: readonly number[];
  /** The folder in which the subtasks make theirs for evicted records. Missing: all records stay in memory. */
  readonly scratchDirectory?: string | undefined;
}

export interface BeginMessage extends RunBeginning {
  readonly kind: "begin";
  readonly subtask: Subtask;
  readonly job: SubtaskJob;
  readonly share: StateShare;
}

export interface SubtaskSnapshot {
  /** The positions that the subtask has changed in this run. */
  readonly positions: readonly (readonly [split: string, position: number])[];
}

/**
 * The requests of the first subtask to the others. A checkpoint is `pause`, `drain` several times, `snapshot`,
 * `changes` until none are left, `stored`, and then the message `resume`.
 */
export type SubtaskRequest =
  | { readonly name: "drain"; readonly watermarks: readonly number[] }
  | { readonly name: "pause" | "snapshot" | "changes" | "stored" | "close" };

export interface SubtaskAnswers {
  readonly pause: null;
  readonly drain: Drained;
  readonly snapshot: SubtaskSnapshot;
  /** The next blocks of what the subtask's operators have changed since the last checkpoint. Empty: there are no more. */
  readonly changes: readonly Uint8Array[];
  readonly stored: null;
  readonly close: null;
}

export type SubtaskMessage =
  | ExchangeMessage
  | BeginMessage
  | { readonly kind: "request"; readonly id: number; readonly request: SubtaskRequest }
  | { readonly kind: "resume" | "endSources" }
  | { readonly kind: "answer"; readonly id: number; readonly answer: SubtaskAnswers[keyof SubtaskAnswers] }
  | ({ readonly kind: "report"; readonly figures: SubtaskFigures } & JobCounts)
  | { readonly kind: "login"; readonly login: LoginData }
  | { readonly kind: "allIsRead" }
  /** The first subtask stores the notice, and then sends `noticed`. */
  | { readonly kind: "notice"; readonly id: number; readonly news: InputNews }
  | { readonly kind: "noticed"; readonly id: number }
  | { readonly kind: "warning"; readonly text: string; readonly cause: SentError | null }
  | { readonly kind: "failure"; readonly error: SentError };

/** An error as plain data. Copying an Error into another thread would lose its stage, which decides whether the job is restarted. */
export interface SentError {
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  readonly failureClass: FailureClass;
  /** What a broker or the registry has answered. */
  readonly answer?: { readonly code: unknown; readonly status: unknown };
  readonly sql: { readonly stage: Stage; readonly at: Place | null } | null;
}

export function sentError(thrown: unknown): SentError {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const { message, name, stack } = error;
  const { code, status } = error as { code?: unknown; status?: unknown };
  const answer = isRefusal(error) ? { answer: { code, status } } : {};
  return {
    name,
    message,
    stack,
    failureClass: failureClassOf(error),
    ...answer,
    sql: error instanceof SqlError ? { stage: error.stage, at: error.at } : null,
  };
}

export function receivedError({ answer, failureClass, message, name, sql, stack }: SentError): Error {
  const ofRow = name === "RowError" ? new RowError(message) : null;
  const error = sql === null ? (ofRow ?? new Error(message)) : new SqlError(sql.stage, message, sql.at);
  return Object.assign(withFailureClass(error, failureClass), { name, stack }, answer);
}

/** What a subtask has met in its input that needs a notice. */
export type InputNews = { readonly gap: PositionGap } | { readonly stop: TableStop } | { readonly notice: NoticeInit };
