// What a publication sends: which tables, which of their columns and rows, and which kinds of changes. An administrator
// may have made it, so the connector's settings do not tell.
import type { Session } from "../base/database.ts";

export interface PublishedTable {
  /** The publication's column list for the table. Null if it has none. */
  readonly columns: readonly string[] | null;
  /** The publication's row filter for the table, in SQL. Null if it has none. */
  readonly filter: string | null;
}

export interface Publication {
  readonly name: string;
  /** The transaction that has created it or last set its options. Adding a table does not count. */
  readonly xid?: number;
  readonly isForAllTables: boolean;
  /** `publish_via_partition_root`. */
  readonly isViaRoot: boolean;
  /** `publish_generated_columns`, from PostgreSQL 18 on. */
  readonly hasGenerated: boolean;
  readonly publishes: Readonly<Record<"insert" | "update" | "delete" | "truncate", boolean>>;
  /** Whether some of `tables` are partitions. */
  readonly hasPartitions?: boolean;
  /** The tables under whose names changes are sent, by their OIDs. */
  readonly tables: ReadonlyMap<number, PublishedTable>;
}

/** Null if there is no such publication. The rows are read as JSON, because older servers lack some columns. */
export async function readPublication(session: Session, name: string): Promise<Publication | null> {
  const [found] = await session.query<{ facts: string; xid: string }>(
    "SELECT to_jsonb(p) AS facts, p.xmin::text AS xid FROM pg_catalog.pg_publication p WHERE pubname = $1",
    [name],
  );
  if (found === undefined) return null;
  const facts = JSON.parse(found.facts) as Readonly<Record<string, unknown>>;
  const rows = await session.query<{ oid: string; columns: string | null; filter: string | null; part: string }>(
    `SELECT c.oid, c.relispartition::text AS part, to_jsonb(t)->>'rowfilter' AS filter,
       CASE WHEN to_jsonb(r)->>'prattrs' IS NOT NULL THEN to_jsonb(t)->>'attnames' END AS columns
     FROM pg_catalog.pg_publication_tables t JOIN pg_catalog.pg_namespace n ON n.nspname = t.schemaname
     JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname = t.tablename
     LEFT JOIN pg_catalog.pg_publication_rel r ON r.prrelid = c.oid AND r.prpubid = (SELECT oid FROM pg_catalog.pg_publication WHERE pubname = $1)
     WHERE t.pubname = $1`,
    [name],
  );
  const isOn = (column: string): boolean => facts[`pub${column}`] === true;
  return {
    name,
    xid: Number(found.xid),
    isForAllTables: isOn("alltables"),
    isViaRoot: isOn("viaroot"),
    hasGenerated: facts.pubgencols === "s",
    hasPartitions: rows.some(({ part }) => part === "true"),
    publishes: {
      insert: isOn("insert"),
      update: isOn("update"),
      delete: isOn("delete"),
      truncate: facts.pubtruncate !== false,
    },
    tables: new Map(
      rows.map(({ columns, filter, oid }) => [Number(oid), { filter, columns: JSON.parse(columns ?? "null") }]),
    ),
  };
}
