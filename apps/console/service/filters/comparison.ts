// Compares the values of expressions and computes with them. Integers and decimals are exact, whatever their size.
import { Decimal } from "@blumfeld/core/java";
import { exactNumber } from "@blumfeld/core/json";
import {
  Moment,
  meantBy,
  meantText,
  momentOf,
  nanosOf,
  numberIn,
  Typed,
} from "@blumfeld/operations/records/typed-values";

type Numeric = number | bigint | Decimal;

/** The values of the headers that have one name. A comparison fits if it fits one of them; otherwise the last counts. */
export class Several extends Typed {
  readonly all: readonly unknown[];

  constructor(all: readonly unknown[]) {
    super(all.at(-1), null);
    this.all = all;
  }
}

export const isNumeric = (value: unknown): value is Numeric =>
  typeof value === "number" || typeof value === "bigint" || value instanceof Decimal;

/** The number that a value stands for, also if it is written as a string. Null if it is none. */
export function numberOf(given: unknown): Numeric | null {
  const value = meantBy(given);
  if (isNumeric(value)) return value;
  if (value instanceof Moment) return value.stored;
  const number = typeof value === "string" ? numberIn(value) : null;
  return number ?? (given instanceof Typed && isNumeric(given.written) ? given.written : null);
}

export const toDouble = (value: Numeric): number => (value instanceof Decimal ? value.toNumber() : Number(value));

/** A value as text: a string as it is, a date in ISO 8601, and anything else as JSON. */
export function textOf(given: unknown): string {
  const value = meantBy(given);
  if (value instanceof Moment) return value.text;
  return typeof value === "object" && value !== null ? meantText(value) : String(value);
}

export function isTrue(given: unknown): boolean {
  const value = meantBy(given);
  return value instanceof Decimal ? value.unscaled !== 0n : Boolean(value);
}

/** Decimals with more digits after or before the point are computed as doubles. */
const scaleMax = 2_000;

/** The digits of both numbers at one scale. Null if one has no exact form. */
function aligned(one: Numeric, other: Numeric): readonly [bigint, bigint, scale: number] | null {
  const [left, right] = [one, other].map((value) => {
    if (typeof value === "number") return Number.isFinite(value) ? Decimal.parse(String(value)) : null;
    return typeof value === "bigint" ? new Decimal(value, 0) : value;
  });
  if (!left || !right || Math.max(Math.abs(left.scale), Math.abs(right.scale)) > scaleMax) return null;
  const scale = Math.max(left.scale, right.scale);
  const digits = (value: Decimal): bigint => value.unscaled * 10n ** BigInt(scale - value.scale);
  return [digits(left), digits(right), scale];
}

const sign = <Value>(one: Value, other: Value): number =>
  // biome-ignore lint/suspicious/noDoubleEquals: compares a number with a bigint exactly
  one < other ? -1 : one > other ? 1 : one == other ? 0 : Number.NaN;

/** Below, at or above 0 if `one` is less than, equal to or greater than `other`. NaN if they cannot be compared. */
export function order(one: unknown, other: unknown): number {
  const left = meantBy(one);
  const right = meantBy(other);
  if (typeof left === "string" && typeof right === "string") return sign(left, right);
  const isTimeLike = (value: unknown): boolean => value instanceof Moment || typeof value === "string";
  if (isTimeLike(left) && isTimeLike(right)) {
    const [from, to] = [left, right].map((value) => (value instanceof Moment ? value : momentOf(value as string)));
    if (from && to) return sign(from.nanos, to.nanos);
    // The beginning of a date, such as "2026-12", is compared as text. Longer numbers are timestamps.
    if (!/^\d{5,}$/.test(textOf(from ? right : left))) return sign(textOf(left), textOf(right));
  }
  const first = numberOf(one);
  const second = numberOf(other);
  if (first === null || second === null) return Number.NaN;
  if (!(first instanceof Decimal || second instanceof Decimal)) return sign(first, second);
  const digits = aligned(first, second);
  return digits === null ? sign(toDouble(first), toDouble(second)) : sign(digits[0], digits[1]);
}

/** Whether `test` holds for a pair of the values, if one of them stands for several. */
export function somePair(one: unknown, other: unknown, test: (one: unknown, other: unknown) => boolean): boolean {
  if (one instanceof Several) return one.all.some((item) => somePair(item, other, test));
  return other instanceof Several ? other.all.some((item) => test(one, item)) : test(one, other);
}

/** Compares by value: `1 == 1.0`, `null == undefined`, `[1] == [1]` and, unless `isStrict`, `"1" == 1`. */
export function isSame(first: unknown, second: unknown, isStrict = false): boolean {
  return somePair(first, second, (one, other) => {
    if (one instanceof Typed) return isSame(one.meant, other, isStrict) || isWritten(one, other, isStrict);
    if (other instanceof Typed) return isSame(other, one, isStrict);
    if ((one ?? null) === (other ?? null)) return true;
    if (Array.isArray(one) && Array.isArray(other))
      return one.length === other.length && one.every((item, at) => isSame(item, other[at], isStrict));
    const isMixed = (typeof one === "string" && isNumeric(other)) || (isNumeric(one) && typeof other === "string");
    return !(isStrict && isMixed) && order(one, other) === 0;
  });
}

const isWritten = ({ written }: Typed, other: unknown, isStrict: boolean): boolean =>
  written !== null && isSame(written, other, isStrict);

export const atMs = (ms: number): Moment | number =>
  Number.isFinite(ms) && Math.abs(ms) < 2 ** 64
    ? new Moment(BigInt(Math.round(ms)) * nanosOf.millis, nanosOf.millis)
    : Number.NaN;

/** Applies `+`, `-`, `*`, `/` or `%`. With times, `+` and `-` count in milliseconds. */
export function arithmetic(operator: string, one: unknown, other: unknown): unknown {
  const from = meantBy(one);
  const to = meantBy(other);
  if (from instanceof Moment && to instanceof Moment && operator === "-") return Number(from.nanos - to.nanos) / 1e6;
  if (to instanceof Moment && isNumeric(from) && operator === "+") return arithmetic("+", to, from);
  if (from instanceof Moment && isNumeric(to) && (operator === "+" || operator === "-")) {
    const shift = atMs(operator === "+" ? toDouble(to) : -toDouble(to));
    return shift instanceof Moment ? new Moment(from.nanos + shift.nanos, nanosOf.millis) : shift;
  }
  const left = numberOf(one);
  const right = numberOf(other);
  if (left === null || right === null) return Number.NaN;
  const a = toDouble(left);
  const b = toDouble(right);
  const plain = { "+": a + b, "-": a - b, "*": a * b, "/": a / b, "%": a % b }[operator]!;
  // A result that is too large for a double would only take memory.
  if (operator === "/" || !Number.isFinite(plain)) return plain;
  if (Number.isSafeInteger(left) && Number.isSafeInteger(right) && Number.isSafeInteger(plain)) return plain;
  const digits = aligned(left, right);
  if (digits === null) return plain;
  const [x, y, scale] = digits;
  const exact =
    operator === "*"
      ? new Decimal(x * y, 2 * scale)
      : new Decimal(operator === "+" ? x + y : operator === "-" ? x - y : x % y, scale);
  return exact.scale === 0 ? exactNumber(String(exact.unscaled)) : exact;
}
