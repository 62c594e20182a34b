// A command is an accepted statement with all that was looked up for it. It is plain JSON, and applying it needs
// neither the cluster nor the registry. So every server builds the same catalog from the same commands.
import type { PartitionOffset } from "@blumfeld/client";
import type { Owner } from "@blumfeld/service";
import type { Column } from "../base/columns.ts";
import type { Properties } from "../base/query-settings.ts";
import { typeText } from "../base/types.ts";
import { parseType } from "../syntax/parse.ts";
import type { Source } from "./source.ts";
import { resolveType } from "./types.ts";

/** A source whose types are written as in SQL. */
export type StoredSource = Omit<Source, "columns"> & {
  readonly columns: readonly (Omit<Column, "type"> & { readonly type: string })[];
};

export interface StoredQuery {
  readonly id: string;
  readonly sources: readonly string[];
  /** Null for the query that keeps a SOURCE TABLE. */
  readonly sink: string | null;
  /** The number of partitions that each source had. The plan of a join depends on them. */
  readonly partitions: Readonly<Record<string, number>>;
  /** What the request has changed with SET. */
  readonly properties: Properties;
  /** The server's own values of the query settings. A later change of them must not change this query's plan. */
  readonly defaults: Properties;
  /** The user as whom it runs. Without one, it runs as the server. */
  readonly owner?: Owner;
  /** For the sources that it reads from their end: where that was when the query was created. */
  readonly startOffsets?: readonly PartitionOffset[];
  /** The default of `isolation.level`. Queries of release 0.4 and earlier lack it, and read aborted records too. */
  readonly readsCommitted?: boolean;
  /**
   * What kept the query from being exactly once by default when it was created, as a clause, or null if nothing did.
   * Queries of release 0.5 and earlier lack it, and are at least once by default.
   */
  readonly transactionObstacle?: string | null;
  /** For INSERT … SELECT: the schema that the keys of the sink's topic had, and with which the query writes them. */
  readonly keySchemaId?: number;
}

/** A step in the life of a query that is rebuilt beside the one which it replaces. `id` is that of the new query. */
export type RebuildStep =
  /** The command's query starts, and its source waits. `isStaged`: the results go to a topic of the query's own. */
  | { readonly kind: "begin"; readonly replaces: string | null; readonly isStaged: boolean }
  /** The source gets its new definition. The same command terminates the old query. */
  | { readonly kind: "swap"; readonly id: string }
  /** One server begins to copy the staged results to the table's topic. Only the last one may end the rebuild. */
  | { readonly kind: "claim"; readonly id: string; readonly publisher: string }
  | { readonly kind: "end"; readonly id: string };

export interface Command {
  readonly statement: string;
  /** Adds or replaces a source. */
  readonly source?: StoredSource;
  readonly dropSource?: string;
  readonly type?: { readonly name: string; readonly type: string };
  readonly dropType?: string;
  /** Starts a query, or replaces the one with this id. */
  readonly query?: StoredQuery;
  /** These three have the ids of queries. */
  readonly terminate?: readonly string[];
  readonly pause?: readonly string[];
  readonly resume?: readonly string[];
  /** With `resume`: the record that has stopped this query, and that it skips from now on. */
  readonly skip?: string;
  readonly rebuild?: RebuildStep;
  /** The user who has sent the statement, and owns the source or the type that it adds. */
  readonly user?: string;
  /** ALTER SYSTEM: new defaults for all servers. */
  readonly system?: Properties;
  /** POST /ksql/terminate: the servers that run now stop. */
  readonly endsService?: boolean;
}

export const storedSource = (source: Source): StoredSource => ({
  ...source,
  columns: source.columns.map((column) => ({ ...column, type: typeText(column.type) })),
});

export const typeOfText = (text: string) => resolveType(parseType(text), new Map());

export const sourceOf = (stored: StoredSource): Source => ({
  ...stored,
  columns: stored.columns.map((column) => ({ ...column, type: typeOfText(column.type) })),
});
