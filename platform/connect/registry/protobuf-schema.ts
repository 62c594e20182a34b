// Writes the .proto file for a Connect schema, in the form of Confluent's ProtobufConverter.
import { isLogical } from "../data/check-value.ts";
import { DataError } from "../data/data-error.ts";
import { type Field, logicalNames, type Schema, struct } from "../data/schema.ts";
import {
  fieldParams,
  isUnion,
  messageTypes,
  nullFlagName,
  type ProtobufMappingOptions,
  type ProtoVariant,
  protobufParameters,
  scrubbed,
  unionPrefix,
  wrapperOf,
} from "./protobuf-names.ts";

const depthMax = 60;
/** A null flag has the number of its field plus this, so that it takes no number that a later field needs. */
const nullFlagOffset = 100_000;
const wrappersPackage = "google.protobuf";

/**
 * Google's .proto file with message types for single values. It is used for records whose value is not a struct but, for example, only a number or a string.
 */
const wrappersText = `syntax = "proto3";
package ${wrappersPackage};
message DoubleValue { double value = 1; }
message FloatValue { float value = 1; }
message Int64Value { int64 value = 1; }
message UInt64Value { uint64 value = 1; }
message Int32Value { int32 value = 1; }
message UInt32Value { uint32 value = 1; }
message BoolValue { bool value = 1; }
message StringValue { string value = 1; }
message BytesValue { bytes value = 1; }`;

export interface ProtoText {
  readonly text: string;
  /** The full name of the message type that a value of the schema has. */
  readonly message: string;
}

/** Returns the .proto file for this schema. Throws a DataError if the schema has something that Protobuf cannot express. */
export function protoTextOf(schema: Schema, options: ProtobufMappingOptions & ProtoVariant): ProtoText {
  if (schema.type === "struct") return new ProtoWriter(options).file(schema);
  const message = wrapperOf(schema);
  if (message !== undefined) return { text: wrappersText, message };
  const type = isLogical(schema) ? schema.name : schema.type;
  throw new DataError(`a value of type ${type} needs a struct around it in Protobuf; HoistField makes one`);
}

/** The types that are declared inside of a message, by name. `body` is what stands between their braces. */
type InnerTypes = Map<string, { readonly kind: "message" | "enum"; readonly body: string }>;

/** The message type whose fields are being written. */
interface Scope {
  readonly inner: InnerTypes;
  /** The names of the message type's fields. A type that is declared inside the message cannot have the name of a field. */
  readonly fieldNames: ReadonlySet<string>;
  readonly depth: number;
}

class ProtoWriter {
  readonly #options: ProtobufMappingOptions & ProtoVariant;
  readonly #imports = new Set<string>();
  #unnamedCount = 0;
  /**
   * Stands before the names of Google's and Confluent's types: a dot if the schema's own package has a part called `google` or `confluent`, otherwise nothing.
   * The dot keeps `google.type.Date` from being looked up in that package.
   */
  #root = "";

  constructor(options: ProtobufMappingOptions & ProtoVariant) {
    this.#options = options;
  }

  file(schema: Schema): ProtoText {
    const parts = this.#nameOf(schema)
      .split(".")
      .map((part) => this.#identifier(part));
    const name = parts.pop()!;
    if (parts.includes("google") || parts.includes("confluent")) this.#root = ".";
    const body = this.#body(schema, 0);
    const lines = [
      'syntax = "proto3";',
      ...(parts.length === 0 ? [] : [`package ${parts.join(".")};`]),
      ...[...this.#imports].map((file) => `import "${file}";`),
      `message ${name} {`,
      body,
      "}",
    ];
    return { text: lines.join("\n"), message: [...parts, name].join(".") };
  }

  #nameOf({ name }: Schema): string {
    return name === undefined || name === "" ? `ConnectDefault${++this.#unnamedCount}` : name;
  }

  #identifier(name: string): string {
    const own = this.#options.isScrubbed ? scrubbed(name) : name;
    if (/^[A-Za-z_][A-Za-z0-9_]*$/.test(own)) return own;
    throw new DataError(
      `Protobuf has no names such as ${JSON.stringify(name)}; scrub.invalid.names=true replaces what it cannot have`,
    );
  }

