// Converts Avro's schemas and data to Connect's. The attributes that AvroConverter writes, such as `connect.version`, restore what Avro's own schemas cannot
// express.

import { Decimal, dayMs } from "@blumfeld/core/java";
import { type AvroSchema, branchOf, unionForm } from "@blumfeld/schemas";
import { DataError } from "../data/data-error.ts";
import { type Fields, setField } from "../data/fields.ts";
import { date, decimal, logicalNames, type Schema, type SchemaType, time, timestamp } from "../data/schema.ts";
import { fieldNameAttribute, unionTagParameter } from "./avro-names.ts";
import { type AvroMappingOptions, confluentNamespace, mapEntryName } from "./avro-schema.ts";

type AvroType = AvroSchema["root"];
type OfKind<Kind extends AvroType["kind"]> = Extract<AvroType, { readonly kind: Kind }>;
type Attributes = OfKind<"array">["attributes"];
type AvroDefault = OfKind<"record">["fields"][number]["defaultValue"];

export interface AvroReading {
  readonly schema: Schema;
  readonly read: (value: unknown) => unknown;
}

const plainTypes = {
  boolean: "boolean",
  int: "int32",
  long: "int64",
  float: "float32",
  double: "float64",
  bytes: "bytes",
  fixed: "bytes",
  string: "string",
} as const;

const same = (value: unknown): unknown => value;
const long = (value: unknown): unknown => BigInt(value as number | bigint);

/**
 * Returns the Connect schema for an Avro type, and the function that converts values of this type to Connect's data. The values must come from a codec with
 * `logicalTypes: false`. Throws a DataError for a schema that contains itself.
 */
export function avroReading(root: AvroType, options: AvroMappingOptions): AvroReading {
  return new AvroReader(options).reading(root, []);
}

class AvroReader {
  readonly #options: AvroMappingOptions;

  constructor(options: AvroMappingOptions) {
    this.#options = options;
  }

  /** Returns the Connect schema for an Avro type, and the function that reads its values. `outer`: the record types that contain this type. */
  reading(type: AvroType, outer: readonly AvroType[]): AvroReading {
    if (type.kind === "union") return this.#union(type, outer);
    const { read, schema } = this.#plain(type, outer);
    const full = { ...schema, ...metaData(type.attributes, schema) };
    if (full.name !== logicalNames.decimal || schema.name === full.name) return { schema: full, read };
    // Avro has no decimal whose scale is negative or above its precision, so only Connect's attributes describe it.
    const scale = Number(full.parameters?.scale ?? 0);
    return { schema: full, read: (value) => Decimal.fromBytes(value as Uint8Array, scale) };
  }

