// Columns and types as the API describes them.
import type { Column } from "../../base/columns.ts";
import { type SqlType, typeName } from "../../base/types.ts";

export interface TypeInfo {
  readonly type: string;
  readonly fields: readonly { readonly name: string; readonly schema: TypeInfo }[] | null;
  /** The type of an array's elements, or of a map's values. */
  readonly memberSchema: TypeInfo | null;
  readonly parameters?: { readonly precision: number; readonly scale: number };
}

export function typeInfo(type: SqlType): TypeInfo {
  const member = type.kind === "ARRAY" ? type.element : type.kind === "MAP" ? type.value : null;
  return {
    type: typeName(type),
    fields:
      type.kind === "ROW" ? type.fields.map((field) => ({ name: field.name, schema: typeInfo(field.type) })) : null,
    memberSchema: member && typeInfo(member),
    parameters: type.kind === "DECIMAL" ? { precision: type.precision, scale: type.scale } : undefined,
  };
}

const marks = { key: "KEY", headers: "HEADER", value: undefined };

export const fieldInfos = (columns: readonly Column[]) =>
  columns.map(({ header, name, part, type }) => ({
    name,
    schema: typeInfo(type),
    type: marks[part],
    headerKey: header,
  }));
