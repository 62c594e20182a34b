// Finds the running query that an INSERT … SELECT of an applied script stands for. Such a query need not have a name,
// and if an edited one ran beside its old version, the stream would get each record twice.
import { refusal } from "../base/errors.ts";
import { replacesSetting } from "../base/query-settings.ts";
import { type Catalog, isVisible, type PersistentQuery } from "../catalog/catalog.ts";
import type { PersistentPlan } from "../plan/persistent-plan.ts";
import { parseStatement } from "../syntax/parse.ts";
import type { StatementOf } from "../syntax/statements.ts";
import { queryList, type StatementEnvironment } from "./change.ts";
import { WithOptions } from "./options.ts";
import { persistentPlanOf } from "./query-plans.ts";
import { checkQueryReplaces, passes } from "./replace.ts";
import { isSameStatement } from "./unchanged.ts";

type Insert = StatementOf<"insertSelect">;

export interface InsertMatch {
  /** The query that the statement repeats or replaces. Missing: it starts a new one. */
  readonly id?: string;
  readonly warnings?: readonly string[];
}

export const givenIdOf = ({ options }: Insert): string | undefined =>
  new WithOptions(options, ["QUERY_ID"]).string("QUERY_ID")?.toUpperCase();

const standsFor = (statement: Insert, query: PersistentQuery): boolean =>
  givenIdOf(statement) === query.id || isSameStatement(statement, query.statement);

const sharesSource = ({ query: { from, joins } }: Insert, { sources }: PersistentQuery): boolean =>
  [from, ...joins.map(({ source }) => source)].some(({ name }) => sources.includes(name));

/** Whether the statement may replace the query as its edited version. With a QUERY_ID on either side, it may not. */
const resembles = (statement: Insert, query: PersistentQuery): boolean =>
  [statement, parseStatement(query.statement) as Insert].every((each) => givenIdOf(each) === undefined) &&
  sharesSource(statement, query);

const insertsInto = (name: string, catalog: Catalog): PersistentQuery[] =>
  catalog.writersOf(name).filter((writer) => writer !== catalog.definingQueryOf(name));

/** `script` has all INSERT statements of the script. Throws an SqlError if the match would be a guess. */
export async function matchInsert(
  statement: Insert,
  script: readonly Insert[],
  environment: StatementEnvironment,
): Promise<InsertMatch> {
  const { at, name } = statement;
  const givenId = givenIdOf(statement);
  if (givenId !== undefined && script.some((other) => other !== statement && givenIdOf(other) === givenId))
    throw refusal(`Two statements of the script have the QUERY_ID ${givenId}. Give each its own.`, at);
  const running = insertsInto(name, environment.catalog);
  const own = running.find((query) => standsFor(statement, query));
  if (own !== undefined) return { id: own.id };
  const unlisted = running.filter((query) => !script.some((each) => standsFor(each, query)));
  if (unlisted.length === 0) return {};
  const renamed = unlisted.find(({ statement: stored }) =>
    isSameStatement({ ...statement, options: (parseStatement(stored) as Insert).options }, stored),
  );
  if (renamed !== undefined)
    throw refusal(
      `${renamed.id} runs this statement already, and its id cannot change. Undo the change of QUERY_ID, or terminate the query first.`,
      at,
    );
  const similar = unlisted.filter((query) => resembles(statement, query));
  const [old] = similar;
  // An empty setting says that the other queries belong to other scripts.
  if (old === undefined && environment.settings.get(replacesSetting) === "") return {};
  const added = script.filter((each) => each.name === name && !running.some((query) => standsFor(each, query)));
  const remaining = unlisted.filter((query) => !added.some((each) => resembles(each, query)));
  const doubled = remaining.filter((query) => sharesSource(statement, query));
  if (old === undefined && doubled.length > 0)
    throw refusal(
      `This statement may be an edit of ${await queryList(doubled, environment)} that adds, changes or removes a QUERY_ID, and ${name} would get the records of both. To replace the query, undo the change of QUERY_ID, or terminate the query first. To run both, keep both statements in one script, or SET '${replacesSetting}' = '' before this one.`,
      at,
    );
  const list = await queryList(old === undefined ? unlisted : similar, environment);
  if (old === undefined)
    return { warnings: [`These queries are not in the script, and keep inserting into ${name} too: ${list}.`] };
  if (similar.length > 1 || added.filter((each) => resembles(each, old)).length > 1)
    throw refusal(
      `It is not clear which statement replaces which of these queries into ${name}: ${list}. Keep them all in the script and edit one at a time, or give a new statement a QUERY_ID.`,
      at,
    );
  const warning = `The query ${list} into ${name} is not in the script, so the statement with the same source replaces it. To run both, keep both statements in one script.`;
  return { id: old.id, warnings: [warning] };
}

/** The query that the settings tell an INSERT to replace. Throws an SqlError if the new plan cannot continue it. */
export async function replacedInsert(
  { at, name }: Insert,
  plan: PersistentPlan,
  environment: StatementEnvironment,
): Promise<PersistentQuery | undefined> {
  const { catalog, functions, settings } = environment;
  const id = settings.get(replacesSetting);
  if (!id) return undefined;
  const old = insertsInto(name, catalog).find((query) => query.id === id);
  const visible = await environment.visibleSources?.();
  if (old === undefined || (visible !== undefined && !isVisible(old, visible)))
    throw refusal(`The query to replace does not insert into ${name}, or you may not see it. Check SHOW QUERIES.`, at);
  if (!passes(() => checkQueryReplaces(name, plan, persistentPlanOf(old, functions), environment)))
    throw refusal(
      `${id} cannot continue with other sources or other state. Terminate it first. The new query then starts over, and repeats old records in ${name} unless auto.offset.reset is latest.`,
      at,
    );
  return old;
}
