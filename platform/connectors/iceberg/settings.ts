// The settings of the Iceberg sink, with the names and defaults of Apache Iceberg's own.
import {
  type Config,
  type ConfigProblem,
  definePluginSettings,
  javaRegExp,
  pluginSetting,
  type SettingsOf,
} from "@blumfeld/connect";
import { between, bool, high, int, list, low, medium, otherOptions, string } from "@blumfeld/core/settings";
import { parsePartitionBy } from "@blumfeld/iceberg/format";
import { catalogSettings } from "./catalog-settings.ts";

const group = { group: "Tables" };
const flag = (description: string, isOn = false) => pluginSetting(bool(isOn, medium), description, group);
const text = (description: string) => pluginSetting(string(null, medium), description, group);
const noControlTopic = "not needed: each task commits for itself, without a control topic";
const ofOneTable = ["commit-branch", "id-columns", "partition-by", "route-regex"];

export const sinkSettings = definePluginSettings({
  "iceberg.tables": pluginSetting(list([], high), "The tables, each as `NAMESPACE.TABLE`.", group),
  "iceberg.tables.dynamic-enabled": flag("The route field names each record's table, instead of `iceberg.tables`."),
  "iceberg.tables.route-field": text(
    "The field that chooses a record's tables: by their `iceberg.table.NAME.route-regex`, or as a name.",
  ),
  "iceberg.tables.default-commit-branch": text(
    "The branch, unless `iceberg.table.NAME.commit-branch` names one. Default: `main`.",
  ),
  "iceberg.tables.default-id-columns": text(
    "The key columns, unless `iceberg.table.NAME.id-columns` names them. Default: the table's identifier fields, or the fields of the record's key.",
  ),
  "iceberg.tables.default-partition-by": text(
    "The partitions of a new table, such as `day(created), bucket(id, 16)`, unless `iceberg.table.NAME.partition-by` names them.",
  ),
  "iceberg.tables.auto-create-enabled": flag(
    "Creates a missing table from its first record, with the properties `iceberg.tables.auto-create-props.…`.",
  ),
  "iceberg.tables.evolve-schema-enabled": flag(
    "Adds and widens columns, and makes them optional, as the records need it.",
  ),
  "iceberg.tables.schema-force-optional": flag("Makes all new columns optional."),
  "iceberg.tables.schema-case-insensitive": flag("Finds a field's column without regard to case."),
  "iceberg.tables.upsert-mode-enabled": flag(
    "A record replaces the row with its key, and a tombstone deletes it. Debezium's envelopes are applied.",
  ),
  "iceberg.tables.cdc-field": text("The field with a record's operation, such as `_cdc.op`. It turns upserts on."),
  "iceberg.tables.database-types-enabled": flag(
    "Debezium's dates, times and UUIDs get columns of these types, and not numbers and strings as in Apache's sink.",
  ),
  "iceberg.tables.fitted-types-enabled": flag(
    "With database types and schema evolution, a decimal without a scale or with more than 38 digits gets a decimal column, whose scale follows its values.",
  ),
  "iceberg.tables.json-types-enabled": flag(
    "Without a schema, ISO 8601 strings get columns for dates and times, a fraction makes a column of integers a `double`, and an empty list gets a column.",
  ),
  "iceberg.tables.follow-source-enabled": flag(
    "In upserts, a column follows the source to another type, and a change that does not fit stops its table until the source is read again.",
  ),
  "iceberg.tables.source-connector": text(
    "The connector that notices name in `blum resync`. Default: the one that writes the topic, if it runs on the same workers, and otherwise the `topic.prefix` in the change records.",
  ),
  "iceberg.tables.maintenance-enabled": flag(
    "Merges files, removes the sink's orphan files, and expires the snapshots of the tables that the sink has created. If it is set, those of other tables expire too.",
    true,
  ),
  "iceberg.tables.index-dir": pluginSetting(
    string(null, low),
    "The folder for the index of an upsert table's keys, which is a cache. Default: the temporary folder.",
    { ...group, leadsTo: "file" },
  ),
  "iceberg.control.commit.interval-ms": pluginSetting(
    int(300_000, medium, between(1, 43_200_000)),
    "The time between commits.",
    group,
  ),
  "unavailable.value.placeholder": pluginSetting(
    string("__debezium_unavailable_value", low),
    "In an upsert, this value keeps what the column has.",
    group,
  ),
  ...catalogSettings,
  ...otherOptions({
    readElsewhere: {
      ...Object.fromEntries(ofOneTable.map((name) => [`iceberg.table.*.${name}`, "tableOption"])),
      "iceberg.tables.auto-create-props.*": "TableSink",
      "iceberg.tables.write-props.*": "TableSink",
      "iceberg.table.write-props.*": "TableSink",
    },
    refused: {
      "iceberg.table*-props.write.format.default": ["the sink writes Parquet; remove it", "parquet"],
      "iceberg.tables.auto-create-props.format-version": ["only format version 2 can be written; remove it", "2"],
      "iceberg.table*": ["check its spelling on the manual's page on the Iceberg sink"],
    },
    withoutEffect: {
      "iceberg.control.*": noControlTopic,
      "iceberg.kafka.*": noControlTopic,
      "iceberg.coordinator*": noControlTopic,
      "iceberg.connect.group-id": "the worker knows the connector's group",
    },
  }),
});

