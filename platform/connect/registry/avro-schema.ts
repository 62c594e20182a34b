// Converts Connect's schemas to Avro schemas, in the form of Confluent's AvroConverter. What Avro cannot express is kept in attributes such as
// `connect.version`.

import { Decimal, dayMs } from "@blumfeld/core/java";
import { isLogical } from "../data/check-value.ts";
import { DataError } from "../data/data-error.ts";
import { type Fields, fieldOf } from "../data/fields.ts";
import { logicalNames, type Schema, struct } from "../data/schema.ts";
import { avroFieldNames, avroName, fieldNameAttribute, type NameChange } from "./avro-names.ts";

export const confluentNamespace = "io.confluent.connect.avro";
export const mapEntryName = `${confluentNamespace}.MapEntry`;
const enumParameter = `${confluentNamespace}.Enum`;
const precisionParameter = "connect.decimal.precision";
const precisionDefault = 64;
const depthMax = 200;

export interface AvroMappingOptions {
  /** Whether the Avro schema keeps the documentation, version, parameters and name of the Connect schema. */
  readonly hasMetaData: boolean;
  /** `enhanced.avro.schema.support`: whether the Avro schema has enums where the Connect schema describes them, and names in unions with their namespaces. */
  readonly isEnhanced: boolean;
  /** Whether names that Avro does not take are changed, and different structs with the same name get names of their own. Default: such a schema is refused. */
  readonly changesNames?: NameChange;
  /** Whether maps and decimals are as in earlier releases: entries without defaults, and any precision. */
  readonly isOlder?: boolean;
  /** Whether Avro's logical types that Connect lacks are read with a name, such as `avro.timestamp-micros`. */
  readonly namesUnits?: boolean;
  /** Whether the struct for a union says how each of its fields is written as a branch. */
  readonly marksBranches?: boolean;
}

type AvroJson = string | number | bigint | boolean | null | readonly AvroJson[] | { readonly [name: string]: AvroJson };

export function avroTextOf(schema: Schema, options: AvroMappingOptions): string {
  return jsonText(new AvroWriter(options).type(schema, 0));
}

/** As `JSON.stringify`, but with all digits of a bigint. */
function jsonText(json: AvroJson): string {
  if (typeof json === "bigint") return String(json);
  if (typeof json !== "object" || json === null) return JSON.stringify(json);
  if (Array.isArray(json)) return `[${json.map(jsonText).join(",")}]`;
  return `{${Object.entries(json)
    .map(([name, each]) => `${JSON.stringify(name)}:${jsonText(each)}`)
    .join(",")}}`;
}

/** Whether the schema has a default that Avro can state. Its JSON has no NaN and no infinities. */
const hasDefault = ({ defaultValue = null }: Schema): boolean =>
  defaultValue !== null && (typeof defaultValue !== "number" || Number.isFinite(defaultValue));

const primitives: Partial<Record<Schema["type"], string>> = {
  int8: "int",
  int16: "int",
  int32: "int",
  int64: "long",
  float32: "float",
  float64: "double",
  boolean: "boolean",
  string: "string",
  bytes: "bytes",
};

const logicalTypes = new Map<string | undefined, string>([
  [logicalNames.date, "date"],
  [logicalNames.time, "time-millis"],
  [logicalNames.timestamp, "timestamp-millis"],
]);

class AvroWriter {
  readonly #options: AvroMappingOptions;
  /** The named types that the schema has defined so far. Avro allows one definition of each name; further uses contain only the name. */
  readonly #defined = new Map<string, Schema>();
  #unnamedCount = 0;

  constructor(options: AvroMappingOptions) {
    this.#options = options;
  }

  type(schema: Schema, depth: number): AvroJson {
    if (depth > depthMax) throw new DataError(`the schema is nested in more than ${depthMax} levels`);
    const base = this.#base(schema, depth);
    if (!schema.isOptional) return base;
    // In Avro, the default of a field must have the first type of the union. So null comes first unless there is another default.
    return hasDefault(schema) ? [base, "null"] : ["null", base];
  }

