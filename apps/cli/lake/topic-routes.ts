// Follows a database's table to its topic, and a topic through a sink's settings to its table in the lake. Does no I/O.
import { javaRegExp, javaReplacement } from "@blumfeld/core/java";

type Config = Readonly<Record<string, string | undefined>>;

const topicLengthMax = 249;

/** The field of a record into which the sinks of a whole database write the name of its table. */
export const tableField = "__table";

/** The names of a prefix, a namespace and a table with dots between them, as a topic's name has them. */
export const inTopic = (names: string): string => names.replaceAll(/[^\w.-]/g, "_").slice(0, topicLengthMax);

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
