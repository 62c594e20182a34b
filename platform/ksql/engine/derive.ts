// The statements that start a persistent query: CREATE … AS SELECT and INSERT … SELECT.

import { assert } from "@blumfeld/core/base";
import { keyColumns, schemaText, valueColumns } from "../base/columns.ts";
import { refusal } from "../base/errors.ts";
import { quotedName } from "../base/types.ts";
import { type PersistentQuery, sourceNamed } from "../catalog/catalog.ts";
import { type StoredQuery, storedSource } from "../catalog/command.ts";
import type { Source } from "../catalog/source.ts";
import type { Formats } from "../formats/index.ts";
import { hasExtensions } from "../plan/base/environment.ts";
import { type PersistentPlan, planPersistent } from "../plan/persistent-plan.ts";
import type { StatementOf } from "../syntax/statements.ts";
import type { Query } from "../syntax/tree.ts";
import { type Change, queryList, type StatementEnvironment } from "./change.ts";
import { completeFormats, defaultFormat, formatWith, namedFormat } from "./chosen-formats.ts";
import { commandId, queryIdOf, timestampOf } from "./declare.ts";
import { replacedInsert } from "./edited-inserts.ts";
import { sinkOptions, WithOptions } from "./options.ts";
import { partitionCountsOf, persistentPlanOf } from "./query-plans.ts";
import { checkNoRebuildInProgress, isVersionOf, prepareRebuild, withKeptRepartition } from "./rebuild.ts";
import { checkQueryReplaces, checkReplaces, passes, replacedBy } from "./replace.ts";
import { keySchemaIdOf } from "./rows.ts";
import { checkWritable, isSystemTopic, schemasToRegister, topicToCreate } from "./topics.ts";
import {
  isRepeatedCreation,
  isSameQuery,
  isSameStatement,
  keptProperties,
  mayBeRepeated,
  noChange,
  offsetResetSetting,
  without,
} from "./unchanged.ts";

/** Plans a statement's query, and collects what its command must store so that every server plans it alike. */
async function planQuery(query: Query, sink: string, environment: StatementEnvironment) {
  const partitions = await partitionCountsOf(query, environment, environment.draft);
  const plan = planPersistent(query, partitions, environment);
  const stored: Omit<StoredQuery, "id"> = {
    sources: plan.sources.map(({ name }) => name),
    sink,
    partitions,
    properties: keptProperties(environment.properties),
    defaults: environment.defaults,
  };
  return { plan, stored };
}

/**
 * Refuses a dead letter topic that the query or the system uses. Its records would be read again, or be taken for
 * results.
 */
function checkDeadLetterTopic(sources: readonly Source[], { settings }: StatementEnvironment): void {
  const topic = settings.get("blumfeld.ksql.dead.letter.topic");
  if (topic && (isSystemTopic(topic) || sources.some((source) => source.topic === topic)))
    throw refusal(`blumfeld.ksql.dead.letter.topic is ${topic}, which the query or the system uses. Choose another.`);
}

/** A planned CREATE … AS SELECT, before it is known whether it starts, replaces or rebuilds a query. */
interface Derivation {
  readonly statement: StatementOf<"createAs">;
  readonly options: WithOptions;
  readonly plan: PersistentPlan;
  readonly stored: Omit<StoredQuery, "id">;
  readonly sink: Source;
  /**
   * The sink's topic according to the statement. A rebuild may have moved the sink to a version of it, such as `…_V2`.
   */
  readonly usualTopic: string;
}

/**
 * Prepares CREATE … AS SELECT. The result starts a new query or, with OR REPLACE, replaces the one that writes the
 * existing source. It has no command if IF NOT EXISTS applies, or if the statement only repeats what runs already.
 */
export async function prepareCreateAs(
  statement: StatementOf<"createAs">,
  given: StatementEnvironment,
): Promise<Change> {
  const { name, type } = statement;
  const environment = withKeptRepartition(name, given);
  const id = commandId(type, name, "create");
  const options = new WithOptions(statement.options, sinkOptions);
  if (await isRepeatedCreation(statement, environment))
    return noChange(id, name, environment.catalog.definingQueryOf(name));
  // This is the source that OR REPLACE redefines, null if the name is free, or "nothing" if IF NOT EXISTS applies.
  const replaced = replacedBy(statement, environment);
  if (replaced === "nothing") return { id, command: null, message: `${name} exists already.`, effects: {} };
  const derivation = await derivationOf(statement, options, replaced, environment);
  if (replaced !== null) return replaceChange(derivation, replaced, environment);
  // A new query may not read a source while that is being rebuilt.
  checkNoRebuildInProgress(derivation.stored.sources, environment);
  return freshStartChange(derivation, environment);
}

