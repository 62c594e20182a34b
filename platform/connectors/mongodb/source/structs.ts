// Documents as Connect's structs, for the output format `schema`.
import { arrayOf, Decimal, decimal, logicalNames, type Schema, schemaOf, struct, timestamp } from "@blumfeld/connect";
import { DataError } from "@blumfeld/connect/data";
import { compareStrings, groupBy } from "@blumfeld/core/base";
import { BSONType, Decimal128 } from "mongodb";
import type { JsonStyle, Raw } from "../base/raw-document.ts";

const optional = { isOptional: true };
const [text, maybeText] = [schemaOf("string"), schemaOf("string", optional)];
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

/** The digits of a number of any type. Undefined for other values. */
function digitsOf(value: Raw): string | undefined {
  if (value.type === BSONType.double) return String(value.bytes.readDoubleLE());
  if (value.type === BSONType.decimal) return String(new Decimal128(value.bytes));
  if (value.type === BSONType.timestamp) return String(value.timestamp.t * 1000);
  if (value.type === BSONType.int) return String(value.int32);
  return value.type === BSONType.long || value.type === BSONType.date ? String(value.int64) : undefined;
}

/** One schema for all these values, such as the items of an array. Values of different types become strings. */
export function inferred(all: readonly Raw[], path = ""): Schema {
  const values = all.filter(({ type }) => type !== BSONType.null);
  const type = values.every((value) => value.type === values[0]!.type) ? values[0]?.type : undefined;
  if (type === BSONType.array)
    return arrayOf(
      inferred(
        values.flatMap((list) => list.map((item) => item)),
        path,
      ),
      { ...optional, name: path },
    );
  if (type === BSONType.decimal && values.every((value) => /\d/.test(digitsOf(value)!)))
    return decimal(
      values.map((value) => Decimal.parse(digitsOf(value)!).scale).reduce((one, other) => Math.max(one, other)),
      optional,
    );
  if (type !== BSONType.object) return plainSchemas[type ?? 0] ?? maybeText;
  const members = groupBy(
    values.flatMap((document) => document.map((value, name) => ({ name, value }))),
    ({ name }) => name,
  );
  const fields = [...members.keys()].sort(compareStrings).map((name) => ({
    name,
    schema: inferred(
      members.get(name)!.map(({ value }) => value),
      path === "" ? name : `${path}_${name}`,
    ),
  }));
  return { type: "struct", isOptional: path !== "", name: path || "default", fields };
}

/** Throws a DataError if the schema cannot hold the value as it is. */
export function dataOf(value: Raw | undefined, schema: Schema, style: JsonStyle, path = "the document"): unknown {
  const isNull = value === undefined || value.type === BSONType.null;
  const data = isNull ? (schema.isOptional ? null : schema.defaultValue) : converted(value, schema, style, path);
  if (data !== undefined) return data;
  throw new DataError(
    `${path} ${isNull ? "is missing" : `does not fit the type ${schema.type}`}; change the output schema`,
  );
}

function converted(value: Raw, schema: Schema, style: JsonStyle, path: string): unknown {
  const item = (inner: Raw) => dataOf(inner, schema.valueSchema!, style, `${path}[]`);
  if (schema.type === "string") {
    const json = value.json(style);
    return json.startsWith('"') ? JSON.parse(json) : json;
  }
  if (value.type === BSONType.array) return schema.type === "array" ? value.map(item) : undefined;
  if (value.type === BSONType.bool) return schema.type === "boolean" ? value.bytes[0] === 1 : undefined;
  if (value.type === BSONType.binData) return schema.type === "bytes" ? value.bytes.subarray(5) : undefined;
  if (value.type !== BSONType.object) return numberOf(digitsOf(value), schema);
  if (schema.type === "map") return new Map(value.map((inner, name) => [name, item(inner)] as const));
  const members = new Map(value.map((inner, name) => [name, inner] as const));
  return (
    schema.fields &&
    Object.fromEntries(
      schema.fields.map(({ name, schema: own }) => [name, dataOf(members.get(name), own, style, `${path}.${name}`)]),
    )
  );
}

function numberOf(digits: string | undefined, { name, parameters, type }: Schema): unknown {
  if (digits === undefined) return undefined;
  if (type.startsWith("float")) return type === "float32" ? Math.fround(Number(digits)) : Number(digits);
  if (!/\d/.test(digits)) return undefined;
  const [given, scale] = [Decimal.parse(digits), Number(parameters?.scale ?? 0)];
  const factor = 10n ** BigInt(Math.abs(scale - given.scale));
  if (scale < given.scale && given.unscaled % factor !== 0n) return undefined;
  const unscaled = scale < given.scale ? given.unscaled / factor : given.unscaled * factor;
  if (name === logicalNames.decimal) return new Decimal(unscaled, scale);
  if (name === logicalNames.timestamp) return new Date(Number(unscaled));
  if (!type.startsWith("int") || BigInt.asIntN(Number(type.slice(3)), unscaled) !== unscaled) return undefined;
  return type === "int64" ? unscaled : Number(unscaled);
}
