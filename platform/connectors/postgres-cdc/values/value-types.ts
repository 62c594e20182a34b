// Decides how the values of each PostgreSQL type appear in records.
import { arrayOf, DataError, Decimal, mapOf, type Schema, schemaOf } from "@blumfeld/connect";
import { decimalTextName } from "../../base/meanings.ts";
import {
  binaryType,
  bitsType,
  type DecimalMode,
  dateType,
  decimalType,
  durationType,
  enumType,
  geometryType,
  namedType,
  plainType,
  pointType,
  readAs,
  timeOfDayType,
  timestampType,
  type ValueType,
  withScale,
  zonedTimestampType,
} from "../../cdc/index.ts";
import type { ValueModes } from "../base/settings.ts";
import type { PgType } from "../base/type-catalog.ts";
import {
  arrayFrom,
  daysFrom,
  decimalFrom,
  durationFrom,
  hstoreFrom,
  microsOfDay,
  pointFrom,
  shapeFrom,
  timestampUsFrom,
  utcTimeFrom,
} from "./texts.ts";

export interface ColumnForm {
  readonly type: ValueType<string>;
  /** Whether the type is one for text, so that the column can be masked and truncated. */
  readonly isText: boolean;
  /** The first number in the brackets after the type, such as 20 in `varchar(20)`. */
  readonly length?: number;
  readonly scale?: number;
}

type Lookup = (oid: number) => PgType | undefined;

const texts = new Set(["bpchar", "varchar", "text", "name", "citext", "char"]);
/** Types whose values appear in records as the texts that PostgreSQL prints. */
const shownAsText = new Set([
  ...["inet", "cidr", "macaddr", "macaddr8", "isbn", "isbn13", "issn", "issn13", "ismn", "ean13", "upc"],
  ...["int4range", "int8range", "numrange", "tsrange", "tstzrange", "daterange"],
]);
const named = new Map([
  ["uuid", "data.Uuid"],
  ["json", "data.Json"],
  ["jsonb", "data.Json"],
  ["xml", "data.Xml"],
  ["tsvector", "data.Tsvector"],
  ["ltree", "data.Ltree"],
]);

/**
 * How the values of a column appear in records. Null for a type that records cannot show: they then leave the column out. `modifier`: what stands in brackets
 * after the type, as PostgreSQL encodes it; -1 for nothing.
 */
export function formOf(type: PgType, modifier: number, modes: ValueModes, lookup: Lookup): ColumnForm | null {
  if (type.kind === "d") {
    const base = lookup(type.base);
    return base === undefined ? null : formOf(base, modifier === -1 ? type.baseModifier : modifier, modes, lookup);
  }
  if (type.element !== 0) {
    const found = arrayForm(type, modifier, modes, lookup);
    if (found !== null) return found;
  } else if (type.kind === "e") return plain(enumType(type.labels));
  const found = texts.has(type.name)
    ? { ...plain(plainType("string")), isText: true, ...(modifier < 4 ? {} : { length: modifier - 4 }) }
    : simpleForm(type.name, modifier, modes);
  if (found !== null || !modes.hasUnknown) return found;
  return plain(readAs(binaryType(modes.binary), (text: string) => Buffer.from(text)));
}

const plain = (type: ValueType<string>): ColumnForm => ({ type, isText: false });

function arrayForm(type: PgType, modifier: number, modes: ValueModes, lookup: Lookup): ColumnForm | null {
  const elementType = lookup(type.element);
  if (elementType === undefined) return null;
  const form = formOf(elementType, modifier, { ...modes, hasUnknown: false }, lookup);
  if (form === null) return null;
  // Debezium's schema allows no null in an array of an enumeration. A NULL in it becomes an empty text.
  const isOptional = elementType.kind !== "e";
  const nothing = isOptional ? null : "";
  return plain({
    schema: arrayOf({ ...form.type.schema, isOptional }),
    // The record's schema allows only arrays of one dimension. If the array has more, each inner array becomes a null, as in Debezium.
    convert: (text) =>
      arrayFrom(text, type.delimiter).map((each) => {
        if (typeof each === "string") return form.type.convert(each);
        if (each !== null)
          modes.onLoss?.("has arrays of several dimensions, which arrive as arrays of nulls. Store them as jsonb.");
        else if (!isOptional)
          modes.onLoss?.("has NULL in an array of an enumeration, which arrives as an empty string.");
        return nothing;
      }),
  });
}

