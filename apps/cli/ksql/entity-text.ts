// The result of each kind of statement as text for people.
import { type Entity, type EntityOf, type EntityType, type ListedSource, schemaTypeText } from "@blumfeld/ksql/client";
import { queriesText, queryText, sourceText } from "./description-text.ts";
import { joined, listing, pairs, paragraph, section, table } from "./text-parts.ts";

const sourcesText = (title: string, sources: readonly ListedSource[]): string =>
  table(
    [title, "topic", "key format", "value format", "windowed"],
    sources.map((each) => [each.name, each.topic, each.keyFormat, each.valueFormat, each.isWindowed ? "yes" : "no"]),
  );

/** A table whose columns are members of the rows, by their titles. */
const members = <Name extends string>(
  rows: readonly Readonly<Record<Name, string | null>>[],
  titles: Readonly<Record<string, Name>>,
): string =>
  table(
    Object.keys(titles),
    rows.map((row) => Object.values(titles).map((name) => row[name])),
  );

const replicasOf = (counts: readonly number[]): string => [...new Set(counts)].join(" or ");
const existence = (exists: boolean): string => (exists ? "exists" : "does not exist");

function functionText({ description, functions, name, type }: EntityOf<"describe_function">): string {
  const variants = functions.map((variant) => {
    const parameters = variant.arguments.map((each) => `${each.name} ${each.type}${each.isVariadic ? "…" : ""}`.trim());
    return [
      `${name}(${parameters.join(", ")})`,
      variant.returnType,
      variant.description === description ? "" : variant.description,
    ];
  });
  return joined([pairs({ function: name, type }), paragraph(description), table(["call", "returns", ""], variants)]);
}

function connectorText({ connectorClass, sources, status, topics }: EntityOf<"connector_description">): string {
  const { connector, name, tasks, type } = status;
  return joined([
    pairs({
      connector: name,
      class: connectorClass,
      type,
      state: connector.state,
      worker: connector.worker_id,
      topics: topics.join(", "),
      "streams and tables": sources.map((source) => source.name).join(", "),
    }),
    section("Error", paragraph(connector.trace)),
    listing(
      "Tasks",
      ["task", "state", "worker"],
      tasks.map((task) => [task.id, task.state, task.worker_id]),
    ),
    ...tasks.map(({ id, trace }) => section(`Error of task ${id}`, paragraph(trace))),
  ]);
}

const texts: { readonly [Type in EntityType]: (entity: EntityOf<Type>) => string } = {
  currentStatus: ({ commandStatus }) => paragraph(commandStatus.message),
  streams: ({ streams }) => sourcesText("stream", streams),
  tables: ({ tables }) => sourcesText("table", tables),
  queries: ({ queries }) => queriesText(queries),
  kafka_topics: ({ topics }) =>
    table(
      ["topic", "partitions", "replicas"],
      topics.map(({ name, replicaInfo }) => [name, replicaInfo.length, replicasOf(replicaInfo)]),
    ),
  kafka_topics_extended: ({ topics }) =>
    table(
      ["topic", "partitions", "replicas", "consumers", "groups"],
      topics.map(({ consumerCount, consumerGroupCount, name, replicaInfo }) => {
        return [name, replicaInfo.length, replicasOf(replicaInfo), consumerCount, consumerGroupCount];
      }),
    ),
  sourceDescription: ({ sourceDescription }) => sourceText(sourceDescription),
  source_descriptions: ({ sourceDescriptions }) => joined(sourceDescriptions.map(sourceText)) || "There are none.",
  queryDescription: ({ queryDescription }) => queryText(queryDescription),
  query_descriptions: ({ queryDescriptions }) => joined(queryDescriptions.map(queryText)) || "There are none.",
  properties({ defaultProperties, overwrittenProperties, properties }) {
    const originOf = (name: string) =>
      overwrittenProperties.includes(name) ? "session" : defaultProperties.includes(name) ? "default" : "server";
    return table(
      ["setting", "from", "value"],
      properties.map(({ name, value }) => [name, originOf(name), value]),
    );
  },
  variables: ({ variables }) => members(variables, { variable: "name", value: "value" }),
  type_list: ({ types }) =>
    table(
      ["name", "type"],
      Object.entries(types).map(([name, schema]) => [name, schemaTypeText(schema)]),
    ),
  function_names: ({ functions }) => members(functions, { function: "name", type: "type", category: "category" }),
  describe_function: functionText,
  connector_info: ({ info }) => paragraph(`The connector ${info.name} was created.`),
  drop_connector: ({ connectorName }) => paragraph(`The connector ${connectorName} was dropped.`),
  connector_list: ({ connectors }) =>
    members(connectors, { connector: "name", type: "type", class: "className", state: "state" }),
  connector_description: connectorText,
  connector_plugins_list: ({ connectorsPlugins }) =>
    members(connectorsPlugins, { class: "className", type: "type", version: "version" }),
  assert_topic: ({ exists, topicName }) => paragraph(`The topic ${topicName} ${existence(exists)}.`),
  assert_schema: ({ exists, id, subject }) =>
    paragraph(`The schema${id ? ` ${id}` : ""}${subject ? ` of the subject ${subject}` : ""} ${existence(exists)}.`),
  terminate_query: ({ queryId, wasTerminated }) =>
    paragraph(`The query ${queryId} ${wasTerminated ? "was terminated" : "was not found"}.`),
  warning_entity: ({ message }) => paragraph(message),
};

/** An entity of an unknown type is shown as JSON. */
export function entityText(entity: Entity): string {
  if (!Object.hasOwn(texts, entity["@type"])) return paragraph(JSON.stringify(entity, null, 2));
  return texts[entity["@type"]](entity as never);
}
