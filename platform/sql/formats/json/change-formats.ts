// The formats of change data capture with JSON messages: `debezium-json`, `canal-json`, `maxwell-json` and `ogg-json` (Oracle GoldenGate).

import type { TableOptions } from "../../connectors/table-options.ts";
import { rowKinds } from "../../operators/index.ts";
import {
  arrayType,
  bigintType,
  type Field,
  intType,
  mapType,
  notNull,
  type SqlType,
  stringType,
  timestampLtzType,
} from "../../types/index.ts";
import { timestampOf } from "../../values/calendar.ts";
import type { MapValue, Row, Value } from "../../values/value.ts";
import { readTimestamp } from "../base/times.ts";
import type { RowTaker } from "../format.ts";
import {
  type ChangeFormat,
  changeFormat,
  type Message,
  type MessageMetadata,
  newRow,
  oldRow,
  unknownChange,
} from "./change-format.ts";
import { debeziumChanges } from "./debezium-changes.ts";
import type { ReadJson } from "./read-values.ts";

const texts = arrayType(stringType);
const properties = mapType(notNull(stringType), stringType);
const time = timestampLtzType(3);
const microTime = timestampLtzType(6);

const plain = (field: string, type: SqlType = stringType): MessageMetadata => ({ type, field, fieldType: type });
const timeOf = (field: string): MessageMetadata => ({ type: time, field, fieldType: bigintType });

const property = (map: Value, name: string): Value => {
  const { keys, values } = map as MapValue;
  return values[keys.indexOf(name)] ?? null;
};

const sourceText = (name: string): MessageMetadata => ({
  type: stringType,
  field: "source",
  fieldType: properties,
  convert: (source) => property(source, name),
});

const microseconds = (field: string): MessageMetadata => ({
  type: microTime,
  field,
  fieldType: stringType,
  convert: (text) => readTimestamp(`${text as string}Z`, microTime, "SQL") ?? null,
});

const before = (type: SqlType, word: string): readonly Field[] => [
  { name: "before", type },
  { name: "after", type },
  { name: word, type: stringType },
];

export const debeziumJson = changeFormat({
  name: "debezium-json",
  metadata: {
    schema: plain("schema"),
    "ingestion-timestamp": timeOf("ts_ms"),
    "source.timestamp": {
      type: time,
      field: "source",
      fieldType: properties,
      convert(source) {
        const ms = property(source, "ts_ms");
        return ms === null ? null : timestampOf(Number(ms), 0, 3);
      },
    },
    "source.database": sourceText("db"),
    "source.schema": sourceText("schema"),
    "source.table": sourceText("table"),
    "source.properties": plain("source", properties),
  },
  fields: ({ row, text }) => ({ before: row, after: row, op: text }),
  inside: (options) => (options.boolean("schema-include") ? "payload" : null),
  mayRepeat: true,
  changes: (message, take, table) =>
    debeziumChanges({ op: message.get("op"), before: message.get("before"), after: message.get("after") }, take, table),
  written: (row) => before(row, "op"),
  write: (row, isRemoval) => (isRemoval ? [row, null, "d"] : [null, row, "c"]),
});

/** The row before an update, for messages that have only the old values of the changed columns. The other values are those of the new row. */
const restored = (old: Value | undefined, row: Row): Row =>
  old === undefined || old === null
    ? row
    : row.map((value, index) => (old as Row)[index] ?? valueBefore(old as Row, index, value));

/**
 * Returns the value that a column had before the update. Only for columns for which `old` has undefined or null. Undefined means that the column has not
 * changed, so `value` from the new row is returned. Null means that the old value was null.
 */
const valueBefore = (old: Row, index: number, value: Value): Value => (old[index] === undefined ? value : null);

/**
 * Makes a reader for the field that names a message's database or table. The reader returns false if the name does not match the pattern; then the message is
 * left out.
 */
function selected(read: ReadJson, pattern: RegExp): ReadJson {
  return (cursor) => {
    const name = read(cursor);
    return name !== null && pattern.test(name as string) ? name : false;
  };
}

