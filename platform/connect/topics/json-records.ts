// What the records of Connect's internal topics have in common: a text as key, and a JSON object without a schema as value.

export interface TopicRecord {
  readonly key: string;
  /** The record's value as JSON text. Null deletes the key from the topic. */
  readonly value: string | null;
}

/** The fields of a record's value. `text`, `textOrNull`, `count` and `object` throw a TypeError if the field has another type. */
export class JsonFields {
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(fields: Readonly<Record<string, unknown>>) {
    this.#fields = fields;
  }

  has(name: string): boolean {
    return Object.hasOwn(this.#fields, name) && this.#fields[name] !== null;
  }

  text(name: string): string {
    const value = this.#fields[name];
    if (typeof value === "string") return value;
    throw new TypeError(`the field ${name} is not a string`);
  }

  textOrNull(name: string): string | null {
    return this.has(name) ? this.text(name) : null;
  }

  count(name: string): number {
    const value = this.#fields[name];
    if (typeof value === "number" && Number.isSafeInteger(value)) return value;
    throw new TypeError(`the field ${name} is not an integer`);
  }

  isTrue(name: string): boolean {
    return this.#fields[name] === true;
  }

  object(name: string): Readonly<Record<string, unknown>> {
    return objectOf(this.#fields[name], `the field ${name}`);
  }
}

export function jsonFields(text: string): JsonFields {
  return new JsonFields(objectOf(JSON.parse(text), "the record's value"));
}

function objectOf(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as Record<string, unknown>;
  throw new TypeError(`${what} is not an object`);
}
