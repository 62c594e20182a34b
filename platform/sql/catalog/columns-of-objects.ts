// Finds the columns of a table in JSON objects, for records that have no schema.

import { withoutByteOrderMark } from "@blumfeld/core/base";
import { JsonNumber, parseJsonAs } from "@blumfeld/core/json";
import { readTimestamp } from "../formats/base/times.ts";
import { isSameType } from "../types/index.ts";
import {
  arrayType,
  bigintType,
  booleanType,
  decimalType,
  doubleType,
  rowType,
  stringType,
  timestampLtzType,
  timestampType,
} from "../types/make.ts";
import type { Field, SqlType } from "../types/type.ts";

/** How many levels of nested objects and arrays are searched for the types of columns. */
const depthMax = 10;
const digitsMax = 38;
/** How many strings of a field are remembered to find two for the same number. */
const fractionsMax = 1000;

/** A number that a DOUBLE may not hold exactly. */
const plainLongNumber = /^-?(?=[\d.]{16})(0|[1-9]\d*)(\.\d+)?$/;
const plainNumber = /^-?(0|[1-9]\d{0,39})(?:\.(\d{1,40}))?$/;
const numberLike = /^\s*[+-]?[\d.,]{1,80}([eE][+-]?\d+)?\s*$/;
const isoTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.(\d+))?(.*)$/;
const localMs = timestampType(3);
const zonedMs = timestampLtzType(3);

const numberOf = (digits: string): unknown => (plainLongNumber.test(digits) ? new JsonNumber(digits) : Number(digits));

/** How far times have come out of order, in sequences that each have an order of their own, such as partitions. */
export class Lateness {
  msMax = 0;
  readonly #latest = new Map<number, number>();

  add(ms: number, sequence: number): void {
    const latest = this.#latest.get(sequence) ?? ms;
    this.msMax = Math.max(this.msMax, latest - ms);
    this.#latest.set(sequence, Math.max(latest, ms));
  }
}

type Kind = "boolean" | "number" | "localTime" | "zonedTime" | "text" | "array" | "object";

/** What is known of the values in one place of the objects. */
class Shape {
  /** Null: all values were null. Values of different kinds are text. */
  kind: Kind | null = null;
  readonly fields = new Map<string, Shape>();
  element: Shape | null = null;
  readonly lateness = new Lateness();
  /** For numbers: the most digits before the point. For numbers and times: the most digits after it. */
  #wholeDigits = 1;
  #scale = 0;
  #fitsBigint = true;
  #fitsDouble = true;
  /** The number of digits after the point and the offset that all times have. False: they differ. */
  #timeForm: string | false | null = null;

  add(value: unknown, depth: number, sequence: number, fieldsMax: number): void {
    if (value === null || depth > depthMax || this.kind === "text") return;
    if (typeof value === "boolean") this.#note("boolean");
    else if (typeof value === "number") this.#addNumber(value);
    else if (value instanceof JsonNumber) this.#addLongNumber(value.text);
    else if (typeof value === "string") this.#addString(value, sequence);
    else if (Array.isArray(value)) {
      this.#note("array");
      this.element ??= new Shape();
      for (const each of value) this.element.add(each, depth + 1, sequence, fieldsMax);
    } else {
      this.#note("object");
      for (const [name, each] of Object.entries(value as object)) {
        if (!this.fields.has(name) && this.fields.size < fieldsMax) this.fields.set(name, new Shape());
        this.fields.get(name)?.add(each, depth + 1, sequence, fieldsMax);
      }
    }
  }

