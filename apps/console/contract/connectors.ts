// GET api/connectors, GET api/connector, GET api/plugins, POST api/connector-form, POST api/connector-try: the connectors of Kafka Connect, and what a form for
// a new one needs.
import type { Part, Permission } from "./common.ts";

/** A row of the list of connectors; its key is `name`. */
export interface ConnectorRow {
  readonly name: string;
  readonly type: "source" | "sink";
  readonly class: string;
  readonly state: ConnectorState;
  readonly tasks: number;
  readonly failedTasks: number;
  readonly topics: readonly string[];
  /** The first line of the error that has stopped the connector or one of its tasks; null if none has failed. */
  readonly error: string | null;
  /** How many records a sink connector still has to read. */
  readonly behind: number | null;
}

export type ConnectorState = "RUNNING" | "PAUSED" | "STOPPED" | "FAILED" | "UNASSIGNED" | "RESTARTING";

/** The answer of `GET api/connector?name=`: one connector with its tasks, configuration and offsets. */
export interface ConnectorPage {
  readonly row: ConnectorRow;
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

export interface PluginRow {
  readonly class: string;
  readonly type: "source" | "sink";
  readonly version: string | null;
}

/**
 * The body of `POST api/connector-form`, which checks a configuration and returns the fields of its form. Nothing is created. The first request needs only
 * `connector.class`.
 */
export interface ConnectorDraft {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
}

export interface ConnectorForm {
  readonly groups: readonly { readonly name: string; readonly fields: readonly ConnectorField[] }[];
  readonly errorCount: number;
}

export interface ConnectorField {
  readonly name: string;
  readonly label: string;
  readonly type: string;
  readonly documentation: string;
  readonly isRequired: boolean;
  readonly isAdvanced: boolean;
  readonly isVisible: boolean;
  readonly initial: string | null;
  readonly value: string | null;
  readonly suggestions: readonly string[];
  readonly errors: readonly string[];
}

/** The answer of `POST api/connector-try`: what a connector with this configuration would write. Nothing is really written. */
export interface ConnectorTry {
  readonly records: readonly {
    readonly topic: string;
    readonly key: string;
    readonly value: string;
    /** What each of the connector's transforms has done to the record. */
    readonly steps: readonly {
      readonly name: string;
      readonly outcome: "changed" | "unchanged" | "dropped" | "failed";
      readonly text: string;
    }[];
  }[];
}
