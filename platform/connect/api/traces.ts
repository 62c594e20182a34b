// What a source has made in its database, and what that costs the database.

export type TraceAction = "list" | "remove";

/** The log that a database keeps for a source's replication slot. */
export interface KeptLog {
  readonly slot: string;
  readonly bytes: number;
  /** The database's own bound. Null if it has none. */
  readonly bytesMax: number | null;
  /** The bound that the connector enforces while it follows the log. Missing if it has none. */
  readonly connectorBytesMax?: number;
}

export interface SourceTraces {
  /** Each with a description, such as "the replication slot shop", and the statements that remove it. */
  readonly traces: readonly { readonly what: string; readonly sql: string }[];
  /** Like `traces`, but others may use these too, so a removal leaves them. */
  readonly shared?: SourceTraces["traces"];
  readonly keptLog: KeptLog | null;
}