  /** Returns the fields of the message type for a struct: the text that stands between the type's braces. */
  #body({ fields = [] }: Schema, depth: number): string {
    if (depth > depthMax) throw new DataError(`the schema is nested in more than ${depthMax} levels`);
    const all = fields.flatMap((field) => (isUnion(field.schema) ? field.schema.fields! : [field]));
    const numbers = numbersOf(all);
    const scope: Scope = {
      inner: new Map(),
      fieldNames: new Set(all.map(({ name }) => this.#identifier(name))),
      depth,
    };
    const lines = fields.map((field) => {
      if (!isUnion(field.schema)) return this.#field(field, numbers, scope);
      const name = field.schema.name!.slice(unionPrefix.length);
      const members = field.schema.fields!.map((member) => this.#field(member, numbers, scope, true));
      return `oneof ${this.#identifier(name.slice(name.lastIndexOf(".") + 1))} {\n${members.join("\n")}\n}`;
    });
    for (const [name, { body, kind }] of scope.inner) lines.push(`${kind} ${name} {\n${body}\n}`);
    return lines.join("\n");
  }

  #field({ name, schema }: Field, numbers: ReadonlyMap<string, number>, scope: Scope, isInOneof = false): string {
    const own = this.#identifier(name);
    const params = new Map<string, string>();
    const isRepeated = schema.type === "array" || schema.type === "map";
    const isNativeMap = schema.type === "map" && this.#options.isOlder;
    const single = isRepeated ? schema.valueSchema! : schema;
    const type = isNativeMap
      ? `map<${this.#mapKey(schema.keySchema!)}, ${this.#type(single, scope, new Map())}>`
      : schema.type === "map"
        ? this.#entry(schema, scope)
        : this.#type(single, scope, params);
    if (this.#options.hasTypeNames && (isNativeMap || schema.type !== "map")) addTypeName(single, isRepeated, params);
    const isOptional = this.#options.hasOptionalFields && schema.isOptional && !isInOneof;
    const label = isNativeMap ? "" : isRepeated ? "repeated " : isOptional ? "optional " : "";
    const number = numbers.get(name)!;
    const line = `${label}${type} ${own} = ${number}${this.#paramsText(params)};`;
    if (!isRepeated || !schema.isOptional || !this.#options.hasNullFlags) return line;
    const mark = this.#paramsText(new Map([[fieldParams.nullOf, own]]));
    return `${line}\nbool ${nullFlagName(own)} = ${number + nullFlagOffset}${mark};`;
  }

  #paramsText(params: ReadonlyMap<string, string>): string {
    if (params.size === 0) return "";
    const { isOlder } = this.#options;
    // Confluent's converter omits this import. A schema that differs from its schema anyway gets it, as protoc needs it.
    if (isOlder || params.has(fieldParams.name) || params.has(fieldParams.nullOf))
      this.#imports.add("confluent/meta.proto");
    const entries = [...params].map((pair) => {
      const [key, value] = pair.map(protoString);
      return isOlder ? `{ key: ${key}, value: ${value} }` : `{ value: ${value}, key: ${key} }`;
    });
    return ` [(${this.#root}confluent.field_meta) = { params: [${entries.join(", ")}] }]`;
  }

  /** Declares the message type for the entries of a map, and returns its name: `stock_by_item` gives `StockByItemEntry`. */
  #entry(map: Schema, scope: Scope): string {
    const given = this.#nameOf(map).replace(/^.*\./, "");
    const name = given.includes("_")
      ? given.toLowerCase().replace(/(?:^|_)(.?)/g, (_, first: string) => first.toUpperCase())
      : given;
    const untagged = ({ parameters, ...rest }: Schema): Schema => {
      const { [protobufParameters.tag]: _, ...others } = parameters ?? {};
      return { ...rest, parameters: others };
    };
    const entry = struct({ key: untagged(map.keySchema!), value: untagged(map.valueSchema!) });
    return this.#inner("message", name, this.#body(entry, scope.depth + 1), scope, "Entry");
  }

  #mapKey(schema: Schema): string {
    if (!isLogical(schema) && /^(int|string|boolean)/.test(schema.type)) return scalarOf(schema);
    throw new DataError(
      `Protobuf has no maps whose keys are ${schema.name ?? schema.type}, only those with integers, strings and booleans`,
    );
  }

  /**
   * Returns the name of the Protobuf type for values of this schema. If this is a message or an enum of the schema's own, declares it inside the current
   * message. Adds to `params` what the type does not say, such as the scale of a decimal.
   */
  #type(schema: Schema, scope: Scope, params: Map<string, string>): string {
    if (isLogical(schema)) return this.#logical(schema, params);
    const { parameters = {}, type } = schema;
    if (type === "array" || type === "map")
      throw new DataError(
        `Protobuf has no lists and maps that contain a value of type ${type}; a struct around it helps`,
      );
    if (type === "struct")
      return this.#inner("message", this.#nameOf(schema), this.#body(schema, scope.depth + 1), scope);
    const enumName = parameters[protobufParameters.enum];
    if (enumName !== undefined && (type === "string" || type === "int32"))
      return this.#inner("enum", enumName, this.#enumBody(parameters), scope);
    if (type === "int8" || type === "int16") params.set(fieldParams.type, type);
    if (!this.#options.hasWrappers || !schema.isOptional) return scalarOf(schema);
    this.#imports.add("google/protobuf/wrappers.proto");
    return `${this.#root}${wrapperOf(schema)}`;
  }

