// GET api/connectors, GET api/connector: the connectors of Kafka Connect.
import type { Part, Permission } from "./common.ts";
import type { DataNotice } from "./notices.ts";
import type { Fault, Lag } from "./pipeline.ts";

/** A row of the list of connectors; its key is `name`. */
export interface ConnectorRow {
  readonly name: string;
  readonly type: "source" | "sink";
  readonly class: string;
  readonly state: ConnectorState;
  readonly tasks: number;
  readonly failedTasks: number;
  /** The topics that it reads or writes: those that its settings name or match, and those that its worker has seen it write. */
  readonly topics: readonly string[];
  /** The first line of the error that has stopped the connector or one of its tasks; null if none has failed. */
  readonly error: string | null;
  /** Its notices in short; null if it has none. */
  readonly notice: Fault | null;
  /** How many records a sink connector still has to read. */
  readonly behind: number | null;
  /** Records a second. For a source: all that are written to its topics. */
  readonly rate: number | null;
}

export type ConnectorState = "RUNNING" | "PAUSED" | "STOPPED" | "FAILED" | "UNASSIGNED" | "RESTARTING";

/** The answer of `GET api/connector?name=`: one connector with its tasks, configuration and offsets. */
export interface ConnectorPage {
  readonly row: ConnectorRow;
  /** Those of `row.topics` that exist and that the user may see, with the records that are written to them each second. */
  readonly topics: readonly { readonly name: string; readonly rate: number | null }[];
  readonly lag: Lag | null;
  readonly notices: readonly DataNotice[];
  /** The principal with whose rights the connector runs. Null if the worker names none. */
  readonly owner: string | null;
  readonly tasks: readonly {
    readonly id: number;
    readonly state: ConnectorState;
    readonly worker: string;
    /** The whole error of the task, as the worker reports it; null: none. */
    readonly trace: string | null;
  }[];
  readonly trace: string | null;
  readonly config: Readonly<Record<string, string>>;
  readonly offsets: Part<readonly { readonly partition: string; readonly offset: string }[]>;
  /** The consumer group with which a sink connector reads its topics. */
  readonly group: string | null;
  readonly deadLetters: Part<{ readonly topic: string; readonly count: number }>;
  readonly log: Part<readonly { readonly atMs: number; readonly level: string; readonly text: string }[]>;
  readonly canChange: Permission;
}
