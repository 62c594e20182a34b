// The settings that a request may change with SET. The server's own values are their defaults.
import {
  atLeast,
  between,
  bool,
  int,
  long,
  low,
  medium,
  oneOf,
  parseSettings,
  type Settings,
  string,
} from "@blumfeld/core/model/settings";
import { defineServiceSettings, setting } from "@blumfeld/service";
import { refusal } from "./errors.ts";

export const replacesSetting = "blumfeld.ksql.rebuild.replaces";

export const querySettings = defineServiceSettings({
  "blumfeld.ksql.extensions": setting(
    bool(true, medium),
    "Whether statements may use what Blumfeld adds to ksqlDB. With false, these statements are refused as ksqlDB refuses them, and Streams runs without its differences from Java's.",
  ),
  "blumfeld.ksql.emit.final.idle.ms": setting(
    long(10_000, medium, atLeast(0)),
    "If a query with EMIT FINAL gets no record for this long, it sends the windows that the wall clock has passed. A later record corrects such a window. With 0, only a later record sends a window, as in ksqlDB.",
  ),
  "blumfeld.ksql.rebuild": setting(
    string("never", medium, oneOf("never", "needed", "always")),
    "Whether CREATE OR REPLACE rebuilds a query beside the running one: never, if the change does not fit the state (needed), or always.",
  ),
  "blumfeld.ksql.rebuild.allow.loss": setting(
    bool(false, medium),
    "Whether a query may be rebuilt although its topics no longer have all the records that it has read.",
  ),
  [replacesSetting]: setting(
    string(null, low),
    "The id of the running query that an INSERT … SELECT replaces in place. blum ksql apply sets it. An empty value lets a new statement run beside similar queries of other scripts.",
  ),
  "blumfeld.project": setting(
    string(null, low),
    "The name of the project that declares a query. blum apply sets it, to find the queries that a project no longer declares.",
  ),
  "blumfeld.ksql.repartition": setting(
    bool(false, medium),
    "Whether joins, GROUP BY and tables repartition their input even if it has the right key. This is needed if producers have put equal keys into different partitions.",
  ),
  "blumfeld.ksql.fail.on.processing.error": setting(
    bool(false, medium),
    "Whether a persistent query fails if it cannot compute a record's result. With false, it skips the record and raises a notice.",
  ),
  "blumfeld.ksql.dead.letter.topic": setting(
    string(null, medium),
    "The topic that gets the records which a persistent query skips because it cannot read, process or write them. It is created if it is missing.",
  ),
  "blumfeld.ksql.start.time": setting(
    string(null, medium),
    "New queries begin with the first record at or after this time, such as 2026-01-31T08:00:00Z. A table that a stream is joined with is still read from its start.",
  ),
  "blumfeld.ksql.pull.rows.max": setting(
    int(200_000, low, between(1, 5_000_000)),
    "The most rows that a pull query holds in memory for GROUP BY or ORDER BY.",
  ),
  "ksql.persistence.default.format.key": setting(string("KAFKA", medium), "The key format if WITH names none."),
  "ksql.persistence.default.format.value": setting(string(null, medium), "The value format if WITH names none."),
  "ksql.persistence.wrap.single.values": setting(
    string(null, low),
    "The default of WRAP_SINGLE_VALUE, true or false, for formats that allow both.",
  ),
  "ksql.output.topic.name.prefix": setting(string("", medium), "The prefix of sink topics that WITH does not name."),
  "ksql.create.or.replace.enabled": setting(bool(true, low), "Whether CREATE OR REPLACE is allowed."),
  "ksql.insert.into.values.enabled": setting(bool(true, low), "Whether INSERT … VALUES is allowed."),
  "ksql.variable.substitution.enable": setting(bool(true, low), "Whether variables in statements are replaced."),
  "ksql.nested.error.set.null": setting(
    bool(true, low),
    "If an element of ARRAY, MAP or STRUCT fails: true makes that element null, false the whole value.",
  ),
  "ksql.timestamp.throw.on.invalid": setting(
    bool(false, low),
    "Whether a record without a valid timestamp fails the query. With false, it is logged and skipped.",
  ),
  "ksql.fail.on.deserialization.error": setting(
    bool(false, medium),
    "Whether an unreadable record fails the query. With false, it is logged and skipped.",
  ),
  "ksql.fail.on.production.error": setting(
    bool(false, medium),
    "Whether a persistent query fails if a result cannot be written. With false, it skips the result and raises a notice.",
  ),
  "ksql.functions.collect_list.limit": setting(int(null, low, atLeast(0)), "The most values in a COLLECT_LIST."),
  "ksql.functions.collect_set.limit": setting(int(null, low, atLeast(0)), "The most values in a COLLECT_SET."),
  "ksql.query.pull.table.scan.enabled": setting(bool(true, medium), "Whether a pull query may read a whole table."),
  "ksql.query.pull.range.scan.enabled": setting(
    bool(true, low),
    "Whether a pull query with one bound on a STRING key in the format KAFKA reads only that range of keys.",
  ),
  "ksql.query.pull.stream.enabled": setting(bool(true, low), "Whether pull queries may read streams."),
  "ksql.query.pull.limit.clause.enabled": setting(bool(true, low), "Whether pull queries may have LIMIT."),
  "ksql.query.pull.enable.standby.reads": setting(
    bool(false, medium),
    "Whether a pull query may read a standby copy while no server has the active one.",
  ),
  "ksql.query.pull.max.allowed.offset.lag": setting(
    long(null, medium, atLeast(0)),
    "The most records that such a copy may be behind. Default: any number.",
  ),
  "ksql.query.push.v2.enabled": setting(
    bool(false, medium),
    "Whether push queries that only filter and project the new results of a persistent query share one consumer.",
  ),
});

/** `unknown` has the settings of Streams and of the Kafka clients, such as `auto.offset.reset`. */
export type QuerySettings = Settings<typeof querySettings>;

/** Settings as a request or a command has them. */
export type Properties = Readonly<Record<string, string>>;

/** Reads the settings. Of equal names, the last counts. Throws an SqlError if a value is invalid. */
export function querySettingsOf(...layers: readonly Properties[]): QuerySettings {
  const parsed = parseSettings(querySettings, Object.assign({}, ...layers) as Properties);
  if (parsed.ok) return parsed.settings;
  throw refusal(parsed.problems.map(({ message }) => message).join("\n"));
}

/** A setting of Streams or of the Kafka clients, which ksqlDB accepts with and without the prefix `ksql.streams.`. */
export const streamsSetting = ({ unknown }: QuerySettings, name: string): string | undefined =>
  unknown.get(name) ?? unknown.get(`ksql.streams.${name}`);