  #note(kind: Kind): void {
    this.kind = this.kind === null || this.kind === kind ? kind : "text";
  }

  #addNumber(value: number): void {
    this.#note("number");
    const size = Math.abs(value);
    while (this.#wholeDigits <= digitsMax && size >= 10 ** this.#wholeDigits) this.#wholeDigits++;
    if (Number.isSafeInteger(value)) return;
    this.#fitsBigint = false;
    const [digits, exponent = "0"] = String(size).split("e");
    this.#scale = Math.max(this.#scale, (digits!.split(".")[1]?.length ?? 0) - Number(exponent));
  }

  #addLongNumber(text: string): void {
    const [whole = "", written = ""] = text.replace("-", "").split(".");
    const fraction = written.replace(/0+$/, "");
    const number = Number(text);
    const digits = `${whole}${fraction}`.replace(/^0+/, "");
    // A fraction that a program has printed from a DOUBLE has the digits of that DOUBLE, however many they are.
    const isDouble =
      fraction === ""
        ? Number.isSafeInteger(number)
        : [number.toExponential(), number.toExponential(Math.min(digits.length - 1, 100))].some(
            (each) => each.replace(/e.*|\D/g, "") === digits,
          );
    if (isDouble) {
      this.#addNumber(number);
      return;
    }
    this.#note("number");
    const integer = BigInt(text.split(".")[0]!);
    this.#fitsDouble = false;
    this.#fitsBigint &&= written === "" && BigInt.asIntN(64, integer) === integer;
    this.#wholeDigits = Math.max(this.#wholeDigits, whole.length);
    this.#scale = Math.max(this.#scale, fraction.length);
  }

  #addString(text: string, sequence: number): void {
    const [, fraction = "", zone] = isoTime.exec(text) ?? [];
    const ms = zone === undefined ? undefined : readTimestamp(text, zone === "" ? localMs : zonedMs, "ISO-8601");
    this.#note(ms === undefined ? "text" : zone === "" ? "localTime" : "zonedTime");
    if (ms === undefined) return;
    const form = `${fraction.length}${zone}`;
    this.#timeForm = this.#timeForm === null || this.#timeForm === form ? form : false;
    this.#scale = Math.max(this.#scale, fraction.length);
    this.lateness.add(ms as number, sequence);
  }

  /** Whether all times in these values have the same order as their texts. */
  get sortsAsText(): boolean {
    return this.#timeForm !== false && [...this.fields.values()].every((each) => each.sortsAsText);
  }

  /** The type that holds all values exactly. STRING if there is no other, or if the values do not show their type. */
  type(hasTimes: boolean): SqlType {
    switch (this.kind) {
      case "boolean":
        return booleanType;
      case "number":
        if (this.#fitsBigint) return bigintType;
        if (this.#fitsDouble) return doubleType;
        return this.#wholeDigits + this.#scale <= digitsMax ? decimalType(digitsMax, this.#scale) : stringType;
      case "localTime":
      case "zonedTime": {
        const precision = Math.max(3, Math.ceil(this.#scale / 3) * 3);
        return !hasTimes ? stringType : (this.kind === "localTime" ? timestampType : timestampLtzType)(precision);
      }
      case "array":
        return arrayType(this.element!.type(hasTimes));
      case "object":
        return this.fields.size === 0
          ? stringType
          : rowType([...this.fields].map(([name, shape]) => ({ name, type: shape.type(hasTimes) })));
      default:
        return stringType;
    }
  }
}

/** A column whose strings are mostly numbers, as those of a CSV file are. */
export interface NumberColumn {
  /** The type that holds them. Null if some are not plain numbers, such as `01067`, `9,5` or `n/a`. */
  readonly type: SqlType | null;
  readonly sortsAsText: boolean;
}

/** What is known of the values of a field, as numbers. Empty strings count as null. */
class NumbersInStrings {
  readonly #shape = new Shape();
  #isPlain = true;
  /** The strings with a fraction, by their text without trailing zeros. */
  readonly #fractions = new Map<string, string>();
  /** Versions such as 1.1 and 1.10 are different strings, and would be the same number. */
  #isAmbiguous = false;
  /** How many more values look like numbers than do not. */
  #majority = 0;
  /** The length that all values have, if they consist of digits. False: they differ. */
  #length: number | false | null = null;

  add(value: unknown): void {
    if (value === null || value === "") return;
    if (typeof value === "number") {
      this.#shape.add(value, 0, 0, 0);
      this.#length = false;
      this.#majority++;
      return;
    }
    const text = value instanceof JsonNumber ? value.text : typeof value === "object" ? "" : String(value);
    this.#majority += numberLike.test(text) ? 1 : -1;
    if (this.#length !== false)
      this.#length = (this.#length ?? text.length) === text.length && /^\d+$/.test(text) ? text.length : false;
    const plain = this.#isPlain ? plainNumber.exec(text) : null;
    this.#isPlain = plain !== null;
    if (plain === null) return;
    this.#shape.add(numberOf(text), 0, 0, 0);
    if (plain[2] === undefined || this.#fractions.size >= fractionsMax) return;
    const number = text.replace(/0+$/, "");
    this.#isAmbiguous ||= (this.#fractions.get(number) ?? text) !== text;
    this.#fractions.set(number, text);
  }

  get column(): NumberColumn | null {
    if (this.#majority <= 0) return null;
    const type = this.#shape.type(false);
    return {
      type: this.#isPlain && !this.#isAmbiguous && type !== stringType ? type : null,
      sortsAsText: this.#length !== false,
    };
  }
}

/** A column that has ISO 8601 times, by itself or in its fields or elements. */
export interface TimeColumn {
  /** Its type with timestamps in place of these strings. */
  readonly type: SqlType;
  readonly sortsAsText: boolean;
  readonly latenessMs: number;
}

/** Collects the fields of JSON objects, in the order in which they first occur. */
export class ObjectColumns {
  readonly #shape = new Shape();
  readonly #numbers = new Map<string, NumbersInStrings>();

  /**
   * Returns false if the text is no JSON object. `sequence` numbers the partition, or the part of it, that the text is
   * from. An object that has `fieldsMax` fields gets no further ones.
   */
  add(text: string, sequence = 0, fieldsMax = Number.POSITIVE_INFINITY): boolean {
    if (!/^\s*\{/.test(text)) return false;
    let value: unknown;
    try {
      value = parseJsonAs(withoutByteOrderMark(text), { number: numberOf, hasPlainObjects: true });
    } catch {
      return false;
    }
    this.#shape.add(value, 0, sequence, fieldsMax);
    for (const name of Object.keys(value as object)) {
      if (!this.#numbers.has(name) && this.#shape.fields.has(name)) this.#numbers.set(name, new NumbersInStrings());
      this.#numbers.get(name)?.add((value as Record<string, unknown>)[name]);
    }
    return true;
  }

  /** The columns that fit all objects. Times are strings in them. */
  get columns(): Field[] {
    return [...this.#shape.fields].map(([name, shape]) => ({ name, type: shape.type(false) }));
  }

  get numbers(): Map<string, NumberColumn> {
    const found = new Map<string, NumberColumn>();
    for (const [name, { column }] of this.#numbers)
      if (column !== null && this.#shape.fields.get(name)!.kind === "text") found.set(name, column);
    return found;
  }

  get times(): Map<string, TimeColumn> {
    const found = new Map<string, TimeColumn>();
    for (const [name, shape] of this.#shape.fields) {
      const type = shape.type(true);
      if (!isSameType(type, shape.type(false)))
        found.set(name, { type, sortsAsText: shape.sortsAsText, latenessMs: shape.lateness.msMax });
    }
    return found;
  }
}

/** The columns that fit all of these JSON objects. Null if one of the texts is no JSON object, or if none has a field. */
export function columnsOfObjects(texts: readonly string[]): Field[] | null {
  const objects = new ObjectColumns();
  const columns = texts.every((text) => objects.add(text)) ? objects.columns : [];
  return columns.length === 0 ? null : columns;
}
