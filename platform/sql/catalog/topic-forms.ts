// The forms that the table of a topic without CREATE TABLE can have. A statement gets the plainest form with which it is
// valid, so metadata columns, timestamps and a watermark change nothing for a statement that does not need them.

import { hidesMetadataOption } from "../connectors/table-options.ts";
import { idleAdvanceOption } from "../connectors/watermark-options.ts";
import { parseScript } from "../syntax/index.ts";
import type { StatementOf } from "../syntax/statements.ts";
import type { SelectNode } from "../syntax/tree.ts";
import { isTimestamp, quotedName, type SqlType } from "../types/index.ts";
import type { ColumnUses } from "./column-uses.ts";
import type { NumberColumn } from "./columns-of-objects.ts";
import type { CatalogTable, Column, Watermark } from "./table.ts";
import type { TablesOfTopic } from "./topic-tables.ts";

export interface TopicForm {
  /** Which columns with ISO times are timestamps: none, those that are used only as times, or those used as times at all. */
  readonly times: "none" | "onlyUsed" | "used" | "all";
  /** Whether the table has the metadata columns that the statement names. */
  readonly hasMetadata?: boolean;
  readonly hasEventTime?: boolean;
  /** Whether the columns with numbers in strings are numbers, if the statement computes with them or sorts them. */
  readonly hasNumbers?: boolean;
  /** Whether the table has only what the newest records show. */
  readonly isNewest?: boolean;
}

/** Before a key of metadata, this makes a name for it that a field of the records is unlikely to have. */
const metadataPrefix = "record_";
/** The watermark is behind the event time by as much as the topic's records were out of order, within these bounds. */
const delaySecondsMin = 1;
const delaySecondsMax = 3600;
/** How long the watermark waits for a partition without records, unless the session has its own idle timeout. */
const idleTimeout = "5 s";

const withOptions = (table: CatalogTable, options: Readonly<Record<string, string>>): CatalogTable => ({
  ...table,
  options: new Map([...table.options, ...Object.entries(options)]),
});

function withTimes({ records, times }: TablesOfTopic, isTime: (name: string) => boolean): CatalogTable {
  if (![...times.keys()].some(isTime)) return records;
  const columns = records.columns.map((column) =>
    times.has(column.name) && isTime(column.name) ? { ...column, type: times.get(column.name)!.type } : column,
  );
  return withOptions({ ...records, columns }, { "json.timestamp-format.standard": "ISO-8601" });
}

/**
 * The columns with numbers in strings for which the statement would get another result from strings than from numbers.
 * Numbers of one length sort as their strings do, unless `mayGrow` says that longer ones can still arrive.
 */
export function comparedNumbers(
  { numbers }: TablesOfTopic,
  uses: ColumnUses,
  mayGrow = false,
): [string, NumberColumn][] {
  return [...(numbers ?? [])].filter(([name, { sortsAsText, type }]) => {
    const isOrderSafe = sortsAsText && !(mayGrow && type !== null);
    return uses.asNumber.has(name) || (uses.sorted.has(name) && !isOrderSafe);
  });
}

function withNumbers(table: CatalogTable, topic: TablesOfTopic, uses: ColumnUses): CatalogTable {
  const numbers = new Map(comparedNumbers(topic, uses).filter(([name]) => !uses.asString.has(name)));
  const columns = table.columns.map((column) => ({ ...column, type: numbers.get(column.name)?.type ?? column.type }));
  return { ...table, columns };
}

/** Adds the metadata columns that `choose` picks from the names that no field has. */
function withMetadata(
  table: CatalogTable,
  { metadata }: TablesOfTopic,
  choose: (names: readonly string[]) => readonly string[],
): CatalogTable {
  const isFree = (name: string): boolean => table.columns.every((column) => column.name !== name);
  const added = [...metadata].flatMap(([key, type]) =>
    choose([key, metadataPrefix + key].filter(isFree)).map(
      (name): Column => ({ name, type, metadata: { key, virtual: true } }),
    ),
  );
  if (added.length === 0) return table;
  return withOptions({ ...table, columns: [...table.columns, ...added] }, { [hidesMetadataOption]: "true" });
}

