// POST /blumfeld/v1/plan: what it takes to bring the catalog to the definitions of a script. It changes nothing.

import { projectSetting } from "@blumfeld/core/model";
import { refusal } from "../base/errors.ts";
import { type Properties, replacesSetting } from "../base/query-settings.ts";
import type { Catalog } from "../catalog/catalog.ts";
import type { Command } from "../catalog/command.ts";
import type { PlanContext, PlanStep } from "../client/entities.ts";
import {
  type Change,
  ClusterDraft,
  givenIdOf,
  isSameStatement,
  matchInsert,
  prepareChange,
  Session,
} from "../engine/index.ts";
import { type Statement, type StatementOf, statementLengthMax, statementsOf } from "../syntax/index.ts";
import { apiError, StatementError } from "./base/errors.ts";
import { fieldsOf } from "./base/read-fields.ts";
import { type ApiCall, checkVisible, type Script, shownText } from "./base/request.ts";
import { statementEnvironment } from "./statements.ts";

const rebuildSetting = "blumfeld.ksql.rebuild";
const lossSetting = "blumfeld.ksql.rebuild.allow.loss";

const definitionKinds = ["createSource", "createAs", "insertSelect", "createType", "drop", "dropType"] as const;
type Definition = StatementOf<(typeof definitionKinds)[number]>;

const isDefinition = (statement: Statement): statement is Definition =>
  (definitionKinds as readonly string[]).includes(statement.kind);

type Surroundings = Omit<PlanContext, "assumed">;

/** Reads the members `earlier`, `project` and `warnsOfLoss` of a request. */
export function surroundingsOf({
  earlier = [],
  project,
  warnsOfLoss,
}: Readonly<Record<string, unknown>>): Surroundings {
  const isList = Array.isArray(earlier) && earlier.every((text) => typeof text === "string");
  if (!isList || earlier.join("").length > statementLengthMax)
    throw apiError(
      "badRequest",
      `earlier must be a list of scripts with at most ${statementLengthMax} characters in all.`,
    );
  if (project !== undefined && typeof project !== "string") throw apiError("badRequest", "project must be a string.");
  return { earlier, project, warnsOfLoss: warnsOfLoss === true };
}

interface Parsed {
  readonly text: string;
  readonly written: Statement;
  readonly session: Session;
}

/** The statements of a script, each with the settings and variables that the earlier ones have left. */
function parsedStatements(script: string, first: Session, call: ApiCall): Parsed[] {
  const parsed: Parsed[] = [];
  let session = first;
  for (const part of statementsOf(script)) {
    try {
      const written = session.parse(part);
      if (written.kind === "set") call.backend.checkProperty(written.name, written.value);
      const changed = session.with(written);
      if (changed === null) parsed.push({ text: part.text, written, session });
      else session = changed;
    } catch (error) {
      throw new StatementError(error, shownText(`${part.text};`));
    }
  }
  return parsed;
}

/**
 * Tries each statement of a script on a copy of the catalog, and returns what `blum ksql apply` would do with it. The
 * earlier scripts are tried before it, and their steps are left out.
 */
export async function planScript(
  script: Script,
  call: ApiCall,
  cluster = call.access.cluster,
  { earlier = [], project, warnsOfLoss = false }: Surroundings = {},
): Promise<{ readonly steps: readonly PlanStep[] }> {
  // Another user's repeated statement would normally take a source over. Here it counts as unchanged, whoever owns it.
  const owns = () => true;
  const { defaults, properties, variables } = script.session;
  const draft = new ClusterDraft(cluster);
  const steps: PlanStep[] = [];
  const label = project !== undefined && { [projectSetting]: project };
  const session = new Session(defaults, { [rebuildSetting]: "needed", ...label, ...properties }, variables);
  let { catalog } = call.backend;
  // An INSERT is matched with the running queries that no other statement stands for, so all are parsed first.
  const before = earlier.flatMap((text) => parsedStatements(text, session, call));
  const parsed = [...before, ...parsedStatements(script.text, session, call)];
  const inserts = parsed.flatMap(({ written }) => (written.kind === "insertSelect" ? [written] : []));
  // The negative number stands in for that of the query's id, and cannot clash with a real one.
  const environmentOf = (own: Session) => statementEnvironment(own, catalog, draft, -1 - steps.length, call);
  for (const { session: given, text, written } of parsed) {
    try {
      const statement = asReplacement(written, catalog);
      await checkVisible(statement, call.backend.catalog, call);
      const match =
        statement.kind === "insertSelect" ? await matchInsert(statement, inserts, environmentOf(given)) : {};
      const forLoss = warnsOfLoss ? lossSettings(statement, given) : {};
      const own = withSettings(given, match.id === undefined ? forLoss : { [replacesSetting]: match.id });
      const change = await prepareChange(statement, { ...environmentOf(own), owns });
      if (change.command !== null) await call.access.check(change, catalog);
      const step = stepOf(statement, { warnings: match.warnings, ...change }, catalog, own);
      const runningIds = match.id === undefined ? definingIds(statement, catalog) : [match.id];
      steps.push({ ...step, runningIds });
      draft.add(change.effects);
      if (change.command !== null) catalog = catalog.with(change.command);
      if (step.sink !== null) catalog = afterRebuildOf(step.sink, catalog);
    } catch (error) {
      throw new StatementError(error, shownText(`${text};`));
    }
  }
  return { steps: steps.slice(before.length) };
}

