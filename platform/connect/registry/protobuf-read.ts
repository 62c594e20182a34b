// Converts Protobuf's schemas and data to Connect's, in the form of Confluent's ProtobufConverter.

import { Decimal } from "@blumfeld/core/java";
import { type ProtobufSchema, protobufPropertyNames } from "@blumfeld/schemas";
import { DataError } from "../data/data-error.ts";
import { type Fields, setField } from "../data/fields.ts";
import { date, decimal, type Field, type Schema, type SchemaType, time, timestamp } from "../data/schema.ts";
import { fieldParams, type ProtobufMappingOptions, protobufParameters, unionPrefix } from "./protobuf-names.ts";

type Message = ProtobufSchema["file"]["messages"][number];
type ProtobufField = Message["fields"][number];
type Read = (value: unknown) => unknown;

export interface ProtobufReading {
  readonly schema: Schema;
  /** Converts a value that the codec has decoded to the form that it has in Connect. */
  readonly read: Read;
}

/** The scalar types of Protobuf by the numbers that they have in every descriptor of a .proto file: Connect's type and Protobuf's name for each. */
const scalars: Readonly<Record<number, { readonly type: SchemaType; readonly name: string }>> = {
  1: { type: "float64", name: "double" },
  2: { type: "float32", name: "float" },
  3: { type: "int64", name: "int64" },
  4: { type: "int64", name: "uint64" },
  5: { type: "int32", name: "int32" },
  6: { type: "int64", name: "fixed64" },
  7: { type: "int64", name: "fixed32" },
  8: { type: "boolean", name: "bool" },
  9: { type: "string", name: "string" },
  12: { type: "bytes", name: "bytes" },
  13: { type: "int64", name: "uint32" },
  15: { type: "int32", name: "sfixed32" },
  16: { type: "int64", name: "sfixed64" },
  17: { type: "int32", name: "sint32" },
  18: { type: "int64", name: "sint64" },
};
/** The value of a Protobuf field's `presence` if the field can be absent, which is not the same as being 0 or an empty string. */
const explicitPresence = 1;
const isWrapper = /^google\.protobuf\.(Double|Float|U?Int(32|64)|Bool|String|Bytes)Value$/;

const same: Read = (value) => value;
const reads: Partial<Record<SchemaType, Read>> = {
  int64: (value) => BigInt.asIntN(64, BigInt(value as bigint | number)),
  bytes(value) {
    const { buffer, byteLength, byteOffset } = value as Uint8Array;
    return Buffer.from(buffer, byteOffset, byteLength);
  },
};

/** Prepares reading values of a message type. Throws a DataError if the type contains itself. */
export function protobufReading(
  file: ProtobufSchema,
  message: Message,
  options: ProtobufMappingOptions & { readonly isUnwrapped: boolean },
): ProtobufReading {
  const reader = new ProtobufReader(file, options);
  return options.isUnwrapped && isWrapper.test(message.typeName)
    ? scalarReading(message.fields[0]!.scalar!, message.fields[0]!, options)
    : reader.message(message, []);
}

const int64Max = 2n ** 63n - 1n;

/** Connect has no unsigned integers. `field` is the field that has the value, for messages. */
function unsignedRead(field: ProtobufField, { unsignedMode }: ProtobufMappingOptions): Read {
  if (unsignedMode !== "fail") return reads.int64!;
  return (given) => {
    const value = BigInt(given as bigint | string);
    if (value <= int64Max) return value;
    throw new DataError(
      `the field ${field.parent.name}.${field.name} has the value ${value}, which an int64 cannot hold; set the converter's unsigned.handling.mode to precise for a decimal, or to long for a negative number`,
    );
  };
}

