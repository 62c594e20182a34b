// Finds the tables whose updates and deletes PostgreSQL refuses while they are published. The rule is written once, in
// SQL, because an event trigger applies it too. The queries lock no table.
import { type TableId, tableText } from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { tableSql } from "../base/sql.ts";
import { hasIdentitySql, notBuiltInSql } from "./tables.ts";

export type FullObstacle = "list" | "virtual" | "stored";

export interface Refusal extends TableId {
  /** The OID of the table that is or would be published. The name is its own, or that of one of its partitions. */
  readonly root: number;
  readonly reason: "identity" | "stored" | "virtual" | "list" | "filter";
  /** Why the table would refuse writes with REPLICA IDENTITY FULL, if it would. */
  readonly ifFull?: FullObstacle | null;
}

/** Whether the column `a` belongs to the replica identity of the table `c`. */
const isIdentitySql = `(c.relreplident = 'f' OR EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = c.oid
  AND a.attnum = ANY ((i.indkey::int2[])[0:i.indnkeyatts - 1])
  AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident)))`;

/** `a` is a column of the table `c`, and `o` the same column in the published table, where its number may differ. */
const anyColumn = (condition: string): string => `EXISTS (SELECT FROM pg_catalog.pg_attribute a
  JOIN pg_catalog.pg_attribute o ON o.attrelid = root AND o.attname = a.attname
  WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND ${condition})`;

/** Each reason with the first version that has it. `p` is the publication and `r` its entry, if they exist. */
const rules: readonly (readonly [reason: Refusal["reason"], version: number, condition: string])[] = [
  ["identity", 0, `NOT (${hasIdentitySql})`],
  [
    "list",
    150_000,
    `r.prattrs IS NOT NULL AND (c.relreplident = 'f' OR ${anyColumn(`o.attnum <> ALL (r.prattrs) AND ${isIdentitySql}`)})`,
  ],
  [
    "filter",
    150_000,
    `r.prqual IS NOT NULL AND ${anyColumn(`strpos(r.prqual::text, ':varattno ' || o.attnum || ' ') > 0 AND NOT ${isIdentitySql}`)}`,
  ],
  ["virtual", 180_000, anyColumn(`a.attgenerated = 'v' AND ${isIdentitySql}`)],
  [
    "stored",
    180_000,
    `r.prattrs IS NULL AND p.pubgencols IS DISTINCT FROM 's' AND ${anyColumn(`a.attgenerated = 's' AND ${isIdentitySql}`)}`,
  ],
];

/** A full identity has every column, so the publication must send them all. */
const fullRules: typeof rules = [
  ["virtual", 180_000, anyColumn("a.attgenerated = 'v'")],
  ["list", 150_000, "r.prattrs IS NOT NULL"],
  ["stored", 180_000, `p.pubgencols IS DISTINCT FROM 's' AND ${anyColumn("a.attgenerated = 's'")}`],
];

const allRootsSql = "SELECT oid FROM pg_catalog.pg_class WHERE relkind IN ('r', 'p')";

function reasonSql(version: number, tried: typeof rules): string {
  const cases = tried
    .filter(([, since]) => version >= since)
    .map(([reason, , condition]) => `WHEN ${condition} THEN '${reason}'`);
  return cases.length === 0 ? "NULL::text" : `CASE ${cases.join("\n")} END`;
}

/** A query for rows like `Refusal`. `publication` is an expression for its name, and `roots` a query for OIDs. */
export function refusalsSql(version: number, publication: string, roots: string): string {
  return judgedSql(`${reasonSql(version, rules)} AS reason`, publication, roots);
}

function judgedSql(columns: string, publication: string, roots: string): string {
  return `WITH RECURSIVE parts (root, part) AS (
      SELECT id, id FROM (${roots}) roots (id)
      UNION ALL SELECT root, h.inhrelid FROM parts JOIN pg_catalog.pg_inherits h ON h.inhparent = part
        JOIN pg_catalog.pg_class c ON c.oid = h.inhrelid AND c.relispartition)
    SELECT * FROM (
      SELECT root, n.nspname AS namespace, c.relname AS name, ${columns}
      FROM parts JOIN pg_catalog.pg_class c ON c.oid = part JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
      LEFT JOIN pg_catalog.pg_publication p ON p.pubname = ${publication}
      LEFT JOIN pg_catalog.pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = root
      WHERE c.relkind = 'r' AND c.relpersistence = 'p' AND ${notBuiltInSql}
        AND (p.pubupdate OR p.pubdelete) IS NOT FALSE OFFSET 0) judged
    WHERE reason IS NOT NULL`;
}

/** Returns the tables that refuse writes if this publication has them, by their OIDs. It need not exist yet. */
export async function readRefusals(
  session: Pick<Session, "query" | "version">,
  publication: string,
): Promise<Map<number, Refusal>> {
  const columns = `${reasonSql(session.version, rules)} AS reason, ${reasonSql(session.version, fullRules)} AS "ifFull"`;
  const rows = await session.query<Refusal>(`${judgedSql(columns, "$1", allRootsSql)} ORDER BY 2, 3`, [publication]);
  return new Map(rows.map((row) => [Number(row.root), { ...row, root: Number(row.root) }]));
}

/** Like `readRefusals`, as if every table had REPLICA IDENTITY FULL. */
export async function readFullObstacles(
  session: Pick<Session, "query" | "version">,
  publication: string,
): Promise<Map<number, FullObstacle>> {
  const sql = judgedSql(`${reasonSql(session.version, fullRules)} AS reason`, "$1", allRootsSql);
  const rows = await session.query<{ root: string; reason: FullObstacle }>(sql, [publication]);
  return new Map(rows.map(({ reason, root }) => [Number(root), reason]));
}

export function fullObstacleText(obstacle: FullObstacle): string {
  const causes = {
    virtual: "it has a virtual generated column",
    list: "it is published with a column list",
    stored: "it has a generated column and the publication lacks publish_generated_columns = stored",
  };
  return `A full replica identity makes the table's updates fail as long as ${causes[obstacle]}`;
}

/** Says why a table refuses writes, and what ends that. */
export function refusalText(refusal: Refusal): string {
  const name = tableText(refusal);
  const alter = `ALTER TABLE ${tableSql(refusal)} REPLICA IDENTITY`;
  const caution = refusal.ifFull && `${fullObstacleText(refusal.ifFull)}.`;
  const texts = {
    identity: `${name} has no replica identity. Give it a primary key that is not deferrable, with REPLICA IDENTITY DEFAULT${caution ? `. ${caution}` : `, or run ${alter} FULL;`}`,
    virtual: `The replica identity of ${name} has a virtual generated column. Give it a primary key, and run ${alter} DEFAULT;`,
    stored: `The replica identity of ${name} has a generated column. Set publish_generated_columns = stored in the publication.`,
    list: `The publication's column list does not cover the replica identity of ${name}. Publish the table without the list.`,
    filter: `The publication's row filter uses a column outside the replica identity of ${name}. ${caution ? `Publish the table without the filter. ${caution}` : `Run ${alter} FULL;`}`,
  };
  return texts[refusal.reason];
}
