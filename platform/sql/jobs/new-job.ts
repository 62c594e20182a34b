// What a job is started with.

import type { Clock, Disk, Logger, Random, Timers } from "@blumfeld/core/base";
import type { RegistryConnection } from "@blumfeld/registry/client";
import type { ConnectedTable, Sink } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import type { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import type { ObjectForms } from "../operators/index.ts";
import type { JobGuard } from "./job-guard.ts";
import type { JobHome } from "./job-home.ts";
import type { JobMirror } from "./job-mirror.ts";
import type { JobSettings } from "./job-settings.ts";
import type { JobState } from "./job-status.ts";
import type { JobStore } from "./job-store.ts";
import type { StatementPlan } from "./runnable-plan.ts";
import type { Turn } from "./savepoint.ts";
import type { SubtaskThreads } from "./subtask-messages.ts";

export interface JobsOptions {
  /** `Jobs` sets this for its jobs. */
  readonly hasEnded?: (jobId: string) => boolean;
  /** For jobs without a guard. */
  readonly gateway?: JobGuard["gateway"];
  readonly connectors: Connectors;
  /** Makes the connectors of a job that asks the registry as its user. Only jobs with a guard need it. */
  readonly connectorsWith?: (registry: RegistryConnection | undefined) => Connectors;
  /** How values that JavaScript has as objects, such as a MAP, are stored in the state. */
  readonly forms: ObjectForms;
  /** The folder in which the jobs' state is stored. Null: the state is only in memory, so a job starts over after the end of the process. */
  readonly directory: string | null;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** The cluster and the registry that this process belongs to. Stored jobs follow them to new addresses. */
  readonly home?: JobHome;
  readonly mirror?: JobMirror | undefined;
  /** Starts the threads of jobs that have several subtasks. Only such jobs need it. */
  readonly threads?: SubtaskThreads;
  /** Outputs a line of the connector `print`. */
  readonly print: (line: string) => void;
  /** Called when a job has failed with this message, and will be started again after `delayMs`. For programs that show no log. */
  readonly onRestart?: (message: string, delayMs: number) => void;
  /** Called with the reason when a job cannot make progress, for example because a server does not answer. */
  readonly onWarning?: (message: string) => void;
}

/** A standing job does not end when it has finished, has failed or is paused. It is idle then, and stays stored. */
export interface Standing {
  /** Set if the job is idle from its start. */
  readonly idleState: JobState | undefined;
  onIdle(id: string): void;
  /** Is called before each run. Rejects if the job must not write this table. */
  checkTable(table: ConnectedTable, login: ClusterLogin | undefined): Promise<void>;
}

export interface NewJob {
  readonly standing?: Standing | undefined;
  /** The options of those of the job's tables that name stored secrets. */
  readonly secretOptions?: readonly ReadonlyMap<string, string>[];
  readonly name: string;
  /** The name from which the job's transactional ids are made, if `name` hides a secret of it. */
  readonly writerName?: string;
  /** Missing: the job has no owner, and may use everything that the process may. */
  readonly guard?: JobGuard | undefined;
  /** The text of the SQL statement, which the job's status shows. */
  readonly statement: string;
  readonly plan: StatementPlan;
  readonly settings: JobSettings;
  readonly timeZone: string;
  /** The sink that gets the rows of a SELECT. Null: all results go into tables. */
  readonly results: Sink | null;
  /**
   * The SQL script that makes this job. It is stored with the job's state, so that the next process can plan the job again and go on. Null: the job ends with
   * the process.
   */
  readonly script?: string | null;
  /** Called when the job's script and initial state are stored. The job runs only after it has resolved. */
  readonly onStored?: () => Promise<void>;
  /** How many subtasks the job has, and the data from which their threads plan it again. Missing: it has one. */
  readonly subtasks?: { readonly count: number; readonly program: unknown } | undefined;
}

/** The state with which a job begins. */
export interface JobBeginning {
  readonly store: JobStore;
  /** Copies the savepoint from which the job begins. Null: there is nothing to copy. */
  readonly copy: ((turn: Turn) => Promise<void>) | null;
  /** Whether the state comes from an earlier process, whose job is continued. */
  readonly isContinued: boolean;
  /** Whether the state is kept if the job fails, so that the program can start the job again when the fault is fixed. */
  readonly outlivesFailure: boolean;
}
