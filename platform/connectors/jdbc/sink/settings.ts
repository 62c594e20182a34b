// The settings of the JDBC sink. Names, types and defaults are those of Confluent's connector.
import { type ConfigProblem, definePluginSettings, pluginSetting, type SettingsOf } from "@blumfeld/connect";
import {
  atLeast,
  bool,
  high,
  int,
  list,
  low,
  medium,
  oneOfAnyCase,
  otherOptions,
  string,
} from "@blumfeld/core/settings";
import { needlessSettings } from "../../base/other-options.ts";
import { connectionProblems, connectionSettings, display } from "../settings.ts";

export type InsertMode = "insert" | "upsert" | "update";
export type KeyMode = "none" | "kafka" | "record_key" | "record_value";

/** How messages refer to the settings, which have other names in Debezium's sink. */
export const settingNames = {
  tableFormat: "table.name.format",
  keyMode: "pk.mode",
  keyFields: "pk.fields",
  fields: "fields.whitelist",
  create: "auto.create=true",
  evolve: "auto.evolve=true",
  retries: "max.retries",
  zone: "db.timezone",
};
export type SettingNames = Readonly<typeof settingNames>;

export const placeholderSetting = {
  "unavailable.value.placeholder": pluginSetting(
    string("__debezium_unavailable_value", low),
    "What change data capture sends for a large value that an update has not touched. The column then keeps its value.",
    display("Data Mapping", "Unavailable Value Placeholder"),
  ),
};

export const followSettings = {
  "truncate.enabled": pluginSetting(
    bool(false, medium),
    "Whether a truncate of the source's table, and blum resync, delete the rows from before it. Otherwise they raise a notice.",
    display("Writes", "Enable truncates", "SHORT"),
  ),
  "resync.recreate.enabled": pluginSetting(
    bool(false, medium),
    "Whether a table that its source reads again is dropped and created with the new columns and key. Until then, changes that it refuses are skipped with a notice.",
    display("DDL Support", "Recreate at a resync", "SHORT"),
  ),
};

export function recreateProblems(
  settings: { get(name: keyof typeof followSettings): boolean },
  canCreate: boolean,
  words: SettingNames,
): ConfigProblem[] {
  const name = "resync.recreate.enabled";
  if (!settings.get(name) || (canCreate && settings.get("truncate.enabled"))) return [];
  return [{ name, message: `${name}=true needs truncate.enabled=true and ${words.create}` }];
}

const asTimestamp = "convert the fields with the transform TimestampConverter";
const byRetries = "Accepted and without effect: the sink connects again as max.retries and retry.backoff.ms say.";