  #plain(type: Exclude<AvroType, { readonly kind: "union" }>, outer: readonly AvroType[]): AvroReading {
    switch (type.kind) {
      case "null":
        throw new DataError("the schema has the type null outside of a union, which Connect cannot hold");
      case "record":
        return this.#record(type, outer);
      case "enum":
        return { schema: { type: "string", isOptional: false, ...this.#enumDetails(type) }, read: same };
      case "array": {
        const { read, schema } = this.reading(type.items, outer);
        const isEntries =
          type.items.kind === "record" &&
          (type.items.name === mapEntryName || type.items.attributes.get("connect.internal.type") === "MapEntry");
        if (!isEntries)
          return {
            schema: { type: "array", isOptional: false, valueSchema: schema },
            read: (value) => (value as readonly unknown[]).map(read),
          };
        const [key, value] = schema.fields!;
        return {
          schema: { type: "map", isOptional: false, keySchema: key!.schema, valueSchema: value!.schema },
          read: (entries) =>
            new Map(
              (entries as readonly unknown[])
                .map(read)
                .map((entry) => Object.values(entry as Fields) as [unknown, unknown]),
            ),
        };
      }
      case "map": {
        const { read, schema } = this.reading(type.values, outer);
        return {
          schema: {
            type: "map",
            isOptional: false,
            keySchema: { type: "string", isOptional: false },
            valueSchema: schema,
          },
          read: (value) => new Map(Object.entries(value as Fields).map(([key, each]) => [key, read(each)])),
        };
      }
      default: {
        const logical = logicalReading(type);
        if (logical !== null) return logical;
        const { read, schema } = plainReading(type.kind, type.attributes);
        const unit = this.#options.namesUnits === true ? type.logical?.name : undefined;
        return { read, schema: unit === undefined ? schema : { ...schema, name: `avro.${unit}` } };
      }
    }
  }

  #record(type: OfKind<"record">, outer: readonly AvroType[]): AvroReading {
    if (outer.includes(type)) throw new DataError(`the record ${type.name} contains itself, which Connect cannot hold`);
    const inner = [...outer, type];
    const fields = type.fields.map((field) => {
      const { read, schema } = this.reading(field.type, inner);
      const defaultValue = field.defaultValue === undefined ? null : defaultOf(schema, field.defaultValue);
      const own: Schema = {
        ...schema,
        ...(field.doc === null ? {} : { doc: field.doc }),
        ...(defaultValue === null ? {} : { defaultValue }),
      };
      const name = field.attributes.get(fieldNameAttribute);
      return { name: typeof name === "string" ? name : field.name, from: field.name, schema: own, read };
    });
    const isUnnamed = type.name.startsWith(`${confluentNamespace}.ConnectDefault`);
    return {
      schema: {
        type: "struct",
        isOptional: false,
        ...(isUnnamed ? {} : { name: type.name }),
        ...(type.doc === null ? {} : { doc: type.doc }),
        fields: fields.map(({ name, schema }) => ({ name, schema })),
      },
      read(value) {
        const struct: Fields = {};
        for (const { from, name, read } of fields) setField(struct, name, read((value as Fields)[from]));
        return struct;
      },
    };
  }

  #enumDetails({ name, symbols }: OfKind<"enum">): Partial<Schema> {
    if (!this.#options.hasMetaData) return {};
    const parameter = `${confluentNamespace}.Enum`;
    const entries = symbols.map((symbol) => [`${parameter}.${symbol}`, symbol]);
    return { parameters: Object.fromEntries([[parameter, name], ...entries]) };
  }

  /** A union of one type and null becomes an optional type. Other unions become a struct with an optional field for each type. */
  #union(type: OfKind<"union">, outer: readonly AvroType[]): AvroReading {
    const others = type.branches.filter(({ kind }) => kind !== "null");
    const isOptional = others.length < type.branches.length;
    if (others.length === 1) {
      const { read, schema } = this.reading(others[0]!, outer);
      return { schema: { ...schema, isOptional }, read: (value) => (value === null ? null : read(value)) };
    }
    const form = unionForm(type, true);
    const branches = type.branches.map((branch, index) => {
      if (branch.kind === "null") return null;
      const { read, schema } = this.reading(branch, outer);
      const marked = { ...schema, parameters: { ...schema.parameters, [unionTagParameter]: form.tags[index] ?? "" } };
      return { name: this.#fieldFor(branch), read, schema: this.#options.marksBranches === true ? marked : schema };
    });
    const fields = branches.filter((each) => each !== null);
    return {
      schema: {
        type: "struct",
        isOptional,
        name: `${confluentNamespace}.Union`,
        fields: fields.map(({ name, schema }) => ({ name, schema: { ...schema, isOptional: true } })),
      },
      read(value) {
        const found = branchOf(form, value);
        const branch = found === null ? null : branches[found.index]!;
        if (branch === null) return null;
        const struct: Fields = {};
        for (const { name } of fields) setField(struct, name, null);
        setField(struct, branch.name, branch.read(found!.value));
        return struct;
      },
    };
  }

