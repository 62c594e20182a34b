// What the connector remembers of a table to find out later what a migration has done to its rows. The write-ahead log
// has no ALTER TABLE, so two states of the catalog are compared.
import type { Session } from "../base/database.ts";
import { VisibleTransactions } from "../base/visible-transactions.ts";
import type { TableOutline } from "./partitions.ts";
import { hasIdentitySql, keyJoinSql, keyNamesSql, notBuiltInSql, outlineSql } from "./tables.ts";

export interface ColumnShape {
  /** The column's number, which stays when it is renamed and is never given to another column. */
  readonly number: number;
  readonly name: string;
  readonly type: number;
  readonly modifier: number;
  /** The transaction that has last altered the column. */
  readonly xid: number;
  /** Set if rows that are older than the column have its default without storing it. */
  readonly hasMissing?: true;
  /** Set if the column has a default or is NOT NULL. */
  readonly isFilled?: true;
  /** Set for a generated column: `s` if it is stored, `v` if it is virtual. */
  readonly generated?: string;
  /** The OID of a virtual column's expression. Another one changes all values, although no row is written. */
  readonly expression?: number;
  /** The values of an enumeration, also in an array or a domain, in the order of their creation. */
  readonly labels?: readonly string[];
}

export interface CatalogTable extends TableOutline {
  /** The number of the table's file. It changes when the rows are rewritten or truncated. */
  readonly file: number;
  /** The OID of the table for its large values, or 0. ALTER TABLE makes a new one, unlike VACUUM FULL and TRUNCATE. */
  readonly toast: number;
  /** The transaction that has made it a partition. Null if it is none. */
  readonly attachedXid: number | null;
  /** The transaction that has last altered the table or given it a new file. */
  readonly xid: number;
  /** The highest number that a column has ever had. */
  readonly columnCount: number;
  readonly columns: readonly ColumnShape[];
  readonly key: readonly string[];
  /**
   * Whether the log can name its rows. Otherwise PostgreSQL refuses updates and deletes once the table is published.
   */
  readonly hasIdentity: boolean;
  /** See `TableFacts.identity`. */
  readonly identity: string;
  readonly isLogged: boolean;
  /** Whether it is a partition that existed before it became one, and so may have brought rows. */
  readonly wasAttached: boolean;
  /** Whether TRUNCATE has made its present file. False if that is not sure. */
  readonly wasTruncated: boolean;
  /** The entry by which the publication names this table. Null if there is none, as with FOR ALL TABLES. */
  readonly entry: number | null;
}

export interface TableShape extends Pick<CatalogTable, "oid" | "file" | "columnCount" | "columns" | "key"> {
  readonly toast?: number;
  /** The publication's name, its entry for the table, and the transaction that has last set its options. */
  readonly entry: readonly [name: string, entry: number | null, xid?: number];
  /** Each partition with rows, if the table is read as one. `attached`: the transactions that have linked the two. */
  readonly parts: readonly (readonly [oid: number, file: number, attached?: string])[];
}

export interface CatalogState {
  readonly tables: readonly CatalogTable[];
  /** The transactions whose work this state shows. */
  readonly visible: VisibleTransactions;
}

const firstUserOid = 16_384;
/**
 * A table that is attached in a later transaction has an older row type. Within one transaction, the command that
 * attaches it also marks its columns as inherited, whereas PARTITION OF has written them in an earlier command.
 */
const wasAttachedSql = `EXISTS (SELECT FROM pg_catalog.pg_inherits h, pg_catalog.pg_type t
  WHERE h.inhrelid = c.oid AND t.oid = c.reltype AND (h.xmin::text <> t.xmin::text OR EXISTS (
    SELECT FROM pg_catalog.pg_attribute a
    WHERE a.attrelid = c.oid AND a.attnum > 0 AND a.xmin::text = h.xmin::text AND a.cmin::text = h.cmin::text)))`;
/**
 * The numbers of files come from the counter of OIDs. TRUNCATE numbers a table's indexes right after the table and its
 * TOAST table, whereas a rewrite first spends numbers on the two types of a transient table. Other sessions can only
 * widen the distance, so a rewrite is never taken for TRUNCATE.
 */
const wasTruncatedSql = `EXISTS (SELECT FROM pg_catalog.pg_index x JOIN pg_catalog.pg_class f ON f.oid = x.indexrelid
  WHERE x.indrelid = c.oid
    AND f.relfilenode::int8 - c.relfilenode::int8 BETWEEN 1 AND CASE WHEN c.reltoastrelid = 0 THEN 2 ELSE 4 END)`;

/** Reads all tables, or only the one with this OID. The query waits for no lock on a table. */
export async function readCatalog(session: Session, publication: string, oid?: number): Promise<CatalogState> {
  const hasMissing = session.version >= 110_000 ? "a.atthasmissing" : "false";
  const generated = session.version >= 120_000 ? "a.attgenerated::text" : "''";
  const [row] = await session.query<{ seen: string; tables: string }>(
    `SELECT txid_current_snapshot()::text AS seen, coalesce(json_agg(json_build_object(${outlineSql},
       'file', c.relfilenode::int8, 'toast', c.reltoastrelid::int8,
       'attachedXid', (SELECT min(h.xmin::text::int8) FROM pg_catalog.pg_inherits h WHERE h.inhrelid = c.oid),
       'xid', c.xmin::text::int8, 'columnCount', c.relnatts, 'isLogged', c.relpersistence = 'p', 'key', ${keyNamesSql},
       'hasIdentity', ${hasIdentitySql}, 'identity', c.relreplident,
       'wasAttached', ${wasAttachedSql}, 'wasTruncated', ${wasTruncatedSql},
       'entry', (SELECT r.oid::int8 FROM pg_catalog.pg_publication_rel r JOIN pg_catalog.pg_publication p ON p.oid = r.prpubid
         WHERE r.prrelid = c.oid AND p.pubname = $1),
       'columns', coalesce((SELECT json_agg(json_strip_nulls(json_build_object('number', a.attnum, 'name', a.attname,
           'type', a.atttypid::int8, 'modifier', a.atttypmod, 'xid', a.xmin::text::int8, 'hasMissing', nullif(${hasMissing}, false),
           'isFilled', nullif(a.atthasdef OR a.attnotnull OR t.typdefault IS NOT NULL, false),
           'generated', nullif(${generated}, ''), 'expression', CASE WHEN ${generated} = 'v' THEN (
             SELECT d.oid::int8 FROM pg_catalog.pg_attrdef d WHERE d.adrelid = c.oid AND d.adnum = a.attnum) END,
           'labels', CASE WHEN t.oid >= ${firstUserOid} THEN (SELECT json_agg(e.enumlabel ORDER BY e.oid)
             FROM pg_catalog.pg_enum e WHERE e.enumtypid IN (t.oid, t.typelem, t.typbasetype)) END
         )) ORDER BY a.attnum)
         FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
         WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped), '[]')
     ) ORDER BY n.nspname, c.relname), '[]') AS tables
     FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace ${keyJoinSql(session.version)}
     WHERE c.relkind IN ('r', 'p') AND ${notBuiltInSql}${oid === undefined ? "" : ` AND c.oid = ${oid}`}`,
    [publication],
  );
  return { tables: JSON.parse(row!.tables) as CatalogTable[], visible: VisibleTransactions.parse(`${row!.seen}/0`)! };
}