const withSettings = ({ defaults, properties, variables }: Session, more: Properties): Session =>
  new Session(defaults, { ...properties, ...more }, variables);

/** As in Flink's SQL, a changed table whose input has expired gets a warning, which the user has to accept. */
function lossSettings(statement: Definition, { properties }: Session): Properties {
  const isTable = statement.kind === "createAs" && statement.type === "TABLE";
  const isOpen = properties[rebuildSetting] === "needed" && !(lossSetting in properties);
  return isTable && isOpen ? { [lossSetting]: "true" } : {};
}

function definingIds({ kind, name }: Definition, catalog: Catalog): string[] {
  if (kind !== "createAs" && kind !== "drop") return [];
  return [catalog.definingQueryOf(name), catalog.rebuilderOf(name)].flatMap((query) => query?.id ?? []);
}

function rebuildReasonOf(statement: Definition, catalog: Catalog, { properties }: Session): string | undefined {
  const query = catalog.definingQueryOf(statement.name);
  if (query === undefined) return "its query has ended";
  if (!isSameStatement(statement, query.statement)) return "its query has changed";
  return properties[rebuildSetting] === "needed" ? "the definition of a source has changed" : undefined;
}

/**
 * Turns a CREATE of an existing name into CREATE OR REPLACE, because a script that is applied says how a stream or a
 * table has to be. Refuses the statements that cannot be repeated.
 */
function asReplacement(statement: Statement, catalog: Catalog): Definition {
  if (!isDefinition(statement))
    throw refusal(
      "A script that is applied may run any number of times, so it has only SET, UNSET, DEFINE, DROP, INSERT … SELECT and CREATE STREAM, TABLE and TYPE. Run this statement with blum ksql.",
      statement.at,
    );
  if (statement.kind !== "createSource" && statement.kind !== "createAs") return statement;
  const existing = catalog.sources.get(statement.name);
  if (existing === undefined || statement.orReplace || statement.ifNotExists) return statement;
  if (statement.kind === "createSource" && isSameStatement(statement, existing.statement)) return statement;
  // It is not parsed again, so that errors point at the places in the user's script.
  return { ...statement, orReplace: true, text: statement.text.replace(/^CREATE/i, "CREATE OR REPLACE") };
}

/** Describes one statement for the plan that the user sees: what it would do, to what, and with which settings. */
function stepOf(
  statement: Definition,
  { command, unchanged, warnings = [] }: Change,
  before: Catalog,
  session: Session,
): PlanStep {
  const { name, text } = statement;
  const subject = `${nounOf(statement)} ${name}`;
  const sink = statement.kind === "createAs" ? name : null;
  const action = actionOf(command, before);
  return {
    action,
    ...(action === "rebuild" && { reason: rebuildReasonOf(statement, before, session) }),
    ...(statement.kind === "insertSelect" && { isInsert: true, queryName: givenIdOf(statement) }),
    ...("query" in statement && { fields: fieldsOf(statement.query, before.sources) }),
    subject,
    sink,
    queryId: command === null ? (unchanged?.queryId ?? before.definingQueryOf(name)?.id) : undefined,
    statement: text,
    properties: session.properties,
    warnings,
  };
}

function nounOf(statement: Definition): string {
  if (statement.kind === "createType" || statement.kind === "dropType") return "type";
  return statement.kind === "insertSelect" ? "query into" : statement.type.toLowerCase();
}

function actionOf(command: Command | null, before: Catalog): PlanStep["action"] {
  if (command === null) return "unchanged";
  if (command.rebuild !== undefined) return "rebuild";
  if (command.dropSource !== undefined || command.dropType !== undefined) return "drop";
  if (command.query !== undefined && before.queries.has(command.query.id)) return "replace";
  return command.source !== undefined && before.sources.has(command.source.name) ? "replace" : "create";
}

/**
 * Returns the catalog after the remaining steps of a source's rebuild, whether this plan begins it or an interrupted
 * run has. That is the catalog which the next statement will see, because applying a script waits for each rebuild.
 */
function afterRebuildOf(name: string, catalog: Catalog): Catalog {
  const id = catalog.rebuilderOf(name)?.id;
  if (id === undefined) return catalog;
  const { replaces } = catalog.rebuilds.get(id)!;
  return catalog
    .with({ statement: "", rebuild: { kind: "swap", id }, terminate: replaces === null ? [] : [replaces] })
    .with({ statement: "", rebuild: { kind: "end", id } });
}