  #base(schema: Schema, depth: number): AvroJson {
    const attributes = this.#attributes(schema);
    if (schema.type === "struct") return this.#record(schema, attributes, depth);
    if (schema.type === "array")
      return { type: "array", items: this.type(schema.valueSchema!, depth + 1), ...attributes };
    if (schema.type === "map") return this.#map(schema, attributes, depth);
    const symbols = this.#options.isEnhanced ? enumSymbols(schema) : null;
    if (symbols !== null) return this.#enum(schema, symbols, attributes);
    const type = primitives[schema.type]!;
    return Object.keys(attributes).length === 0 ? type : { type, ...attributes };
  }

  #record(schema: Schema, attributes: Readonly<Record<string, AvroJson>>, depth: number): AvroJson {
    const count = ++this.#unnamedCount;
    const name = this.#nameFor(
      schema,
      schema.name ?? `${confluentNamespace}.ConnectDefault${count === 1 ? "" : count}`,
    );
    const known = this.#defined.get(name);
    if (known === schema) return name;
    if (known !== undefined && schema.name !== undefined && sameFields(known, schema)) return name;
    this.#defined.set(name, schema);
    const { changesNames = false } = this.#options;
    const names = avroFieldNames(schema, changesNames);
    const fields = schema.fields!.map((field, index) => ({
      name: names[index]!,
      ...(names[index] === field.name || changesNames === "scrub" ? {} : { [fieldNameAttribute]: field.name }),
      type: this.type(field.schema, depth + 1),
      ...(field.schema.doc === undefined ? {} : { doc: field.schema.doc }),
      ...defaultOf(field.schema),
    }));
    return {
      type: "record",
      ...nameParts(name),
      ...(schema.doc === undefined ? {} : { doc: schema.doc }),
      fields,
      ...attributes,
    };
  }

  #enum(schema: Schema, symbols: readonly string[], attributes: Readonly<Record<string, AvroJson>>): AvroJson {
    const name = this.#nameFor(schema, schema.parameters![enumParameter]!);
    const known = this.#defined.get(name);
    if (known !== undefined && sameSymbols(known, schema)) return name;
    this.#defined.set(name, schema);
    return { type: "enum", ...nameParts(name), symbols, ...attributes };
  }

  /** Only strings can be the keys of an Avro map. All other maps become arrays of entries. */
  #map(schema: Schema, attributes: Readonly<Record<string, AvroJson>>, depth: number): AvroJson {
    if (isPlainMap(schema)) return { type: "map", values: this.type(schema.valueSchema!, depth + 1), ...attributes };
    const { isOlder = false } = this.#options;
    const parts = struct({ key: schema.keySchema!, value: schema.valueSchema! });
    const name = this.#freeName(parts, this.#plainName(schema.name ?? mapEntryName));
    if (this.#defined.has(name)) return { type: "array", items: name, ...attributes };
    this.#defined.set(name, parts);
    const fields = parts.fields!.map((field) => ({
      name: field.name,
      type: this.type(field.schema, depth + 1),
      ...(isOlder ? {} : defaultOf(field.schema)),
    }));
    const mark: Record<string, string> =
      isOlder || name !== mapEntryName ? { "connect.internal.type": "MapEntry" } : {};
    return { type: "array", items: { type: "record", ...nameParts(name), fields, ...mark }, ...attributes };
  }

  /**
   * Returns the name for the definition of a struct or an enum in the Avro schema. With `changesNames`, a number is added to the name if another type already
   * has it.
   */
  #nameFor(schema: Schema, wanted: string): string {
    return this.#options.changesNames ? this.#freeName(schema, this.#plainName(wanted)) : wanted;
  }

  #plainName(wanted: string): string {
    const { changesNames } = this.#options;
    return changesNames
      ? wanted
          .split(".")
          .map((part) => avroName(part, changesNames))
          .join(".")
      : wanted;
  }

  #freeName(schema: Schema, plain: string): string {
    let name = plain;
    for (let count = 2; ; count++) {
      const known = this.#defined.get(name);
      if (known === undefined || (schema.type === "struct" && sameFields(known, schema))) return name;
      if (schema.type === "string" && sameSymbols(known, schema)) return name;
      name = `${plain}${count}`;
    }
  }

  #attributes(schema: Schema): Readonly<Record<string, AvroJson>> {
    const { doc, name, parameters, type, version } = schema;
    const found: Record<string, AvroJson> = {};
    const logical = isLogical(schema) ? logicalTypes.get(name) : undefined;
    if (isLogical(schema) && name === logicalNames.decimal) {
      found.scale = Number(parameters?.scale ?? 0);
      found.precision = this.#options.isOlder
        ? Number(parameters?.[precisionParameter] ?? precisionDefault)
        : avroPrecision(schema);
    }
    if (this.#options.hasMetaData) {
      if (doc !== undefined && type !== "struct") found["connect.doc"] = doc;
      if (version !== undefined) found["connect.version"] = version;
      if (parameters !== undefined) found["connect.parameters"] = parameters;
      const { default: defaultValue } = defaultOf(schema);
      if (defaultValue !== undefined && defaultValue !== null) found["connect.default"] = defaultValue;
      if (name !== undefined) found["connect.name"] = name;
    }
    if (type === "int8" || type === "int16") found["connect.type"] = type;
    if (found.scale !== undefined) found.logicalType = "decimal";
    else if (logical !== undefined) found.logicalType = logical;
    return found;
  }
}

