// Reads fields from the JSON bodies of requests. If a field is missing or has the wrong type, the error names the field.
import { HttpError } from "@blumfeld/service";
import { unprocessable } from "./errors.ts";

export type Fields = Readonly<Record<string, unknown>>;

/** The body as an object. Throws an HttpError with the status 422 for anything else. `known`: the fields that it may have. */
export function fieldsOf(body: unknown, known: readonly string[], what = "The body"): Fields {
  if (body === undefined) throw unprocessable(`${what} is empty: an object with ${known.join(", ")} is expected`);
  if (typeof body !== "object" || body === null || Array.isArray(body)) throw unprocessable(`${what} is not an object`);
  const strange = Object.keys(body).find((name) => !known.includes(name));
  if (strange !== undefined) throw unprocessable(`Unrecognized field: ${strange.slice(0, 100)}`);
  return body as Fields;
}

/** A list of objects. Null if the field is absent. */
export function listOf(fields: Fields, name: string, known: readonly string[]): readonly Fields[] | null {
  const list = fields[name] ?? null;
  if (list === null) return null;
  if (!Array.isArray(list)) throw unprocessable(`${name} is not a list`);
  return list.map((item, index) => fieldsOf(item, known, `${name}[${index}]`));
}

export function requiredList(fields: Fields, name: string, known: readonly string[]): readonly Fields[] {
  return listOf(fields, name, known) ?? missing(name);
}

export function readStringField(fields: Fields, name: string): string | null {
  const value = fields[name] ?? null;
  if (value === null || typeof value === "string") return value;
  throw unprocessable(`${name} is not a string`);
}

export const requiredText = (fields: Fields, name: string): string => readStringField(fields, name) ?? missing(name);

/** Reads an integer of at least `least`. It may also be written as text, which Confluent's proxy accepts too. Null if the field is absent or null. */
export function integerOf(fields: Fields, name: string, least = 0): number | null {
  const value = fields[name] ?? null;
  if (value === null) return null;
  const number = typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : value;
  if (typeof number !== "number" || !Number.isSafeInteger(number) || number < least)
    throw unprocessable(`${name} is not an integer of at least ${least}`);
  return number;
}

export const requiredInteger = (fields: Fields, name: string, least = 0): number =>
  integerOf(fields, name, least) ?? missing(name);

export function flagOf(fields: Fields, name: string): boolean {
  const value = fields[name] ?? false;
  if (typeof value !== "boolean") throw unprocessable(`${name} is neither true nor false`);
  return value;
}

/** A number in a path, such as a partition. Throws an HttpError with the status 404 if it is none, as if there were no such path. */
export function numberInPath(text: string): number {
  if (/^-?\d{1,10}$/.test(text)) return Number(text);
  throw new HttpError(404, "HTTP 404 Not Found");
}

function missing(name: string): never {
  throw unprocessable(`${name} may not be null`);
}