function selection(
  options: TableOptions,
  name: "database" | "table",
  read: ReadJson,
): Readonly<Record<string, ReadJson>> {
  const pattern = options.pattern(`${name}.include`);
  return pattern === null ? {} : { [name]: selected(read, pattern) };
}

const list =
  (read: ReadJson): ReadJson =>
  (cursor) => {
    if (cursor.takeNull()) return null;
    const rows: Value[] = [];
    cursor.items(() => rows.push(read(cursor)));
    return rows;
  };

function canalChanges(message: Message, take: RowTaker): void {
  if (message.get("database") === false || message.get("table") === false) return;
  const type = message.get("type");
  const rows = (message.get("data") ?? []) as readonly Row[];
  const old = (message.get("old") ?? []) as readonly Value[];
  // CREATE says that the database created a table. It changes no rows.
  if (type === "CREATE") return;
  if (type !== "INSERT" && type !== "UPDATE" && type !== "DELETE") throw unknownChange("type", type);
  for (const [index, row] of rows.entries())
    if (type === "INSERT") take(rowKinds.insert, row);
    else if (type === "DELETE") take(rowKinds.delete, row);
    else {
      take(rowKinds.updateBefore, restored(old[index], row));
      take(rowKinds.updateAfter, row);
    }
}

export const canalJson = changeFormat({
  name: "canal-json",
  metadata: {
    database: plain("database"),
    table: plain("table"),
    "sql-type": plain("sqlType", mapType(stringType, intType)),
    "pk-names": plain("pkNames", texts),
    "ingestion-timestamp": timeOf("ts"),
    "event-timestamp": timeOf("es"),
  },
  fields: ({ oldRow: old, row, text }, options) => ({
    data: list(row),
    old: list(old),
    type: text,
    ...selection(options, "database", text),
    ...selection(options, "table", text),
  }),
  changes: canalChanges,
  written: (row) => [
    { name: "data", type: arrayType(row) },
    { name: "type", type: stringType },
  ],
  write: (row, isRemoval) => [[row], isRemoval ? "DELETE" : "INSERT"],
});

export const maxwellJson = changeFormat({
  name: "maxwell-json",
  metadata: {
    database: plain("database"),
    table: plain("table"),
    "primary-key-columns": plain("primary_key_columns", texts),
    "ingestion-timestamp": timeOf("ts"),
  },
  fields: ({ oldRow: old, row, text }) => ({ data: row, old, type: text }),
  changes(message, take) {
    const type = message.get("type");
    if (type !== "insert" && type !== "update" && type !== "delete") throw unknownChange("type", type);
    const row = newRow(message.get("data"));
    if (type === "update") take(rowKinds.updateBefore, restored(message.get("old"), row));
    take({ insert: rowKinds.insert, update: rowKinds.updateAfter, delete: rowKinds.delete }[type], row);
  },
  written: (row) => [
    { name: "data", type: row },
    { name: "type", type: stringType },
  ],
  write: (row, isRemoval) => [row, isRemoval ? "delete" : "insert"],
});

const ogg: ChangeFormat = {
  name: "ogg-json",
  metadata: {
    table: plain("table"),
    "primary-keys": plain("primary_keys", texts),
    "ingestion-timestamp": microseconds("current_ts"),
    "event-timestamp": microseconds("op_ts"),
  },
  fields: ({ row, text }) => ({ before: row, after: row, op_type: text }),
  changes(message, take) {
    const type = message.get("op_type");
    const advice = "GoldenGate must send the images before changes";
    if (type === "I") take(rowKinds.insert, newRow(message.get("after")));
    else if (type === "U") {
      const old = oldRow(message.get("before"), advice);
      const changed = newRow(message.get("after"));
      take(rowKinds.updateBefore, old);
      take(rowKinds.updateAfter, changed);
    } else if (type === "D") take(rowKinds.delete, oldRow(message.get("before"), advice));
    else throw unknownChange("op_type", type);
  },
  written: (row) => before(row, "op_type"),
  write: (row, isRemoval) => (isRemoval ? [row, null, "D"] : [null, row, "I"]),
};

export const oggJson = changeFormat(ogg);