/** Whether one definition serves both structs. It does if only one of them is optional, for example. */
const sameFields = (one: Schema, other: Schema): boolean =>
  one === other || (one.type === other.type && fieldsText(one) === fieldsText(other));

const sameSymbols = (one: Schema, other: Schema): boolean =>
  JSON.stringify(enumSymbols(one)) === JSON.stringify(enumSymbols(other));

const fieldsText = ({ fields = [] }: Schema): string =>
  JSON.stringify(fields, (_, value: unknown) => (typeof value === "bigint" ? `${value}n` : value));

/** Avro demands a precision of at least 1 and at least the scale. Databases report 0 for a number without one. */
function avroPrecision({ parameters }: Schema): number {
  const scale = Number(parameters?.scale ?? 0);
  const precision = Number(parameters?.[precisionParameter]);
  if (precision >= 1) return Math.max(precision, scale);
  return scale >= precisionDefault ? scale + precisionDefault : precisionDefault;
}

export const isPlainMap = ({ keySchema }: Schema): boolean => keySchema!.type === "string" && !keySchema!.isOptional;

function enumSymbols({ parameters = {} }: Schema): readonly string[] | null {
  if (parameters[enumParameter] === undefined) return null;
  return Object.entries(parameters).flatMap(([name, symbol]) => (name.startsWith(`${enumParameter}.`) ? [symbol] : []));
}

function nameParts(fullName: string): { readonly name: string; readonly namespace?: string } {
  const dot = fullName.lastIndexOf(".");
  return dot < 0 ? { name: fullName } : { name: fullName.slice(dot + 1), namespace: fullName.slice(0, dot) };
}

/** An optional field without a default gets the default null, so that data that was written without the field can be read too. */
function defaultOf(schema: Schema): { readonly default?: AvroJson } {
  if (hasDefault(schema)) return { default: defaultJson(schema, schema.defaultValue) };
  return schema.isOptional ? { default: null } : {};
}

function defaultJson(schema: Schema, value: unknown): AvroJson {
  if (value === null || value === undefined) return null;
  if (value instanceof Decimal) return value.toBytes().toString("latin1");
  if (value instanceof Date) return schema.name === logicalNames.date ? value.getTime() / dayMs : value.getTime();
  if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
  if (Array.isArray(value)) return value.map((each) => defaultJson(schema.valueSchema!, each));
  if (value instanceof Map && !isPlainMap(schema))
    return [...value].map(([key, each]) => ({
      key: defaultJson(schema.keySchema!, key),
      value: defaultJson(schema.valueSchema!, each),
    }));
  if (value instanceof Map)
    return Object.fromEntries([...value].map(([key, each]) => [String(key), defaultJson(schema.valueSchema!, each)]));
  if (schema.type === "struct")
    return Object.fromEntries(
      schema.fields!.map(({ name, schema: own }) => [name, defaultJson(own, fieldOf(value as Fields, name))]),
    );
  return value as AvroJson;
}
