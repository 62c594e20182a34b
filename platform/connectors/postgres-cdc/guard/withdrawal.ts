// The SQL that takes tables out of the connector's publication before they refuse the application's writes. The
// connector runs it, and so does an event trigger within each migration (decision 0106).
import { createHash } from "node:crypto";
import type { Config } from "@blumfeld/connect";
import { isResyncAutomatic } from "../../cdc/index.ts";
import { isFiltered } from "../base/settings.ts";
import { literal } from "../base/sql.ts";
import { refusalsSql } from "../catalog/refusals.ts";

export type GuardMode = "trigger" | "poll" | "off";

/** Only a publication whose tables the connector chooses can be guarded. */
export function guardModeOf(config: Config): GuardMode {
  if (!isFiltered(config)) return "off";
  const chosen = config["blumfeld.publication.guard"]?.trim().toLowerCase() ?? "auto";
  if (chosen !== "auto") return chosen as GuardMode;
  return isResyncAutomatic(config) ? "trigger" : "off";
}

/** The name of the guard's schema, and the prefix of its triggers. A publication's own name may be too long for it. */
export const guardNameOf = (publication: string): string =>
  `blumfeld_guard_${createHash("sha256").update(publication).digest("hex").slice(0, 12)}`;

const entriesSql = (publication: string): string => `SELECT prrelid FROM pg_catalog.pg_publication_rel
  WHERE prpubid = (SELECT oid FROM pg_catalog.pg_publication WHERE pubname = ${literal(publication)})`;

/** A query for the entries of the publication that refuse writes now. Its column `entry` has their quoted names. */
export const refusingSql = (version: number, publication: string): string =>
  `SELECT DISTINCT root::regclass AS entry FROM (${refusalsSql(version, literal(publication), entriesSql(publication))}) refusals`;

const dropEntry = (publication: string): string =>
  `EXECUTE format('ALTER PUBLICATION %I DROP TABLE ONLY %s', ${literal(publication)}, target);`;

/** Ends a transaction that publishes tables. A migration may have changed one since the connector looked at it. */
export const withdrawalSql = (version: number, publication: string): string =>
  `DO ${literal(`DECLARE target regclass; BEGIN
    FOR target IN ${refusingSql(version, publication)} LOOP ${dropEntry(publication)} END LOOP; END`)}`;

// These patterns have no backslash, whose meaning would depend on the settings of the application's session.
const space = "[[:space:]]";
const identifier = `(?:(?:"[^"]+")+|[[:alpha:]_][^[:space:][:punct:]]*(?:[_$][^[:space:][:punct:]]*)*)`;
const refusedAction = `set${space}+(?:unlogged|expression)`;
const refusedStatement = `alter${space}+table${space}+(?:if${space}+exists${space}+)?(?:only${space}+)?(${identifier}(?:[.]${identifier})?)[^;]*${refusedAction}`;

/**
 * PostgreSQL refuses SET UNLOGGED for a published table, and SET EXPRESSION for its virtual columns. Before a statement
 * runs, a trigger has only its text. A wrong match costs a resync, and only a table's owner can cause one.
 */
const alteredSql = (publication: string): string => `SELECT DISTINCT c.oid::regclass
  FROM regexp_matches(statements, '${refusedStatement}', 'gi') hit, parse_ident(hit[1]) path,
    pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE path IN (ARRAY[c.relname::text], ARRAY[n.nspname::text, c.relname::text])
    AND c.oid IN (${entriesSql(publication)}) AND pg_has_role(session_user, c.relowner, 'MEMBER')`;

/** The body of the trigger's function. It turns each of its errors into a warning, so the migration goes on. */
export const guardBody = (version: number, publication: string): string => `
DECLARE
  began timestamptz := clock_timestamp();
  statements text;
  targets regclass[] := '{}';
  target regclass;
BEGIN
  IF tg_event = 'ddl_command_start' THEN
    GET DIAGNOSTICS statements = PG_CONTEXT;
    statements := concat(current_query(), ';', statements);
    IF statements ~* '${refusedAction}' THEN targets := ARRAY(${alteredSql(publication)}); END IF;
  ELSIF tg_tag ~ '^(ALTER TABLE|ALTER TYPE|CREATE TABLE|CREATE SCHEMA|DROP .*)$' THEN
    targets := ARRAY(${refusingSql(version, publication)});
  END IF;
  FOREACH target IN ARRAY targets LOOP
    BEGIN
      ${dropEntry(publication)}
      RAISE NOTICE 'Blumfeld has taken % out of the publication %, so that it stays writable', target, ${literal(publication)};
    EXCEPTION WHEN lock_not_available THEN
      RAISE WARNING 'Blumfeld cannot take % out of the publication % now: %', target, ${literal(publication)}, SQLERRM;
      EXIT WHEN clock_timestamp() > began + interval '500 ms';
    END;
  END LOOP;
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'Blumfeld cannot check the publication %: %', ${literal(publication)}, SQLERRM;
END`;

/** Dropping the function drops its triggers. The schema is not dropped if somebody has put something else into it. */
export function dropGuardSql(publication: string): string {
  const name = guardNameOf(publication);
  return `DROP FUNCTION IF EXISTS ${name}.keep_writable() CASCADE; DROP SCHEMA IF EXISTS ${name}`;
}

/** The function has a schema of its own, so that nothing of the application has it as a dependent. */
export function createGuardSql(version: number, publication: string): string {
  const name = guardNameOf(publication);
  const guard = `${name}.keep_writable()`;
  return [
    dropGuardSql(publication),
    `CREATE SCHEMA ${name}`,
    `COMMENT ON SCHEMA ${name} IS ${literal(`Keeps the tables of the publication ${publication} writable`)}`,
    `CREATE FUNCTION ${guard} RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
       SET search_path = pg_catalog, pg_temp SET lock_timeout = 300 SET standard_conforming_strings = on
       ${version >= 110_000 ? "SET jit = off" : ""} AS ${literal(guardBody(version, publication))}`,
    `REVOKE ALL ON FUNCTION ${guard} FROM PUBLIC`,
    `CREATE EVENT TRIGGER ${name}_start ON ddl_command_start WHEN TAG IN ('ALTER TABLE') EXECUTE PROCEDURE ${guard}`,
    `CREATE EVENT TRIGGER ${name}_end ON ddl_command_end EXECUTE PROCEDURE ${guard}`,
    // Migrations that switch off foreign keys with session_replication_role would switch these off too.
    `ALTER EVENT TRIGGER ${name}_start ENABLE ALWAYS`,
    `ALTER EVENT TRIGGER ${name}_end ENABLE ALWAYS`,
  ].join(";\n");
}

/** Whether the user lacks the privilege for event triggers, or the server is a standby or does not have them. */
export const isGuardRefused = (error: unknown): boolean => /SQLSTATE (42501|25006|0A000)/.test(String(error));
