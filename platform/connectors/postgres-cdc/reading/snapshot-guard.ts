// Makes sure that a snapshot gets all rows of its tables. A transaction does not see a table as it was if the table has
// been rewritten by ALTER TABLE, truncated or replaced since: it finds the table empty. Row-level security hides rows too.
import { RetriableError } from "@blumfeld/connect";
import { systemTimers } from "@blumfeld/host/process";
import { stalledMsMax, tableText } from "../../cdc/index.ts";
import type { Session } from "../base/database.ts";
import { tableSql } from "../base/sql.ts";
import { guardedTables } from "../catalog/row-security.ts";
import { namesOf, type TableFacts } from "../catalog/tables.ts";
import { lockAllOrNone, lockWaitMsMax } from "./locks.ts";
import type { Running } from "./running.ts";

/** A table was altered after the moment whose data the snapshot sees. A new snapshot will succeed. */
export class TableAltered extends RetriableError {}

const oidsOf = (tables: readonly TableFacts[]): string => `{${tables.map(({ oid }) => oid).join(",")}}`;

/** Whether a snapshot locks all its tables when it begins, and not each when its turn comes. */
export const locksAtOnce = ({ config }: Running): boolean =>
  config["snapshot.locking.mode"]?.trim().toLowerCase() !== "none";

/** Takes the locks that reading takes. They block only statements such as ALTER TABLE, until the transaction ends. */
async function lockTables({ config, session }: Running, tables: readonly TableFacts[]): Promise<void> {
  // A table with a query of its own may be closed to the user. LOCK TABLE would need the right to read all columns.
  const readable = await session.query<{ oid: string }>(
    `SELECT oid FROM pg_catalog.pg_class WHERE oid = ANY ($1::oid[])
       AND has_any_column_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')`,
    [oidsOf(tables)],
  );
  const oids = new Set(readable.map(({ oid }) => Number(oid)));
  const timeoutMs = Number(config["snapshot.lock.timeout.ms"] ?? 10_000);
  await lockAllOrNone({ session, timers: systemTimers, waitMs: lockWaitMsMax, timeoutMs }, async () => {
    for (const table of tables.filter(({ oid }) => oids.has(oid)))
      await session
        .query(`SELECT FROM ${table.kind === "p" ? "" : "ONLY "}${tableSql(table)} LIMIT 0`)
        .catch((error: Error) => {
          throw /SQLSTATE 42P01/.test(error.message) ? altered([table]) : error;
        });
  });
  // A query of the user's own may need further locks.
  await session.query(`SET LOCAL lock_timeout = ${timeoutMs || stalledMsMax}`);
}

/** For each table, a string that changes with its name, its columns, its files or its partitions. Takes no lock. */
async function statesOf(session: Session, tables: readonly TableFacts[]): Promise<Map<number, string>> {
  const rows = await session.query<{ root: string; state: string }>(
    `WITH RECURSIVE parts (root, part) AS (
       SELECT o, o FROM unnest($1::oid[]) o
       UNION ALL SELECT root, i.inhrelid FROM parts JOIN pg_catalog.pg_inherits i ON i.inhparent = part
         JOIN pg_catalog.pg_class c ON c.oid = i.inhrelid AND c.relispartition)
     SELECT root, md5(string_agg(concat_ws(' ', c.oid, c.relfilenode, c.relnamespace, c.relname, c.relrowsecurity, ARRAY(
       SELECT (a.attname, a.atttypid, a.atttypmod) FROM pg_catalog.pg_attribute a
       WHERE a.attrelid = c.oid AND a.attnum > 0 ORDER BY a.attnum)), ' ' ORDER BY c.oid)) AS state
     FROM parts JOIN pg_catalog.pg_class c ON c.oid = part GROUP BY root`,
    [oidsOf(tables)],
  );
  return new Map(rows.map(({ root, state }) => [Number(root), state]));
}

function altered(tables: readonly TableFacts[]): TableAltered {
  return new TableAltered(
    `${namesOf(tables)} changed by ALTER TABLE or the like during the snapshot, which begins again`,
  );
}

/**
 * Locks tables in the snapshot's transaction, and throws TableAltered unless they are still as it sees them. `outside`:
 * a session without a transaction, which sees them as they are now.
 */
export async function holdTables(running: Running, outside: Session, tables: readonly TableFacts[]): Promise<void> {
  await lockTables(running, tables);
  const [seen, now] = await Promise.all([statesOf(running.session, tables), statesOf(outside, tables)]);
  const changed = tables.filter(({ oid }) => seen.get(oid) !== now.get(oid));
  if (changed.length > 0) throw altered(changed);
}

/** Throws if row-level security may hide rows of these tables. `outside`: a session without a transaction. */
export async function requireAllRows(outside: Session, tables: readonly TableFacts[]): Promise<void> {
  const guarded = await guardedTables(outside, tables);
  if (guarded === null) return;
  throw new Error(
    `row-level security may hide rows of ${namesOf(guarded.tables)} from ${guarded.user}, so a snapshot would miss them. Run ${guarded.sql} or give the user a policy with USING (true). To read only some rows, write a query in snapshot.select.statement.overrides`,
  );
}

/** Checks row-level security before a snapshot. A table with a query of the user's own gets only a notice. */
export async function checkRowSecurity(
  running: Running,
  outside: Session,
  tables: readonly TableFacts[],
): Promise<void> {
  const hasQuery = (table: TableFacts): boolean =>
    running.config[`snapshot.select.statement.overrides.${tableText(table)}`] !== undefined;
  await requireAllRows(
    outside,
    tables.filter((table) => !hasQuery(table)),
  );
  const guarded = await guardedTables(outside, tables.filter(hasQuery));
  if (guarded !== null)
    running.notices.set(
      "row security",
      `Row-level security may have hidden rows of ${namesOf(guarded.tables)} from the snapshot. If you need them, run ${guarded.sql} and read the tables again.`,
    );
}
