// Finds the connector that writes a topic of change records, and what the lake's user has to know about it.

type Config = Readonly<Record<string, string | undefined>>;

export interface TopicSource {
  readonly connector: string;
  /** Whether a TRUNCATE in the database gives no record. */
  readonly skipsTruncates: boolean;
}

function skipsTruncates(config: Config): boolean {
  const given = (name: string): string | undefined => config[name]?.trim().toLowerCase();
  if (/mongo/i.test(config["connector.class"] ?? "")) return false;
  const skipped = given("skipped.operations");
  if (skipped !== undefined) return skipped.split(/\s*,\s*/).includes("t");
  const formerly = given("truncate.handling.mode");
  return formerly === undefined ? given("blumfeld.resync.mode") !== "auto" : formerly !== "include";
}

/** `configs`: those of a worker's connectors, by their names. Of several prefixes that fit, the longest counts. */
export function sourceOf(topic: string, configs: Readonly<Record<string, Config>>): TopicSource | null {
  const prefixOf = (config: Config): string => config["topic.prefix"]?.trim() ?? "";
  const [found] = Object.entries(configs)
    .filter(([, config]) => /cdc|debezium/i.test(config["connector.class"] ?? ""))
    .filter(([, config]) => topic.startsWith(`${prefixOf(config)}.`))
    .sort(([, one], [, other]) => prefixOf(other).length - prefixOf(one).length);
  return found === undefined ? null : { connector: found[0], skipsTruncates: skipsTruncates(found[1]) };
}

/** Empty if the table is known to follow a TRUNCATE. */
export function truncateAdvice(source: TopicSource | null): string {
  if (source?.skipsTruncates === false) return "";
  return source === null
    ? "the table follows a TRUNCATE only if its source sends one, which Debezium does with skipped.operations=none\n"
    : `the table would keep its rows after a TRUNCATE, which the connector ${source.connector} does not send; set skipped.operations=none there\n`;
}
