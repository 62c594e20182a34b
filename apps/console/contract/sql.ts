// POST api/query, GET api/jobs, GET api/job: run SQL on the cluster's topics, and show Flink SQL's jobs.
import type { DataNotice } from "./notices.ts";

/** `flink`: the SQL gateway runs the statements. `ksql`: ksqlDB does. */
export type SqlDialect = "flink" | "ksql";

/** What SET and DEFINE have said. ksqlDB has no sessions, so the page keeps this and sends it with its statements. */
export interface KsqlSession {
  readonly properties: Readonly<Record<string, string>>;
  readonly variables: Readonly<Record<string, string>>;
}

/** The body of `POST api/query`. It starts statements, or asks for the next rows of a query. */
export type QueryRequest =
  | {
      readonly dialect?: "flink";
      /** SQL. Only the last statement may return rows, and none may change anything beyond the query's own session. */
      readonly statements: string;
      /** `now`: the query ends with the rows that exist. `live`: it goes on with new rows until the page stops it, or stops asking. */
      readonly mode: "now" | "live";
    }
  | {
      readonly dialect: "ksql";
      /** Only the last statement may be SELECT or PRINT. */
      readonly statements: string;
      readonly session?: KsqlSession;
      /** Whether the change `ksql.run` has applied these statements. Those that it has run are skipped. */
      readonly isApplied?: boolean;
    }
  | { readonly id: string; readonly isStopped?: boolean };

/** The answer of `POST api/query`. It comes within a second, even if there are no new rows. */
export interface QueryPage {
  /** The query's id, which the next request has to send. Null: the query has ended, and all its rows were sent. */
  readonly id: string | null;
  readonly columns: readonly QueryColumn[];
  readonly changes: readonly QueryChange[];
  /** The results of ksqlDB's SHOW, DESCRIBE, EXPLAIN and ASSERT, and remarks on the rows. */
  readonly reports?: readonly Report[];
  /** The session after a SET, UNSET, DEFINE or UNDEFINE. */
  readonly session?: KsqlSession;
  /** True: the statements change something, so none has run. They need the change `ksql.run`. */
  readonly needsPlan?: boolean;
}

/** A result that is complete at once: a sentence, a string with several lines, or a table. */
export type Report = { readonly title: string } & (
  | { readonly kind: "remark" }
  | { readonly kind: "text"; readonly text: string }
  | {
      readonly kind: "table";
      readonly columns: readonly QueryColumn[];
      readonly rows: readonly QueryChange["cells"][];
    }
);

export interface QueryColumn {
  readonly name: string;
  /** The name of the column's type, without length or precision, such as `DECIMAL`. */
  readonly type: string;
}

export interface QueryChange {
  /** `+I` and `+U` add a row to the result, `-U` and `-D` take one away. */
  readonly kind: "+I" | "-U" | "+U" | "-D";
  readonly cells: readonly (string | null)[];
  /** Identifies the row, in ksqlDB's results. `+U` then replaces the row with this key, and `-D` deletes it. */
  readonly key?: string;
}

export type JobState = "RUNNING" | "RESTARTING" | "FINISHED" | "CANCELED" | "FAILED" | "SUSPENDED";

export interface JobRow {
  readonly id: string;
  readonly name: string;
  /** The name to show. For a job without `pipeline.name`, it is made of its tables: `orders → revenue`. */
  readonly title: string;
  readonly state: JobState;
  readonly startedMs: number;
  /** When the job ended; null while it runs. */
  readonly endedMs: number | null;
}

/** The answer of `GET api/jobs`: the jobs of the SQL gateway. */
export interface JobList {
  readonly rows: readonly JobRow[];
}

/** The answer of `GET api/job?id=`: one SQL job. Fields that the gateway does not report are null. */
export interface JobPage {
  readonly row: JobRow;
  readonly atMs: number;
  readonly statement: string | null;
  /** The job's last failure, even if the job runs again by now. */
  readonly error: string | null;
  readonly restarts: number | null;
  /** The event time up to which the job's rows are complete. */
  readonly watermarkMs: number | null;
  readonly stateBytes: number | null;
  readonly checkpointedMs: number | null;
  /** The job's steps. Each one stands after the steps from which it gets its rows. */
  readonly steps: readonly JobStep[];
  /** The job's lag: how many records of its Kafka topics it has not read yet. */
  readonly lag: number | null;
  readonly sources: readonly JobSource[];
  /** The rows that the job has left out. */
  readonly dropped: readonly JobReasonCount[];
  /** The values that did not fit their columns and were read as other ones. Their rows were kept. */
  readonly changedValues: readonly JobReasonCount[];
  readonly notices: readonly DataNotice[];
}

/** A table that a job reads. A job may read the same table more than once. */
export interface JobSource {
  readonly table: string;
  /** How many rows the table has delivered since the job was last started. */
  readonly rows: number;
  /** The rate of the last ten seconds. */
  readonly rowsPerSecond: number;
  /** Null if the table is no Kafka topic, or if not all of its partitions have answered yet. */
  readonly lag: number | null;
}

export interface JobReasonCount {
  readonly reason: string;
  readonly count: number;
  /** Describes the last row or value that was counted. May be empty. */
  readonly sample: string;
}

export interface JobStep {
  readonly id: string;
  readonly name: string;
  readonly details: string;
  /** The ids of the steps from which this step gets its rows. */
  readonly inputs: readonly string[];
  /** How many rows the step has sent since the job was last started. */
  readonly sent: number;
  /** How many records the step keeps in its state. Null if the SQL gateway does not say it. */
  readonly kept: number | null;
  readonly watermarkMs: number | null;
}