  #fieldFor(branch: AvroType): string {
    if (!("name" in branch)) return branch.kind;
    return this.#options.isEnhanced ? branch.name : branch.name.slice(branch.name.lastIndexOf(".") + 1);
  }
}

function plainReading(kind: keyof typeof plainTypes, attributes: Attributes): AvroReading {
  const small = attributes.get("connect.type");
  const type: SchemaType = kind === "int" && (small === "int8" || small === "int16") ? small : plainTypes[kind];
  return { schema: { type, isOptional: false }, read: kind === "long" ? long : same };
}

/** Returns how values with this logical type are read. Null if the Avro type has no logical type, or one that Connect does not know. */
function logicalReading({ logical }: Pick<OfKind<"fixed">, "logical">): AvroReading | null {
  switch (logical?.name) {
    case "decimal": {
      const { precision, scale } = logical as { readonly precision: number; readonly scale: number };
      const parameters: Record<string, string> =
        precision === 64 ? {} : { "connect.decimal.precision": String(precision) };
      return { schema: decimal(scale, { parameters }), read: (value) => Decimal.fromBytes(value as Uint8Array, scale) };
    }
    case "date":
      return { schema: date(), read: (value) => new Date((value as number) * dayMs) };
    case "time-millis":
      return { schema: time(), read: (value) => new Date(value as number) };
    case "timestamp-millis":
      return { schema: timestamp(), read: (value) => new Date(Number(value)) };
    default:
      return null;
  }
}

/** Reads the schema's name, documentation, version and parameters from the attributes in which AvroConverter stores them, such as `connect.name`. */
function metaData(attributes: Attributes, schema: Schema): Partial<Schema> {
  const text = (name: string): string | undefined => {
    const value = attributes.get(name);
    return typeof value === "string" ? value : undefined;
  };
  const name = text("connect.name") ?? schema.name;
  const doc = text("connect.doc") ?? schema.doc;
  const version = attributes.get("connect.version");
  const parameters = attributes.get("connect.parameters");
  return {
    ...(name === undefined ? {} : { name }),
    ...(doc === undefined ? {} : { doc }),
    ...(typeof version === "bigint" ? { version: Number(version) } : {}),
    ...(parameters instanceof Map
      ? { parameters: { ...schema.parameters, ...(Object.fromEntries(parameters) as Record<string, string>) } }
      : {}),
  };
}

/** The field's default in Connect's form. Null if it has no default, or if the default is null. */
function defaultOf(schema: Schema, json: NonNullable<AvroDefault> | null): unknown {
  if (json === null) return null;
  switch (schema.name) {
    case logicalNames.decimal:
      return Decimal.fromBytes(Buffer.from(json as string, "latin1"), Number(schema.parameters?.scale ?? 0));
    case logicalNames.date:
      return new Date(Number(json) * dayMs);
    case logicalNames.time:
    case logicalNames.timestamp:
      return new Date(Number(json));
  }
  switch (schema.type) {
    case "boolean":
    case "string":
      return json;
    case "int64":
      return BigInt(json as bigint);
    case "bytes":
      return Buffer.from(json as string, "latin1");
    case "array":
      return (json as readonly never[]).map((each) => defaultOf(schema.valueSchema!, each));
    case "map":
      if (Array.isArray(json))
        return new Map(
          (json as readonly ReadonlyMap<string, never>[]).map((entry) => [
            defaultOf(schema.keySchema!, entry.get("key") ?? null),
            defaultOf(schema.valueSchema!, entry.get("value") ?? null),
          ]),
        );
      return new Map(
        [...(json as ReadonlyMap<string, never>)].map(([key, each]) => [key, defaultOf(schema.valueSchema!, each)]),
      );
    case "struct": {
      const fields: Fields = {};
      for (const field of schema.fields!)
        setField(
          fields,
          field.name,
          defaultOf(field.schema, (json as ReadonlyMap<string, never>).get(field.name) ?? null),
        );
      return fields;
    }
    default:
      return Number(json);
  }
}
