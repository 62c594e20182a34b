// Documents as Connect's structs, for the output format `schema`.
import { arrayOf, Decimal, decimal, logicalNames, type Schema, schemaOf, struct, timestamp } from "@blumfeld/connect";
import { DataError } from "@blumfeld/connect/data";
import { compareStrings, groupBy } from "@blumfeld/core/base";
import { BSONType, Decimal128 } from "mongodb";
import type { JsonStyle, RawBson } from "../base/raw-document.ts";

const optional = { isOptional: true };
const text = schemaOf("string");
const maybeText = schemaOf("string", optional);
const namespace = (name: string) => struct({ db: text, coll: maybeText }, { ...optional, name });

export const defaultSchemas = {
  key: struct({ _id: text }, { name: "keySchema" }),
  value: struct(
    {
      _id: text,
      operationType: maybeText,
      fullDocumentBeforeChange: maybeText,
      fullDocument: maybeText,
      ns: namespace("ns"),
      to: namespace("to"),
      documentKey: maybeText,
      updateDescription: struct(
        {
          updatedFields: maybeText,
          removedFields: arrayOf(text, optional),
          truncatedArrays: arrayOf(
            struct({ field: text, newSize: schemaOf("int32") }, { name: "truncatedArray" }),
            optional,
          ),
          disambiguatedPaths: maybeText,
        },
        { ...optional, name: "updateDescription" },
      ),
      clusterTime: maybeText,
      txnNumber: schemaOf("int64", optional),
      lsid: struct({ id: text, uid: text }, { ...optional, name: "lsid" }),
    },
    { name: "ChangeStream" },
  ),
};

const plainSchemas: Readonly<Record<number, Schema>> = {
  [BSONType.double]: schemaOf("float64", optional),
  [BSONType.binData]: schemaOf("bytes", optional),
  [BSONType.bool]: schemaOf("boolean", optional),
  [BSONType.int]: schemaOf("int32", optional),
  [BSONType.long]: schemaOf("int64", optional),
  [BSONType.date]: timestamp(optional),
  [BSONType.timestamp]: timestamp(optional),
};

/**
 * Returns a number of any BSON type as a string. A date or a timestamp gives its milliseconds since the epoch, and any
 * other value gives undefined.
 */
function numericTextOf(value: RawBson): string | undefined {
  if (value.type === BSONType.double) return String(value.bytes.readDoubleLE());
  if (value.type === BSONType.decimal) return String(new Decimal128(value.bytes));
  if (value.type === BSONType.timestamp) return String(value.timestamp.t * 1000);
  if (value.type === BSONType.int) return String(value.int32);
  return value.type === BSONType.long || value.type === BSONType.date ? String(value.int64) : undefined;
}

/**
 * Infers one schema for all these values, such as the items of an array. Values of different types become strings.
 * `path` names the nested schemas.
 */
export function inferSchema(all: readonly RawBson[], path = ""): Schema {
  const values = all.filter(({ type }) => type !== BSONType.null);
  const type = values[0]?.type;
  if (type === undefined || values.some((value) => value.type !== type)) return maybeText;
  if (type === BSONType.object) return inferStruct(values, path);
  if (type === BSONType.decimal) return inferDecimal(values);
  if (type !== BSONType.array) return plainSchemas[type] ?? maybeText;
  const items = values.flatMap((list) => list.map((item) => item));
  return arrayOf(inferSchema(items, path), { ...optional, name: path });
}

/**
 * Infers a decimal schema with the largest scale of the values. If one is NaN or infinite, and so has no digit, the
 * schema is a string instead.
 */
function inferDecimal(values: readonly RawBson[]): Schema {
  const texts = values.map((value) => String(new Decimal128(value.bytes)));
  if (!texts.every((digits) => /\d/.test(digits))) return maybeText;
  const scale = texts.map((digits) => Decimal.parse(digits).scale).reduce((one, other) => Math.max(one, other));
  return decimal(scale, optional);
}

/** The struct has each field that any of the documents has, sorted by name. */
function inferStruct(documents: readonly RawBson[], path: string): Schema {
  const members = documents.flatMap((document) => document.map((value, name) => ({ name, value })));
  const byName = [...groupBy(members, ({ name }) => name)].sort(([one], [other]) => compareStrings(one, other));
  const fields = byName.map(([name, occurrences]) => {
    const values = occurrences.map(({ value }) => value);
    return { name, schema: inferSchema(values, path === "" ? name : `${path}_${name}`) };
  });
  return { type: "struct", isOptional: path !== "", name: path || "default", fields };
}

/**
 * Converts a BSON value to Connect's data of this schema. Throws a DataError that names `path` if the schema cannot
 * hold the value as it is. A missing value becomes null if the schema is optional, and otherwise the schema's default.
 */
export function dataOf(value: RawBson | undefined, schema: Schema, style: JsonStyle, path = "the document"): unknown {
  const isNull = value === undefined || value.type === BSONType.null;
  const fallback = schema.isOptional ? null : schema.defaultValue;
  const data = isNull ? fallback : converted(value, schema, style, path);
  if (data !== undefined) return data;
  throw new DataError(
    `${path} ${isNull ? "is missing" : `does not fit the type ${schema.type}`}; change the output schema`,
  );
}

/** Converts a value that is not null, or returns undefined if it does not fit. Any value fits a string, as its JSON. */
function converted(value: RawBson, schema: Schema, style: JsonStyle, path: string): unknown {
  const item = (inner: RawBson) => dataOf(inner, schema.valueSchema!, style, `${path}[]`);
  if (schema.type === "string") {
    const json = value.json(style);
    return json.startsWith('"') ? JSON.parse(json) : json;
  }
  if (value.type === BSONType.array) return schema.type === "array" ? value.map(item) : undefined;
  if (value.type === BSONType.bool) return schema.type === "boolean" ? value.bytes[0] === 1 : undefined;
  if (value.type === BSONType.binData) return schema.type === "bytes" ? value.binary : undefined;
  if (value.type !== BSONType.object) return numberOf(numericTextOf(value), schema);
  if (schema.type === "map") return new Map(value.map((inner, name) => [name, item(inner)] as const));
  const members = new Map(value.map((inner, name) => [name, inner] as const));
  return (
    schema.fields &&
    Object.fromEntries(
      schema.fields.map(({ name, schema: own }) => [name, dataOf(members.get(name), own, style, `${path}.${name}`)]),
    )
  );
}

/**
 * Converts a number to the schema's type. Returns undefined if that is not numeric, or if an integer or a decimal would
 * lose digits.
 */
function numberOf(digits: string | undefined, { name, parameters, type }: Schema): unknown {
  if (digits === undefined) return undefined;
  if (type.startsWith("float")) return type === "float32" ? Math.fround(Number(digits)) : Number(digits);
  if (!/\d/.test(digits)) return undefined;
  const given = Decimal.parse(digits);
  const scale = Number(parameters?.scale ?? 0);
  const factor = 10n ** BigInt(Math.abs(scale - given.scale));
  const dropsDigits = scale < given.scale;
  if (dropsDigits && given.unscaled % factor !== 0n) return undefined;
  const unscaled = dropsDigits ? given.unscaled / factor : given.unscaled * factor;
  if (name === logicalNames.decimal) return new Decimal(unscaled, scale);
  if (name === logicalNames.timestamp) return new Date(Number(unscaled));
  if (!type.startsWith("int")) return undefined;
  const bits = Number(type.slice("int".length));
  if (BigInt.asIntN(bits, unscaled) !== unscaled) return undefined;
  return type === "int64" ? unscaled : Number(unscaled);
}
