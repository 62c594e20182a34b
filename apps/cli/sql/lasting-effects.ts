// Finds the statements that have no lasting effect in the private session of `blum sql`, which ends with the command.
import type { Statement } from "@blumfeld/sql/syntax";

const gatewayStep = "Add --detach to run it in the SQL gateway, which `blum start --with sql` starts.";

export const nothingKeptWarning =
  "Nothing was kept, because this session ends with the command. Use the definitions in the same script, or keep them with --catalog FOLDER.";

const isSetting = ({ kind }: Statement): boolean => kind === "set" || kind === "reset";

/** Whether a statement is about materialized tables or jobs, which only a gateway keeps. */
function isAboutGateway(statement: Statement): boolean {
  if (statement.kind === "show") return statement.objects === "jobs" || statement.objects === "materialized tables";
  if ("object" in statement) return statement.object === "materializedTable";
  return /^((create|alter)MaterializedTable|(describe|stop)Job)$/.test(statement.kind);
}

const definesOnly = (statement: Statement): boolean =>
  statement.kind === "createTable" ? statement.query === null : /^create(View|Function|Database)$/.test(statement.kind);

/**
 * Whether a script would show and keep nothing outside of a gateway. One that goes on to query its materialized table
 * works in the private session too, where the table is a view.
 */
export function needsOnlyGateway(script: readonly Statement[]): boolean {
  // Such a DROP does no harm in the private session, and must not begin to delete the gateway's table.
  if (script.some((each) => each.kind === "drop" && (each.ifExists || script.length > 1))) return false;
  return (
    script.some(isAboutGateway) && script.every((each) => isAboutGateway(each) || isSetting(each) || definesOnly(each))
  );
}

/** Whether a script only defines things for its own session. */
export const keepsNothing = (script: readonly Statement[]): boolean =>
  script.some(definesOnly) && script.every((each) => definesOnly(each) || isSetting(each));

/** What the user should know when a statement has run in the private session. */
export function privateWarningsOf(statement: Statement): string[] {
  if (!isAboutGateway(statement)) return [];
  return statement.kind === "show"
    ? [`This list has only what this session has started. ${gatewayStep}`]
    : [`In this session, a materialized table is only a view, and its rows are not stored. ${gatewayStep}`];
}

/** The advice for a CREATE TABLE … AS that does not say where its rows go. Null for other statements. */
export function storageAdviceOf(statement: Statement): string | null {
  if (statement.kind !== "createTable" || statement.query === null) return null;
  return "To keep a query's result in a topic, write CREATE MATERIALIZED TABLE, which runs in the SQL gateway (--detach).";
}
