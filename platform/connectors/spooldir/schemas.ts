// Turns the rows of a file into keys and values, by the user's schemas or by generated ones.
import { Decimal, logicalNames, type Schema, schemaOf, struct } from "@blumfeld/connect";
import { dateFormatter, dateParser } from "@blumfeld/core/java";
import type { FolderSettings } from "./settings.ts";

/** The cells of a row by their columns' names. */
export type Row = ReadonlyMap<string, string | null>;

export function schemaIn(text: string): Schema | null {
  if (text === "") return null;
  const { fieldSchemas, name } = JSON.parse(text) as { name?: string; fieldSchemas?: Record<string, Schema> };
  if (!fieldSchemas)
    throw new Error('write a struct, such as {"type":"STRUCT","fieldSchemas":{"id":{"type":"INT64"}}}');
  const fields = Object.entries(fieldSchemas).map(([field, schema]) => {
    const type = String(schema.type).toLowerCase();
    if (!/^(int(8|16|32|64)|float(32|64)|boolean|string)$/.test(type) && schema.name !== logicalNames.decimal)
      throw new Error(`${field} has the type ${schema.type}; use STRING, BOOLEAN, a number or a time`);
    const own = { ...schema, type, isOptional: schema.isOptional === true } as Schema;
    return [
      field,
      {
        ...own,
        defaultValue: (own.defaultValue ?? null) === null ? undefined : scalarOf(String(own.defaultValue), own),
      },
    ];
  });
  return struct(Object.fromEntries(fields), { name });
}

/** Undefined if the text is not of the type. */
function scalarOf(text: string, { name, parameters, type }: Schema): unknown {
  if (type === "string") return text;
  if (type === "boolean") return /^(true|false)$/i.test(text) ? text.length === 4 : undefined;
  if (type.startsWith("float")) return /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : undefined;
  const scale = Number(parameters?.scale ?? 0);
  const [, whole, fraction = ""] = /^([+-]?\d+)(?:\.(\d*))?$/.exec(text) ?? [];
  if (whole === undefined || /[1-9]/.test(fraction.slice(scale))) return undefined;
  const value = BigInt(whole + fraction.padEnd(scale, "0").slice(0, scale));
  if (name === logicalNames.decimal) return new Decimal(value, scale);
  if (BigInt.asIntN(Number(type.slice(3)), value) !== value) return undefined;
  return type === "int64" ? value : Number(value);
}

function timeReader(pattern: string): (text: string) => Date | undefined {
  const [parse, format] = [dateParser(pattern, new Date().getUTCFullYear()), dateFormatter(pattern)];
  const hasZone = /[XZz]/.test(pattern.replace(/'[^']*'/g, ""));
  const numbers = (text: string): string => `${text.match(/\d+/g)?.map(Number)}`;
  return (text) => {
    // Java's patterns take a 13th month, and ignore what follows them. Writing the time back reveals both.
    const ms = parse(text);
    return ms !== null && (hasZone || numbers(format(ms)) === numbers(text)) ? new Date(ms) : undefined;
  };
}

/** A generated schema grows when a row has a new field. */
export function rowConverter(settings: FolderSettings) {
  const times = settings.get("parser.timestamp.date.formats").map(timeReader);
  const timeNames: unknown[] = [logicalNames.date, logicalNames.time, logicalNames.timestamp];
  const strings = (names: Iterable<string>, name: string): Schema =>
    struct(Object.fromEntries([...names].map((each) => [each, schemaOf("string", { isOptional: true })])), { name });
  const keyFields = settings.get("schema.generation.key.fields");
  const keySchema =
    schemaIn(settings.get("key.schema")) ?? strings(keyFields, settings.get("schema.generation.key.name"));
  const given = schemaIn(settings.get("value.schema"));
  const cell = (text: string | null, name: string, schema: Schema): unknown => {
    const own = schema.type === "string" ? text : text?.trim() || null;
    if (own === null && (schema.isOptional || schema.defaultValue !== undefined)) return schema.defaultValue ?? null;
    if (own === null) throw new Error(`${name} is missing; fill it in, or make it optional in the schema`);
    const isTime = timeNames.includes(schema.name);
    const value = isTime ? times.map((read) => read(own)).find(Boolean) : scalarOf(own, schema);
    if (value !== undefined) return value;
    throw new Error(
      `${name} is ${JSON.stringify(own.slice(0, 80))}, not ${schema.name ?? schema.type}; correct it, or ${isTime ? "parser.timestamp.date.formats" : "the schema"}`,
    );
  };
  const filled = (row: Row, { fields }: Schema) =>
    Object.fromEntries(fields!.map(({ name, schema }) => [name, cell(row.get(name) ?? null, name, schema)]));
  const seen = new Set<string>();
  let valueSchema = given;
  return (row: Row) => {
    const missing = keyFields.find((name) => !row.has(name));
    if (missing !== undefined) throw new Error(`there is no field ${missing}; correct schema.generation.key.fields`);
    if (given === null) {
      for (const name of row.keys()) seen.add(name);
      if (seen.size > fieldsMax) throw new Error(`there are more than ${fieldsMax} fields; set value.schema`);
      if (seen.size !== valueSchema?.fields?.length)
        valueSchema = strings(seen, settings.get("schema.generation.value.name"));
    }
    return { keySchema, key: filled(row, keySchema), valueSchema, value: filled(row, valueSchema!) };
  };
}
const fieldsMax = 20_000;
