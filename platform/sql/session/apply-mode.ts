// The settings by which `blum sql apply` tells a session that its statements describe what should exist.
import { type Assumed, parseAssumed } from "@blumfeld/registry/assumed";
import type { Catalogs } from "../catalog/catalogs.ts";
import { remoteTypeOf } from "../catalog/remote/remote-options.ts";
import { SqlError } from "../errors.ts";
import { SettingReader } from "../setting-reader.ts";
import type { Statement } from "../syntax/statements.ts";

export const applySetting = "blumfeld.apply";
/** The name of the project whose script is applied. Its jobs keep it, so that a later plan finds those that are left over. */
export const projectSetting = "blumfeld.apply.project";
/** Counts the rebuilds of a job. */
export const generationSetting = "blumfeld.job.generation";

/** `plan`: the session only says what it would do, and changes nothing outside of itself. */
export type ApplyMode = "off" | "plan" | "run";

export const applyModeOf = (settings: ReadonlyMap<string, string>): ApplyMode =>
  new SettingReader(settings).choice(applySetting, ["off", "plan", "run"]);

/** The topics and schemas that a plan takes for granted, as JSON. */
export const assumedSetting = "blumfeld.apply.assumed";

export function assumedIn(settings: ReadonlyMap<string, string>): Assumed | undefined {
  const json = settings.get(assumedSetting);
  if (json === undefined) return undefined;
  const assumed = applyModeOf(settings) === "plan" ? parseAssumed(json) : null;
  if (assumed !== null) return assumed;
  throw new SqlError("validate", `${assumedSetting} is only for a plan, and must have the lists topics and schemas.`);
}

/** A rebuilt job has other transactional ids than the old one, which it would fence otherwise. */
export const writerNameOf = (name: string, generation: string | undefined): string =>
  generation === undefined ? name : `${name} ${generation}`;

const describing =
  /^(set|reset|use|addJar|create(Table|MaterializedTable|View|Database|Catalog|Function)|insert|statementSet|(begin|end)StatementSet)$/;

/** Prepares the catalogs for a statement, and returns it in a form that also succeeds if its object exists. */
export function repeatable(statement: Statement, catalogs: Catalogs, mode: ApplyMode): Statement {
  catalogs.isReplacing = mode !== "off";
  if (mode === "off") return statement;
  if (!describing.test(statement.kind) || ("key" in statement && statement.key === applySetting))
    throw new SqlError(
      "validate",
      "A script to apply says what should exist, with SET, USE, CREATE and INSERT. Run this statement with blum sql.",
      statement.at,
    );
  if (mode === "plan") catalogs.detach();
  if (statement.kind === "createDatabase") return { ...statement, ifNotExists: true };
  if (statement.kind === "createFunction" && !statement.isTemporary && !statement.ifNotExists)
    catalogs.database(catalogs.complete(statement.name)).functions.delete(statement.name.path.at(-1)!.toLowerCase());
  if (statement.kind !== "createTable" || statement.isTemporary || statement.query !== null) return statement;
  // The definition of a table with rows is not replaced.
  const [catalog] = catalogs.complete(statement.name);
  return remoteTypeOf(catalogs.catalogs.get(catalog)?.options) === null
    ? statement
    : { ...statement, ifNotExists: true };
}