  #logical({ name, parameters = {} }: Schema, params: Map<string, string>): string {
    if (name === logicalNames.decimal) {
      const precision = parameters["connect.decimal.precision"];
      if (precision !== undefined) params.set("precision", precision);
      params.set("scale", parameters.scale ?? "0");
    }
    const type = messageTypes[name!]!;
    this.#imports.add(type.file);
    return `${this.#root}${type.name}`;
  }

  #enumBody(parameters: Readonly<Record<string, string>>): string {
    const prefix = `${protobufParameters.enum}.`;
    const values = Object.entries(parameters)
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, number]) => ({ name: this.#identifier(name.slice(prefix.length)), number: Number(number) }))
      // The first value of an enum must have the number 0.
      .sort((left, right) => Number(left.number !== 0) - Number(right.number !== 0));
    const hasAliases = new Set(values.map(({ number }) => number)).size < values.length;
    const lines = values.map(({ name, number }) => `${name} = ${number};`);
    return [...(hasAliases ? ["option allow_alias = true;"] : []), ...lines].join("\n");
  }

  /**
   * Declares a type inside of the message, unless the message has declared the same type already. Returns the type's name, which gets a number if another type
   * has taken the name.
   */
  #inner(kind: "message" | "enum", fullName: string, body: string, { fieldNames, inner }: Scope, suffix = ""): string {
    const given = this.#identifier(fullName.slice(fullName.lastIndexOf(".") + 1));
    const base = fieldNames.has(given + suffix) ? `${given}Message` : given;
    for (let count = 1; ; count++) {
      const name = `${base}${count === 1 ? "" : count}${suffix}`;
      const known = inner.get(name);
      if (known?.kind === kind && known.body === body) return name;
      if (known !== undefined || fieldNames.has(name)) continue;
      inner.set(name, { kind, body });
      return name;
    }
  }
}

/** A string as a .proto file has it, which knows other escapes than JSON. */
function protoString(text: string): string {
  const escaped = (character: string): string => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`;
  return `"${text.replace(/["\\]|[^ -\uffff]/g, escaped)}"`;
}

/** Adds what says how a value is to be understood, such as the unit of a number, if Protobuf's type does not. */
function addTypeName(schema: Schema, isElement: boolean, params: Map<string, string>): void {
  const { fields, name = "", parameters = {}, type, version } = schema;
  // Without this mark, a list of such structs would be read as a map.
  if (isElement && name.endsWith("Entry") && fields?.map((field) => field.name).join() === "key,value")
    params.set(fieldParams.type, "array");
  const isValueType = type === "struct" ? /^io\.debezium\.(data|time)\./.test(name) : name !== "";
  if (!isValueType || isLogical(schema) || parameters[protobufParameters.enum] !== undefined) return;
  params.set(fieldParams.name, name);
  if (version !== undefined) params.set(fieldParams.version, String(version));
  for (const [key, value] of Object.entries(parameters))
    if (key !== protobufParameters.tag && key !== protobufParameters.type)
      params.set(fieldParams.parameterPrefix + key, value);
}

/** The fields' numbers by their names. Fields that were read from Protobuf keep theirs; if two have the same number, the second gets one that is free. */
function numbersOf(fields: readonly Field[]): ReadonlyMap<string, number> {
  const numbers = new Map<string, number>();
  const used = new Set<number>();
  for (const { name, schema } of fields) {
    const tag = Number(schema.parameters?.[protobufParameters.tag]);
    if (!Number.isInteger(tag) || used.has(tag)) continue;
    used.add(tag);
    numbers.set(name, tag);
  }
  let next = 1;
  for (const { name } of fields) {
    if (numbers.has(name)) continue;
    while (used.has(next)) next++;
    numbers.set(name, next++);
  }
  return numbers;
}

const scalars: Partial<Record<Schema["type"], string>> = {
  int8: "int32",
  int16: "int32",
  int32: "int32",
  int64: "int64",
  float32: "float",
  float64: "double",
  boolean: "bool",
  string: "string",
  bytes: "bytes",
};
const ownTypes = {
  int32: /^(sint32|sfixed32)$/,
  int64: /^(uint32|fixed32|uint64|fixed64|sint64|sfixed64)$/,
};

function scalarOf({ parameters, type }: Schema): string {
  const own = parameters?.[protobufParameters.type] ?? "";
  return (type === "int32" || type === "int64") && ownTypes[type].test(own) ? own : scalars[type]!;
}
