// Turns CREATE MATERIALIZED TABLE into a planned job, and refuses the clauses that a topic cannot honour.
import { topicNameProblem } from "@blumfeld/core/model";
import { defaultCatalogName, isDefault, pathText } from "../../catalog/catalogs.ts";
import { invalid } from "../../catalog/check-table.ts";
import { withFullNames } from "../../catalog/full-names.ts";
import { remoteTypeOf } from "../../catalog/remote/remote-options.ts";
import { columnText, commentText, distributionText, optionsText } from "../../catalog/show-create.ts";
import { type CatalogTable, type ObjectPath, rowKeyColumn } from "../../catalog/table.ts";
import { readJobSettings } from "../../jobs/job-settings.ts";
import type { NewJob } from "../../jobs/jobs.ts";
import { inspectingHost, type StatementPlan } from "../../jobs/runnable-plan.ts";
import type { ObjectName, StatementOf } from "../../syntax/statements.ts";
import { expressionText } from "../../syntax/text.ts";
import { quotedName, withNullable } from "../../types/index.ts";
import type { GuardedJob } from "../session-guard.ts";
import { checkpointMsFor, checkpointSetting, freshnessMsOf } from "./freshness.ts";
import type { LiveSession } from "./live-session.ts";
import { planFilling, planResult, resultTableOf, withAnyKey } from "./result-table.ts";
import { withNote } from "./table-note.ts";

export type Definition = StatementOf<"createMaterializedTable">;

export interface PlannedTable {
  readonly job: NewJob;
  readonly guarded: GuardedJob;
  readonly warnings: readonly string[];
}

const modeSetting = "execution.runtime-mode";
const allowedOption =
  /^((key\.|value\.)?format$|(key|value)\.(?!fields)|sink\.(buffer-flush\.|transactional-id-prefix$))/;

export const topicOf = (path: ObjectPath): string =>
  path.slice(isDefault(path) ? 2 : path[0] === defaultCatalogName ? 1 : 0).join(".");

const namesOf = (names: readonly ObjectName[]): string[] => names.map(({ path }) => path.join("."));

export function definitionText(path: ObjectPath, definition: Definition): string {
  const { comment, distribution, freshness, options, queryText, refreshMode, schema } = definition;
  const parts = [
    ...namesOf(schema.names).map(quotedName),
    ...schema.columns.map(({ comment, path, type }) =>
      columnText({ name: path[0]!, type: type!, ...(comment !== null && { comment }) }),
    ),
    ...schema.constraints.map(
      ({ columns }) => `PRIMARY KEY (${namesOf(columns).map(quotedName).join(", ")}) NOT ENFORCED`,
    ),
  ];
  return [
    `CREATE MATERIALIZED TABLE ${pathText(path)}${parts.length === 0 ? "" : ` (${parts.join(", ")})`}\n`,
    commentText(comment),
    distribution && `${distributionText({ ...distribution, columns: namesOf(distribution.columns) })}\n`,
    optionsText(options),
    freshness && `FRESHNESS = ${expressionText(freshness)}\n`,
    refreshMode && `REFRESH_MODE = ${refreshMode}\n`,
    `AS ${queryText}\n`,
  ].join("");
}

/** Marks a refusal that does not hold for a view. A new table then becomes one, as every table did in release 0.4. */
export const onlyForView = (error: Error): Error => Object.assign(error, { isOnlyForView: true });

/** The clauses of the definition that only a view can take. */
export function viewClausesOf({ options, partitionedBy, schema }: Definition): string[] {
  const hasDerivedColumn = schema.columns.some(({ metadata, type }) => type === null || metadata !== null);
  return [
    ...(partitionedBy.length > 0 ? ["PARTITIONED BY"] : []),
    ...(schema.watermarks.length > 0 ? ["WATERMARK"] : []),
    ...(hasDerivedColumn ? ["computed or metadata columns"] : []),
    ...[...options.keys()].filter((option) => !allowedOption.test(option)).map((option) => `the option '${option}'`),
  ];
}

function refuseUnsupported({ name, options, startMode }: Definition, path: ObjectPath, { session }: LiveSession): void {
  const { catalogs, settings } = session.state;
  if (remoteTypeOf(catalogs.catalogs.get(path[0])?.options) !== null)
    throw invalid(
      `The catalog ${path[0]} has no materialized tables. CREATE TABLE … AS keeps a table current there.`,
      name.at,
    );
  const problem = topicNameProblem(topicOf(path));
  if (problem !== null)
    throw invalid(`The name ${topicOf(path)} must also do for the table's topic: ${problem}`, name.at);
  if (startMode !== null && startMode.kind !== "FROM_BEGINNING")
    throw invalid(
      `START_MODE = ${startMode.kind} is not supported. Set 'scan.startup.mode' for the tables that the query reads.`,
      name.at,
    );
  const other = [...options.keys()].find((option) => !allowedOption.test(option));
  if (other !== undefined)
    throw invalid(
      `A materialized table has no option '${other}'. It takes the formats of its key and value, 'sink.buffer-flush.…' and 'sink.transactional-id-prefix'.`,
      name.at,
    );
  if (readJobSettings(settings).savepoint !== null)
    throw invalid(
      "A materialized table cannot begin at a savepoint. RESET 'execution.state-recovery.path' first.",
      name.at,
    );
}