function watermarkFor(name: string, latenessMs: number): Watermark {
  const seconds = Math.min(Math.max(Math.ceil(latenessMs / 1000), delaySecondsMin), delaySecondsMax);
  const delay = `INTERVAL '${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}' MINUTE TO SECOND`;
  const [statement] = parseScript(`SELECT ${quotedName(name)} - ${delay}`) as [StatementOf<"query">];
  return { column: [name], expression: (statement.query.body as SelectNode).items[0]!.value };
}

/** The event time is the timestamp by which the statement makes windows, or else sorts, or else the first it names. */
function withEventTime(table: CatalogTable, topic: TablesOfTopic, uses: ColumnUses, hasIdleTimeout: boolean) {
  const [column] = [...uses.windowed, ...uses.ordered, ...uses.named].flatMap((name) =>
    table.columns.filter((each) => each.name === name && isTimestamp(each.type)),
  );
  if (column === undefined) return table;
  // An event time has milliseconds at most.
  const columns = table.columns.map((each) =>
    each === column && topic.times.has(each.name)
      ? ({ ...each, type: { ...each.type, precision: 3 } } as Column)
      : each,
  );
  const watermark = watermarkFor(column.name, topic.times.get(column.name)?.latenessMs ?? topic.latenessMs);
  return withOptions(
    { ...table, columns, watermark },
    hasIdleTimeout ? {} : { "scan.watermark.idle-timeout": idleTimeout, [idleAdvanceOption]: "false" },
  );
}

const hasField = (type: SqlType, name: string): boolean =>
  type.kind === "ROW" && type.fields.some((field) => field.name === name || hasField(field.type, name));

/** The table that a statement reads. `hasIdleTimeout`: whether the session sets `table.exec.source.idle-timeout`. */
export function readForm(topic: TablesOfTopic, form: TopicForm, uses: ColumnUses, hasIdleTimeout: boolean) {
  if (form.isNewest === true) return topic.newest;
  const isUsed = (name: string): boolean =>
    uses.asTime.has(name) || (uses.ordered.has(name) && !topic.times.get(name)!.sortsAsText);
  const isTime = {
    none: () => false,
    onlyUsed: (name: string) => isUsed(name) && !uses.asText.has(name),
    used: isUsed,
    all: () => true,
  }[form.times];
  const timed = withTimes(topic, isTime);
  // Without its metadata column, `key` alone would be valid too, and would mean a nested field such as `payload.key`.
  const isNeeded = (name: string): boolean =>
    form.hasMetadata === true || timed.columns.some(({ type }) => hasField(type, name));
  const typed = form.hasNumbers === true ? withNumbers(timed, topic, uses) : timed;
  const table = withMetadata(typed, topic, (names) => names.filter((name) => uses.named.has(name) && isNeeded(name)));
  return form.hasEventTime ? withEventTime(table, topic, uses, hasIdleTimeout) : table;
}

/** The table that an INSERT writes at first: it has no column for a field that only older records have. */
export function writtenForm({ newest, records }: TablesOfTopic): CatalogTable {
  if (newest.options.get("format") !== records.options.get("format")) return records;
  const columns = newest.columns.map((column) => {
    const { type } = records.columns.find(({ name }) => name === column.name)!;
    // Older records widen a number, so that a fraction is not cut off.
    return type.kind === "DOUBLE" || type.kind === "DECIMAL" ? { ...column, type } : column;
  });
  return { ...newest, columns };
}

/** The table with its times as timestamps. With `hasMetadata`, it also has each metadata column under one name. */
export function shownForm(topic: TablesOfTopic, hasMetadata: boolean): CatalogTable {
  const table = withTimes(topic, () => true);
  return hasMetadata ? withMetadata(table, topic, (names) => names.slice(0, 1)) : table;
}
