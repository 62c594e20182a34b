// Encodes values type by type. The generated encoder makes the same bytes faster, but this one accepts more forms of logical types, and its errors name the
// path of the field. So it is used for values that the generated encoder refuses, and for all values where a program forbids generated code.
import { ValueError } from "../schema.ts";
import { type BytesOut, encodeInto, misfit } from "./bytes-out.ts";
import { pathText } from "./decode.ts";
import { defaultBytes } from "./defaults.ts";
import { avroLimits, isStackOverflow } from "./limits.ts";
import { toStored } from "./logical-values.ts";
import { type AvroType, branchName, type RecordType } from "./types.ts";
import { branchOf, formOfValue, unionForm } from "./value-forms.ts";

/** Encodes a value. If the value does not fit, throws a ValueError that names the field, its value and what is allowed there. */
export function encodeWith(type: AvroType, value: unknown, isStored: boolean, isStrict = false): Buffer {
  try {
    return encodeInto((target) => new TypeWriter(target, isStored, isStrict).write(type, value), value);
  } catch (error) {
    if (isStackOverflow(error)) throw new ValueError("the value is nested too deeply for this program's stack");
    throw error;
  }
}

/** The error for a member of a value that is not a field of its record. `path` ends with the member's name. */
export function unknownField({ fields, name }: RecordType, path: readonly (string | number)[]): ValueError {
  const names = `${fields
    .slice(0, 20)
    .map((field) => field.name)
    .join(", ")}${fields.length > 20 ? ", …" : ""}`;
  return new ValueError(
    `${pathText(path).slice(0, 200)} is not a field of ${name}, which has ${names || "none"}`,
    pathText(path),
  );
}

class TypeWriter {
  readonly #target: BytesOut;
  readonly #isStored: boolean;
  readonly #isStrict: boolean;
  readonly #path: (string | number)[] = [];

  constructor(target: BytesOut, isStored: boolean, isStrict: boolean) {
    this.#target = target;
    this.#isStrict = isStrict;
    this.#isStored = isStored;
  }

  write(type: AvroType, value: unknown): void {
    const stored = this.#stored(type, value);
    switch (type.kind) {
      case "null":
        if (value !== null) this.#refuse(type, value);
        return;
      case "array":
        return this.#array(type.items, value);
      case "map":
        return this.#map(type.values, value);
      case "record":
        return this.#record(type, value);
      case "union": {
        const form = unionForm(type, this.#isStored);
        const found = branchOf(form, value);
        if (found === null) return this.#refuse(type, value);
        this.#target.unsigned(found.index * 2);
        return this.write(type.branches[found.index]!, found.value);
      }
      case "enum": {
        const index = type.symbols.indexOf(value as string);
        if (index < 0) this.#refuse(type, value);
        return this.#target.unsigned(index * 2);
      }
      default:
        try {
          if (type.kind === "fixed") this.#target.fixed(stored, type.size);
          else this.#target[type.kind](stored);
        } catch (error) {
          if (error !== misfit) throw error;
          this.#refuse(type, value);
        }
    }
  }

  #stored(type: AvroType, value: unknown): unknown {
    if (type.kind === "union" || type.logical === null || this.#isStored) return value;
    const stored = toStored(type.logical, value, type.kind === "fixed" ? type.size : 0);
    if (stored === null) this.#refuse(type, value);
    // If a time was given as text, `toStored` returns a bigint, but the type int needs a number.
    return type.kind === "int" && typeof stored === "bigint" ? Number(stored) : stored;
  }

  #array(items: AvroType, value: unknown): void {
    if (!Array.isArray(value)) return this.#refuse("an array", value);
    const { length } = value;
    if (length > 0) this.#target.unsigned(length * 2);
    for (let index = 0; index < length; index++) this.#inside(index, items, value[index]);
    this.#target.unsigned(0);
  }

