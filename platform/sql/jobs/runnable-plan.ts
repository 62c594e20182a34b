// A planned statement that can run: sources, operators and sinks, connected with each other. The planner makes it, and a job runs it.

import type { ConnectedTable, ConnectorHost, Sink, SinkHost, Source } from "../connectors/connector.ts";
import type {
  DividedOperators,
  EventTimes,
  Exchanges,
  LookUpRows,
  ObjectForms,
  OperatorPlaces,
  RowDropReason,
  RowInput,
  RowOperator,
  SplitMark,
  Subtask,
} from "../operators/index.ts";

/** A planned statement, which makes new operators for each run of its job. */
export interface StatementPlan {
  /**
   * Describes the state of the plan's steps. Stored state fits only a plan with the same description. `ofTable` describes the state that reading a table needs.
   */
  stateShape?(ofTable: (table: ConnectedTable) => string): string;
  createJob(host: PlanHost): RunnablePlan;
}

/** What the operators of a plan need from the job that runs them. */
export interface PlanHost {
  /** The wall clock, in milliseconds since 1970. It must not change while the operators work on one row. */
  now(): number;
  /** A random number from 0 up to, but not including, 1. */
  random(): number;
  /**
   * Called when an operator has dropped a row, for example because the row came too late. `operator` is the operator's number in the plan and its name, such as
   * `3: WindowAggregate`. `step` is the name alone.
   */
  onDropped?(operator: string, reason: RowDropReason, step?: string): void;
  readonly eventTimes?: EventTimes | undefined;
  /** Called when a computed value does not fit its type. */
  readonly onChanged?: ((reason: string, sample: string) => void) | undefined;
  /**
   * Makes the function with which a lookup join asks a table for the rows that have certain values in the columns `key`. The rows that it finds consist of the
   * columns `columns`.
   */
  readonly openLookUp: (table: ConnectedTable, key: readonly number[], columns: readonly number[]) => LookUpRows;
  /** The subtask for which the operators are made. Missing: the job has only one. */
  readonly subtask?: PlannedSubtask;
}

/** Given to a plan whose operators are only inspected and never run. */
export const inspectingHost: PlanHost = { now: () => 0, random: () => 0, openLookUp: () => () => {} };

export interface PlannedSubtask extends Subtask {
  /** Whether each subtask reads some splits of the table. If false, the first subtask reads all of them. */
  isReadByAll(table: ConnectedTable): boolean;
  /** Whether all steps with state run in the first subtask, which alone can evict records to disk. */
  readonly isStateOnDisk: boolean;
}

/** What a plan has in addition if its job has several subtasks. */
export interface DividedPlan extends OperatorPlaces {
  readonly exchanges: Exchanges;
  /** The indexes of the sources of which each subtask reads some splits. */
  readonly sharedSources: readonly number[];
  /** Why the plan must not run with several subtasks, as a part of a sentence; null if it may. */
  readonly obstacle: string | null;
}

/** Describes the state of an operator, so that a changed query finds it again in a savepoint. */
export interface StateShape {
  /** What an error message calls the operator, such as `GroupAggregate(groupBy=[city], select=[city, COUNT(*) AS n])`. */
  readonly title: string;
  /** A text that is equal for two operators only if they compute the same from the same tables. */
  readonly whole: string;
  /**
   * Equal for two operators if each could continue with the stored state of the other. The filters and computed columns before the two operators may differ.
   * Null: the operator has no state of its own.
   */
  readonly state: string | null;
}

/** A step of the query, as users see it when they look at the job. */
export interface PlanStep {
  /** The step's name as EXPLAIN shows it, such as `GroupAggregate`. Flink uses the same names. */
  readonly name: string;
  /** What the step does, such as `groupBy=[city]`. */
  readonly details: string;
  /** The steps from which this step gets its rows, as indexes of the list of steps. */
  readonly inputs: readonly number[];
  /** How many subtasks run the step. */
  readonly parallelism: number;
  /** How many rows the step has sent in this run of the job. */
  readonly sent: number;
  /** How many records the step keeps as its state, such as groups or waiting rows. */
  readonly kept: number;
  /** The step's watermark in milliseconds since 1970; −Infinity before the first one. Null: the step has none. */
  readonly watermark: number | null;
}