/** Starts a query without state. It cannot delete the rows that its table's topic has already, so it warns of them. */
async function freshStartChange(derivation: Derivation, environment: StatementEnvironment): Promise<Change> {
  const { name, topic, type } = derivation.sink;
  const change = await queryStartChange(derivation, newQueryId(derivation.statement, environment), environment);
  const reusesTopic = type === "TABLE" && change.effects.createTopic === undefined;
  if (!reusesTopic || !(await environment.draft.cluster.hasRecords?.(topic))) return change;
  const warning = `The topic ${topic} has records already, and the query starts without state. Old rows stay there unless the query writes their keys again. To get only its results, choose another KAFKA_TOPIC, or drop ${name} with DELETE TOPIC and create it again.`;
  return { ...change, warnings: [warning] };
}

const newQueryId = ({ name, type }: StatementOf<"createAs">, { queryNumber }: StatementEnvironment): string =>
  queryIdOf(type === "STREAM" ? "CSAS" : "CTAS", name, queryNumber);

/** Plans the query, and defines its sink: the columns come from the plan, and the topic and the formats from WITH. */
async function derivationOf(
  statement: StatementOf<"createAs">,
  options: WithOptions,
  replaced: Source | null,
  environment: StatementEnvironment,
): Promise<Derivation> {
  const { at, name, query, text, type } = statement;
  const { settings } = environment;
  const { plan, stored } = await planQuery(query, name, environment);
  const { columns, window } = plan;
  if (plan.type !== type)
    throw refusal(`The result of this query is a ${plan.type.toLowerCase()}. Write CREATE ${plan.type}.`, at);
  const usualTopic = options.string("KAFKA_TOPIC") ?? `${settings.get("ksql.output.topic.name.prefix")}${name}`;
  // If a rebuild has moved the sink to a numbered topic such as `TOTALS_V2`, it stays there.
  const topic = replaced !== null && isVersionOf(replaced.topic, usualTopic) ? replaced.topic : usualTopic;
  const formats = completeFormats(sinkFormats(plan, query, options, environment), name, columns, options, settings);
  const sink: Source = {
    name,
    type,
    columns,
    topic,
    formats,
    window,
    timestamp: timestampOf(options, columns),
    isSource: false,
    isDerived: true,
    statement: text,
  };
  checkWritable(sink);
  checkDeadLetterTopic([...plan.sources, sink], environment);
  return { statement, options, plan, stored, sink, usualTopic };
}

/**
 * Returns the `Change` that creates the sink's topic and schemas, and starts a query with this id. If a query with the
 * id runs already, the new one replaces it, and continues with its offsets and state.
 */
async function queryStartChange(
  derivation: Derivation,
  queryId: string,
  environment: StatementEnvironment,
): Promise<Change> {
  const { options, plan, sink, statement, stored } = derivation;
  const { draft } = environment;
  const createTopic = await topicToCreate(
    sink,
    options,
    await sinkTopicDefaults(plan, statement.query, environment),
    draft,
  );
  return {
    id: commandId(sink.type, sink.name, "create"),
    command: { statement: statement.text, source: storedSource(sink), query: { id: queryId, ...stored } },
    message: `Created query with ID ${queryId}`,
    effects: { createTopic, register: await schemasToRegister(sink, draft) },
  };
}

/**
 * Prepares CREATE OR REPLACE … AS SELECT for a name that exists, in one of three ways. A statement that repeats the
 * running query changes nothing. A replacement "in place" keeps the old query's id, offsets and state, and so must be
 * compatible with it. A "rebuild" starts a new query that reads the input again, and takes over when it has caught up.
 * The setting `blumfeld.ksql.rebuild` says whether to rebuild always, never, or when in place would not do.
 */
