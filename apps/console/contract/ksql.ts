// GET api/ksql-queries, GET api/ksql-query: the queries that ksqlDB runs.
import type { DataNotice } from "./notices.ts";
import type { JobReasonCount } from "./sql.ts";

export interface KsqlQueryRow {
  readonly id: string;
  /** `RUNNING`, `PAUSED`, `ERROR` or `UNRESPONSIVE`. If the servers differ, the worst of their states. */
  readonly state: string;
  /** False for a push query, which ends with its client and cannot be paused. */
  readonly isPersistent: boolean;
  readonly sources: readonly string[];
  readonly sink: string | null;
  /** The newest first. */
  readonly errors: readonly { readonly atMs: number; readonly message: string }[];
  /** The records and values that the query has skipped. Null if the server does not count them. */
  readonly skipped: readonly JobReasonCount[] | null;
  readonly notices: readonly DataNotice[];
}

export interface KsqlQueryList {
  readonly rows: readonly KsqlQueryRow[];
}

export interface KsqlQueryPage {
  readonly row: KsqlQueryRow;
  readonly statement: string;
  readonly plan: string;
  readonly topology: string;
  readonly groupId: string | null;
  /** The query's state on each server, by `host:port`. */
  readonly servers: Readonly<Record<string, string>>;
}
