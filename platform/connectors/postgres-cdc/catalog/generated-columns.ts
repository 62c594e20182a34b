// Makes room in the log's rows for columns that they lack, such as generated ones that the server does not publish.
// Their values are then read from the table, by the row's key. Does no I/O.
import { unavailable } from "../../cdc/index.ts";
import type { OldRow, RelationMessage, TextRow } from "../replication/pgoutput.ts";
import type { ColumnShape, TableShape } from "./shapes.ts";

export interface CompletedRelation extends RelationMessage {
  /** The indexes of the columns that the log lacks, in ascending order, and of those by which a row is found. */
  readonly generated?: { readonly places: readonly number[]; readonly identity: readonly number[] };
}

type Shape = Pick<TableShape, "columns" | "key">;

export const withGenerated = (relation: RelationMessage, shape: Shape): CompletedRelation =>
  withColumns(relation, shape, ({ generated }) => generated !== undefined);

/** Adds the columns that the table has gained since the change. */
export const withAdded = (relation: RelationMessage, shape: Shape): CompletedRelation =>
  withColumns(relation, shape, ({ generated }) => generated === undefined);

/** Adds the wanted ones of `columns` where a snapshot has them, unless the log lacks the key. */
function withColumns(
  relation: RelationMessage,
  { columns, key }: Shape,
  isWanted: (column: ColumnShape) => boolean,
): CompletedRelation {
  const logged = new Set(relation.columns.map(({ name }) => name));
  const lacking = columns.filter((column) => isWanted(column) && !logged.has(column.name));
  if (lacking.length === 0 || key.length === 0 || !key.every((name) => logged.has(name))) return relation;
  const all = [...relation.columns];
  for (const { modifier, name, number, type } of lacking) {
    const next = all.findIndex((each) => columns.some((later) => later.name === each.name && later.number > number));
    all.splice(next < 0 ? all.length : next, 0, { name, type, modifier, isIdentity: false });
  }
  const placeOf = (wanted: string): number => all.findIndex(({ name }) => name === wanted);
  const generated = { places: lacking.map(({ name }) => placeOf(name)), identity: key.map(placeOf) };
  return { ...relation, columns: all, generated };
}

/** Gives a change's rows the added columns. Their old values cannot be known. */
export function padRows(places: readonly number[], change: { row?: TextRow; old?: OldRow | null }): void {
  for (const place of places) {
    change.row?.splice(place, 0, unavailable);
    change.old?.row.splice(place, 0, null);
  }
}
