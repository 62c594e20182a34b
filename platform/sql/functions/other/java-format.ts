// Formats values for PRINTF as Java's Formatter does: `%5d`, `%-10s`, `%,.2f`, `%2$s`.

import { javaDoubleText, utc } from "@blumfeld/core/java";
import { isCharacter, isInteger, type SqlType } from "../../types/index.ts";
import { momentOf } from "../../values/calendar.ts";
import { timestampText } from "../../values/date-time-text.ts";
import { parseDecimal } from "../../values/decimal.ts";
import { printerOf } from "../../values/print.ts";
import type { Value, Whole } from "../../values/value.ts";

const specifier = /%(?:(\d+)\$)?([-#+ 0,(]*)(\d+)?(?:\.(\d+))?([a-zA-Z%])/g;
const widthMax = 1_000_000;

/** The formatted text. Null: the format is wrong or does not fit the values. */
export function formatted(format: string, values: readonly Value[], types: readonly SqlType[]): string | null {
  let next = 0;
  let isWrong = format.replace(specifier, "").includes("%");
  const text = format.replace(specifier, (_, place, flags: string, width = "0", precision, conversion: string) => {
    if (conversion === "n") return "\n";
    if (Number(width) > widthMax || Number(precision ?? 0) > widthMax) isWrong = true;
    if (isWrong) return "";
    const at = conversion === "%" ? -1 : place === undefined ? next++ : Number(place) - 1;
    const shown =
      conversion === "%" ? "%" : at >= types.length ? null : one(conversion, flags, precision, values[at]!, types[at]!);
    if (shown === null) isWrong = true;
    const own = /[A-Z]/.test(conversion) ? (shown ?? "").toUpperCase() : (shown ?? "");
    return flags.includes("0") && values[at] !== null
      ? zeroFilled(own, Number(width))
      : flags.includes("-")
        ? own.padEnd(Number(width))
        : own.padStart(Number(width));
  });
  return isWrong ? null : text;
}

function zeroFilled(text: string, width: number): string {
  const sign = /^[-+ (]/.exec(text)?.[0] ?? "";
  return sign + text.slice(sign.length).padStart(width - sign.length, "0");
}

function one(
  conversion: string,
  flags: string,
  precision: string | undefined,
  value: Value,
  type: SqlType,
): string | null {
  const kind = conversion.toLowerCase();
  const cut = (text: string): string => (precision === undefined ? text : text.slice(0, Number(precision)));
  if (kind === "b") return cut(String(value !== null && (type.kind !== "BOOLEAN" || value === true)));
  if (value === null) return "sdxofeghc".includes(kind) ? cut("null") : null;
  if (kind === "s") return cut(plainText(value, type));
  if (kind === "d")
    return isWholeType(type)
      ? signed(grouped(String(value).replace("-", ""), flags), (value as Whole) < 0, flags)
      : null;
  if (kind === "x" || kind === "o")
    return isWholeType(type) ? unsigned(value as Whole, type, kind === "x" ? 16 : 8) : null;
  if (kind === "c") return isInteger(type) ? String.fromCodePoint(Number(value)) : null;
  if (type.kind !== "FLOAT" && type.kind !== "DOUBLE") return null;
  return realText(kind, value as number, precision === undefined ? 6 : Number(precision), flags);
}

/** Whether PRINTF formats values of this type as integers. This includes dates, times and intervals, because they are stored as numbers. */
const isWholeType = (type: SqlType): boolean =>
  isInteger(type) || ["DATE", "TIME", "INTERVAL_MONTH", "INTERVAL_TIME"].includes(type.kind);

function plainText(value: Value, type: SqlType): string {
  if (isCharacter(type) || isWholeType(type) || type.kind === "BOOLEAN") return String(value);
  if (type.kind !== "TIMESTAMP" && type.kind !== "TIMESTAMP_LTZ") return printerOf(type, { zone: utc })(value);
  const text = timestampText(value as Whole, Math.min(type.precision, 9)).replace(" ", "T");
  const { ms, nanos } = momentOf(value as Whole, type.precision);
  const [seconds = "", fraction = ""] = text.split(".");
  if (nanos === 0 && ms % 60_000 === 0) return seconds.slice(0, -":00".length);
  if (nanos === 0 && ms % 1000 === 0) return seconds;
  const digits = nanos === 0 ? 3 : nanos % 1000 === 0 ? 6 : 9;
  return `${seconds}.${fraction.padEnd(digits, "0").slice(0, digits)}`;
}

const grouped = (digits: string, flags: string): string =>
  flags.includes(",") ? digits.replace(/^\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ",")) : digits;

function signed(digits: string, isNegative: boolean, flags: string): string {
  if (isNegative) return flags.includes("(") ? `(${digits})` : `-${digits}`;
  return flags.includes("+") ? `+${digits}` : flags.includes(" ") ? ` ${digits}` : digits;
}

const widths: Readonly<Record<string, number>> = { TINYINT: 8, SMALLINT: 16, BIGINT: 64, INTERVAL_TIME: 64 };

const unsigned = (value: Whole, { kind }: SqlType, base: number): string =>
  BigInt.asUintN(widths[kind] ?? 32, BigInt(value)).toString(base);

function realText(kind: string, value: number, precision: number, flags: string): string | null {
  if (!Number.isFinite(value)) return String(value);
  const size = Math.abs(value);
  if (kind === "f") return signed(grouped(fixed(size, precision), flags), value < 0, flags);
  if (kind === "e") return signed(scientific(size, precision), value < 0, flags);
  if (kind !== "g") return null;
  const digits = precision || 1;
  const isPlain = size === 0 || (size >= 1e-4 && size < 10 ** digits);
  const whole = size === 0 ? 1 : Math.floor(Math.log10(size)) + 1;
  return signed(isPlain ? fixed(size, Math.max(0, digits - whole)) : scientific(size, digits - 1), value < 0, flags);
}

/** Writes a number with `precision` digits after the point. It rounds the decimal digits that Java prints for the number, and a half is rounded up. */
function fixed(size: number, precision: number): string {
  const scaled = parseDecimal(javaDoubleText(size, "java17"), 700, precision);
  const digits = String(scaled ?? 0).padStart(precision + 1, "0");
  return precision === 0 ? digits : `${digits.slice(0, -precision)}.${digits.slice(-precision)}`;
}

const scientific = (size: number, precision: number): string =>
  size.toExponential(precision).replace(/e([+-])(\d)$/, "e$10$2");
