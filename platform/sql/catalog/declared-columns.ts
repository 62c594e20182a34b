// Gives a topic with plain JSON records the columns of the JSON Schema that is registered for it.

import { isForPlainJson } from "@blumfeld/registry/framing";
import { columnsOfJsonSchema, timeFieldsOfJsonSchema } from "../formats/json/columns-of.ts";
import { timestampLtzType } from "../types/index.ts";
import type { NumberColumn, TimeColumn } from "./columns-of-objects.ts";
import type { TopicFormat } from "./topic-tables.ts";

export const plainJsonOptions: TopicFormat["options"] = [
  ["format", "json"],
  ["json.ignore-parse-errors", "true"],
];

export interface FoundFormats {
  readonly format: TopicFormat;
  /** Like `format`, with only the columns that the newest records show. */
  readonly newest: TopicFormat;
  readonly times: ReadonlyMap<string, TimeColumn>;
  readonly numbers?: ReadonlyMap<string, NumberColumn>;
}

/** `inferred` is what the records show. Their other fields stay columns, unless a typed topic has made the schema. */
export function withDeclaredColumns(inferred: FoundFormats, schema: string | null): FoundFormats {
  const declared = schema === null ? null : columnsOfJsonSchema(schema);
  if (declared === null) return inferred;
  const keepsOthers = !isForPlainJson({ type: "JSON", text: schema! }) && inferred.format.options === plainJsonOptions;
  const isOther = ({ name }: { readonly name: string }) => !declared.some((column) => column.name === name);
  const columns = [...declared, ...(keepsOthers ? inferred.format.columns.filter(isOther) : [])];
  const format = { columns, options: plainJsonOptions };
  const unseen: TimeColumn = { type: timestampLtzType(3), sortsAsText: false, latenessMs: 0 };
  const times = new Map([...timeFieldsOfJsonSchema(schema!).map((name) => [name, unseen] as const), ...inferred.times]);
  for (const name of times.keys())
    if (!columns.some((column) => column.name === name && (isOther(column) || column.type.kind === "VARCHAR")))
      times.delete(name);
  // A field that the schema declares as a string stays one.
  const numbers = new Map(
    Array.from(inferred.numbers ?? [], ([name, column]) => [
      name,
      isOther({ name }) ? column : { ...column, type: null },
    ]),
  );
  return { format, newest: format, times, numbers };
}
