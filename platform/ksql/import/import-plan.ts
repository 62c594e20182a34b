// Plans the import of a ksqlDB service: the commands that recreate its streams, tables and queries in Blumfeld, and
// how each query continues.
import { assert, sideBySide } from "@blumfeld/core/base";
import { schemaText } from "../base/columns.ts";
import { errorText, SqlError } from "../base/errors.ts";
import { type Properties, querySettings, querySettingsOf } from "../base/query-settings.ts";
import { quotedName } from "../base/types.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { type Change, type Cluster, ClusterDraft } from "../engine/index.ts";
import { originalCommandTopicOf } from "../server/base/names.ts";
import { isPerQuery } from "../server/base/streams-settings.ts";
import { type ActiveCommand, type ActiveCommands, activeCommandsOf } from "./active-commands.ts";
import {
  type Continuation,
  type ContinuationContext,
  continuationOf,
  oldGroupOf,
  withReaders,
} from "./continuation.ts";
import { ImportFailure, isCreation } from "./old-commands.ts";
import { QueryNumbers } from "./query-numbers.ts";
import { changeOf } from "./statements.ts";

export interface ImportContext extends ContinuationContext {
  /** What our own command topic has. */
  readonly catalog: Catalog;
  /** The streams, tables and queries to leave out. */
  readonly skipped: readonly string[];
}

export interface ImportPlan {
  readonly changes: readonly Change[];
  /** The statements of the changes, with the SET and UNSET statements that they need. */
  readonly script: string;
  readonly queries: readonly Continuation[];
  /** The commands that cannot be imported, each with the name of its source, query or type. */
  readonly problems: readonly { readonly name: string; readonly statement: string; readonly message: string }[];
  /** The groups of old queries that still have members. */
  readonly activeGroups: readonly string[];
  /** What is not imported: ALTER SYSTEM, and the settings that a query cannot have here. */
  readonly warnings: readonly string[];
}

/** Reads ksqlDB's command topic, and returns all that an import would do. Nothing is changed. */
export async function planImport(context: ImportContext): Promise<ImportPlan> {
  const { cluster, serviceId } = context;
  const all = await cluster.commands(existingCommandTopic(context));
  const active = activeCommandsOf(all, context.skipped);
  checkQueries(active.commands, context);
  const groups = [...new Set(all.flatMap(({ query }) => (query === null ? [] : oldGroupOf(serviceId, query))))];
  const memberCounts = await sideBySide(groups, (group) => cluster.memberCount(group));
  const activeGroups = groups.filter((_, at) => memberCounts[at]! > 0);
  const oldIds = all.flatMap(({ query }) => query?.queryId ?? []);
  const numbers = new QueryNumbers(serviceId, cluster, context.catalog, oldIds);
  const { changes, ...rest } = await translateCommands(active, context, numbers);
  // The padding is a series of empty commands, which keeps later queries from getting a number that ksqlDB has used.
  return { ...rest, changes: [...changes, ...numbers.padding(changes)], activeGroups, warnings: warningsOf(active) };
}

function warningsOf({ commands, systemChanges }: ActiveCommands): string[] {
  const names = commands.flatMap(({ properties, query }) => (query === null ? [] : Object.keys(properties)));
  return [
    ...systemChanges.map((statement) => `${statement} is not imported. Run it again if you need it`),
    ...[...new Set(names)].flatMap((name) =>
      isPerQuery(name) ? [] : `${name} is not imported, because a query cannot set it here`,
    ),
  ];
}

/** Returns the name of ksqlDB's command topic. If it is missing, the error lists the service ids that have one. */
function existingCommandTopic({ cluster, serviceId }: ImportContext): string {
  const topic = originalCommandTopicOf(serviceId);
  if (cluster.topics.has(topic)) return topic;
  const others = [...cluster.topics.keys()].flatMap(
    (name) => /^_confluent-ksql-(.*)_command_topic$/.exec(name)?.[1] ?? [],
  );
  const nextStep =
    others.length === 0
      ? "check the cluster's address, and your permissions"
      : `the service ids here are ${others.join(", ")}`;
  throw new ImportFailure(`there is no topic ${topic}`, nextStep);
}

/** Throws an ImportFailure if a query to replay does not exist, or if the service has been imported before. */
function checkQueries(commands: readonly ActiveCommand[], { catalog, replayed }: ImportContext): void {
  const ids = commands.flatMap(({ query }) => query?.queryId ?? []);
  const unknown = replayed.find((id) => !ids.includes(id));
  if (unknown !== undefined)
    throw new ImportFailure(`there is no query ${unknown} to replay`, `the queries are ${ids.join(", ")}`);
  const statements = new Set(commands.map(({ statement }) => statement.trim()));
  const imported = [...catalog.queries.values()].find(
    ({ id, statement }) => ids.includes(id) || statements.has(statement),
  );
  if (imported !== undefined)
    throw new ImportFailure(`this service has the query ${imported.id} already`, "an import is done only once");
}

