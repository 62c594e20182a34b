// Recognizes a statement that repeats what the catalog has already, so that a script can run twice.
import { isDeepStrictEqual } from "node:util";
import type { Properties } from "../base/query-settings.ts";
import type { PersistentQuery } from "../catalog/catalog.ts";
import { storedSource } from "../catalog/command.ts";
import type { Source } from "../catalog/source.ts";
import { hasExtensions } from "../plan/base/environment.ts";
import { parseStatement } from "../syntax/parse.ts";
import type { Statement, StatementOf } from "../syntax/statements.ts";
import type { Change, StatementEnvironment } from "./change.ts";

/**
 * Returns a parsed statement as a string that is equal for statements with the same meaning. It omits the text and the
 * places in it (`at`), OR REPLACE and IF NOT EXISTS, and sorts the options of WITH, which are a Map.
 */
function meaningOf(statement: Statement): string {
  const bare = { ...statement, text: undefined, orReplace: undefined, ifNotExists: undefined };
  return JSON.stringify(bare, (name, value: unknown) => {
    if (name === "at") return undefined;
    if (value instanceof Map) return [...value].sort(([one], [other]) => (one < other ? -1 : 1));
    return typeof value === "bigint" ? `${value}n` : value;
  });
}

export const isSameStatement = (statement: Statement, stored: string): boolean =>
  meaningOf(statement) === meaningOf(parseStatement(stored));

/** Returns a source as plain JSON without its statement, so that a missing member equals one that is undefined. */
const definitionOf = (source: Source): unknown =>
  JSON.parse(JSON.stringify({ ...storedSource(source), statement: "" }));

export const isSameSource = (one: Source, other: Source): boolean =>
  isDeepStrictEqual(definitionOf(one), definitionOf(other));

/** These say how a statement is carried out, and are not a part of its query. */
const statementOnlySetting = /^blumfeld\.ksql\.rebuild(\.|$)/;
/** These count only when a query starts for the first time. */
export const offsetResetSetting = /(^|\.)auto\.offset\.reset$/;

export const without = (properties: Properties, names: RegExp): Properties =>
  Object.fromEntries(Object.entries(properties).filter(([name]) => !names.test(name)));

/** What a query keeps of its request's settings. */
export const keptProperties = (properties: Properties): Properties => without(properties, statementOnlySetting);

/**
 * Whether the statement would start this very query, with the same definitions of its sources and the same settings.
 * The offset reset, the project and the settings about rebuilding are ignored, because they do not affect a running query.
 */
export function isSameQuery(statement: Statement, query: PersistentQuery, environment: StatementEnvironment): boolean {
  const { catalog, defaults, properties } = environment;
  const settingsOf = (...layers: Properties[]) =>
    without(without(keptProperties(Object.assign({}, ...layers)), offsetResetSetting), /^blumfeld\.project$/);
  return (
    isSameStatement(statement, query.statement) &&
    query.sources.every((name) => isSameSource(catalog.sources.get(name)!, query.inputs.sources.get(name)!)) &&
    isDeepStrictEqual(settingsOf(defaults, properties), settingsOf(query.defaults, query.properties))
  );
}

/** Returns the result of a statement that repeats an earlier one. `query` is the one that the earlier has started. */
export const noChange = (id: string, name: string, query?: PersistentQuery): Change => ({
  id,
  command: null,
  unchanged: { queryId: query?.id ?? null },
  message: `${name} is unchanged.`,
  effects: {},
});

/**
 * Whether repeating the statement that has created `name` may succeed without a change. That is one of our additions to
 * ksqlDB, so they must be switched on. The user must also own the source, because the same statement from another user
 * is a real change: it makes that user the owner.
 */
export const mayBeRepeated = (name: string, environment: StatementEnvironment): boolean =>
  hasExtensions(environment) && environment.owns?.(name) !== false;

/**
 * Whether a CREATE that would otherwise be refused, because its name is taken, only repeats the statement that has
 * created that source, and so can succeed without a change. The source's topic must still exist, and its query must
 * still run with the same settings. IF NOT EXISTS and OR REPLACE are handled elsewhere, except OR REPLACE of a
 * read-only source (`isSource`), which can never be replaced.
 */
export async function isRepeatedCreation(
  statement: StatementOf<"createSource" | "createAs">,
  environment: StatementEnvironment,
): Promise<boolean> {
  const { catalog, draft } = environment;
  const { ifNotExists, name, orReplace } = statement;
  const existing = catalog.sources.get(name);
  if (existing === undefined || ifNotExists || (orReplace && !existing.isSource)) return false;
  if (!mayBeRepeated(name, environment) || !isSameStatement(statement, existing.statement)) return false;
  const definingQuery = catalog.definingQueryOf(name);
  if (
    statement.kind === "createAs" &&
    (definingQuery === undefined || !isSameQuery(statement, definingQuery, environment))
  )
    return false;
  return (await draft.topic(existing.topic)) !== null;
}
