// Converts the values of Debezium's types that are neither times nor plain strings: bits, shapes, vectors and hstore.
// Does no IO.
import type { Schema } from "@blumfeld/connect";
import { bitCountOf } from "../../base/meanings.ts";
import type { Column } from "../dialect/dialect.ts";
import { misfit } from "./time-value.ts";

/** Records have the lowest byte first. PostgreSQL takes a string of zeros and ones, and MySQL the highest byte first. */
export function bitsValue(bytes: Uint8Array, schema: Schema, column: Column): string | bigint | Buffer {
  const isBits = column.typeName.startsWith("bit");
  if (column.kind === "bytes") return isBits ? Buffer.from(bytes).reverse() : Buffer.from(bytes);
  const number = BigInt(`0x0${Buffer.from(bytes).reverse().toString("hex")}`);
  if (column.kind !== "string" && column.kind !== "boolean") return number;
  const length = column.typeName.startsWith("bit varying") ? 0 : isBits ? column.precision : (bitCountOf(schema) ?? 0);
  return (number === 0n ? "" : number.toString(2)).padStart(length, "0");
}

export interface Shape {
  readonly x?: number;
  readonly y?: number;
  readonly wkb: Uint8Array | null;
  readonly srid: number | null;
}

const shapeTypes = /(^|\.)(geometry|geography|geomcollection|geometrycollection|(multi)?(point|linestring|polygon))\b/i;
/** In PostGIS's extended WKB, this bit of the type says that the SRID follows. */
const sridFlag = 0x20000000;

/** Converts a point or another shape. Returns null if the column is not one for shapes. */
export function shapeValue(shape: Shape, column: Column, database: string): string | Buffer | null {
  if (database === "SQLite" || !shapeTypes.test(column.typeName)) return null;
  const { x, y } = shape;
  const srid = shape.srid ?? 0;
  if (database === "PostgreSQL" && column.typeName === "point") {
    if (x === undefined || y === undefined || srid !== 0)
      throw misfit(`a shape with the SRID ${srid}`, column, "make the column PostGIS's geometry, or JSONB");
    return `(${floatText(x)},${floatText(y)})`;
  }
  const wkb = plainWkb(shape);
  if (database === "PostgreSQL") return `${srid === 0 ? "" : `SRID=${srid};`}${wkb.toString("hex")}`;
  // MySQL takes its own format: the SRID in four bytes, then the WKB.
  const start = Buffer.alloc(4);
  start.writeInt32LE(srid);
  return Buffer.concat([start, wkb]);
}

/** The shape's well-known binary form (WKB) without an SRID in it. */
function plainWkb({ wkb, x = 0, y = 0 }: Shape): Buffer {
  if (wkb === null) return Buffer.concat([Buffer.from([1, 1, 0, 0, 0]), Buffer.from(Float64Array.of(x, y).buffer)]);
  const bytes = Buffer.from(wkb);
  const flagsAt = bytes[0] === 1 ? 4 : 1;
  if (((bytes[flagsAt] ?? 0) & (sridFlag >> 24)) === 0) return bytes;
  bytes[flagsAt]! ^= sridFlag >> 24;
  return Buffer.concat([bytes.subarray(0, 5), bytes.subarray(9)]);
}

export const floatText = (value: number): string => (Object.is(value, -0) ? "-0" : String(value));

/** MySQL's and MariaDB's VECTOR takes floats of 32 bits, one after the other. */
export const vectorBytes = (items: readonly number[]): Buffer => Buffer.from(Float32Array.from(items).buffer);

/** The string for pgvector's `sparsevec`, such as `{1:0.5,3:2}/5`. */
export function sparseVectorText(value: { dimensions: number; vector: ReadonlyMap<number, number> }): string {
  return `{${[...value.vector].map(([index, item]) => `${index}:${item}`).join(",")}}/${value.dimensions}`;
}

/** The string for PostgreSQL's `hstore`, from a map, an object, or an object in JSON. */
export function hstoreText(value: unknown, column: Column): string {
  let pairs = value;
  try {
    if (typeof value === "string") pairs = JSON.parse(value);
  } catch {
    pairs = null;
  }
  const isObject = typeof pairs === "object" && pairs !== null && !Array.isArray(pairs);
  const entries = !isObject ? [] : pairs instanceof Map ? [...pairs] : Object.entries(pairs as object);
  if (!isObject || entries.some(([, item]) => typeof item === "object" && item !== null))
    throw misfit("not a map of strings", column, "make the column JSONB");
  return entries.map(([key, item]) => `${inQuotes(key)}=>${item === null ? "NULL" : inQuotes(item)}`).join(",");
}

/** Quotes an element of an array or of an hstore. */
export const inQuotes = (value: unknown): string => `"${String(value).replace(/["\\]/g, "\\$&")}"`;