/** Of the old server's settings, those that decide what a query does. The new server has its own for the rest. */
const defaultsOf = (settings: Properties): Properties =>
  Object.fromEntries(
    Object.entries(settings).filter(
      ([name]) => Object.hasOwn(querySettings, name) || name === "ksql.streams.auto.offset.reset",
    ),
  );

/**
 * Whether our catalog has this source already. A server of ours may have declared it, such as that of the processing
 * log.
 */
function isDeclared({ ddl, query }: ActiveCommand, { sources }: Catalog): boolean {
  const source = isCreation(ddl) && query === null ? sources.get(ddl.sourceName) : undefined;
  if (source === undefined || !isCreation(ddl) || source.topic !== ddl.topicName) return false;
  return source.topic.endsWith("ksql_processing_log") || schemaText(source.columns) === ddl.schema;
}

function readOnlyCluster({ cluster, registry }: ImportContext): Cluster {
  const refuse = () => Promise.reject(new Error("an import creates and deletes no topics"));
  const topic: Cluster["topic"] = async (name) =>
    cluster.topics.has(name) ? { partitions: cluster.topics.get(name)!, replicas: null, retentionMs: null } : null;
  return { registry, topic, createTopic: refuse, deleteTopic: refuse };
}

/**
 * Turns each of ksqlDB's commands into the change that our server would store for it, on a draft of the catalog, and
 * decides whether its query continues with the old offsets and state or is rebuilt under a new id. Sources that our
 * catalog has already are skipped. A command that our planner refuses is listed in `problems`.
 */
async function translateCommands({ commands, paused }: ActiveCommands, context: ImportContext, numbers: QueryNumbers) {
  const draft = new ClusterDraft(readOnlyCluster(context));
  const changes: Change[] = [];
  const queries: Continuation[] = [];
  const problems: ImportPlan["problems"][number][] = [];
  let { catalog } = context;
  const add = (change: Change) => {
    changes.push(change);
    draft.add(change.effects);
    catalog = catalog.with(change.command!);
  };
  for (const old of commands.filter((each) => !isDeclared(each, context.catalog))) {
    const { query, statement } = old;
    const properties = Object.fromEntries(Object.entries(old.properties).filter(([name]) => isPerQuery(name)));
    try {
      const defaults = defaultsOf(old.serverProperties);
      const settings = querySettingsOf(defaults, properties);
      const change = await changeOf(old, {
        catalog,
        draft,
        defaults,
        properties,
        settings,
        functions: context.functions,
        queryNumber: 0,
      });
      if (change.command === null) continue;
      if (query === null) {
        add({ ...change, command: { ...change.command, query: undefined } });
        continue;
      }
      const command = { ...change.command, query: { ...change.command.query!, id: query.queryId } };
      const continuation = await continuationOf(catalog.with(command).queries.get(query.queryId)!, query, context, () =>
        numbers.renumbered(query.queryId),
      );
      const pause = paused.has(continuation.oldId) ? [continuation.id] : undefined;
      add({
        ...change,
        command: {
          ...command,
          query: { ...command.query, id: continuation.id, properties: continuation.properties },
          pause,
        },
      });
      queries.push(
        pause === undefined
          ? continuation
          : { ...continuation, effects: ["It stays paused.", ...continuation.effects] },
      );
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      problems.push({ name: subjectOf(old), statement, message: errorText(error) });
    }
  }
  return { changes, script: scriptOf(changes), queries: queries.map((each) => withReaders(each, catalog)), problems };
}

/** Returns the name under which a command's problem is listed: that of its query, or else of its type or source. */
function subjectOf({ ddl, query }: ActiveCommand): string {
  if (query?.sink) return query.queryId;
  assert(ddl !== null, "a command without a query that writes defines a source or a type");
  return "typeName" in ddl ? ddl.typeName : ddl.sourceName;
}

/** Writes the changes as a script, with SET and UNSET wherever a query has other settings than the one before it. */
function scriptOf(changes: readonly Change[]): string {
  const literal = (text: string) => `'${text.replaceAll("'", "''")}'`;
  const lines: string[] = [];
  let session: Properties = {};
  for (const { pause, query, statement } of changes.map(({ command }) => command!)) {
    const wanted = query?.properties ?? session;
    for (const name of Object.keys(session)) if (!Object.hasOwn(wanted, name)) lines.push(`UNSET ${literal(name)};`);
    for (const [name, value] of Object.entries(wanted))
      if (session[name] !== value) lines.push(`SET ${literal(name)} = ${literal(value)};`);
    session = wanted;
    lines.push(
      ...(query === undefined ? [] : [`-- ${query.id}`]),
      statement,
      ...(pause ?? []).map((id) => `PAUSE ${quotedName(id)};`),
      "",
    );
  }
  return lines.join("\n");
}
