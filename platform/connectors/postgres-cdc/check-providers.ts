// What differs on managed servers, as their providers' manuals describe it. They have no superuser and no ALTER SYSTEM.
import type { Session } from "./base/database.ts";
import { createGuardSql, isGuardRefused } from "./guard/withdrawal.ts";

export interface Provider {
  /** The role of the provider's administrators, who may create event triggers. Its presence tells the provider. */
  readonly adminRole: string;
  /** The role whose members may replicate. Missing if the attribute REPLICATION decides that. */
  readonly replicationRole?: string;
  /** Where the server's settings are changed. */
  readonly place: string;
  /** The setting that makes `wal_level` logical. */
  readonly logical: string;
}

const providers: readonly Provider[] = [
  {
    adminRole: "rds_superuser",
    replicationRole: "rds_replication",
    place: "the RDS parameter group",
    logical: "rds.logical_replication = 1",
  },
  { adminRole: "cloudsqlsuperuser", place: "the Cloud SQL database flags", logical: "cloudsql.logical_decoding = on" },
  { adminRole: "azure_pg_admin", place: "the Azure server parameters", logical: "wal_level = logical" },
];

export interface Standing {
  readonly provider: Provider | undefined;
  readonly mayReplicate: boolean;
  readonly mayCreateTriggers: boolean;
}

/** Finds out who runs the server, and what the session's user may do there. */
export async function standingOf(session: Pick<Session, "query">): Promise<Standing> {
  const roles = await session.query<Record<"name" | "member" | "own" | "super" | "replicates", string>>(
    `SELECT rolname AS name, pg_has_role(oid, 'MEMBER') AS member, rolname = current_user AS own,
       rolsuper AS super, rolreplication AS replicates FROM pg_catalog.pg_roles`,
  );
  const role = (wanted: string | undefined) => roles.find(({ name }) => name === wanted);
  const provider = providers.find(({ adminRole, replicationRole }) => role(adminRole) ?? role(replicationRole));
  const user = roles.find(({ own }) => own === "t")!;
  return {
    provider,
    mayReplicate: [user.super, user.replicates, role(provider?.replicationRole)?.member].includes("t"),
    mayCreateTriggers: [user.super, role(provider?.adminRole)?.member].includes("t"),
  };
}

/** A provider's role does not have the same rights on all its servers, so the triggers are created and rolled back. */
export async function acceptsGuard(session: Pick<Session, "query" | "version" | "pid">): Promise<boolean> {
  await session.query("BEGIN");
  try {
    await session.query(createGuardSql(session.version, `trial ${session.pid}`));
    return true;
  } catch (error) {
    if (isGuardRefused(error)) return false;
    throw error;
  } finally {
    await session.query("ROLLBACK");
  }
}

/** How to change a setting of the server that needs a restart. `managed`: what to set with a provider. */
export function settingAdvice(provider: Provider | undefined, setting: string, managed = setting) {
  if (provider === undefined)
    return { sql: [`ALTER SYSTEM SET ${setting};`], nextStep: "Restart the server afterwards" };
  return { nextStep: `Set ${managed} in ${provider.place}, and restart the server` };
}
