// The script that is stored with a job, from which the next process plans it again. It is JSON, and only this file reads
// and writes it. What is not among the settings or statements cannot be written by users.
import type { ObjectPath } from "../catalog/table.ts";

export interface JobHome {
  readonly clusterId: string;
  /** The brokers, as `host:port,…`. */
  readonly bootstrap: string;
  /** The Schema Registry's address; empty if there is none. */
  readonly registry: string;
  /** The brokers' own names for themselves, which tables may use too. */
  readonly advertised?: string;
  /** The address of the catalog of Iceberg tables. */
  readonly catalog?: string;
  /** The `security.protocol` of `bootstrap`. */
  readonly protocol?: string;
}

/** Another address by which a table has reached the cluster of its gateway. */
export interface Alias {
  readonly address: string;
  readonly clusterId: string;
  readonly protocol: string;
  /** Whether the job has gone to a copy of that cluster since. */
  readonly isLeftBehind?: boolean;
}

/** The definition of a materialized table. */
export interface TableNote {
  readonly path: ObjectPath;
  /** The text of SHOW CREATE MATERIALIZED TABLE. */
  readonly statement: string;
  /** Whether the rows are computed again from time to time, instead of continuously. */
  readonly isFull: boolean;
  readonly freshnessMs: number | null;
  readonly state: "active" | "suspended" | "dropped";
}

export interface JobScript {
  readonly settings: Readonly<Record<string, string>>;
  /** The statements to run. The last one starts the job. Empty for the job of a program. */
  readonly statements: readonly string[];
  /** Whether a program has started the job, and has to start it again itself. */
  readonly isOfProgram?: boolean | undefined;
  /** For the job of a program: a hash of its steps with state. */
  readonly state?: string | undefined;
  /** Where the gateway's cluster was when the job was stored. */
  readonly home?: JobHome | undefined;
  readonly aliases?: readonly Alias[] | undefined;
  /** The job that this one replaces in place, with its state. */
  readonly replacedId?: string | undefined;
  /** The job that is cancelled when this one has caught up. */
  readonly outdatedId?: string | undefined;
  /** Whether the job has begun by computing the table of a CREATE TABLE … AS or a materialized table again. */
  readonly recomputes?: true | undefined;
  /** The hashes of the files whose functions the job calls, by their paths, as they were when it started. */
  readonly functionFiles?: Readonly<Record<string, string>> | undefined;
  readonly materialized?: TableNote | undefined;
}

const parsed = (text: string | null | undefined): Partial<JobScript> => JSON.parse(text ?? "{}");

/** A job without a script has neither settings nor statements. */
export const readJobScript = (text: string | null | undefined): JobScript => ({
  settings: {},
  statements: [],
  ...parsed(text),
});

/**
 * Returns the text with these fields replaced; `undefined` removes one. The others keep their order, and none is added,
 * because stored scripts are compared as texts.
 */
export const changedScript = (text: string | null | undefined, change: Partial<JobScript>): string =>
  JSON.stringify({ ...parsed(text), ...change });
