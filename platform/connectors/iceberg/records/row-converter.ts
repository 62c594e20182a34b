// Converts a record's value to a row of a table. Throws a DataError that names the field and both types if it does not fit.
import { DataError, type Schema } from "@blumfeld/connect";
import { isFields, typeOfValue as valueKind } from "@blumfeld/connect/data";
import { unchanged } from "@blumfeld/iceberg";
import {
  childrenOf,
  type Field,
  kindOf,
  type Row,
  recordNameOf,
  type StructType,
  type Type,
} from "@blumfeld/iceberg/format";
import { clockConverter, isOtherKind, primitiveConverter } from "./primitives.ts";

export interface RowRules {
  /** Normalizes a name for comparison, for example to lower case. */
  readonly nameKey: (name: string) => string;
  /** Whether the table follows the records' schemas. Otherwise a user has chosen its types. */
  readonly isEvolving: boolean;
  /** Whether a column of numbers or times gets another type for a value that it cannot hold; see `fitted-types.ts`. */
  readonly isFitting?: boolean | undefined;
  /** Whether a column takes values of another kind although the table follows the schemas, such as 7 as a string. */
  readonly isLenient?: boolean;
  /** Whether a list of strings may so far have had only empty lists. It then takes other elements only if lenient. */
  readonly keepsEmptyLists?: boolean | undefined;
  /** Called for a field that has a value and no column. */
  onUnknown(path: string, value: unknown): void;
  /** Whether a top-level value is the placeholder that a source sends for a value that has not changed. */
  readonly isPlaceholder?: ((value: unknown) => boolean) | undefined;
}

type Convert = (value: unknown) => unknown;

/** Returns the function that converts a record's value with this schema to a row of this type. */
export function rowConverter(type: StructType, schema: Schema | null, rules: RowRules): (value: unknown) => Row {
  const convert = structConverter(type, schema, "", rules);
  return (value) => (convert(value) as Row | undefined) ?? refuseValue(value);
}

export function refuseValue(value: unknown): never {
  throw new DataError(
    `the value is ${valueKind(value)}, and a table needs fields with values; use another converter, or the transform HoistField`,
  );
}

/**
 * Returns the function that converts one field for its column. It takes the schema's default for a missing value, and
 * throws a DataError that names `path` if the value does not fit.
 */
export function fieldConverter(
  { required, type }: Field,
  schema: Schema | null,
  path: string,
  rules: RowRules,
): Convert {
  const convert = converter(type, schema, path, rules);
  const defaultValue = schema?.isOptional === false ? (schema.defaultValue ?? null) : null;
  const column = typeof type === "string" ? type : kindOf(type);
  return (given) => {
    const value = given ?? defaultValue;
    if (value === null && !required) return null;
    if (value === null)
      throw new DataError(
        `the field ${path} is null or missing, and its column is a required ${column}; make the column optional`,
      );
    const converted = convert(value);
    if (converted !== undefined) return converted;
    if (column === "string" && typeof value === "string")
      throw new DataError(
        `the field ${path} has half of a surrogate pair, which UTF-8 cannot store; its producer has probably cut the text within an emoji`,
      );
    throw new DataError(
      `the field ${path} has the type ${typeName(value, schema)}, and its column has the type ${column}, which cannot hold this value exactly; cast the field, or give it another name`,
    );
  };
}

/** What an error message calls a value's type. */
function typeName(value: unknown, schema: Schema | null): string {
  if (schema !== null) return schema.name === undefined ? schema.type : `${schema.type} (${schema.name})`;
  if (typeof value === "bigint") return "long";
  if (typeof value === "number") return "double";
  return valueKind(value).replace(/^an? /, "");
}

const isNoString = (element: unknown): boolean => element !== null && typeof element !== "string";

/** Returns the converter for a value that is not null. Its result is undefined if the value does not fit the type. */
function converter(type: Type, schema: Schema | null, path: string, rules: RowRules): Convert {
  if (typeof type === "string") {
    const clock = rules.isFitting && type === "string" ? clockConverter(schema) : null;
    if (clock !== null) return clock;
    // If the table follows the records' schemas, a field that changes to or from a string is refused and not coerced.
    const isMismatch = rules.isEvolving && !rules.isLenient && schema !== null && isOtherKind(type, schema);
    return isMismatch ? () => undefined : primitiveConverter(type, schema);
  }
  if (type.type === "struct") return structConverter(type, schema, `${path}.`, rules);
  const children = childrenOf(type);
  const convertItem = fieldConverter(children.at(-1)!, schema?.valueSchema ?? null, `${path}[]`, rules);
  if (type.type === "list") {
    // The column may be a list of strings only because its first lists were empty. Other elements are refused then, so
    // that the caller can correct its type.
    const mayBeGuess = rules.keepsEmptyLists && !rules.isLenient && schema === null && children[0]!.type === "string";
    return (value) => {
      if (!Array.isArray(value)) return undefined;
      return mayBeGuess && value.some(isNoString) ? undefined : value.map(convertItem);
    };
  }
  const convertKey = fieldConverter(children[0]!, schema?.keySchema ?? null, `${path}.key`, rules);
  return (value) => {
    if (!(value instanceof Map) && !isFields(value)) return undefined;
    const entries = value instanceof Map ? [...value] : Object.entries(value);
    return entries.map((entry) => [convertKey(entry[0]), convertItem(entry[1])]);
  };
}

/**
 * Returns the converter for a struct, or with an empty `prefix` for a whole row. Fields are matched to columns by name.
 * A placeholder, which a database's source sends for a large value that an update has not changed, becomes `unchanged`.
 * The writer fills that in from the key's former row.
 */
function structConverter({ fields }: StructType, schema: Schema | null, prefix: string, rules: RowRules): Convert {
  const { nameKey } = rules;
  const isPlaceholder = prefix === "" ? rules.isPlaceholder : undefined;
  const columnIndexes = new Map(fields.map((field, at) => [nameKey(recordNameOf(field)), at]));
  const schemas = new Map(schema?.fields?.map((field) => [nameKey(field.name), field.schema]));
  const converters = fields.map((field) => {
    const name = recordNameOf(field);
    return fieldConverter(field, schemas.get(nameKey(name)) ?? schema?.valueSchema ?? null, prefix + name, rules);
  });
  const nullRow = fields.map((): unknown => null);
  return (given) => {
    const value: unknown = given instanceof Map ? Object.fromEntries(given) : given;
    if (!isFields(value)) return undefined;
    const row = nullRow.slice();
    for (const name in value) {
      const at = columnIndexes.get(nameKey(name));
      const member = value[name] ?? null;
      if (member === null) continue;
      if (at === undefined) rules.onUnknown(prefix + name, member);
      else if (row[at] === null) row[at] = member;
      else throw new DataError(`two fields have the column ${prefix}${fields[at]!.name}; rename one of them`);
    }
    for (let at = 0; at < row.length; at++) row[at] = isPlaceholder?.(row[at]) ? unchanged : converters[at]!(row[at]);
    return row;
  };
}
