// Turns the rows of a file into keys and values, by the user's schemas or by generated ones.
import { Decimal, logicalNames, type Schema, schemaOf, struct } from "@blumfeld/connect";
import { dateFormatter, dateParser } from "@blumfeld/core/java";
import type { FolderSettings } from "./settings.ts";

/** The cells of a row by their columns' names. */
export type Row = ReadonlyMap<string, string | null>;

/**
 * Parses a schema in the JSON form of kafka-connect-spooldir: a struct of scalar fields. Returns null for an empty
 * setting.
 */
export function parseSchema(text: string): Schema | null {
  if (text === "") return null;
  const { fieldSchemas, name } = JSON.parse(text) as { name?: string; fieldSchemas?: Record<string, Schema> };
  if (!fieldSchemas)
    throw new Error('write a struct, such as {"type":"STRUCT","fieldSchemas":{"id":{"type":"INT64"}}}');
  const fields = Object.entries(fieldSchemas).map(([field, schema]) => {
    const type = String(schema.type).toLowerCase();
    if (!/^(int(8|16|32|64)|float(32|64)|boolean|string)$/.test(type) && schema.name !== logicalNames.decimal)
      throw new Error(`${field} has the type ${schema.type}; use STRING, BOOLEAN, a number or a time`);
    const fieldSchema = { ...schema, type, isOptional: schema.isOptional === true } as Schema;
    const hasDefault = fieldSchema.defaultValue !== undefined && fieldSchema.defaultValue !== null;
    return [
      field,
      {
        ...fieldSchema,
        defaultValue: hasDefault ? scalarOf(String(fieldSchema.defaultValue), fieldSchema) : undefined,
      },
    ];
  });
  return struct(Object.fromEntries(fields), { name });
}

/**
 * Parses a value of the schema's type. Returns undefined if the text is not one, or if an integer or a decimal would
 * lose digits.
 */
function scalarOf(text: string, { name, parameters, type }: Schema): unknown {
  if (type === "string") return text;
  if (type === "boolean") return /^(true|false)$/i.test(text) ? text.toLowerCase() === "true" : undefined;
  if (type.startsWith("float")) return /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined;
  const scale = Number(parameters?.scale ?? 0);
  const [, whole, fraction = ""] = /^([+-]?\d+)(?:\.(\d*))?$/.exec(text) ?? [];
  if (whole === undefined || /[1-9]/.test(fraction.slice(scale))) return undefined;
  const value = BigInt(whole + fraction.padEnd(scale, "0").slice(0, scale));
  if (name === logicalNames.decimal) return new Decimal(value, scale);
  const bits = Number(type.slice("int".length));
  if (BigInt.asIntN(bits, value) !== value) return undefined;
  return type === "int64" ? value : Number(value);
}

/** Returns a parser for times in one Java pattern. It returns undefined for a text that does not fit the pattern. */
function timeReader(pattern: string): (text: string) => Date | undefined {
  const parse = dateParser(pattern, new Date().getUTCFullYear());
  const format = dateFormatter(pattern);
  const hasZone = /[XZz]/.test(pattern.replace(/'[^']*'/g, ""));
  const numbers = (text: string): string => `${text.match(/\d+/g)?.map(Number)}`;
  return (text) => {
    // The parser is as lenient as Java's: it accepts a 13th month, and ignores text after the pattern's end. Formatting
    // the time again and comparing the numbers reveals both. That does not work for a pattern with a zone, because the
    // time may be written back in another zone.
    const ms = parse(text);
    return ms !== null && (hasZone || numbers(format(ms)) === numbers(text)) ? new Date(ms) : undefined;
  };
}

/** A generated schema grows when a row has a new field. */
const fieldsMax = 20_000;
const timeNames: readonly unknown[] = [logicalNames.date, logicalNames.time, logicalNames.timestamp];

type TimeReader = ReturnType<typeof timeReader>;

/** A generated schema has an optional string for each field. */
function generatedSchema(fields: Iterable<string>, name: string): Schema {
  const entries = [...fields].map((field) => [field, schemaOf("string", { isOptional: true })]);
  return struct(Object.fromEntries(entries), { name });
}

/**
 * Converts one cell. Unless its field is a string, it is trimmed, and an empty one counts as missing. Throws if it is
 * invalid.
 */
function fieldValue(cell: string | null, name: string, schema: Schema, timeReaders: readonly TimeReader[]): unknown {
  const text = schema.type === "string" ? cell : cell?.trim() || null;
  if (text === null) {
    if (schema.isOptional || schema.defaultValue !== undefined) return schema.defaultValue ?? null;
    throw new Error(`${name} is missing; fill it in, or make it optional in the schema`);
  }
  const isTime = timeNames.includes(schema.name);
  const value = isTime ? timeReaders.map((read) => read(text)).find(Boolean) : scalarOf(text, schema);
  if (value !== undefined) return value;
  throw new Error(
    `${name} is ${JSON.stringify(text.slice(0, 80))}, not ${schema.name ?? schema.type}; correct it, or ${isTime ? "parser.timestamp.date.formats" : "the schema"}`,
  );
}

/**
 * Returns the function that makes a key and a value of each row of one file. A generated schema grows when a row has a
 * new field.
 */
export function rowConverter(settings: FolderSettings) {
  const timeReaders = settings.get("parser.timestamp.date.formats").map(timeReader);
  const keyFields = settings.get("schema.generation.key.fields");
  const keySchema =
    parseSchema(settings.get("key.schema")) ?? generatedSchema(keyFields, settings.get("schema.generation.key.name"));
  const givenSchema = parseSchema(settings.get("value.schema"));
  const seenFields = new Set<string>();
  let generated: Schema | null = null;
  /** Returns a schema with an optional string for each field that this row or an earlier one of the file has. */
  const growSchema = (row: Row): Schema => {
    for (const name of row.keys()) seenFields.add(name);
    if (seenFields.size > fieldsMax) throw new Error(`there are more than ${fieldsMax} fields; set value.schema`);
    if (generated === null || seenFields.size !== generated.fields?.length)
      generated = generatedSchema(seenFields, settings.get("schema.generation.value.name"));
    return generated;
  };
  const structOf = (row: Row, { fields = [] }: Schema) =>
    Object.fromEntries(
      fields.map(({ name, schema }) => [name, fieldValue(row.get(name) ?? null, name, schema, timeReaders)]),
    );
  return (row: Row) => {
    const missing = keyFields.find((name) => !row.has(name));
    if (missing !== undefined) throw new Error(`there is no field ${missing}; correct schema.generation.key.fields`);
    const valueSchema = givenSchema ?? growSchema(row);
    return { keySchema, key: structOf(row, keySchema), valueSchema, value: structOf(row, valueSchema) };
  };
}