export type SinkSettings = SettingsOf<typeof sinkSettings>;

export const isKeyed = (settings: SinkSettings): boolean =>
  settings.get("iceberg.tables.upsert-mode-enabled") || Boolean(settings.get("iceberg.tables.cdc-field"));

export const isTableName = (name: string): boolean => /^[^.\p{Cc}]{1,255}(\.[^.\p{Cc}]{1,255}){1,15}$/u.test(name);

/** An option of one table, or the default of all. Empty if neither is set. */
export const tableOption = (config: Config, table: string, name: string): string =>
  (config[`iceberg.table.${table}.${name}`] ?? config[`iceberg.tables.default-${name}`] ?? "").trim();

/** The options whose names begin with `prefix`, without it. */
export const optionsBelow = (config: Config, prefix: string): Record<string, string> =>
  Object.fromEntries(
    Object.entries(config).flatMap(([name, value]) =>
      name.startsWith(prefix) ? [[name.slice(prefix.length), value.trim()]] : [],
    ),
  );

/** Finds the mistakes that concern several settings together, or the options of single tables. */
export function sinkProblems(settings: SinkSettings, config: Config): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const add = (name: string, complaint: string): void => void problems.push({ name, message: `${name} ${complaint}` });
  const tables = settings.get("iceberg.tables");
  const isDynamic = settings.get("iceberg.tables.dynamic-enabled");
  const isRouted = Boolean(settings.get("iceberg.tables.route-field"));
  const hasTables = tables.length > 0;
  const hasBothOrNeither = isDynamic === hasTables;
  if (hasBothOrNeither) add("iceberg.tables", "or iceberg.tables.dynamic-enabled=true must be set, but not both");
  if (isDynamic && !isRouted)
    add("iceberg.tables.route-field", "is missing; name the field that has each record's table");
  for (const table of tables) {
    if (!isTableName(table)) add("iceberg.tables", `has ${table}; write NAMESPACE.TABLE, such as lake.orders`);
    if (isRouted !== Boolean(tableOption(config, table, "route-regex")))
      add("iceberg.tables.route-field", `and iceberg.table.${table}.route-regex need each other`);
  }
  for (const [name, value] of Object.entries(config).filter(([one]) => one.startsWith("iceberg."))) {
    const isAddress = /^https?:/.test(value) && URL.canParse(value);
    if (/(uri|endpoint)$/.test(name) && value && !isAddress)
      add(name, "is not a valid address; write one such as http://127.0.0.1:8181. A Hive metastore cannot be used");
    try {
      if (name.endsWith("partition-by")) parsePartitionBy(value);
      if (name.endsWith("route-regex")) javaRegExp(value);
    } catch (error) {
      add(name, `is invalid: ${(error as Error).message}`);
    }
  }
  return problems;
}
