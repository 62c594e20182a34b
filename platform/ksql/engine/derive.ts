// The statements that start a persistent query: CREATE … AS SELECT and INSERT … SELECT.
import { keyColumns, schemaText, valueColumns } from "../base/columns.ts";
import { refusal } from "../base/errors.ts";
import { quotedName } from "../base/types.ts";
import { sourceNamed } from "../catalog/catalog.ts";
import { type StoredQuery, storedSource } from "../catalog/command.ts";
import type { Source } from "../catalog/source.ts";
import type { Formats } from "../formats/index.ts";
import { type PersistentPlan, planPersistent } from "../plan/persistent-plan.ts";
import type { StatementOf } from "../syntax/statements.ts";
import type { Query } from "../syntax/tree.ts";
import { type Change, queryList, type StatementEnvironment } from "./change.ts";
import { defaultFormat, finishedFormats, formatWith, namedFormat } from "./chosen-formats.ts";
import { commandId, queryIdOf, timestampOf } from "./declare.ts";
import { sinkOptions, WithOptions } from "./options.ts";
import { partitionCountsOf, persistentPlanOf } from "./query-plans.ts";
import { checkQueryReplaces, checkReplaces, replacedBy } from "./replace.ts";
import { checkWritable, schemasToRegister, topicToCreate } from "./topics.ts";

async function planned(query: Query, sink: string, environment: StatementEnvironment) {
  const partitions = await partitionCountsOf(query, environment, environment.draft);
  const plan = planPersistent(query, partitions, environment);
  const { defaults, properties } = environment;
  const stored: Omit<StoredQuery, "id"> = {
    sources: plan.sources.map(({ name }) => name),
    sink,
    partitions,
    properties,
    defaults,
  };
  return { plan, stored };
}

export async function derive(statement: StatementOf<"createAs">, environment: StatementEnvironment): Promise<Change> {
  const { at, name, query, text, type } = statement;
  const { draft, queryNumber, settings } = environment;
  const id = commandId(type, name, "create");
  const options = new WithOptions(statement.options, sinkOptions);
  const replaced = replacedBy(statement, environment);
  if (replaced === "nothing") return { id, command: null, message: `${name} exists already.`, effects: {} };
  const { plan, stored } = await planned(query, name, environment);
  const { columns, window } = plan;
  if (plan.type !== type)
    throw refusal(`The result of this query is a ${plan.type.toLowerCase()}. Write CREATE ${plan.type}.`, at);
  const topic = options.string("KAFKA_TOPIC") ?? `${settings.get("ksql.output.topic.name.prefix")}${name}`;
  const formats = finishedFormats(sinkFormats(plan, query, options, environment), name, columns, options, settings);
  const timestamp = timestampOf(options, columns);
  const sink: Source = {
    name,
    type,
    columns,
    topic,
    formats,
    window,
    timestamp,
    isSource: false,
    isDerived: true,
    statement: text,
  };
  checkWritable(sink);
  const queryId =
    (replaced && (await replacedQueryId(sink, replaced, plan, environment))) ??
    queryIdOf(type === "STREAM" ? "CSAS" : "CTAS", name, queryNumber);
  const createTopic = await topicToCreate(sink, options, await likeTopic(plan, query, environment), draft);
  return {
    id,
    command: { statement: text, source: storedSource(sink), query: { id: queryId, ...stored } },
    message: `Created query with ID ${queryId}`,
    effects: { createTopic, register: await schemasToRegister(sink, draft) },
  };
}

/** A sink is like the topic of its first source. It keeps windows at least as long as the query does. */
async function likeTopic({ sources }: PersistentPlan, { window }: Query, { draft }: StatementEnvironment) {
  const facts = (await draft.topic(sources[0]!.topic))!;
  const own = window?.retentionMs ?? null;
  const isShorter = own !== null && facts.retentionMs !== -1 && (facts.retentionMs ?? 0) < own;
  return isShorter ? { ...facts, retentionMs: own } : facts;
}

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

/** Checks a replacement. Returns the id of the query whose offsets and state the new one takes over, if there is one. */
async function replacedQueryId(
  sink: Source,
  old: Source,
  plan: PersistentPlan,
  environment: StatementEnvironment,
): Promise<string | undefined> {
  const { catalog, functions } = environment;
  checkReplaces(sink, old);
  const maker = catalog.makerOf(sink.name);
  const others = catalog.writersOf(sink.name).filter((writer) => writer !== maker);
  if (others.length > 0)
    throw refusal(
      `Other queries insert into ${sink.name}: ${await queryList(others, environment)}. Terminate them first.`,
    );
  if (maker !== undefined) checkQueryReplaces(sink.name, plan, persistentPlanOf(maker, functions), environment);
  return maker?.id;
}

export async function insertSelect(
  statement: StatementOf<"insertSelect">,
  environment: StatementEnvironment,
): Promise<Change> {
  const { at, name, query, text } = statement;
  const sink = sourceNamed(environment.catalog, name, at);
  if (sink.type === "TABLE") throw refusal(`${name} is a table, and a query can insert only into a stream.`, at);
  checkWritable(sink);
  const { plan, stored } = await planned(query, name, environment);
  if (plan.type === "TABLE")
    throw refusal(
      `The result of this query is a table, so it cannot be inserted into ${name}. Use CREATE TABLE … AS.`,
      at,
    );
  const headers = sink.columns.filter(({ part }) => part === "headers");
  const [given, wanted] = [
    schemaText(plan.columns),
    schemaText([...keyColumns(sink.columns), ...valueColumns(sink.columns), ...headers]),
  ];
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
  const id = insertQueryId(new WithOptions(statement.options, ["QUERY_ID"]), environment);
  return {
    id: `stream/${quotedName(name)}/create`,
    command: { statement: text, query: { id, ...stored } },
    message: `Created query with ID ${id}`,
    effects: {},
  };
}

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
