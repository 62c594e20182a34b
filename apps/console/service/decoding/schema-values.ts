// What the JSON of an Avro or Protobuf value means by its schema: decimals, dates, long integers, branches of unions.
// This file is loaded with the first schema.
import { Decimal } from "@blumfeld/core/java";
import { logicalValue } from "@blumfeld/operations/records/connect-values";
import {
  decimalIn,
  floatIn,
  isMembers,
  type Members,
  mapMembers,
  momentOf,
  nanosOf,
  numberIn,
  Typed,
} from "@blumfeld/operations/records/typed-values";
import { type AvroSchema, type ProtobufMessageType, ProtobufScalar, unionForm } from "@blumfeld/schemas";

type AvroType = AvroSchema["root"];
type Union = Extract<AvroType, { kind: "union" }>;

export function avroValue(json: unknown, type: AvroType): unknown {
  if (json === null) return null;
  if (type.kind === "union") return branchValue(json, type);
  const logical = avroLogical(json, type.logical?.name) ?? logicalValue(type.attributes.get("connect.name"), json);
  if (logical !== null) return logical;
  if (type.kind === "float") return floatIn(json);
  if (type.kind === "array" && Array.isArray(json)) return json.map((item) => avroValue(item, type.items));
  if (!isMembers(json)) return json;
  if (type.kind === "map") return mapMembers(json, (member) => avroValue(member, type.values));
  if (type.kind !== "record") return json;
  return Object.fromEntries(type.fields.map(({ name, type: inner }) => [name, avroValue(json[name] ?? null, inner)]));
}

function avroLogical(json: unknown, name: string | undefined): unknown {
  if (name === "big-decimal") return bigDecimal(json);
  if (name === undefined || typeof json !== "string") return null;
  if (name === "decimal") return numberIn(json) === null ? null : new Typed(Decimal.parse(json), json);
  if (name === "date") return momentOf(json, nanosOf.day);
  const unit = /timestamp-(millis|micros|nanos)$/.exec(name)?.[1] as keyof typeof nanosOf | undefined;
  return unit === undefined ? null : momentOf(json, nanosOf[unit]);
}

/** The bytes of a `big-decimal` are Avro themselves: the digits as bytes, then the scale. */
function bigDecimal(json: unknown): unknown {
  if (!isMembers(json) || typeof json.base64 !== "string") return null;
  const bytes = Buffer.from(json.base64, "base64");
  let at = 0;
  const int = (): number => {
    let zigzag = 0;
    for (let shift = 0, byte = 0x80; byte >= 0x80 && shift < 35; shift += 7) {
      byte = bytes[at++] ?? 0;
      zigzag |= (byte & 0x7f) << shift;
    }
    return (zigzag >>> 1) ^ -(zigzag & 1);
  };
  const length = int();
  const digits = bytes.toString("base64", at, at + length);
  at += length;
  const found = decimalIn(digits, int());
  return found === null || at !== bytes.length ? null : new Typed(found, json);
}

function branchValue(json: unknown, union: Union): unknown {
  const { branches, forms, tags } = unionForm(union, false);
  const names = isMembers(json) ? Object.keys(json) : [];
  const tagged = names.length === 1 ? branches[tags.indexOf(names[0]!)] : undefined;
  if (tagged !== undefined) {
    const value = avroValue((json as Members)[names[0]!], tagged);
    return new Typed(value, { [names[0]!]: value });
  }
  const branch = formsOf(json).flatMap((form) => branches[forms.indexOf(form)] ?? [])[0];
  return branch === undefined ? json : avroValue(json, branch);
}

/** The forms that a value may have had before it was written as JSON, the likeliest first. */
function formsOf(json: unknown): ReturnType<typeof unionForm>["forms"] {
  if (typeof json === "string") return ["string", "date"];
  if (Array.isArray(json)) return ["array"];
  if (isMembers(json)) return "base64" in json ? ["bytes", "object"] : ["object"];
  return typeof json === "boolean" ? ["boolean"] : ["number"];
}

const { INT64, UINT64, SINT64, FIXED64, SFIXED64, FLOAT } = ProtobufScalar;
const longScalars: ReadonlySet<unknown> = new Set([INT64, UINT64, SINT64, FIXED64, SFIXED64]);

const long = (json: unknown): unknown => {
  const number = typeof json === "string" ? numberIn(json) : null;
  return number === null ? null : new Typed(number, json);
};
const ofMembers = (convert: (members: Members) => unknown) => {
  return (json: unknown): unknown => {
    const meant = isMembers(json) ? convert(json) : null;
    return meant === null ? null : new Typed(meant, json);
  };
};
const padded = (value: unknown, digits: number): string => String(value).padStart(digits, "0");

const knownMessages: ReadonlyMap<string, (json: unknown) => unknown> = new Map([
  ["google.protobuf.Timestamp", (json: unknown) => (typeof json === "string" ? momentOf(json) : null)],
  ["google.protobuf.Int64Value", long],
  ["google.protobuf.UInt64Value", long],
  ["google.protobuf.FloatValue", floatIn],
  ["confluent.type.Decimal", ofMembers(({ scale, value }) => decimalIn(value, scale))],
  ["google.type.Decimal", ofMembers(({ value }) => numberIn(String(value)))],
  [
    "google.type.Date",
    ofMembers(({ day, month, year }) => momentOf(`${padded(year, 4)}-${padded(month, 2)}-${padded(day, 2)}`)),
  ],
]);

/** A filter may name a field as the `.proto` file does, or in the lower camel case of Protobuf's JSON. */
export function protobufValue(json: unknown, message: ProtobufMessageType): unknown {
  const known = knownMessages.get(message.typeName)?.(json) ?? null;
  if (known !== null) return known;
  if (!isMembers(json) || message.typeName.startsWith("google.protobuf.")) return json;
  const fields = new Map(message.fields.map((field) => [field.jsonName, field]));
  const declared: [string, unknown][] = [];
  const members = mapMembers(json, (member, name) => {
    const field = fields.get(name);
    if (field === undefined) return member;
    const one = (item: unknown): unknown => {
      if (field.message !== undefined) return protobufValue(item, field.message);
      const scalar: unknown = field.scalar;
      return scalar === FLOAT ? floatIn(item) : ((longScalars.has(scalar) ? long(item) : null) ?? item);
    };
    const isList = field.fieldKind === "list" && Array.isArray(member);
    const isMap = field.fieldKind === "map" && isMembers(member);
    const value = isList ? member.map(one) : isMap ? mapMembers(member, one) : one(member);
    if (field.name !== name) declared.push([field.name, value]);
    return value;
  });
  return declared.length === 0 ? members : new Typed(members, Object.fromEntries(declared));
}
