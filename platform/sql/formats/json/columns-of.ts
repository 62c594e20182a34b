// Finds the columns of a table for records with a given JSON Schema.

import { logicalNames } from "@blumfeld/connect";
import {
  arrayType,
  bigintType,
  booleanType,
  doubleType,
  type Field,
  mapType,
  notNull,
  type SqlType,
  stringType,
} from "../../types/index.ts";
import { decimalColumnType } from "../base/decimal-columns.ts";
import { NestedFields } from "../base/nested-fields.ts";

type Schema = Readonly<Record<string, unknown>>;

const depthMax = 10;

/** The columns for records with this schema. Null: the schema describes no object, or one without properties. */
export function columnsOfJsonSchema(text: string): readonly Field[] | null {
  const root: unknown = JSON.parse(text);
  const type = typeOf(root, { root, nested: new NestedFields(), depth: 0 });
  return type.kind === "ROW" ? type.fields : null;
}

/** The properties of the schema's object that are times in ISO 8601 with a zone. */
export function timeFieldsOfJsonSchema(text: string): string[] {
  const root: unknown = JSON.parse(text);
  const { properties } = withoutNull(resolved(root, root), root) ?? {};
  return Object.entries(isSchema(properties) ? properties : {})
    .filter(([, part]) => withoutNull(resolved(part, root), root)?.format === "date-time")
    .map(([name]) => name);
}

/**
 * The scales of the decimals that Connect's converter writes as Base64 under this schema, for those of the columns that
 * are DECIMAL. The keys are paths such as `lines[].price`.
 */
export function base64Scales(text: string, columns: readonly Field[]): ReadonlyMap<string, number> {
  const root: unknown = JSON.parse(text);
  const scales = new Map<string, number>();
  const visit = (part: unknown, type: SqlType, path: string): void => {
    const schema = withoutNull(resolved(part, root), root);
    if (schema === null) return;
    const scale = type.kind === "DECIMAL" && kindOf(schema) === "string" ? decimalOf(schema)?.scale : undefined;
    if (scale !== undefined) scales.set(path, scale);
    if (type.kind === "ARRAY") visit(schema.items, type.element, `${path}[]`);
    if (type.kind === "MAP") visit(schema.additionalProperties, type.value, `${path}[]`);
    const { properties } = schema;
    if (type.kind === "ROW" && isSchema(properties))
      for (const field of type.fields)
        visit(properties[field.name], field.type, path === "" ? field.name : `${path}.${field.name}`);
  };
  visit(root, { kind: "ROW", fields: columns, nullable: false }, "");
  return scales;
}

/** Null: the schema is not that of Connect's Decimal. */
function decimalOf({ title, "connect.parameters": parameters }: Schema): { precision: number; scale: number } | null {
  if (title !== logicalNames.decimal || !isSchema(parameters) || !/^-?\d+$/.test(String(parameters.scale))) return null;
  return { precision: Number(parameters["connect.decimal.precision"] ?? 38), scale: Number(parameters.scale) };
}

interface Place {
  readonly root: unknown;
  readonly nested: NestedFields<Schema>;
  /** How many objects and arrays contain this part of the schema. */
  readonly depth: number;
}

function typeOf(part: unknown, place: Place): SqlType {
  const schema = withoutNull(resolved(part, place.root), place.root);
  if (schema === null || place.depth > depthMax) return stringType;
  const decimal = decimalOf(schema);
  if (decimal !== null) return decimalColumnType(decimal.precision, decimal.scale);
  const inner = { ...place, depth: place.depth + 1 };
  switch (kindOf(schema)) {
    case "boolean":
      return booleanType;
    case "integer":
      return bigintType;
    case "number":
      return doubleType;
    case "array":
      return arrayType(typeOf(schema.items, inner));
    case "object":
      return objectType(schema, inner);
    default:
      return stringType;
  }
}

function objectType(schema: Schema, inner: Place): SqlType {
  const { additionalProperties, properties } = schema;
  const fields = isSchema(properties) ? Object.entries(properties) : [];
  if (fields.length > 0)
    return inner.nested.rowOf(schema, fields, ([name, value]) => ({ name, type: typeOf(value, inner) }));
  return isSchema(additionalProperties)
    ? mapType(notNull(stringType), typeOf(additionalProperties, inner))
    : stringType;
}

/**
 * Returns the type of JSON values that a schema allows, such as `object`. Null if the schema allows several types or does not name one: the SQL type is then
 * STRING.
 */
function kindOf({ properties, type }: Schema): unknown {
  const kinds = [type].flat().filter((kind) => kind !== "null");
  if (kinds.length === 1) return kinds[0] ?? (isSchema(properties) ? "object" : null);
  return kinds.every((kind) => kind === "integer" || kind === "number") ? "number" : null;
}

const isSchema = (value: unknown): value is Schema =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** How many references are followed if each leads to another one. */
const referencesMax = 10;

/** Follows references within the schema, such as `#/$defs/Address`. Null: the part is no schema, or refers to another document. */
function resolved(part: unknown, root: unknown): Schema | null {
  let found = part;
  for (let count = 0; isSchema(found) && typeof found.$ref === "string"; count++) {
    if (count === referencesMax || !found.$ref.startsWith("#")) return null;
    const names = found.$ref.slice(1).split("/").slice(1);
    found = names
      .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"))
      .reduce<unknown>((at, name) => (isSchema(at) && Object.hasOwn(at, name) ? at[name] : null), root);
  }
  return isSchema(found) ? found : null;
}

/** Many programs write `anyOf` or `oneOf` with null for a value that may be missing. Then the schema of the value itself is returned. */
function withoutNull(schema: Schema | null, root: unknown): Schema | null {
  const choices = schema?.anyOf ?? schema?.oneOf;
  if (!Array.isArray(choices)) return schema;
  const others = choices.map((choice) => resolved(choice, root)).filter((choice) => choice?.type !== "null");
  return others.length === 1 ? others[0]! : null;
}