function simpleForm(name: string, modifier: number, modes: ValueModes): ColumnForm | null {
  if (shownAsText.has(name)) return plain(plainType("string"));
  const semantic = named.get(name);
  if (semantic !== undefined) return plain(namedType("string", semantic));
  const digits = modifier < 0 ? 6 : modifier;
  switch (name) {
    case "bool":
      return plain(readAs(plainType("boolean"), (text: string) => text === "t" || text === "true"));
    case "int2":
      return plain(readAs(plainType("int16"), Number));
    case "int4":
      return plain(readAs(plainType("int32"), Number));
    case "int8":
    case "oid":
      return plain(readAs(plainType("int64"), BigInt));
    case "float4":
      return plain(readAs(plainType("float32"), Number));
    case "float8":
      return plain(readAs(plainType("float64"), Number));
    case "numeric":
      return numericForm(modifier, modes.decimal);
    case "money":
      return plain(moneyType(modes));
    case "bytea":
      return plain(readAs(binaryType(modes.binary), (text: string) => Buffer.from(text.slice(2), "hex")));
    case "bit":
      return { ...plain(bitsType(modifier)), length: modifier };
    case "varbit":
      return plain(variableBits(modifier));
    case "date":
      return plain(readAs(dateType(modes.time), daysFrom));
    case "time":
      return {
        ...plain(readAs(timeOfDayType(modes.time, digits), (text: string) => microsOfDay(text))),
        length: digits,
      };
    case "timetz":
      return plain(readAs(namedType("string", "time.ZonedTime"), utcTimeFrom));
    case "timestamp":
      return { ...plain(readAs(timestampType(modes.time, digits), timestampUsFrom)), length: digits };
    case "timestamptz":
      return { ...plain(zonedForm(digits)), length: digits };
    case "interval":
      return plain(readAs(durationType(modes.interval), durationFrom));
    case "hstore":
      return plain(hstoreType(modes.hstore));
    case "point":
      return plain(readAs(pointType, pointFrom));
    case "geometry":
      return plain(readAs(geometryType("Geometry"), shapeFrom));
    case "geography":
      return plain(readAs(geometryType("Geography"), shapeFrom));
    case "vector":
      return plain(vectorType("DoubleVector", schemaOf("float64")));
    case "halfvec":
      return plain(vectorType("FloatVector", schemaOf("float32")));
    default:
      return null;
  }
}

const decimalText = {
  type: plainType("string", { name: decimalTextName }),
  isNeeded: (text: unknown): boolean => text === "NaN" || text === "Infinity" || text === "-Infinity",
};

/**
 * The form of a `numeric` column. Its modifier is 4 more than a number that has the precision in its upper 16 bits and the scale, which may be negative, in its
 * lowest 11 bits.
 */
function numericForm(modifier: number, mode: DecimalMode): ColumnForm {
  const precision = modifier < 4 ? null : ((modifier - 4) >> 16) & 0xffff;
  const packed = (modifier - 4) & 0x7ff;
  const scale = precision === null ? null : packed > 1000 ? packed - 2048 : packed;
  const type = decimalType(mode, { precision, scale });
  return {
    isText: false,
    ...(precision === null ? {} : { length: precision }),
    ...(scale === null ? {} : { scale }),
    type: {
      schema: type.schema,
      ...(mode === "precise" && { spare: decimalText }),
      convert(text) {
        const last = text.charCodeAt(text.length - 1);
        if (last >= 48 && last <= 57) return type.convert(decimalFrom(text));
        if (mode === "string") return text;
        if (mode === "double") return Number(text);
        throw new DataError(`${text} cannot be a Decimal; set decimal.handling.mode to double or string`);
      },
    },
  };
}

/**
 * Reads amounts such as `-$1,234.50`. PostgreSQL stores a number of the currency's smallest units, and with
 * lc_monetary=C it prints them as cents, whatever the currency is.
 */
function moneyType({ decimal, money: { digits, scale } }: ValueModes): ValueType<string> {
  return readAs(decimalType(decimal, { precision: null, scale }), (text: string) => {
    const amount = new Decimal(BigInt(text.replaceAll(/[$,.]/g, "")), digits);
    const scaled = withScale(amount, scale);
    if (withScale(scaled, digits).unscaled === amount.unscaled) return scaled;
    throw new DataError(`${amount} has more digits than money.fraction.digits=${scale}; set it to ${digits}`);
  });
}

function variableBits(modifier: number): ValueType<string> {
  const length = modifier < 0 ? 2_147_483_647 : modifier;
  const { convert } = bitsType(2);
  return { schema: namedType("bytes", "data.Bits", { length: String(length) }).schema, convert };
}

function zonedForm(digits: number): ValueType<string> {
  const type = zonedTimestampType(digits);
  return {
    schema: type.schema,
    convert: (text) => (text.endsWith("infinity") ? text : type.convert(timestampUsFrom(text))),
  };
}

function hstoreType(mode: "json" | "map"): ValueType<string> {
  if (mode === "map")
    return {
      schema: mapOf(schemaOf("string"), schemaOf("string", { isOptional: true })),
      convert: hstoreFrom,
    };
  return readAs(namedType("string", "data.Json"), (text: string) => {
    const pairs = [...hstoreFrom(text)].map(([key, value]) => `${JSON.stringify(key)}:${JSON.stringify(value)}`);
    return `{${pairs.join(",")}}`;
  });
}

/** The type of a column of the extension pgvector: an array of numbers. */
function vectorType(name: string, element: Schema): ValueType<string> {
  return {
    schema: arrayOf(element, { name: `io.debezium.data.${name}`, version: 1 }),
    convert: (text) => text.slice(1, -1).split(",").map(Number),
  };
}
