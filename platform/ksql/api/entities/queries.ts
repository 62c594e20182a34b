// SHOW QUERIES and EXPLAIN.
import type { Topology } from "@blumfeld/streams";
import type { Column } from "../../base/columns.ts";
import { errorText, refusal, SqlError } from "../../base/errors.ts";
import { type PersistentQuery, sinkOf } from "../../catalog/catalog.ts";
import type { KeyWindow } from "../../catalog/source.ts";
import { ClusterDraft, partitionCountsOf, prepareChange, runnablePlanOf, type Session } from "../../engine/index.ts";
import { type Description, descriptionText, planPull, planPush } from "../../plan/index.ts";
import type { Statement, StatementOf } from "../../syntax/index.ts";
import type { PushFacts, QueryFacts } from "../base/backend.ts";
import { type ApiCall, planEnvironment } from "../base/request.ts";
import { fieldInfos } from "./fields.ts";
import { queryEntry, stateOf, viewOf } from "./view.ts";

export async function listQueries(isExtended: boolean, call: ApiCall): Promise<object> {
  const { queries } = await viewOf(call);
  const [facts, pushed] = await Promise.all([call.access.queryFacts(queries), call.access.pushQueries()]);
  if (isExtended) {
    const descriptions = queries.map((query) => persistentDescription(query, facts.get(query.id)!, call));
    return { "@type": "query_descriptions", queryDescriptions: [...descriptions, ...pushed.map(pushDescription)] };
  }
  const pushEntry = ({ id, statement }: PushFacts) => ({
    queryString: statement,
    sinks: [],
    sinkKafkaTopics: [],
    id,
    statusCount: { RUNNING: 1 },
    queryType: "PUSH",
    state: "RUNNING",
  });
  return {
    "@type": "queries",
    queries: [...queries.map((query) => queryEntry(query, facts.get(query.id)!)), ...pushed.map(pushEntry)],
  };
}

/** Describes the persistent query or the push query with this id. */
export async function explainQuery({ at, queryId }: StatementOf<"explainQuery">, call: ApiCall): Promise<object> {
  const isNamed = ({ id }: { readonly id: string }) => id.toUpperCase() === queryId.toUpperCase();
  const query = (await viewOf(call)).queries.find(isNamed);
  if (query !== undefined)
    return persistentDescription(query, (await call.access.queryFacts([query])).get(query.id)!, call);
  const pushed = (await call.access.pushQueries()).find(isNamed);
  if (pushed === undefined) throw refusal(`There is no query ${queryId}. SHOW QUERIES lists them.`, at);
  return pushDescription(pushed);
}

/**
 * Describes the query that a statement would start. It is only planned: as a pull query (SELECT without EMIT), as a
 * push query, or as a persistent query on a copy of the catalog.
 */
export async function explainStatement(statement: Statement, session: Session, call: ApiCall): Promise<object> {
  const { catalog } = call.backend;
  const environment = planEnvironment(call, session, catalog);
  const draft = new ClusterDraft(call.access.cluster);
  const common = { statementText: statement.text, overriddenProperties: session.properties };
  if (statement.kind === "query" && statement.query.emit === null) {
    const { columns, keys, source } = planPull(statement.query, environment);
    const tableAccess = keys.scanReason === null ? "[ LOOK_UP ] by key" : `[ SCAN ] ${keys.scanReason}`;
    const text = source.type === "STREAM" ? "[ SCAN ] up to the present end" : tableAccess;
    return descriptionEntity({
      ...common,
      queryType: "PULL",
      sources: [source.name],
      columns,
      plan: { text, inputs: [] },
    });
  }
  if (statement.kind === "query") {
    const plan = planPush(statement.query, await partitionCountsOf(statement.query, environment, draft), environment);
    const { columns, description, sources, window } = plan;
    const topology = plan.topology(call.backend.runOf("explain"), () => undefined);
    return descriptionEntity({
      ...common,
      queryType: "PUSH",
      sources: sources.map(({ name }) => name),
      columns,
      window,
      plan: description,
      topology,
    });
  }
  const { defaults, properties } = session;
  const isQuery = statement.kind === "createAs" || statement.kind === "insertSelect";
  const visibleSources = () => call.access.visibleSources(catalog);
  // If the owner of a query repeats its statement, that changes nothing and gives no command to explain. So the
  // statement is prepared as if another user had sent it.
  const owns = () => false;
  const changeEnvironment = {
    ...environment,
    catalog,
    draft,
    defaults,
    properties,
    queryNumber: 0,
    visibleSources,
    owns,
  };
  const command = isQuery ? (await prepareChange(statement, changeEnvironment)).command : null;
  if (command?.query === undefined)
    throw refusal("This statement starts no query, so there is nothing to explain.", statement.at);
  return persistentDescription(catalog.with(command).queries.get(command.query.id)!, null, call);
}

/** Describes a persistent query with its plan and topology. `facts` is null for one that has not been created. */
function persistentDescription(query: PersistentQuery, facts: QueryFacts | null, { backend }: ApiCall): object {
  const { id, inputs, properties, sink, sources, statement } = query;
  const { columns, window } = sinkOf(query) ?? inputs.sources.get(sources[0]!)!;
  const common = {
    id,
    statementText: statement,
    queryType: "PERSISTENT",
    overriddenProperties: properties,
    sources,
    columns,
    window,
    facts,
  };
  const sinks = sink === null ? [] : [sink];
  try {
    const plan = runnablePlanOf(query, backend.functions);
    return descriptionEntity({ ...common, sinks, plan: plan.description, topology: plan.topology(backend.runOf(id)) });
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return descriptionEntity({
      ...common,
      sinks,
      plan: { text: `This server cannot plan the query: ${errorText(error)}`, inputs: [] },
    });
  }
}

const pushDescription = ({ host, id, sources, statement }: PushFacts): object =>
  descriptionEntity({
    id,
    statementText: statement,
    queryType: "PUSH",
    sources,
    facts: { states: { [host]: "RUNNING" } },
  });

interface DescriptionParts {
  readonly id?: string;
  readonly statementText: string;
  readonly queryType: string;
  readonly overriddenProperties?: object;
  readonly sources: readonly string[];
  readonly sinks?: readonly string[];
  readonly columns?: readonly Column[];
  readonly window?: KeyWindow | null;
  readonly plan?: Description;
  readonly topology?: Topology;
  readonly facts?: (Partial<QueryFacts> & Pick<QueryFacts, "states">) | null;
}

/** Returns ksqlDB's query description, with empty values for the parts that are not given. */
function descriptionEntity({ columns = [], facts, plan, topology, window, ...rest }: DescriptionParts): object {
  return {
    id: "",
    sinks: [],
    overriddenProperties: {},
    ...rest,
    windowType: window?.type ?? null,
    fields: fieldInfos(columns),
    topology: topology === undefined ? "" : String(topology.describe()),
    executionPlan: plan === undefined ? "" : descriptionText(plan),
    ksqlHostQueryStatus: facts?.states ?? {},
    queryErrors: facts?.errors ?? [],
    tasksMetadata: [],
    consumerGroupId: facts?.groupId ?? "",
    state: facts ? stateOf(facts) : null,
    skipped: facts?.skipped ?? [],
    ...(facts?.notices?.length ? { notices: facts.notices } : {}),
    failedRecord: facts?.failedRecord,
    rebuild: facts?.rebuild,
  };
}
