// Decides which row a record becomes: its table, its key and its other columns. Does not ask the database.
import { type Schema, type SinkRecord, schemaOf } from "@blumfeld/connect";
import { type NameRules, parseTable, type TableName } from "../base/table-name.ts";
import type { KeyMode, SettingNames } from "./settings.ts";

/** A value that the sink writes into a column. The schema is null if the record has none. */
export interface Cell {
  readonly name: string;
  readonly schema: Schema | null;
  readonly value: unknown;
}

export interface Row {
  readonly record: SinkRecord;
  readonly table: TableName;
  readonly keys: readonly Cell[];
  /** The values for the columns that are not part of the table's primary key. Empty for a delete. */
  readonly others: readonly Cell[];
  /** Whether the row is deleted. A delete without keys removes all rows of the table. */
  readonly isDelete: boolean;
}

export interface RowRules {
  readonly tableFormat: string;
  readonly keyMode: KeyMode;
  readonly keyFields: readonly string[];
  /** `fields.whitelist`: the fields of a record that are written to columns. Empty: all fields. */
  readonly fields: readonly string[];
  readonly canDelete: boolean;
  readonly names: NameRules;
  readonly words: SettingNames;
}

/** Thrown for a record that the sink itself refuses, before the database gets it. */
export class RecordRefused extends Error {
  override name = "RecordRefused";
}

const kafkaFields = ["__connect_topic", "__connect_partition", "__connect_offset"];

/**
 * Converts a record to what the sink writes: a table, and the values of its key columns and other columns, or the deletion of a row. Throws RecordRefused if
 * the record does not fit the settings.
 */
export function rowOf(record: SinkRecord, rules: RowRules): Row {
  const table = tableOf(record.topic, rules);
  if (record.value === null || record.value === undefined) {
    if (!rules.canDelete)
      throw new RecordRefused(
        "the record has no value; set delete.enabled=true with pk.mode=record_key to delete its row",
      );
    const keys = keyCells(record, [], rules);
    if (keys.length === 0) throw new RecordRefused("the record's key has no fields, so it names no row to delete");
    return { record, table, keys, others: [], isDelete: true };
  }
  const cells = cellsOf(record.value, record.valueSchema);
  if (cells === null)
    throw new RecordRefused(
      `the record's value is ${describe(record.value)}; a row needs a struct or an object with fields`,
    );
  const keys = keyCells(record, cells, rules);
  const keyNames = new Set(keys.map(({ name }) => name));
  const isWanted = ({ name }: Cell): boolean =>
    !keyNames.has(name) && (rules.fields.length === 0 || rules.fields.includes(name));
  const others = cells.filter(isWanted);
  if (keys.length + others.length === 0) throw new RecordRefused("the record's value has no field to write");
  return { record, table, keys, others, isDelete: false };
}

export function tableOf(topic: string, { names, tableFormat, words }: RowRules): TableName {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is part of the setting.
  const text = tableFormat.replaceAll("${topic}", () => topic);
  const table = parseTable(text, names);
  if (table === null)
    throw new RecordRefused(
      `${JSON.stringify(text)} has too many dots for a table's name; change ${words.tableFormat}, or the topic with the transform RegexRouter`,
    );
  return table;
}

/** The fields of a struct, an object or a map; null for data without fields. */
function cellsOf(value: unknown, schema: Schema | null): Cell[] | null {
  if (schema?.fields !== undefined)
    return schema.fields.map((field) => ({
      name: field.name,
      schema: field.schema,
      value: (value as Record<string, unknown>)[field.name] ?? null,
    }));
  if (value instanceof Map)
    return [...value].map(([name, item]) => ({ name: String(name), schema: schema?.valueSchema ?? null, value: item }));
  const isObject = value !== null && typeof value === "object" && Object.getPrototypeOf(value) === Object.prototype;
  return isObject || (typeof value === "object" && value !== null && Object.getPrototypeOf(value) === null)
    ? Object.entries(value).map(([name, item]) => ({ name, schema: schema?.valueSchema ?? null, value: item }))
    : null;
}

function keyCells(record: SinkRecord, value: readonly Cell[], { keyFields, keyMode, words }: RowRules): Cell[] {
  switch (keyMode) {
    case "none":
      return [];
    case "kafka": {
      const [topic, partition, offset] = keyFields.length === 0 ? kafkaFields : keyFields;
      return [
        { name: topic!, schema: schemaOf("string"), value: record.original.topic },
        { name: partition!, schema: schemaOf("int32"), value: record.original.partition },
        { name: offset!, schema: schemaOf("int64"), value: BigInt(record.original.offset) },
      ];
    }
    case "record_value":
      return chosenCells(value, keyFields, "value", words);
    case "record_key": {
      if (record.key === null || record.key === undefined)
        throw new RecordRefused(`the record has no key, and ${words.keyMode}=record_key needs one`);
      const cells = cellsOf(record.key, record.keySchema);
      if (cells !== null) return chosenCells(cells, keyFields, "key", words);
      if (keyFields.length === 1) return [{ name: keyFields[0]!, schema: record.keySchema, value: record.key }];
      throw new RecordRefused(
        `the record's key is ${describe(record.key)}; name its column in ${words.keyFields}, which has ${keyFields.length} names`,
      );
    }
  }
}

function chosenCells(
  cells: readonly Cell[],
  names: readonly string[],
  part: "key" | "value",
  words: SettingNames,
): Cell[] {
  const chosen =
    names.length === 0
      ? [...cells]
      : names.map((name) => {
          const cell = cells.find((candidate) => candidate.name === name);
          if (cell !== undefined) return cell;
          const known = cells.map((candidate) => candidate.name).join(", ");
          throw new RecordRefused(
            `the record's ${part} has no field ${name}, which ${words.keyFields} names; its fields are ${known}`,
          );
        });
  const empty = chosen.find(({ value }) => value === null || value === undefined);
  if (empty !== undefined)
    throw new RecordRefused(`the field ${empty.name} of the record's ${part} is null, and it is part of the row's key`);
  return chosen;
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return "an array";
  return typeof value === "object" ? (value?.constructor?.name ?? "an object") : `a ${typeof value}`;
}
