// Remembers the tables to which the connector has given REPLICA IDENTITY FULL, so that this can be undone. The list is
// in the publication's comment, which changes in the same transaction and outlasts the connector's offsets.
import type { TableId } from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { literal, quoted, tableSql } from "../base/sql.ts";

type Queries = Pick<Session, "query">;

const note = "Blumfeld has set REPLICA IDENTITY FULL on the table with the OID";

async function commentOf(session: Queries, publication: string): Promise<string> {
  const [row] = await session.query(
    "SELECT obj_description(oid, 'pg_publication') AS comment FROM pg_catalog.pg_publication WHERE pubname = $1",
    [publication],
  );
  return row?.comment ?? "";
}

/** The statements that give a table the identity, and note that. */
export async function lendingSql(
  session: Queries,
  publication: string,
  table: TableId & { readonly oid: number },
): Promise<string[]> {
  const comment = `${await commentOf(session, publication)}\n${note} ${table.oid}.`.trim();
  return [
    `ALTER TABLE ${tableSql(table)} REPLICA IDENTITY FULL`,
    `COMMENT ON PUBLICATION ${quoted(publication)} IS ${literal(comment)}`,
  ];
}

/** The tables that still have the identity, without those that need it for another publication. */
export async function lentTables(session: Queries, publication: string): Promise<TableId[]> {
  const lines = (await commentOf(session, publication)).split("\n");
  const oids = lines
    .filter((line) => line.startsWith(note))
    .map((line) => Number.parseInt(line.slice(note.length), 10));
  if (oids.length === 0) return [];
  return session.query<TableId>(
    `SELECT n.nspname AS namespace, c.relname AS name
     FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
     WHERE c.oid = ANY ($1::oid[]) AND c.relreplident = 'f' AND NOT c.relispartition AND NOT EXISTS (
       SELECT FROM pg_catalog.pg_publication_tables t
       WHERE t.pubname <> $2 AND t.schemaname = n.nspname AND t.tablename = c.relname) ORDER BY 1, 2`,
    [`{${oids}}`, publication],
  );
}