export const sinkSettings = definePluginSettings({
  ...connectionSettings,
  "connection.attempts": { ...connectionSettings["connection.attempts"], text: byRetries },
  "connection.backoff.ms": { ...connectionSettings["connection.backoff.ms"], text: byRetries },
  "insert.mode": pluginSetting(
    string("insert", high, oneOfAnyCase("insert", "upsert", "update")),
    "insert adds rows; upsert also overwrites the row with the same key, so that a repeated record changes nothing; update only changes rows.",
    display("Writes", "Insert Mode"),
  ),
  "batch.size": pluginSetting(
    int(3000, medium, atLeast(0)),
    "The most records that one statement writes; 0: no limit.",
    display("Writes", "Batch Size", "SHORT"),
  ),
  "delete.enabled": pluginSetting(
    bool(false, medium),
    "Whether a record without a value deletes its row. Needs pk.mode=record_key.",
    display("Writes", "Enable deletes", "SHORT"),
  ),
  "table.name.format": pluginSetting(
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is part of the setting.
    string("${topic}", medium),
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is part of the setting.
    "The table's name, with ${topic} for the topic's. What stands before a dot is the schema, in MySQL the database.",
    display("Data Mapping", "Table Name Format", "LONG"),
  ),
  "table.types": pluginSetting(
    list(["TABLE"], low),
    "Accepted and ignored: the sink writes to any table or view that has the name.",
    display("Data Mapping", "Table Types"),
  ),
  "pk.mode": pluginSetting(
    string("none", high, oneOfAnyCase("none", "kafka", "record_key", "record_value")),
    "Where the primary key comes from: topic, partition and offset (kafka), the record's key, or fields of its value.",
    display("Data Mapping", "Primary Key Mode"),
  ),
  "pk.fields": pluginSetting(
    list([], medium),
    "The names of the key's columns. Default: all fields of the key or value; with kafka __connect_topic, __connect_partition and __connect_offset.",
    display("Data Mapping", "Primary Key Fields", "LONG"),
  ),
  "fields.whitelist": pluginSetting(
    list([], medium),
    "The fields of the value that are written, beside those of the key. Default: all.",
    display("Data Mapping", "Fields Whitelist", "LONG"),
  ),
  "replace.null.with.default": pluginSetting(
    bool(true, low),
    "Whether a field that is null is written as the default in its schema. Unless this is set, rows of change data capture keep their nulls.",
    display("Data Mapping", "Replace Null With Default", "SHORT"),
  ),
  ...placeholderSetting,
  "auto.create": pluginSetting(
    bool(false, medium),
    "Whether a missing table is created, from the record's schema.",
    display("DDL Support", "Auto-Create", "SHORT"),
  ),
  "auto.evolve": pluginSetting(
    bool(false, medium),
    "Whether missing columns are added, from the record's schema.",
    display("DDL Support", "Auto-Evolve", "SHORT"),
  ),
  ...followSettings,
  "max.retries": pluginSetting(
    int(10, medium, atLeast(0)),
    "How often the same records are tried again while the database is unavailable, before the task fails. If it is not set, the task waits for the database.",
    display("Retries", "Maximum Retries", "SHORT"),
  ),
  "retry.backoff.ms": pluginSetting(
    int(3000, medium, atLeast(0)),
    "The wait before they are tried again.",
    display("Retries", "Retry Backoff (millis)", "SHORT"),
  ),
  "trim.sensitive.log": pluginSetting(
    string(null, low),
    "true: errors do not say why a record was refused, because the reason may quote its values.",
  ),
  ...needlessSettings({
    "date.timezone": "a day has no time zone, and is written as it is",
    "mssql.use.merge.holdlock": "SQL Server is not supported",
  }),
  ...otherOptions({
    refused: {
      "timestamp.fields.list": [asTimestamp],
      "timestamp.precision.mode": [asTimestamp, "microseconds"],
      "string.output.value.column.name": ["put the text into a field with the transform HoistField"],
      "sql.complex.types.enable": ["arrays and maps are written without it; remove it", "false"],
    },
  }),
});
export type SinkSettings = SettingsOf<typeof sinkSettings>;

/** Checks the sink's settings against each other. The definition of a single setting cannot do that. */
export function sinkProblems(settings: SinkSettings, config: Readonly<Record<string, string>>): ConfigProblem[] {
  return [
    ...connectionProblems(config),
    ...keyProblems(settings.get("pk.mode"), settings.get("pk.fields"), settings, settingNames),
    ...recreateProblems(settings, settings.get("auto.create"), settingNames),
  ];
}

export function keyProblems(
  mode: string,
  keyFields: readonly string[],
  settings: { get(name: "insert.mode" | "delete.enabled"): unknown },
  words: SettingNames,
): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const keyMode = mode.toLowerCase();
  const insertMode = String(settings.get("insert.mode")).toLowerCase();
  const count = keyFields.length;
  if (settings.get("delete.enabled") && keyMode !== "record_key")
    problems.push({
      name: "delete.enabled",
      message: `delete.enabled=true needs ${words.keyMode}=record_key, and ${words.keyMode} is ${keyMode}`,
    });
  if (insertMode !== "insert" && keyMode === "none")
    problems.push({
      name: words.keyMode,
      message: `insert.mode=${insertMode} needs a key; set ${words.keyMode} to record_key, record_value or kafka`,
    });
  if (keyMode === "kafka" && count !== 0 && count !== 3)
    problems.push({
      name: words.keyFields,
      message: `${words.keyFields} has ${count} names; ${words.keyMode}=kafka needs 3, for topic, partition and offset, or none`,
    });
  return problems;
}
