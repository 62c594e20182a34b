// Numbers, times and bytes as JSON and DELIMITED have them in topics: times are numbers, and bytes are base64.
import { isUtf8 } from "node:buffer";
import { dayMs, decimalParts, decimalText, javaDoubleText } from "@blumfeld/core/java";
import type { Value, Whole } from "../../values/value.ts";
import { fitsDecimal, ownText, parseFloating, whole } from "../kernels.ts";
import { bufferOf, parseBase64 } from "./base64.ts";
import { throwMismatch, unlikeKsqldb } from "./type-mismatch.ts";
import type { SqlType } from "./types.ts";

/** Jackson's limit. Converting a number takes time that grows faster than its length. */
const digitsMax = 1000;

/** Decodes UTF-8, and drops a byte order mark at its start. Throws if the bytes are not valid UTF-8. */
export function utf8Text(bytes: Buffer): string {
  const text = bytes.toString();
  // Invalid bytes are decoded as U+FFFD, so only a string with that character needs the full check.
  if (text.includes("\ufffd") && !isUtf8(bytes)) throw new Error("the bytes are not valid UTF-8");
  return text.charCodeAt(0) === 0xfeff ? text.slice(1) : text;
}

/** The lowest and the highest value of a type whose values are integers. */
export function rangeOf({ kind }: SqlType): readonly [Whole, Whole] {
  if (kind === "TIME") return [0, dayMs - 1];
  return kind === "INT" || kind === "DATE" ? [-(2 ** 31), 2 ** 31 - 1] : [-(2n ** 63n), 2n ** 63n - 1n];
}

export function checkedInRange(value: Whole, type: SqlType): Whole {
  const [min, max] = rangeOf(type);
  return value >= min && value <= max
    ? value
    : unlikeKsqldb(() => throwMismatch(String(value), type, `it is not between ${min} and ${max}`));
}

/**
 * Parses a number, multiplies it by 10^`scale`, and cuts the fraction off. `isExact` says whether that fraction was 0.
 * `type` is for the error messages, and for the bound on the digits.
 */
export function parseScaled(text: string, scale: number, type: SqlType): { value: Whole; isExact: boolean } {
  const parts = decimalParts(text) ?? throwMismatch(JSON.stringify(text), type);
  const digits = parts.digits.replace(/^0+/, "");
  // This is the number of digits before the point, after the multiplication. For 12.5 with the scale 2, it is 4.
  const length = digits === "" ? 0 : digits.length + scale + parts.exponent - parts.fractionLength;
  if (length > Math.max(digitsMax, "precision" in type ? type.precision : 0))
    throwMismatch(text, type, "it is too large");
  const kept = length <= 0 ? "0" : digits.slice(0, length).padEnd(length, "0");
  const sign = parts.isNegative ? "-" : "";
  return {
    // A double holds 15 digits exactly. Adding 0 turns -0 into 0.
    value: kept.length <= 15 ? Number(sign + kept) + 0 : whole(BigInt(sign + kept)),
    isExact: !/[1-9]/.test(digits.slice(Math.max(length, 0))),
  };
}

export function readDecimal(text: string, type: SqlType & { readonly kind: "DECIMAL" }): Whole {
  const { isExact, value } = parseScaled(text, type.scale, type);
  if (!isExact) throwMismatch(text, type, "it would have to be rounded");
  return fitsDecimal(value, type.precision)
    ? value
    : throwMismatch(text, type, "it has too many digits before the point");
}

/** Returns the function that reads a value of a type without members from a string. */
export function scalarReader(type: SqlType): (text: string) => Value {
  const refuse = (text: string, why?: string): never => throwMismatch(JSON.stringify(text), type, why);
  switch (type.kind) {
    case "VARCHAR":
      return ownText;
    case "BOOLEAN":
      return (text) => {
        if (/^true$/i.test(text)) return true;
        return /^false$/i.test(text) ? false : unlikeKsqldb(() => refuse(text));
      };
    case "DOUBLE":
      return (text) => parseFloating(text) ?? refuse(text);
    case "DECIMAL":
      return (text) => readDecimal(text, type);
    case "VARBINARY":
      return (text) => {
        try {
          return parseBase64(text);
        } catch {
          return refuse(text, "it is not base64");
        }
      };
    default:
      return (text) => {
        if (!/^[+-]?\d+$/.test(text)) refuse(text);
        // A double holds 15 digits exactly. Adding 0 turns -0 into 0.
        return checkedInRange(text.length <= 15 ? Number(text) + 0 : parseScaled(text, 0, type).value, type);
      };
  }
}

/** Returns the function that writes a value, which is not null, of a type without members. */
export function scalarWriter(type: SqlType): (value: Value) => string {
  if (type.kind === "DOUBLE") return (value) => javaDoubleText(value as number, "java17");
  if (type.kind === "DECIMAL") return (value) => decimalText(value as Whole, type.scale);
  if (type.kind === "VARBINARY") return (value) => bufferOf(value as Uint8Array).toString("base64");
  return (value) => `${value}`;
}
