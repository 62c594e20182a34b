// Says which fields of its topics a job reads, so that a project's plan can refuse a schema that would take one away.
import { type Field, type FieldUse, useOfField } from "../types/index.ts";
import type { PlannedSource } from "./runnable-plan.ts";

/** Each field is named by its path. A row that is used as a whole stands for all its fields. */
export function usedFieldsOf({ name, type }: Field, use: FieldUse): Field[] {
  if (use === "whole" || type.kind !== "ROW" || use.size === 0) return [{ name, type }];
  return type.fields.flatMap((field, at) => {
    const inner = useOfField(use, at);
    return inner === undefined ? [] : usedFieldsOf({ ...field, name: `${name}.${field.name}` }, inner);
  });
}

/** Returns paths such as `address.city`, by topic. */
export function readFieldsOf(sources: readonly Pick<PlannedSource, "columns" | "table">[]): Record<string, string[]> {
  const fields = new Map<string, string[]>();
  for (const { columns, table } of sources) {
    const read = columns.map((at) => table.columns[at]!).filter(({ metadata }) => metadata === null);
    const paths = read.flatMap((column) => usedFieldsOf(column, column.use ?? "whole")).map(({ name }) => name);
    for (const topic of table.table.options.get("topic")?.split(";") ?? [])
      fields.set(topic.trim(), [...new Set([...(fields.get(topic.trim()) ?? []), ...paths])]);
  }
  return Object.fromEntries(fields);
}
