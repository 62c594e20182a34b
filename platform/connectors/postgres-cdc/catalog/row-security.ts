// Row-level security hides rows from queries, and so from snapshots, but not from the write-ahead log.
import { RetriableError } from "@blumfeld/connect";
import type { Session } from "../base/database.ts";
import { quoted } from "../base/sql.ts";

interface Policy {
  readonly isPermissive: boolean;
  /** The policy's condition if it is the same for all rows, such as `true`. Null if it reads a column. */
  readonly constant: string | null;
}

export interface GuardedTables<Table> {
  readonly tables: readonly Table[];
  readonly user: string;
  /** The statement after which the user sees all rows. */
  readonly sql: string;
}

/** Finds the tables of which the session's user may not see all rows. Call this outside of a transaction. */
export async function guardedTables<Table extends { readonly oid: number }>(
  session: Session,
  tables: readonly Table[],
): Promise<GuardedTables<Table> | null> {
  const rows = await session.query<Record<"oid" | "name" | "policies", string>>(
    `SELECT c.oid, current_user AS name, coalesce((
       SELECT json_agg(json_build_object('isPermissive', p.polpermissive,
         'constant', CASE WHEN p.polqual::text NOT LIKE '%{VAR %' THEN pg_catalog.pg_get_expr(p.polqual, 0) END))
       FROM pg_catalog.pg_policy p WHERE p.polrelid = c.oid AND p.polcmd IN ('r', '*') AND p.polqual IS NOT NULL
         AND EXISTS (SELECT FROM unnest(p.polroles) r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
     ), '[]') AS policies
     FROM pg_catalog.pg_class c WHERE c.oid = ANY ($1::oid[]) AND c.relrowsecurity AND row_security_active(c.oid)`,
    [`{${tables.map(({ oid }) => oid).join(",")}}`],
  );
  const guarded = new Set<number>();
  for (const { oid, policies } of rows)
    if (!(await showsAll(session, JSON.parse(policies) as Policy[]))) guarded.add(Number(oid));
  if (guarded.size === 0) return null;
  const user = rows[0]!.name;
  return { tables: tables.filter(({ oid }) => guarded.has(oid)), user, sql: `ALTER ROLE ${quoted(user)} BYPASSRLS;` };
}

async function showsAll(session: Session, policies: readonly Policy[]): Promise<boolean> {
  let isPermitted = false;
  for (const { constant, isPermissive } of policies) {
    const isTrue = constant !== null && (await holds(session, constant));
    if (!isPermissive && !isTrue) return false;
    isPermitted ||= isPermissive && isTrue;
  }
  return isPermitted;
}

async function holds(session: Session, condition: string): Promise<boolean> {
  try {
    return (await session.query(`SELECT WHERE ${condition}`)).length === 1;
  } catch (error) {
    if (error instanceof RetriableError) throw error;
    // For example, the condition reads a setting that only the application's sessions have.
    return false;
  }
}
