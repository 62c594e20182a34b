// A Connect schema has no fields for some things that Protobuf has, such as a field's number. Confluent's ProtobufConverter keeps them in the schema's
// parameters. Here are the names of these parameters, and the Protobuf message types that stand for Connect's types.
import { isLogical } from "../data/check-value.ts";
import { logicalNames, type Schema } from "../data/schema.ts";

const confluentNamespace = "io.confluent.connect.protobuf";

/** The parameters of a Connect schema that say how its field was declared in Protobuf. */
export const protobufParameters = {
  /** This parameter has the field's number in Protobuf. */
  tag: `${confluentNamespace}.Tag`,
  /** The field's type in Protobuf, if several Protobuf types become the same Connect type: for example `sint64` or `uint32`. */
  type: `${confluentNamespace}.Type`,
  /**
   * The schema of an enum field has a parameter with this name. Its value is the name of the enum. For each value of the enum, the schema has a further
   * parameter with the value's number. The name of that parameter is `io.confluent.connect.protobuf.Enum.`, followed by the value's name.
   */
  enum: `${confluentNamespace}.Enum`,
} as const;

/** A struct that stands for a oneof has a name that begins with this text. The oneof's name follows. */
export const unionPrefix = `${confluentNamespace}.Union.`;

/** An int64 that refuses values from 2^63 on, a Decimal, or an int64 in which these values are negative. */
export type UnsignedMode = "fail" | "precise" | "long";

/** The settings of the converter that affect how schemas are translated between Connect and Protobuf. */
export interface ProtobufMappingOptions {
  /** `enhanced.protobuf.schema.support`: whether the names of Connect's schemas begin with the name of the Protobuf package. */
  readonly isEnhanced: boolean;
  /** `int.for.enums`: whether an enum's values are read as numbers instead of names. */
  readonly hasNumbersForEnums: boolean;
  /** `optional.for.nullables`: whether fields that may be null are written with the word `optional`. */
  readonly hasOptionalFields: boolean;
  /** `wrapper.for.nullables`: whether fields that may be null are written with types such as `google.protobuf.Int32Value`. */
  readonly hasWrappers: boolean;
  /** `scrub.invalid.names`: whether characters that Protobuf's names cannot have are replaced. */
  readonly isScrubbed: boolean;
  /** `generate.index.for.unions=false`: the field for a oneof has the oneof's name, without a number. */
  readonly omitsUnionIndex?: boolean;
  /** `unsigned.handling.mode`: how `uint64` and `fixed64` are read. Default: `long`. */
  readonly unsignedMode?: UnsignedMode;
}

/** How a .proto file differs from the one that Confluent's converter writes. */
export interface ProtoVariant {
  /** Whether maps are `map<…>`, as in earlier releases, and not lists of entries. */
  readonly isOlder: boolean;
  /** Whether a field keeps the name and the parameters of its type, such as Debezium's `MicroTimestamp`. */
  readonly hasTypeNames: boolean;
  /** Whether each list and map that may be null has a boolean field beside it that says so. */
  readonly hasNullFlags: boolean;
}

/** The keys in the option `confluent.field_meta` that restore a Connect schema. */
export const fieldParams = {
  type: "connect.type",
  name: "connect.name",
  version: "connect.version",
  parameterPrefix: "connect.parameters.",
  /** Marks a null flag. The value is the name of the list or map. */
  nullOf: "connect.null.of",
} as const;

export const nullFlagName = (field: string): string => `${field}__is_null`;

/** Google's message types that hold a single value, by the type of that value in Connect. */
const wrappers: Partial<Record<Schema["type"], string>> = {
  int8: "Int32Value",
  int16: "Int32Value",
  int32: "Int32Value",
  int64: "Int64Value",
  float32: "FloatValue",
  float64: "DoubleValue",
  boolean: "BoolValue",
  string: "StringValue",
  bytes: "BytesValue",
};

/** Google's message type for a single value of this schema, such as `google.protobuf.Int32Value`. Undefined if there is none, as for a map. */
export function wrapperOf(schema: Schema): string | undefined {
  const wrapper = isLogical(schema) ? undefined : wrappers[schema.type];
  if (wrapper === undefined) return undefined;
  const isUnsigned = /^(uint|fixed)(32|64)$/.exec(schema.parameters?.[protobufParameters.type] ?? "");
  return `google.protobuf.${schema.type === "int64" && isUnsigned !== null ? `UInt${isUnsigned[2]}Value` : wrapper}`;
}

export const messageTypes: Readonly<Record<string, { readonly name: string; readonly file: string }>> = {
  [logicalNames.decimal]: { name: "confluent.type.Decimal", file: "confluent/type/decimal.proto" },
  [logicalNames.date]: { name: "google.type.Date", file: "google/type/date.proto" },
  [logicalNames.time]: { name: "google.type.TimeOfDay", file: "google/type/timeofday.proto" },
  [logicalNames.timestamp]: { name: "google.protobuf.Timestamp", file: "google/protobuf/timestamp.proto" },
};

export const isUnion = ({ name, type }: Schema): boolean => type === "struct" && name?.startsWith(unionPrefix) === true;

/** Replaces what a name in a .proto file cannot have, in the same way as Confluent's converter: `order-id` becomes `order_id`, `1st` becomes `x1st`. */
export function scrubbed(name: string): string {
  if (/^[A-Za-z][A-Za-z0-9_]*$/.test(name) || name === "") return name;
  const escaped = encodeURIComponent(name)
    .replaceAll("%20", "+")
    .replace(/[!'()~]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
  return `${/^[0-9_]/.test(escaped) ? "x" : ""}${escaped}`.replace(/[^A-Za-z0-9_]/g, "_");
}
