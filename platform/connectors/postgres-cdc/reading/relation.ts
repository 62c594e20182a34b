// What the connector remembers of a table whose columns the write-ahead log has announced.
import { type TableFormat, unavailable } from "../../cdc/index.ts";
import type { CompletedRelation } from "../catalog/generated-columns.ts";
import type { LoggedTable } from "../catalog/tables.ts";
import type { RelationMessage, TextRow } from "../replication/pgoutput.ts";

export interface Relation {
  readonly message: CompletedRelation;
  /** The transaction in which the message was last compared with the catalog. */
  readonly announcedXid: number;
  table: LoggedTable;
  /** Set if the table's key has to be decided anew before its next change. */
  isOutdated?: boolean;
  /** Whether the settings choose the table, so that its changes become records. */
  readonly isChosen: boolean;
  readonly isSignal: boolean;
  /** Whether this is the outbox table (`blumfeld.outbox.table`). The connector itself deletes its rows, so deletes give no records. */
  readonly isOutbox: boolean;
  /** The indexes of the columns of the table's replica identity, whose old values the write-ahead log has. */
  readonly identity: readonly number[];
  /** The indexes of the columns of the records' key, and of those of them whose old values are not in the log. */
  readonly key: readonly number[];
  readonly unloggedKey: readonly number[];
  /** The indexes of the columns whose fields cannot hold a placeholder for a value that the log leaves out. */
  readonly unmarkable: readonly number[];
  /** The indexes of the columns in which a record would not keep a NULL: see `allowNulls`. */
  neverNull: readonly number[];
}

/** `format`: null if the table has no records. */
export function relationOf(
  message: RelationMessage,
  table: LoggedTable,
  format: TableFormat | null,
  { announcedXid, isChosen, isOutbox, isSignal }: Pick<Relation, "announcedXid" | "isChosen" | "isSignal" | "isOutbox">,
): Relation {
  const places = [...table.columns.keys()];
  const nameOf = (place: number): string => table.columns[place]!.name;
  const identity = places.filter((place) => message.columns[place]!.isIdentity);
  const key = places.filter((place) => format?.keyColumns.includes(nameOf(place)));
  return {
    message,
    announcedXid,
    table,
    isChosen,
    isSignal,
    isOutbox,
    identity,
    key,
    unloggedKey: key.filter((place) => !identity.includes(place)),
    unmarkable: [...new Set([...key, ...(format?.unmarkable ?? [])])],
    neverNull: places.filter(
      (place) => !table.columns[place]!.isOptional || table.laterDefaults?.includes(nameOf(place)),
    ),
  };
}

/**
 * Corrects the table if the row proves that its facts are newer than the change. A column with a NULL in it was not yet
 * NOT NULL, and a default that it has got since must not take the place of the NULL.
 */
export function allowNulls(relation: Relation, row: TextRow): void {
  for (const place of relation.neverNull) {
    if (row[place] !== null) continue;
    const { columns } = relation.table;
    const column = { ...columns[place]!, isOptional: true, defaultValue: undefined };
    relation.table = { ...relation.table, columns: columns.with(place, column) };
    relation.neverNull = relation.neverNull.filter((each) => each !== place);
  }
}

/** Puts old values into `row` where the write-ahead log has none, because the update did not touch them. */
export function fillFrom(row: TextRow, old: TextRow): void {
  for (let place = 0; place < row.length; place++)
    if (row[place] === unavailable) row[place] = old[place] ?? unavailable;
}

export function lacksAny(row: TextRow, places: readonly number[]): boolean {
  for (const place of places) if (row[place] === unavailable) return true;
  return false;
}

/** The columns whose values the row lacks although their fields cannot say so. Undefined if there are none. */
export function missingOf({ table, unmarkable }: Relation, row: TextRow): string[] | undefined {
  if (!lacksAny(row, unmarkable)) return undefined;
  return unmarkable.filter((place) => row[place] === unavailable).map((place) => table.columns[place]!.name);
}