  #map(values: AvroType, value: unknown): void {
    if (formOfValue(value) !== "object") return this.#refuse("an object", value);
    const entries = Object.entries(value as object);
    if (entries.length > 0) this.#target.unsigned(entries.length * 2);
    for (const [key, member] of entries) {
      this.#target.string(key);
      this.#inside(key, values, member);
    }
    this.#target.unsigned(0);
  }

  #record(type: RecordType, value: unknown): void {
    if (formOfValue(value) !== "object") return this.#refuse(type, value);
    if (++this.#target.depth > avroLimits.valueDepthMax)
      throw new ValueError(
        `the value is nested deeper than ${avroLimits.valueDepthMax} levels. Does it hold itself?`,
        pathText(this.#path.slice(0, 10)),
      );
    if (this.#isStrict) {
      const unknown = Object.keys(value as object).find((key) => !type.fields.some(({ name }) => name === key));
      if (unknown !== undefined) throw unknownField(type, [...this.#path, unknown]);
    }
    for (const field of type.fields) {
      const member = (value as Readonly<Record<string, unknown>>)[field.name];
      if (member !== undefined || field.defaultValue === undefined) this.#inside(field.name, field.type, member);
      else this.#target.encoded(defaultBytes(field.type, field.defaultValue));
    }
    this.#target.depth--;
  }

  #inside(part: string | number, type: AvroType, value: unknown): void {
    this.#path.push(part);
    this.write(type, value);
    this.#path.pop();
  }

  #refuse(type: AvroType | string, value: unknown): never {
    const path = pathText(this.#path);
    const wanted = typeof type === "string" ? type : wantedBy(type, this.#isStored);
    throw new ValueError(`${path === "" ? "the value" : path} is ${shown(value)}, not ${wanted}`, path);
  }
}

const wantedForms: Readonly<Record<string, string>> = {
  null: "null",
  boolean: "a boolean",
  int: "an integer from -2147483648 to 2147483647",
  long: "an integer of 64 bits. One beyond 2^53 must be a bigint",
  float: "a number",
  double: "a number",
  bytes: "a Uint8Array",
  string: "a string",
};

const wantedLogical: Readonly<Record<string, string>> = {
  date: 'a date such as "2026-02-28"',
  "time-millis": 'a time such as "23:59:59.999"',
  "time-micros": 'a time such as "23:59:59.999999"',
  "timestamp-millis": "a valid Date",
  uuid: "a UUID",
  duration: "an object with months, days and milliseconds, each from 0 to 4294967295",
};

function wantedBy(type: AvroType, isStored: boolean): string {
  if (type.kind === "union") {
    const { tags } = unionForm(type, isStored);
    const choices = type.branches.map((branch, index) =>
      tags[index] === null ? branchName(branch) : `{ ${JSON.stringify(tags[index])}: … }`,
    );
    return `one of ${choices.join(", ")}`;
  }
  if (type.logical?.name === "decimal" && !isStored)
    return `a decimal number of at most ${type.logical.precision} digits, ${type.logical.scale} of them after the decimal point`;
  if (type.logical !== null && !isStored)
    return (
      wantedLogical[type.logical.name] ??
      `a time such as "2026-02-28T12:00:00.000001${type.logical.name.startsWith("local") ? "" : "Z"}"`
    );
  if (type.kind === "enum")
    return `one of ${type.symbols.slice(0, 20).join(", ")}${type.symbols.length > 20 ? ", …" : ""}`;
  if (type.kind === "fixed") return `a Uint8Array of ${type.size} bytes`;
  return wantedForms[type.kind] ?? `an object for ${branchName(type)}`;
}

/** Returns the value as error messages show it: shortened, but long enough that people can find it in their data. */
function shown(value: unknown): string {
  if (value === undefined) return "missing";
  if (typeof value === "string") return JSON.stringify(value.length > 60 ? `${value.slice(0, 60)}…` : value);
  if (typeof value === "bigint") return `${value}n`;
  if (value instanceof Uint8Array) return `a Uint8Array of ${value.length} bytes`;
  if (Array.isArray(value)) return `an array of ${value.length} elements`;
  if (value instanceof Date) return `the Date ${value.getTime()}`;
  if (typeof value === "object" && value !== null) {
    const keys = Object.keys(value);
    return `an object with ${keys.length === 0 ? "nothing" : keys.slice(0, 5).join(", ")}${keys.length > 5 ? ", …" : ""}`;
  }
  return typeof value === "function" || typeof value === "symbol" ? `a ${typeof value}` : String(value);
}
