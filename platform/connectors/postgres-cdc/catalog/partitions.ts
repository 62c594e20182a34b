// Decides under which names the rows of partitioned tables are read: those of the partitions, or that of the table.
// Does no I/O.
import type { TableId } from "../../cdc/index.ts";
import type { Publication } from "./publication.ts";

export interface TableOutline extends TableId {
  readonly oid: number;
  /** r: a table, p: a partitioned table. */
  readonly kind: string;
  /** The OID of the table whose partition this is. Null if it is no partition. */
  readonly parent: number | null;
}

/** Returns a function that lists the tables of which a table is a partition, the nearest first. */
export function ancestry<Table extends TableOutline>(tables: readonly Table[]): (table: Table) => Table[] {
  const byOid = new Map(tables.map((table) => [table.oid, table]));
  const ancestorsOf = ({ parent }: Table): Table[] => {
    const found = byOid.get(parent ?? 0);
    return found === undefined ? [] : [found, ...ancestorsOf(found)];
  };
  return ancestorsOf;
}

export interface Choosing {
  readonly has: (table: TableId) => boolean;
  /** Whether a partitioned table is read as one. It decides where the publication does not. */
  readonly isViaRoot: boolean;
  readonly publication: Publication | null;
}

/** Chooses the tables to read, so that each row is read once and under the name that its changes have in the log. */
export function chooseTables<Table extends TableOutline>(
  tables: readonly Table[],
  { has, isViaRoot, publication }: Choosing,
): Table[] {
  const ancestorsOf = ancestry(tables);
  const isPublished = ({ oid }: Table): boolean => publication?.tables.has(oid) === true;
  const wanted = tables.filter((table) => has(table));
  const publishedInParts = new Set(wanted.filter(isPublished).flatMap(ancestorsOf));
  const readable = new Set(
    wanted.filter((table) => table.kind !== "p" || isPublished(table) || (isViaRoot && !publishedInParts.has(table))),
  );
  return [...readable].filter((table) => !ancestorsOf(table).some((each) => readable.has(each)));
}
