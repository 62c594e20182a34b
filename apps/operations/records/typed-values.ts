// Values whose meaning differs from the JSON in which they are written, such as a decimal in base64 or a date as a
// number of days. Filters compare the meaning, and lists show it.
import { clockText, Decimal, dayOf, fractionText, isDate, isoDate } from "@blumfeld/core/java";
import { exactNumber, isIntegerText, parseJsonAs } from "@blumfeld/core/json";

/** Gives parsed JSON the meaning that a schema says it has. What does not fit the schema stays as it is. */
export type Interpreter = (json: unknown) => unknown;

/** A value with a second form. A filter may use either: `value.n == 5` and `value.n.int == 5` fit `{"n":{"int":5}}`. */
export class Typed {
  readonly meant: unknown;
  readonly written: unknown;

  constructor(meant: unknown, written: unknown) {
    this.meant = meant;
    this.written = written;
  }
}

export const meantBy = (value: unknown): unknown => (value instanceof Typed ? meantBy(value.meant) : value);

export const nanosOf = { day: 86_400_000_000_000n, millis: 1_000_000n, micros: 1_000n, nanos: 1n } as const;

/** A date or a timestamp. One without a zone counts as UTC. */
export class Moment {
  /** Nanoseconds since 1970. */
  readonly nanos: bigint;
  /** The unit in which the record stores it, in nanoseconds. */
  readonly unit: bigint;
  readonly text: string;

  constructor(nanos: bigint, unit: bigint, text?: string) {
    this.nanos = nanos;
    this.unit = unit;
    this.text = text ?? `${localText(nanos)}Z`;
  }

  /** The number that is stored, such as the days since 1970. */
  get stored(): number | bigint {
    return exactNumber(String(this.nanos / this.unit));
  }
}

const sinceMidnight = (nanos: bigint): bigint => ((nanos % nanosOf.day) + nanosOf.day) % nanosOf.day;

export const dateText = (nanos: bigint): string => isoDate(Number((nanos - sinceMidnight(nanos)) / nanosOf.day), 6);

export function timeText(nanos: bigint): string {
  const ofDay = Number(sinceMidnight(nanos));
  return clockText(Math.floor(ofDay / 1e9) * 1000) + fractionText(ofDay % 1e9, 3);
}

export const localText = (nanos: bigint): string => `${dateText(nanos)}T${timeText(nanos)}`;

const isoForm =
  /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(?:Z|([+-])(\d\d)(?::?(\d\d))?)?)?$/;

/** Reads a date or a timestamp in ISO 8601. Null if the text is neither. */
export function momentOf(text: string, unit: bigint = nanosOf.millis): Moment | null {
  const found = isoForm.exec(text);
  if (found === null) return null;
  const at = (group: number): number => Number(found[group] ?? 0);
  if (!isDate(at(1), at(2), at(3)) || at(4) > 24 || at(5) > 59 || at(6) > 60) return null;
  const zoneMinutes = (found[8] === "-" ? -1 : 1) * (at(9) * 60 + at(10));
  const seconds = dayOf(at(1), at(2), at(3)) * 86_400 + at(4) * 3600 + (at(5) - zoneMinutes) * 60 + at(6);
  return new Moment(BigInt(seconds) * 1_000_000_000n + BigInt((found[7] ?? "").padEnd(9, "0")), unit, text);
}

const numberForm = /^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,4})?$/;
const numberCharsMax = 1_000;
/** A double keeps this many digits of every decimal number. */
const safeDigitsMax = 15;

/** Reads a number without losing a digit. Null if the text is not a number. */
export function numberIn(text: string): number | bigint | Decimal | null {
  if (text.length > numberCharsMax || !numberForm.test(text)) return null;
  if (isIntegerText(text)) return exactNumber(text);
  return text.length <= safeDigitsMax ? Number(text) : Decimal.parse(text);
}

/** A decimal from the base64 of its digits, as Connect and Confluent's Protobuf type write it. Null if it is none. */
export function decimalIn(base64: unknown, scale: unknown): Decimal | null {
  const isBase64 = typeof base64 === "string" && base64.length <= numberCharsMax && /^[\w+/=-]*$/.test(base64);
  if (!isBase64 || !(Math.abs(Number(scale)) <= numberCharsMax) || !Number.isInteger(Number(scale))) return null;
  return Decimal.fromBytes(Buffer.from(base64, "base64"), Number(scale));
}

/** A float of 32 bits with the fewest digits that identify it: 1.1, not 1.100000023841858. */
export function floatIn(json: unknown): unknown {
  const written = json instanceof Decimal ? json.toNumber() : json;
  if (typeof written !== "number") return json;
  for (let digits = 1; digits < 10; digits++) {
    const short = Number(written.toPrecision(digits));
    if (Math.fround(short) === written) return short === written ? json : new Typed(short, json);
  }
  return json;
}

/** Parses JSON so that every number keeps its digits. */
export function parseDigits(text: string): unknown {
  if (!/[\d.]{16}/.test(text)) return JSON.parse(text);
  return parseJsonAs(text, { hasPlainObjects: true, number: (digits) => numberIn(digits) ?? Number(digits) });
}

export type Members = Readonly<Record<string, unknown>>;

export const isMembers = (value: unknown): value is Members =>
  typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;

export const mapMembers = (members: Members, map: (value: unknown, name: string) => unknown): Members =>
  Object.fromEntries(Object.entries(members).map(([name, value]) => [name, map(value, name)]));

/** Writes what a value means as JSON: decimals as numbers, and dates in ISO 8601. */
export function meantText(given: unknown): string {
  const value = meantBy(given);
  if (value instanceof Moment) return JSON.stringify(value.text);
  if (value instanceof Decimal || typeof value === "bigint") return String(value);
  if (Array.isArray(value)) return `[${value.map(meantText).join(",")}]`;
  if (!isMembers(value)) return JSON.stringify(value) ?? "null";
  const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${meantText(member)}`);
  return `{${members.join(",")}}`;
}
