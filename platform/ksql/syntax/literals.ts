// Reads literals. The type of a number follows from its digits.
import type { Reader, Token } from "@blumfeld/sql/reading";
import { whole } from "@blumfeld/sql/values";
import {
  bigintType,
  booleanType,
  decimalDigitsMax,
  decimalType,
  doubleType,
  intType,
  nullType,
  stringType,
} from "../base/types.ts";
import { string } from "./parts.ts";
import type { ExpressionOf } from "./tree.ts";

type Literal = ExpressionOf<"literal">;
type Typed = Pick<Literal, "type" | "value">;

/** Reads the literal that comes next. Null: none does. */
export function literal(reader: Reader): Literal | null {
  const start = reader.token;
  const typed = typedLiteral(reader, start);
  return typed === null ? null : { kind: "literal", ...typed, args: [], at: reader.placeFrom(start) };
}

function typedLiteral(reader: Reader, start: Token): Typed | null {
  if (start.kind === "string") return { type: stringType, value: string(reader) };
  if (start.kind === "number") return numberLiteral(reader, reader.next().text, start);
  if (start.key === "-" && reader.peek().kind === "number") {
    reader.next();
    return numberLiteral(reader, `-${reader.next().text}`, start);
  }
  if (reader.take("NULL")) return { type: nullType, value: null };
  if (reader.isOneOf("TRUE", "FALSE")) return { type: booleanType, value: reader.next().key === "TRUE" };
  return reader.take("DECIMAL") ? decimalLiteral(reader, string(reader).trim(), start) : null;
}

/** Types a number: DOUBLE with an exponent, DECIMAL with a point, and otherwise INT or BIGINT by its size. */
function numberLiteral(reader: Reader, text: string, start: Token): Typed {
  if (/e/i.test(text)) {
    if (!Number.isFinite(Number(text)))
      reader.refuse(`${text} is too large for a DOUBLE, which ends near 1.8E308.`, start);
    return { type: doubleType, value: Number(text) };
  }
  if (text.includes(".")) return decimalLiteral(reader, text, start);
  const value = text.length > decimalDigitsMax ? null : BigInt(text);
  if (value === null || value !== BigInt.asIntN(64, value))
    reader.refuse(
      `${text.slice(0, 40)} does not fit into the 64 bits of a BIGINT. Add a point to get a DECIMAL.`,
      start,
    );
  return { type: value === BigInt.asIntN(32, value) ? intType : bigintType, value: whole(value) };
}

/** Types a DECIMAL, with the precision and the scale of its digits. */
function decimalLiteral(reader: Reader, text: string, start: Token): Typed {
  const parts = /^([+-]?)(\d*)(?:\.(\d*))?$/.exec(text);
  const [, sign, before = "", after = ""] = parts ?? [];
  if (before + after === "") reader.refuse(`'${text.slice(0, 40)}' is not a valid DECIMAL, such as '1.50'.`, start);
  if (before.length + after.length > decimalDigitsMax)
    reader.refuse(`This DECIMAL has ${before.length + after.length} digits: the limit is ${decimalDigitsMax}.`, start);
  const unscaled = BigInt(before + after);
  const digits = String(unscaled).length;
  // A number below 1 counts the zero before its point, so 0.05 is DECIMAL(3, 2), and 12.50 is DECIMAL(4, 2).
  const precision = unscaled === 0n || digits <= after.length ? after.length + 1 : digits;
  return { type: decimalType(precision, after.length), value: whole(sign === "-" ? -unscaled : unscaled) };
}