export interface RunnablePlan {
  /**
   * Returns the steps of the query with their present figures. Each step comes after the steps from which it gets rows. Plans that do not know their steps lack
   * this method.
   */
  steps?(): readonly PlanStep[];
  readonly sources: readonly PlannedSource[];
  readonly sinks: readonly PlannedSink[];
  /** The operators whose state is in the checkpoints. A plan that is restored must have the same ones in the same order. */
  readonly operators: readonly RowOperator[];
  /**
   * Describes the state of each operator, so that a changed query can find the state that it can still use. If this is missing, only a plan with the same
   * operators can continue from the state.
   */
  readonly shapes?: readonly StateShape[];
  /** Missing: the plan was made for a job with one subtask. */
  readonly divided?: DividedPlan;
  /** Begins the query by sending its constant rows, such as those of VALUES. The sinks must be connected before this call. */
  start(): void;
  /** Continues the query. Call this instead of `start`, when all operators have the state of an earlier run. */
  resume(): void;
  /** Whether no further row of a source can change the results, because each way from a source to a sink has a LIMIT that is reached. Default: false. */
  hasAllRows?(): boolean;
  /** Whether the operators may pause, which changes the order in which their outputs meet. Default: false. */
  readonly canPause?: boolean;
  /** How often `onClock` must be called. Default: every second. */
  readonly clockMs?: number;
  /** Call this about every second: state expires, and results that waited for the wall clock are sent. */
  onClock(): void;
  /** How many rows wait for an answer of a table or of an asynchronous function. A checkpoint can only be taken when this is 0. */
  readonly waitingCount: number;
  /**
   * Called again and again while the job waits for answers of tables or asynchronous functions, also during a checkpoint. Finds calls that take too long or
   * must be tried again.
   */
  onWaiting?(): void;
  /** Called when the run has ended. Work that waits for a promise is then given up. */
  close?(): void;
}

/** The operators of a plan that was made for one of several subtasks. */
export function dividedOperators({ divided, operators }: RunnablePlan, forms: ObjectForms): DividedOperators {
  const { exchanges, keyed, stateless } = divided!;
  return { subtask: exchanges.subtask, operators, keyed, stateless, forms };
}

export interface PlannedSource {
  readonly table: ConnectedTable;
  /** The columns that the query reads, as indexes of the table's columns, in the order that they must have in each row. */
  readonly columns: readonly number[];
  /**
   * Opens a split of the source, such as a Kafka partition, and returns the input that takes the split's rows. Each split has a watermark of its own, which the
   * table's WATERMARK clause computes from the rows of this split. The query uses the lowest watermark of all splits that are not idle.
   * The split begins with the watermark in `mark`, and writes each later one there.
   */
  openSplit(mark?: SplitMark): RowInput;
  /** Whether results of the query wait for the source's watermark. Default: false. */
  readonly isAwaited?: boolean;
  /** Whether that watermark closes windows. Default: false. */
  readonly isWindowed?: boolean;
  /** Says that no more splits, such as the partitions of a topic, will be opened. The source ends when its last open split does. */
  end(): void;
  /** Marks the source as idle if this subtask has no split of it, so that the watermark does not wait for this subtask. */
  rest?(): void;
  /** Raises the watermark of a table whose splits are all idle. They stay idle. */
  advanceTo?(watermark: number): void;
  /** Opens the source. If this method is missing, the table's connector opens the source. */
  open?(host: ConnectorHost): Source;
}

export interface PlannedSink {
  /** The table that gets the results. Null: they go to the client, as for a SELECT. */
  readonly table: ConnectedTable | null;
  connect(output: RowInput): void;
  /** Opens the sink. If this method is missing, the table's connector opens the sink. */
  open?(host: SinkHost): Sink;
}