function scalarReading(
  scalar: number,
  field: ProtobufField,
  options: ProtobufMappingOptions,
  params: Readonly<Record<string, string>> = {},
): ProtobufReading {
  const { name, type } = scalars[scalar]!;
  const isUnsigned = name === "uint64" || name === "fixed64";
  if (isUnsigned && options.unsignedMode === "precise")
    return {
      schema: decimal(0, { parameters: { "connect.decimal.precision": "20" } }),
      read: (value) => new Decimal(BigInt(value as bigint | string), 0),
    };
  const small = params[fieldParams.type];
  const own = type === "int32" && (small === "int8" || small === "int16") ? small : type;
  const isPlain = own !== type || name === type || !/^(int32|int64)$/.test(type);
  const parameters = isPlain ? {} : { parameters: { [protobufParameters.type]: name } };
  const read = isUnsigned ? unsignedRead(field, options) : (reads[type] ?? same);
  return { schema: { type: own, isOptional: false, ...parameters }, read };
}

class ProtobufReader {
  readonly #file: ProtobufSchema;
  readonly #options: ProtobufMappingOptions;

  constructor(file: ProtobufSchema, options: ProtobufMappingOptions) {
    this.#file = file;
    this.#options = options;
  }

  /** Prepares reading values of this message type. `outer`: the message types that contain it. */
  message(message: Message, outer: readonly Message[]): ProtobufReading {
    if (outer.includes(message))
      throw new DataError(`the message type ${message.typeName} contains itself, which Connect cannot hold`);
    const inner = [...outer, message];
    const names = protobufPropertyNames(message);
    const flags = new Map(message.fields.map((field) => [this.#file.paramsOf(field)[fieldParams.nullOf], field.name]));
    flags.delete(undefined);
    const isFlag = new Set(flags.values());
    const members = [
      ...message.oneofs.map((oneof, index) => ({
        name: this.#options.omitsUnionIndex === true ? oneof.name : `${oneof.name}_${index}`,
        property: names.get(oneof.name)!,
        flag: undefined,
        ...this.#oneof(oneof, names, inner),
      })),
      ...message.fields
        .filter(({ name, oneof }) => oneof === undefined && !isFlag.has(name))
        .map((field) => ({
          name: field.name,
          property: names.get(field.name)!,
          flag: names.get(flags.get(field.name) ?? ""),
          ...this.#field(field, inner),
        })),
    ];
    const fields: readonly Field[] = members.map(({ name, schema }) => ({ name, schema }));
    // Debezium's transforms recognise a change event by the end of its full name.
    const isChangeEvent = message.name === "Envelope" && ["before", "after", "op"].every((each) => names.has(each));
    return {
      schema: {
        type: "struct",
        isOptional: false,
        name: isChangeEvent ? message.typeName : this.#nameOf(message),
        fields,
      },
      read(value) {
        const struct: Fields = {};
        for (const { flag, name, property, read } of members) {
          const given = (value as Fields)[property];
          const isNull = given === undefined || (flag !== undefined && (value as Fields)[flag] === true);
          setField(struct, name, isNull ? null : read(given));
        }
        return struct;
      },
    };
  }

  #nameOf(type: { readonly name: string; readonly typeName: string }): string {
    return this.#options.isEnhanced ? type.typeName : type.name;
  }

  /** A oneof becomes a struct with an optional field for each of its fields. */
  #oneof(
    oneof: Message["oneofs"][number],
    names: ReadonlyMap<string, string>,
    outer: readonly Message[],
  ): ProtobufReading {
    const members = oneof.fields.map((field) => {
      const { read, schema } = this.#field(field, outer);
      return { name: field.name, case: names.get(field.name)!, read, schema: { ...schema, isOptional: true } };
    });
    const name = this.#options.isEnhanced ? `${oneof.parent.typeName}.${oneof.name}` : oneof.name;
    const fields: readonly Field[] = members.map(({ name: own, schema }) => ({ name: own, schema }));
    return {
      schema: { type: "struct", isOptional: true, name: `${unionPrefix}${name}`, fields },
      read(value) {
        const chosen = value as { readonly case: string; readonly value: unknown };
        const struct: Fields = {};
        for (const member of members)
          setField(struct, member.name, member.case === chosen.case ? member.read(chosen.value) : null);
        return struct;
      },
    };
  }

  #field(field: ProtobufField, outer: readonly Message[]): ProtobufReading {
    const { read, schema } = this.#shaped(field, outer);
    const { hasOptionalFields, hasWrappers } = this.#options;
    // With `optional.for.nullables` or `wrapper.for.nullables`, the Protobuf schema shows which fields may be null. Without these settings it does not. Then
    // every field is optional in Connect, even a scalar that always has a value.
    const mayBeNull = field.fieldKind !== "scalar" || field.presence === explicitPresence;
    const parameters = { ...schema.parameters, [protobufParameters.tag]: String(field.number) };
    const isOptional = mayBeNull || !(hasOptionalFields || hasWrappers);
    return { schema: { ...schema, isOptional, parameters }, read };
  }

