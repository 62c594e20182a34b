// What a connector, a SQL job or a query of ksqlDB knows to be missing, repeated or doubtful.

export interface DataNotice {
  /** Its key within the connector, job or query. */
  readonly subject: string;
  readonly kind: "missing" | "repeated" | "doubtful";
  readonly text: string;
  readonly sinceMs: number;
  readonly table?: string;
  /** The command that repairs it. */
  readonly repair?: string;
  /** It ends with its cause, and cannot be dismissed. */
  readonly isPassing?: true;
}

export interface NoticeHolder {
  readonly of: "connector" | "job" | "query";
  /** The name of a connector, or the id of a job or query. */
  readonly name: string;
}
