// How CAST converts values to numbers and booleans.

import { javaDoubleText } from "@blumfeld/core/java";
import { decimalShapeOf, isCharacter, isExact, isNumeric, type SqlType } from "../../types/index.ts";
import { cutScale, decimalToNumber, fitsDecimal, parseDecimal, rescale } from "../../values/decimal.ts";
import { parseBoolean, parseFloating, parseInteger } from "../../values/parse-number.ts";
import type { Value, Whole } from "../../values/value.ts";
import { int64Max, int64Min, whole, wrapped64 } from "../../values/whole.ts";
import type { Caster } from "./caster.ts";

type IntegerKind = "TINYINT" | "SMALLINT" | "INT" | "BIGINT";

/** The smallest and largest value of each integer type. */
const ranges: Readonly<Record<IntegerKind, readonly [min: Whole, max: Whole]>> = {
  TINYINT: [-128, 127],
  SMALLINT: [-32_768, 32_767],
  INT: [-2_147_483_648, 2_147_483_647],
  BIGINT: [int64Min, int64Max],
};

/** Keeps the lowest bits of an integer, as many as its type has, as Java does on overflow. */
export function wrapInteger(value: Whole, kind: string): Whole {
  if (kind === "BIGINT") return typeof value === "number" ? value : wrapped64(value);
  const low = typeof value === "number" && Math.abs(value) < 2 ** 31 ? value : Number(BigInt.asIntN(32, BigInt(value)));
  if (kind === "TINYINT") return (low << 24) >> 24;
  return kind === "SMALLINT" ? (low << 16) >> 16 : low | 0;
}

/**
 * Converts a floating point number to an integer as Java does: numbers beyond the range become the nearest number in it, and NaN becomes 0. For TINYINT and
 * SMALLINT, the number is converted to INT first, and then loses its higher bits.
 */
function floatToInteger(value: number, kind: string): Whole {
  if (Number.isNaN(value)) return 0;
  const cut = Math.trunc(value) + 0;
  if (kind === "BIGINT") {
    if (Number.isSafeInteger(cut)) return cut;
    return cut >= 2 ** 63 ? int64Max : cut <= -(2 ** 63) ? int64Min : whole(BigInt(cut));
  }
  return wrapInteger(Math.max(-2_147_483_648, Math.min(2_147_483_647, cut)), kind);
}

export function numberCaster(from: SqlType, to: SqlType): Caster | null {
  switch (to.kind) {
    case "BOOLEAN":
      if (from.kind === "BOOLEAN") return (value) => value;
      if (isCharacter(from)) return (value) => parseBoolean(value as string);
      // biome-ignore lint/suspicious/noDoubleEquals: 0 and 0n are both false.
      return isNumeric(from) ? (value) => value != 0 : null;
    case "TINYINT":
    case "SMALLINT":
    case "INT":
    case "BIGINT":
      return integerCaster(from, to.kind);
    case "FLOAT":
    case "DOUBLE":
      return floatCaster(from, to.kind);
    case "DECIMAL":
      return decimalCaster(from, to.precision, to.scale);
    default:
      return null;
  }
}

function integerCaster(from: SqlType, kind: IntegerKind): Caster | null {
  if (from.kind === kind) return (value) => value;
  if (from.kind === "BOOLEAN") return Number;
  if (isCharacter(from)) {
    const [min, max] = ranges[kind];
    return (value) => parseInteger(value as string, min, max);
  }
  if (!isNumeric(from)) return null;
  if (!isExact(from)) return (value) => floatToInteger(value as number, kind);
  const { scale } = decimalShapeOf(from);
  return (value) => wrapInteger(cutScale(value as Whole, scale, 0), kind);
}

function floatCaster(from: SqlType, kind: "FLOAT" | "DOUBLE"): Caster | null {
  const read = floatReader(from);
  if (read === null || kind === "DOUBLE") return read;
  return (value) => {
    const number = read(value);
    return number === undefined ? undefined : Math.fround(number as number);
  };
}

function floatReader(from: SqlType): Caster | null {
  if (from.kind === "BOOLEAN") return Number;
  if (isCharacter(from)) return (value) => parseFloating(value as string);
  return isNumeric(from) ? toDouble(from) : null;
}

/** Makes the function that converts a value of this numeric type to a JavaScript number. */
export function toDouble(type: SqlType): (value: Value) => number {
  if (type.kind === "DECIMAL") return (value) => decimalToNumber(value as Whole, type.scale);
  return type.kind === "BIGINT" ? Number : (value) => value as number;
}

function decimalCaster(from: SqlType, precision: number, scale: number): Caster | null {
  const fitted = (value: Whole): Value => (fitsDecimal(value, precision) ? value : null);
  if (from.kind === "BOOLEAN") return (value) => fitted(rescale(Number(value), 0, scale));
  if (isCharacter(from)) return (value) => parseDecimal((value as string).trim(), precision, scale);
  if (!isNumeric(from)) return null;
  if (!isExact(from))
    return (value) =>
      Number.isFinite(value) ? parseDecimal(javaDoubleText(value as number, "java17"), precision, scale) : undefined;
  const ownScale = decimalShapeOf(from).scale;
  return (value) => fitted(rescale(value as Whole, ownScale, scale));
}
