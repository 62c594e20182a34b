// Finds the connector that writes a topic of change records, and what the lake's user has to know about it.
import { inTopic, matchesTopic, possibleTopicsOf, routedTable } from "./topic-routes.ts";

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

export interface SourceNotice<Notice> {
  readonly notice: Notice;
  /** The table of the lake that it concerns. Null: all tables of the sink. */
  readonly copy: string | null;
}

interface AboutTables {
  readonly table?: string;
  readonly tables?: readonly string[];
}

/** Empty if the notice concerns all tables. */
const tablesOf = ({ table, tables = [] }: AboutTables): readonly string[] => (table ? [table] : tables);

/** What the sources of a sink say about its topics, or about all their tables, holds for the copies too. */
export function sourceNoticesOf<Notice extends AboutTables>(
  sink: Config,
  configs: Readonly<Record<string, Config>>,
  noticesOf: (connector: string) => readonly Notice[],
): SourceNotice<Notice>[] {
  const connector = sink["iceberg.tables.source-connector"] ?? "";
  const prefix = configs[connector]?.["topic.prefix"]?.trim();
  if (sink["topics.regex"] && prefix !== undefined)
    return noticesOf(connector).flatMap((notice): SourceNotice<Notice>[] => {
      if (tablesOf(notice).length === 0) return [{ notice, copy: null }];
      return tablesOf(notice)
        .flatMap((table) => possibleTopicsOf(configs[connector]!, table))
        .filter((topic) => matchesTopic(sink, topic))
        .map((topic) => ({ notice, copy: routedTable(sink, topic) }));
    });
  const topics = (sink.topics ?? "").split(",").map((topic) => topic.trim());
  return topics.flatMap((topic) => {
    const source = sourceOf(topic, configs);
    if (source === null) return [];
    const notices = noticesOf(source.connector);
    const isOwn = (table: string): boolean =>
      topic.endsWith(`.${inTopic(table)}`) || possibleTopicsOf(configs[source.connector]!, table).includes(topic);
    const own = notices.filter((notice) => tablesOf(notice).length === 0 || tablesOf(notice).some(isOwn));
    return own.map((notice) => ({ notice, copy: null }));
  });
}

/** The names of the connectors that write a sink's topics. One that the sink names may have been deleted. */
export function sourcesOf(sink: Config, configs: Readonly<Record<string, Config>>): string[] {
  const named = sink["iceberg.tables.source-connector"];
  if (named) return [named];
  const topics = (sink.topics ?? "").split(",");
  return [...new Set(topics.flatMap((topic) => sourceOf(topic.trim(), configs)?.connector ?? []))];
}

/** Empty if the table is known to follow a TRUNCATE. */
export function truncateAdvice(source: TopicSource | null): string {
  if (source?.skipsTruncates === false) return "";
  return source === null
    ? "the table follows a TRUNCATE only if its source sends one, which Debezium does with skipped.operations=none\n"
    : `the table would keep its rows after a TRUNCATE, which the connector ${source.connector} does not send; set skipped.operations=none there\n`;
}
