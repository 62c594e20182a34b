// The options of the connectors `kafka` and `upsert-kafka`, with Flink's names and defaults.

import { housekeepingMs } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { ConnectedTable } from "../connector.ts";
import { hidesMetadataOption, TableOptions } from "../table-options.ts";
import { type WatermarkOptions, watermarkOptions } from "../watermark-options.ts";

export interface PartitionPlace {
  readonly partition: number;
  readonly offset: number;
}

/** Where a source begins or ends to read in each partition, as the options `scan.startup.mode` and `scan.bounded.mode` say. */
export type Place =
  | { readonly at: "earliest" | "latest" | "group" }
  | { readonly at: "time"; readonly ms: number }
  | { readonly at: "offsets"; readonly offsets: readonly PartitionPlace[] };

export type Delivery = "none" | "at-least-once" | "exactly-once";

/** A format such as `json`, and the table's options whose names begin with it (`json.…`), without that prefix. */
export interface FormatChoice {
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

export interface KafkaTableOptions {
  readonly isUpsert: boolean;
  readonly topics: readonly string[];
  readonly topicPattern: RegExp | null;
  /** The table's options for Kafka's clients, without their prefix `properties.`: `bootstrap.servers` and so on. */
  readonly properties: ReadonlyMap<string, string>;
  readonly start: Place;
  /** Where the source stops reading. Null: it never does. */
  readonly end: Place | null;
  readonly discoveryMs: number;
  readonly watermarks: WatermarkOptions;
  readonly key: FormatChoice | null;
  readonly value: FormatChoice;
  /** The names of the columns that are in the record's key. */
  readonly keyFields: readonly string[];
  readonly keyPrefix: string;
  /** Whether the key's columns are also in the value. */
  readonly valueHasKey: boolean;
  readonly partitioner: "default" | "fixed" | "round-robin";
  /** Null if the table names none. Its job then decides. */
  readonly delivery: Delivery | null;
  readonly transactionalIdPrefix: string | null;
  /** For `upsert-kafka`: only the last change of each key within these bounds is written. Null: every change is. */
  readonly buffer: { readonly keysMax: number; readonly waitMs: number } | null;
}

function formatChoice(options: TableOptions, name: string, prefix: string): FormatChoice {
  return { name, options: options.below(`${prefix}${name}.`) };
}

function offsetsOf(options: TableOptions, name: string): readonly PartitionPlace[] {
  const text = options.required(name);
  return text
    .split(";")
    .filter((each) => each !== "")
    .map((each) => {
      const found = /^\s*partition:(\d+)\s*,\s*offset:(\d+)\s*$/.exec(each);
      if (found === null)
        options.problem(`'${name}' = '${text}' is not a list such as partition:0,offset:42;partition:1,offset:300`);
      return { partition: Number(found?.[1]), offset: Number(found?.[2]) };
    });
}

function startOf(options: TableOptions, properties: ReadonlyMap<string, string>): Place {
  const names = ["group-offsets", "earliest-offset", "latest-offset", "timestamp", "specific-offsets"] as const;
  switch (options.choice("scan.startup.mode", names, "group-offsets")) {
    case "earliest-offset":
      return { at: "earliest" };
    case "latest-offset":
      return { at: "latest" };
    case "timestamp":
      return { at: "time", ms: options.number("scan.startup.timestamp-millis", null, 0) ?? needed(options, "startup") };
    case "specific-offsets":
      return { at: "offsets", offsets: offsetsOf(options, "scan.startup.specific-offsets") };
    default:
      if (properties.has("group.id") || options.text("scan.startup.mode") !== null) return { at: "group" };
      // A table that names neither a group nor a mode has no offsets to continue from.
      return { at: properties.get("auto.offset.reset") === "latest" ? "latest" : "earliest" };
  }
}

function endOf(options: TableOptions): Place | null {
  const names = ["unbounded", "latest-offset", "group-offsets", "timestamp", "specific-offsets"] as const;
  switch (options.choice("scan.bounded.mode", names, "unbounded")) {
    case "latest-offset":
      return { at: "latest" };
    case "group-offsets":
      return { at: "group" };
    case "timestamp":
      return { at: "time", ms: options.number("scan.bounded.timestamp-millis", null, 0) ?? needed(options, "bounded") };
    case "specific-offsets":
      return { at: "offsets", offsets: offsetsOf(options, "scan.bounded.specific-offsets") };
    default:
      return null;
  }
}

function needed(options: TableOptions, what: "startup" | "bounded"): number {
  options.problem(`'scan.${what}.mode' = 'timestamp' needs 'scan.${what}.timestamp-millis'`);
  return 0;
}

function keyFieldsOf(options: TableOptions, table: ConnectedTable, isUpsert: boolean, prefix: string): string[] {
  const physical = new Set(table.columns.filter(({ metadata }) => metadata === null).map(({ name }) => name));
  const fields = isUpsert ? table.primaryKey.map((at) => table.columns[at]!.name) : [...options.list("key.fields")];
  if (isUpsert && fields.length === 0)
    options.problem("the table needs a PRIMARY KEY, which becomes the key of its records");
  for (const field of fields) {
    if (!physical.has(field)) options.problem(`'key.fields' names ${field}, which is not a column of the table`);
    else if (!field.startsWith(prefix))
      options.problem(`the key's column ${field} does not begin with 'key.fields-prefix' = '${prefix}'`);
  }
  return fields;
}

function deliveryOf(options: TableOptions, isUpsert: boolean): Delivery | null {
  const deliveries = ["at-least-once", "exactly-once", "none"] as const;
  const older = isUpsert ? "exactly-once" : options.choice("sink.semantic", deliveries, "exactly-once");
  const delivery = options.choice("sink.delivery-guarantee", deliveries, older);
  const names = isUpsert ? ["sink.delivery-guarantee"] : ["sink.delivery-guarantee", "sink.semantic"];
  return names.some((name) => options.text(name) !== null) ? delivery : null;
}

function bufferOf(options: TableOptions): KafkaTableOptions["buffer"] {
  const keysMax = options.number("sink.buffer-flush.max-rows", 0, 0)!;
  const waitMs = options.duration("sink.buffer-flush.interval", 0);
  return keysMax > 0 && waitMs > 0 ? { keysMax, waitMs } : null;
}

export function kafkaTableOptions(table: ConnectedTable, isUpsert: boolean): KafkaTableOptions {
  const options = new TableOptions(isUpsert ? "upsert-kafka" : "kafka", table.table.options);
  const topics = options.list("topic");
  const topicPattern = options.pattern("topic-pattern");
  if ((topics.length === 0) === (topicPattern === null))
    options.problem("the table needs either 'topic' or 'topic-pattern'");
  const properties = options.below("properties.");
  if (!properties.has("bootstrap.servers")) options.problem("'properties.bootstrap.servers' is missing");
  const valueFormat = options.text("value.format");
  const format = isUpsert ? null : options.text("format");
  if (valueFormat === null && format === null) options.problem(`'${isUpsert ? "value.format" : "format"}' is missing`);
  if (valueFormat !== null && format !== null) options.problem("'format' and 'value.format' mean the same: give one");
  const keyFormat = isUpsert ? options.required("key.format") : options.text("key.format");
  const keyPrefix = options.text("key.fields-prefix") ?? "";
  const keyFields = keyFieldsOf(options, table, isUpsert, keyPrefix);
  if (keyFormat === null && keyFields.length > 0) options.problem("'key.fields' needs 'key.format'");
  if (keyFormat !== null && keyFields.length === 0 && !isUpsert) options.problem("'key.format' needs 'key.fields'");
  const valueHasKey = options.choice("value.fields-include", ["ALL", "EXCEPT_KEY"], "ALL") === "ALL";
  if (valueHasKey && keyPrefix !== "")
    options.problem("'key.fields-prefix' needs 'value.fields-include' = 'EXCEPT_KEY', because values have no prefix");
  const partitioner = isUpsert
    ? "default"
    : options.choice("sink.partitioner", ["default", "fixed", "round-robin"], "default");
  const delivery = deliveryOf(options, isUpsert);
  const transactionalIdPrefix = options.text("sink.transactional-id-prefix");
  const read: KafkaTableOptions = {
    isUpsert,
    topics,
    topicPattern,
    properties,
    start: isUpsert ? { at: "earliest" } : startOf(options, properties),
    end: endOf(options),
    discoveryMs: options.duration("scan.topic-partition-discovery.interval", housekeepingMs(systemTimers, 5 * 60_000)),
    watermarks: watermarkOptions(options),
    key: keyFormat === null || keyFormat === "" ? null : formatChoice(options, keyFormat, "key."),
    value:
      valueFormat === null ? formatChoice(options, format ?? "", "") : formatChoice(options, valueFormat, "value."),
    keyFields,
    keyPrefix,
    valueHasKey,
    partitioner,
    delivery,
    transactionalIdPrefix,
    buffer: isUpsert ? bufferOf(options) : null,
  };
  // As in Flink, these count only with their mode, and may stay in a table whose mode is another one.
  for (const place of isUpsert ? ["bounded"] : ["startup", "bounded"])
    for (const name of ["specific-offsets", "timestamp-millis"]) options.text(`scan.${place}.${name}`);
  // The planner reads this one.
  options.boolean(hidesMetadataOption);
  options.withoutEffect({
    "scan.parallelism": "all subtasks of the job read the table",
    "sink.parallelism": "one subtask writes the table",
    "sink.transaction-naming-strategy": "a job has one transactional id, which it keeps",
  });
  options.finish();
  return read;
}