async function replaceChange(derivation: Derivation, old: Source, environment: StatementEnvironment): Promise<Change> {
  const { plan, sink, statement, stored } = derivation;
  const { catalog, draft, functions, settings } = environment;
  const { name } = sink;
  const rebuildMode = settings.get("blumfeld.ksql.rebuild");
  const definingQuery = catalog.definingQueryOf(name);
  const otherWriters = catalog.writersOf(name).filter((writer) => writer !== definingQuery);
  // A repetition is judged against the query of a rebuild in progress, if there is one.
  const latestQuery = catalog.rebuilderOf(name) ?? definingQuery;
  // With "always", even an unchanged statement begins a rebuild, unless one is in progress already.
  const isRepeated =
    latestQuery !== undefined &&
    (rebuildMode !== "always" || catalog.rebuilds.has(latestQuery.id)) &&
    mayBeRepeated(name, environment) &&
    isSameQuery(statement, latestQuery, environment) &&
    (await draft.topic(latestQuery.inputs.sources.get(name)!.topic)) !== null;
  if (isRepeated) return noChange(commandId(sink.type, name, "create"), name, latestQuery);
  checkNoRebuildInProgress([name, ...stored.sources], environment);
  const checkInPlace = () => {
    checkReplaces(sink, old);
    if (definingQuery !== undefined)
      checkQueryReplaces(name, plan, persistentPlanOf(definingQuery, functions), environment);
  };
  // A rebuild is needed in three cases. The old query was terminated, so there are no offsets and no state to continue
  // with. Or the query of a table has changed, whose rows would then be the result of neither version. Or the new query
  // is incompatible with the old one's state or sink.
  const hasOtherRows = ({ statement: stored }: PersistentQuery) =>
    !isSameStatement(statement, stored) || schemaText(sink.columns) !== schemaText(old.columns);
  const needsRebuild = () =>
    definingQuery === undefined || (sink.type === "TABLE" && hasOtherRows(definingQuery)) || !passes(checkInPlace);
  const willRebuild = rebuildMode === "always" || (rebuildMode === "needed" && needsRebuild());
  if (!willRebuild) checkInPlace();
  if (otherWriters.length > 0)
    throw refusal(
      `Other queries insert into ${name}: ${await queryList(otherWriters, environment)}. Terminate them first.`,
    );
  if (willRebuild) return rebuildChange(derivation, definingQuery?.id ?? null, environment);
  if (definingQuery === undefined) return freshStartChange(derivation, environment);
  return queryStartChange(derivation, definingQuery.id, environment);
}

/**
 * Returns the change that begins a rebuild: a new query reads its sources from the start, beside the query with the id
 * `replaces`, and takes over when it has caught up. `isStaged` says that it writes to a staging topic until then.
 */
async function rebuildChange(
  derivation: Derivation,
  replaces: string | null,
  environment: StatementEnvironment,
): Promise<Change> {
  const { plan, statement, usualTopic } = derivation;
  const options = { sink: derivation.sink, sources: plan.sources, usualTopic };
  const { isStaged, sink, warnings } = await prepareRebuild(options, environment);
  const properties = { ...without(derivation.stored.properties, offsetResetSetting), "auto.offset.reset": "earliest" };
  const queryId = newQueryId(statement, environment);
  const change = await queryStartChange(
    { ...derivation, sink, stored: { ...derivation.stored, properties } },
    queryId,
    environment,
  );
  assert(change.command !== null, "a change that starts a query has a command");
  return {
    ...change,
    command: { ...change.command, rebuild: { kind: "begin", replaces, isStaged } },
    message: `The query ${queryId} rebuilds ${sink.name}, and takes over when it has caught up. SHOW QUERIES shows its progress.`,
    warnings,
  };
}

/**
 * Returns what a sink's topic gets where WITH is silent: the settings of the first source's topic, with a retention
 * that is at least that of the query's windows.
 */
async function sinkTopicDefaults({ sources }: PersistentPlan, { window }: Query, { draft }: StatementEnvironment) {
  const sourceTopic = await draft.topic(sources[0]!.topic);
  assert(sourceTopic !== null, "planning has refused a query whose source has no topic");
  const windowRetentionMs = window?.retentionMs ?? null;
  // A retention of -1 means forever.
  const sourceKeepsLess =
    windowRetentionMs !== null && sourceTopic.retentionMs !== -1 && (sourceTopic.retentionMs ?? 0) < windowRetentionMs;
  return sourceKeepsLess ? { ...sourceTopic, retentionMs: windowRetentionMs } : sourceTopic;
}

