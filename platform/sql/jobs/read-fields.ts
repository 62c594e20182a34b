// Says which fields of its topics a job reads, so that a project's plan can refuse a schema that would take one away.
import { type Field, type FieldUse, useOfField } from "../types/index.ts";
import type { PlannedSource } from "./runnable-plan.ts";

/** A row that is used as a whole stands for all its fields. */
function pathsOf({ name, type }: Field, use: FieldUse): string[] {
  if (use === "whole" || type.kind !== "ROW" || use.size === 0) return [name];
  return type.fields.flatMap((field, at) => {
    const inner = useOfField(use, at);
    return inner === undefined ? [] : pathsOf(field, inner).map((path) => `${name}.${path}`);
  });
}

/** Returns paths such as `address.city`, by topic. */
export function readFieldsOf(sources: readonly Pick<PlannedSource, "columns" | "table">[]): Record<string, string[]> {
  const fields = new Map<string, string[]>();
  for (const { columns, table } of sources) {
    const read = columns.map((at) => table.columns[at]!).filter(({ metadata }) => metadata === null);
    const paths = read.flatMap((column) => pathsOf(column, column.use ?? "whole"));
    for (const topic of table.table.options.get("topic")?.split(";") ?? [])
      fields.set(topic.trim(), [...new Set([...(fields.get(topic.trim()) ?? []), ...paths])]);
  }
  return Object.fromEntries(fields);
}