function inTopic(table: CatalogTable, topic: string, cluster: Readonly<Record<string, string>>): CatalogTable {
  const { distribution } = table;
  const key = table.primaryKey!.columns;
  if (
    distribution?.kind === "RANGE" ||
    (distribution?.columns.length && pathText(distribution.columns) !== pathText(key))
  )
    throw invalid(
      `The rows are distributed by the hash of their key (${key.join(", ")}). Write DISTRIBUTED INTO n BUCKETS.`,
    );
  const { format = "json", ...own } = Object.fromEntries(table.options);
  const options = {
    connector: "upsert-kafka",
    topic,
    "key.format": "json",
    "value.format": format,
    "sink.delivery-guarantee": "exactly-once",
    "sink.transactional-id-prefix": topic,
    ...own,
    ...Object.fromEntries(Object.entries(cluster).map(([name, value]) => [`properties.${name}`, value])),
  };
  // A column that is added later is missing in the topic's older records.
  const columns = table.columns.map(({ name, type }) => ({
    name,
    type: key.includes(name) ? type : withNullable(type, true),
  }));
  return { ...table, columns, comment: null, distribution: null, options: new Map(Object.entries(options)) };
}

function sourcesOf(plan: StatementPlan, { connectors }: LiveSession, isBounded: boolean): string[] {
  const tables = plan.createJob(inspectingHost).sources.map(({ table }) => table);
  return tables
    .filter((table) => connectors.of(table).abilities(table).isBounded === isBounded)
    .map(({ path }) => path[2]);
}

/** `onMode` is called when the session's runtime mode has changed. */
export async function planTable(
  definition: Definition,
  cluster: Readonly<Record<string, string>>,
  live: LiveSession,
  onMode: () => void,
): Promise<PlannedTable> {
  const { catalogs, settings } = live.session.state;
  const { at, name, refreshMode } = definition;
  const path = catalogs.complete(name);
  refuseUnsupported(definition, path, live);
  const freshnessMs = freshnessMsOf(definition.freshness);
  const before = ["pipeline.name", modeSetting, checkpointSetting].map((key) => [key, settings.get(key)] as const);
  const planIn = (mode: string) => {
    settings.set(modeSetting, mode);
    onMode();
    return planResult(definition, live);
  };
  const refuseBatch = async (error: Error): Promise<never> => {
    const [streaming] = await Promise.allSettled([planIn("streaming")]);
    const isEndless = streaming.status === "fulfilled" && sourcesOf(streaming.value, live, false).length > 0;
    throw isEndless ? onlyForView(error) : error;
  };
  try {
    settings.set("pipeline.name", topicOf(path));
    const ownMs = (settings.has(checkpointSetting) && readJobSettings(settings).checkpointIntervalMs) || null;
    settings.set(checkpointSetting, `${ownMs ?? checkpointMsFor(freshnessMs)} ms`);
    const streaming = refreshMode === "FULL" ? null : await planIn("streaming");
    const isFull = streaming === null || (refreshMode === null && sourcesOf(streaming, live, false).length === 0);
    const plan = isFull ? await planIn("batch").catch(refuseBatch) : streaming;
    const queryText = withFullNames(definition.queryText, (each) => catalogs.complete({ path: each, at }));
    const result = withAnyKey(resultTableOf({ ...definition, queryText }, plan, live), plan);
    const planned = await planFilling(path, { ...result, table: inTopic(result.table, topicOf(path), cluster) }, live);
    const misfits = sourcesOf(planned.job.plan, live, !isFull).join(", ");
    if (isFull && misfits !== "")
      throw onlyForView(
        invalid(
          `REFRESH_MODE = FULL needs tables with an end, unlike ${misfits}. Omit it, or set 'scan.bounded.mode'.`,
          at,
        ),
      );
    const statement = definitionText(path, { ...definition, queryText });
    const script = withNote(planned.job.script!, { path, statement, isFull, freshnessMs, state: "active" });
    const once =
      misfits === ""
        ? []
        : [`The job reads ${misfits} only once. Later changes there need ALTER MATERIALIZED TABLE … REFRESH.`];
    const isByWholeRow = result.filled.includes(rowKeyColumn) && result.table.primaryKey!.columns.length > 1;
    const slow = isByWholeRow
      ? [
          "The query updates rows that have no key, so each change rewrites all equal rows. Select a key if there are many.",
        ]
      : [];
    const topics = planned.job.plan
      .createJob(inspectingHost)
      .sources.filter(({ table }) => table.table.options.get("connector") === "kafka")
      .map(({ table }) => table.path[2]);
    const expiring =
      isFull && topics.length > 0
        ? [
            `Each refresh reads ${topics.join(", ")} again, so the table loses the results of records that have expired.`,
          ]
        : [];
    return {
      job: { ...planned.job, script },
      guarded: { ...planned.describe(), isTable: true },
      warnings: [...planned.warnings, ...once, ...slow, ...expiring],
    };
  } finally {
    for (const [key, value] of before)
      if (value === undefined) settings.delete(key);
      else settings.set(key, value);
  }
}