  #shaped(field: ProtobufField, outer: readonly Message[]): ProtobufReading {
    const params = this.#file.paramsOf(field);
    const { read, schema: plain } = this.#single(field, outer);
    const schema = withTypeName(plain, params);
    if (field.fieldKind === "list" && isEntry(field.message) && params[fieldParams.type] !== "array") {
      const [keySchema, valueSchema] = schema.fields!.map((each) => each.schema);
      const pairOf = (entry: unknown) => Object.values(read(entry) as Fields) as [unknown, unknown];
      return {
        schema: { type: "map", isOptional: false, name: this.#mapName(field), keySchema, valueSchema },
        read: (value) => new Map((value as readonly unknown[]).map(pairOf)),
      };
    }
    if (field.fieldKind === "list")
      return {
        schema: { type: "array", isOptional: false, valueSchema: { ...schema, isOptional: true } },
        read: (value) => (value as readonly unknown[]).map(read),
      };
    if (field.fieldKind !== "map") return { read, schema };
    const key = scalarReading(field.mapKey, field, this.#options);
    const readKey = keyReaders[key.schema.type] ?? key.read;
    const part = ({ parameters, ...rest }: Schema, tag: string): Schema => ({
      ...rest,
      isOptional: true,
      parameters: { ...parameters, [protobufParameters.tag]: tag },
    });
    const keySchema = part(key.schema, "1");
    const valueSchema = part(schema, "2");
    return {
      schema: { type: "map", isOptional: false, name: this.#mapName(field), keySchema, valueSchema },
      read: (value) => new Map(Object.entries(value as Fields).map(([name, each]) => [readKey(name), read(each)])),
    };
  }

  /** A map's schema is named after the message type that Protobuf makes for its entries: `StockByItemEntry` gives `stock_by_item`. */
  #mapName({ parent, proto }: ProtobufField): string {
    const entry = proto.typeName.slice(proto.typeName.lastIndexOf(".") + 1).replace(/Entry$/, "");
    const name = entry.replace(/(?!^)[A-Z]/g, (letter) => `_${letter}`).toLowerCase();
    return this.#options.isEnhanced ? `${parent!.typeName}.${name}` : name;
  }

  /** How one value of the field is read: the field's own value, an element if the field is a list, or an entry's value if it is a map. */
  #single(field: ProtobufField, outer: readonly Message[]): ProtobufReading {
    if (field.enum !== undefined) return this.#enum(field.enum);
    const { message } = field;
    if (message === undefined) return scalarReading(field.scalar!, field, this.#options, this.#file.paramsOf(field));
    const logical = logicalReadings[message.typeName];
    if (logical !== undefined) return logical(this.#file.paramsOf(field));
    if (!isWrapper.test(message.typeName)) return this.message(message, outer);
    const single = scalarReading(message.fields[0]!.scalar!, field, this.#options, this.#file.paramsOf(field));
    if (this.#options.hasWrappers) return single;
    // This is one of Google's wrapper messages, such as Int32Value, and the codec returns only the value in it. Without `wrapper.for.nullables` such a message
    // is a struct in Connect, like any other message. So the value is put back into a struct.
    return { schema: this.message(message, outer).schema, read: (value) => ({ value: single.read(value) }) };
  }

  #enum(type: NonNullable<ProtobufField["enum"]>): ProtobufReading {
    const parameter = protobufParameters.enum;
    const entries = type.values.map(({ name, number }) => [`${parameter}.${name}`, String(number)]);
    const numbers = new Map(type.values.map(({ name, number }) => [name, number]));
    const { hasNumbersForEnums } = this.#options;
    return {
      schema: {
        type: hasNumbersForEnums ? "int32" : "string",
        isOptional: false,
        name: this.#nameOf(type),
        parameters: Object.fromEntries([[parameter, type.name], ...entries]),
      },
      // The codec returns a number if the enum has no name for it.
      read(value) {
        if (hasNumbersForEnums) return typeof value === "string" ? numbers.get(value) : value;
        return typeof value === "string" ? value : `UNKNOWN_ENUM_VALUE_${type.name}_${value}`;
      },
    };
  }
}

/** Whether a list of this message type stands for a map, as Confluent's converter writes it. */
const isEntry = (message: Message | undefined): boolean =>
  message?.name.endsWith("Entry") === true &&
  message.oneofs.length === 0 &&
  message.fields.map(({ name }) => name).join() === "key,value";

/** Restores the name, the version and the parameters of a type from the params of its field. */
function withTypeName(schema: Schema, params: Readonly<Record<string, string>>): Schema {
  const { [fieldParams.name]: name, [fieldParams.version]: version } = params;
  // A wrapper that is read as a struct is not the type that the name stands for.
  if (name === undefined || (schema.type === "struct" && /Value$/.test(schema.name ?? ""))) return schema;
  const { parameterPrefix } = fieldParams;
  const own = Object.entries(params).flatMap(([key, value]) =>
    key.startsWith(parameterPrefix) ? [[key.slice(parameterPrefix.length), value]] : [],
  );
  return {
    ...schema,
    name,
    ...(version === undefined ? {} : { version: Number(version) }),
    ...(own.length === 0 ? {} : { parameters: { ...schema.parameters, ...Object.fromEntries(own) } }),
  };
}

const keyReaders: Partial<Record<SchemaType, (name: string) => unknown>> = {
  int32: Number,
  boolean: (name) => name === "true",
};

type Numbers = Readonly<Record<string, number>>;

/**
 * For each Protobuf message type that holds a logical type of Connect: how its values are read. `params`: the parameters in the field's option
 * `confluent.field_meta`, such as a decimal's scale.
 */
const logicalReadings: Readonly<Record<string, (params: Readonly<Record<string, string>>) => ProtobufReading>> = {
  "confluent.type.Decimal"({ precision, scale }) {
    const parameters: Record<string, string> =
      precision === undefined ? {} : { "connect.decimal.precision": precision };
    return {
      schema: decimal(Number(scale ?? 0), { parameters }),
      read(value) {
        const given = value as { readonly value: Uint8Array; readonly scale: number };
        return Decimal.fromBytes(given.value, given.scale);
      },
    };
  },
  "google.type.Date": () => ({
    schema: date(),
    read(value) {
      const { day, month, year } = value as Numbers;
      // Date.UTC would take the years 0 to 99 for 1900 to 1999, so the year is set separately.
      return new Date(new Date(0).setUTCFullYear(year!, month! - 1, day));
    },
  }),
  "google.type.TimeOfDay": () => ({
    schema: time(),
    read(value) {
      const { hours, minutes, nanos, seconds } = value as Numbers;
      return new Date(((hours! * 60 + minutes!) * 60 + seconds!) * 1000 + Math.floor(nanos! / 1_000_000));
    },
  }),
  "google.protobuf.Timestamp": () => ({
    schema: timestamp(),
    read(value) {
      const { nanos, seconds } = value as { readonly seconds: bigint; readonly nanos: number };
      return new Date(Number(seconds) * 1000 + Math.floor(nanos / 1_000_000));
    },
  }),
};