/** Chooses a sink's formats: those that WITH names, and otherwise those of the query's first source. */
function sinkFormats(
  { columns, sources }: PersistentPlan,
  query: Query,
  options: WithOptions,
  { settings }: StatementEnvironment,
): Formats {
  const inherited = sources[0]!.formats;
  const hasKey = keyColumns(columns).length > 0;
  const named = namedFormat(options, "key");
  const removesKey = !hasKey && query.partitionBy.length > 0;
  if (removesKey && named !== undefined && named !== "NONE")
    throw refusal(
      `PARTITION BY NULL removes the key, so its format is NONE, not ${named}. Set only VALUE_FORMAT.`,
      query.partitionBy[0]!.at,
    );
  const fallback = hasKey && inherited.key.name === "NONE" ? defaultFormat(settings, "key") : inherited.key.name;
  return {
    key: formatWith(removesKey ? "NONE" : (named ?? fallback), "key", options, inherited.key),
    value: formatWith(namedFormat(options, "value") ?? inherited.value.name, "value", options, inherited.value),
  };
}

/** Prepares INSERT … SELECT, whose results must have exactly the columns and the kind of windows of the stream. */
export async function prepareInsertSelect(
  statement: StatementOf<"insertSelect">,
  environment: StatementEnvironment,
): Promise<Change> {
  const { at, name, query, text } = statement;
  const sink = sourceNamed(environment.catalog, name, at);
  if (sink.type === "TABLE") throw refusal(`${name} is a table, and a query can insert only into a stream.`, at);
  checkWritable(sink);
  const { plan, stored } = await planQuery(query, name, environment);
  if (plan.type === "TABLE")
    throw refusal(
      `The result of this query is a table, so it cannot be inserted into ${name}. Use CREATE TABLE … AS.`,
      at,
    );
  const headers = sink.columns.filter(({ part }) => part === "headers");
  const given = schemaText(plan.columns);
  const wanted = schemaText([...keyColumns(sink.columns), ...valueColumns(sink.columns), ...headers]);
  if (given !== wanted)
    throw refusal(
      `The query gives ${given}, but ${name} has ${wanted}. Names, types and order must be equal: use AS and CAST.`,
      at,
    );
  if (
    (plan.window === null) !== (sink.window === null) ||
    (plan.window?.type === "SESSION") !== (sink.window?.type === "SESSION")
  )
    throw refusal(`The keys of the query and those of ${name} do not have the same kind of windows.`, at);
  const changeId = `stream/${quotedName(name)}/create`;
  const running = environment.catalog.writersOf(name).find((writer) => isSameStatement(statement, writer.statement));
  // ksqlDB would start a second query for the same statement, and write each record twice. Unless our additions to
  // ksqlDB are switched off, a repetition changes nothing.
  const isRepeated = running !== undefined && hasExtensions(environment);
  if (isRepeated && isSameQuery(statement, running, environment)) return noChange(changeId, running.id, running);
  const replaced = await replacedInsert(statement, plan, environment);
  if (isRepeated && replaced !== running)
    throw refusal(`${running.id} runs this statement with other settings or sources. Terminate it first.`, at);
  checkNoRebuildInProgress([name, ...stored.sources], environment);
  checkDeadLetterTopic([...plan.sources, sink], environment);
  const id = replaced?.id ?? insertQueryId(new WithOptions(statement.options, ["QUERY_ID"]), environment);
  const keySchemaId = await keySchemaIdOf(sink, environment.draft.cluster.registry);
  return {
    id: changeId,
    command: { statement: text, query: { id, ...stored, keySchemaId } },
    message: `Created query with ID ${id}`,
    effects: {},
  };
}

/** Returns the id that the option QUERY_ID gives a query of INSERT … SELECT, or else a generated one. */
function insertQueryId(options: WithOptions, { catalog, queryNumber }: StatementEnvironment): string {
  const id = options.string("QUERY_ID")?.toUpperCase();
  if (id === undefined) return `INSERTQUERY_${queryNumber}`;
  if (!/^\w{1,100}$/.test(id) || /^(CSAS_|CTAS_|CST_|INSERTQUERY_|TRANSIENT_)/.test(id))
    throw options.invalid(
      "QUERY_ID",
      "It must have 1 to 100 letters, digits and underscores, and not begin like a generated id.",
    );
  if (catalog.queries.has(id)) throw options.invalid("QUERY_ID", "A query has this id already. Choose another.");
  return id;
}
