// Follows a database's table to its topic, and a topic through a sink's settings to its table in the lake. Does no I/O.
import { type TableId, TopicNames } from "@blumfeld/connectors/cdc";
import { javaRegExp, javaReplacement } from "@blumfeld/core/java";

type Config = Readonly<Record<string, string | undefined>>;

const topicLengthMax = 249;

/** The field of a record into which the sinks of a whole database write the name of its table. */
export const tableField = "__table";

/** The names of a prefix, a namespace and a table with dots between them, as a topic's name has them. */
export const inTopic = (names: string): string => names.replaceAll(/[^\w.-]/g, "_").slice(0, topicLengthMax);

/** The topic to which a source with this prefix and these settings sends a table's changes. */
export function topicOf(prefix: string, source: Config, id: TableId): string {
  const setting = "blumfeld.topic.escape.enabled";
  return new TopicNames({ "topic.prefix": prefix, [setting]: source[setting] ?? "false" }).ofTable(id);
}

/** The topics that a table such as `public.orders` may have. Of several dots, each may be the end of the schema. */
export function possibleTopicsOf(source: Config, table: string): string[] {
  const prefix = source["topic.prefix"]?.trim() ?? "";
  const dots = [...table.matchAll(/\./g)];
  // The names of MongoDB's databases have no dots.
  const endsAtFirst = table.startsWith("public.") || /mongo/i.test(source["connector.class"] ?? "");
  const topics = (endsAtFirst ? dots.slice(0, 1) : dots).map(({ index }) =>
    topicOf(prefix, source, { namespace: table.slice(0, index), name: table.slice(index + 1) }),
  );
  return [...new Set(topics)];
}

export function matchesTopic(sink: Config, topic: string): boolean {
  const pattern = sink["topics.regex"];
  return Boolean(pattern) && javaRegExp(pattern!, { isWhole: true }).test(topic);
}

/** The table that a sink of `blum lake add --database` writes a topic to. Null for a sink that routes in another way. */
export function routedTable(sink: Config, topic: string): string | null {
  if (sink["iceberg.tables.route-field"] !== tableField) return null;
  let name = topic;
  for (const alias of sink.transforms?.split(",") ?? []) {
    const option = (part: string): string => sink[`transforms.${alias.trim()}.${part}`] ?? "";
    const match = option("type").endsWith("RegexRouter")
      ? javaRegExp(option("regex"), { isWhole: true }).exec(name)
      : null;
    if (match !== null) name = javaReplacement(option("replacement"), match);
  }
  return name.toLowerCase();
}

/** The table of `blum lake add TOPIC`. `given`: its `--table`. */
export const tableNameOf = (topic: string, given = topic.replace(/\W/g, "_")): string =>
  given.includes(".") ? given : `lake.${given}`;

/** The connector with which `blum lake add TOPIC` writes a table. */
export const sinkNameOf = (table: string): string => `lake-${table.replace(/^lake\./, "").replace(/[^\w.-]/g, "_")}`;
