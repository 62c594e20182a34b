// Recognizes Debezium's change events, and finds out what each has changed.

import { isMembers, type Members, meantBy, meantText } from "@blumfeld/operations/records/typed-values";
import type { ChangedField, RecordChange } from "../../contract/index.ts";
import { withoutFillers } from "./filler-values.ts";

const operations: ReadonlyMap<unknown, RecordChange["operation"]> = new Map([
  ["c", "insert"],
  ["u", "update"],
  ["d", "delete"],
  ["r", "snapshot"],
  ["t", "truncate"],
]);

export interface ChangeEvent {
  readonly operation: RecordChange["operation"];
  readonly before: Members | null;
  readonly after: Members | null;
  readonly source: Members | null;
}

/** Null if the value is not a change event. */
export function changeEventIn(value: unknown): ChangeEvent | null {
  const event = meantBy(value);
  if (!isMembers(event)) return null;
  const operation = operations.get(event.op);
  if (operation === undefined) return null;
  const parts = [event.before, event.after, event.source].map((part) => meantBy(part) ?? null);
  if (!parts.every((part) => part === null || isMembers(part))) return null;
  const [before = null, after = null, source = null] = parts as (Members | null)[];
  return (operation === "truncate" ? source : (before ?? after)) === null ? null : { operation, before, after, source };
}

/** `cut` shortens the JSON of a field. `parts` returns what the record's value and key mean. */
export function changeOf(
  { after, before: written, operation, source }: ChangeEvent,
  fieldsMax: number,
  cut: (text: string) => string,
  parts: () => readonly [value: unknown, key: unknown],
): RecordChange {
  const mayBeFilled = operation === "delete" && written !== null && meantBy(source?.connector) === "postgresql";
  const key = mayBeFilled ? withoutFillers(written, ...parts()) : null;
  const before = key ?? written;
  const textIn = (row: Members | null, name: string): string | null =>
    row !== null && Object.hasOwn(row, name) ? meantText(row[name]) : null;
  const changed = Object.keys({ ...after, ...before })
    .map((name): ChangedField => ({ name, before: textIn(before, name), after: textIn(after, name) }))
    .filter((field) => field.before !== field.after);
  const table = [source?.schema ?? source?.db, source?.table].filter((name) => typeof name === "string").join(".");
  return {
    operation,
    table: cut(table) || null,
    hasBefore: before !== null,
    ...(key !== null && { isKeyOnly: true }),
    fields: changed.slice(0, fieldsMax).map((field) => ({
      name: cut(field.name),
      before: field.before && cut(field.before),
      after: field.after && cut(field.after),
    })),
    fieldCount: changed.length,
  };
}
