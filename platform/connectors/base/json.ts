// Writes Connect's data as JSON text, for systems that take documents. All digits of integers and decimals are kept. The functions that write a schema's
// values are made once for each schema.
import { Decimal, logicalNames, type Schema } from "@blumfeld/connect";
import { dayMs, isLogical, jsonDouble, jsonFloat } from "@blumfeld/connect/data";

type Write = (value: unknown) => string;

const levelsMax = 1000;

export interface JsonForm {
  /** Whether a map whose keys are strings becomes a JSON object. Other maps become lists of entries. Data without a schema always has objects. */
  readonly isMapCompact: boolean;
  /** Writes one entry of a map, for maps that are written as lists of entries. */
  readonly entry: (key: string, value: string) => string;
  /** Writes a value of Connect's type Date. */
  readonly day: (value: Date) => string;
  /** Writes any other value that is a Date: one of Connect's types Time and Timestamp, or one without a schema. Default: as milliseconds. */
  readonly instant?: (value: Date) => string;
}

/** The form of Kafka Connect's JsonConverter, but with decimals as numbers. */
export const usualForm: JsonForm = {
  isMapCompact: true,
  entry: (key, value) => `[${key},${value}]`,
  day: (value) => String(Math.floor(value.getTime() / dayMs)),
};

export class JsonText {
  readonly #form: JsonForm;
  readonly #writers = new WeakMap<Schema, Write>();

  constructor(form: JsonForm) {
    this.#form = form;
  }

  text(value: unknown, schema: Schema | null): string {
    if (schema === null) return this.#plain(value, 0);
    let write = this.#writers.get(schema);
    if (write === undefined) {
      write = this.#writer(schema, 0);
      this.#writers.set(schema, write);
    }
    return write(value);
  }

  /** A null becomes its schema's default only where it is not allowed. */
  #writer(schema: Schema, level: number): Write {
    if (level > levelsMax) throw new TypeError(`the schema is nested in more than ${levelsMax} levels`);
    const write = this.#writerOfType(schema, level);
    const { defaultValue, isOptional } = schema;
    const absent = isOptional || defaultValue === undefined || defaultValue === null ? "null" : write(defaultValue);
    return (value) => (value === null || value === undefined ? absent : write(value));
  }

  #writerOfType(schema: Schema, level: number): Write {
    switch (schema.type) {
      case "struct": {
        const fields = (schema.fields ?? []).map((field, index) => ({
          name: field.name,
          start: `${index === 0 ? "{" : ","}${JSON.stringify(field.name)}:`,
          write: this.#writer(field.schema, level + 1),
        }));
        return (value) => {
          let text = "";
          for (const { name, start, write } of fields)
            text +=
              start + write(Object.hasOwn(value as object, name) ? (value as Record<string, unknown>)[name] : null);
          return text === "" ? "{}" : `${text}}`;
        };
      }
      case "array": {
        const write = this.#writer(schema.valueSchema!, level + 1);
        return (value) => `[${(value as readonly unknown[]).map(write).join(",")}]`;
      }
      case "map": {
        const writeKey = this.#writer(schema.keySchema!, level + 1);
        const writeValue = this.#writer(schema.valueSchema!, level + 1);
        const isObject = this.#form.isMapCompact && schema.keySchema!.type === "string";
        return (value) => this.#map(value as ReadonlyMap<unknown, unknown>, isObject, writeKey, writeValue);
      }
      case "string":
        return (value) => JSON.stringify(value);
      case "float32":
        return (value) => (typeof value === "number" ? jsonFloat(value) : scalarText(value));
      case "float64":
        return plainText;
      default: {
        if (!isLogical(schema)) return scalarText;
        const write = schema.name === logicalNames.date ? this.#form.day : (this.#form.instant ?? scalarText);
        return (value) => (value instanceof Date ? write(value) : scalarText(value));
      }
    }
  }

  #plain(value: unknown, level: number): string {
    if (level > levelsMax) throw new TypeError(`the value is nested in more than ${levelsMax} levels`);
    if (typeof value !== "object" || value === null) return plainText(value);
    if (value instanceof Date) return (this.#form.instant ?? scalarText)(value);
    if (value instanceof Decimal || value instanceof Uint8Array) return scalarText(value);
    const inner: Write = (each) => this.#plain(each, level + 1);
    if (Array.isArray(value)) return `[${value.map(inner).join(",")}]`;
    if (!(value instanceof Map)) {
      let text = "";
      for (const name of Object.keys(value))
        text += `${text === "" ? "{" : ","}${JSON.stringify(name)}:${inner((value as Record<string, unknown>)[name])}`;
      return text === "" ? "{}" : `${text}}`;
    }
    const isObject = [...value.keys()].every((key) => typeof key === "string");
    return this.#map(value, isObject, inner, inner);
  }

  #map(map: ReadonlyMap<unknown, unknown>, isObject: boolean, writeKey: Write, writeValue: Write): string {
    const entries: string[] = [];
    for (const [key, value] of map) {
      const name = writeKey(key);
      // If the key is null, `name` is `null` without quotes. But a field's name in JSON needs quotes, so it becomes `"null"`, as in Kafka Connect's
      // JsonConverter.
      const ownName = name === "null" ? '"null"' : name;
      entries.push(isObject ? `${ownName}:${writeValue(value)}` : this.#form.entry(name, writeValue(value)));
    }
    return isObject ? `{${entries.join(",")}}` : `[${entries.join(",")}]`;
  }
}

/**
 * Writes data without a schema. Its numbers are doubles, since integers are bigints. So 3 is written as 3.0, as by Kafka Connect: a system that derives a
 * field's type from its first value would otherwise take the field for one of integers.
 */
function plainText(value: unknown): string {
  return typeof value === "number" ? jsonDouble(value) : scalarText(value);
}

function scalarText(value: unknown): string {
  switch (typeof value) {
    case "string":
      return JSON.stringify(value);
    case "number":
      return Number.isFinite(value) ? String(value) : `"${value}"`;
    case "bigint":
    case "boolean":
      return String(value);
    default:
      if (value === null || value === undefined) return "null";
      if (value instanceof Date) return String(value.getTime());
      if (value instanceof Decimal) return value.toString();
      if (value instanceof Uint8Array) return `"${Buffer.from(value).toString("base64")}"`;
      throw new TypeError(`JSON cannot hold a ${typeof value}`);
  }
}

const usual = new JsonText(usualForm);

/**
 * Converts a value to JSON text. Decimals are numbers, bytes are base64, times are milliseconds and dates are days. The schema is null for data without one.
 */
export function jsonText(value: unknown, schema: Schema | null): string {
  return usual.text(value, schema);
}
