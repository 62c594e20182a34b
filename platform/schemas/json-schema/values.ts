// Converts JSON to JavaScript's values and back. Integers beyond 2^53 are bigints, so that 64-bit integers keep their digits.
import {
  exactNumber,
  isJsonArray,
  type Json,
  JsonNumber,
  type JsonObject,
  parseExact,
  setMember,
} from "@blumfeld/core/json";
import { ValueError } from "../schema.ts";
import { jsonSchemaLimits as limits } from "./limits.ts";
import { type PathStep, pathText } from "./value-path.ts";

/** Parses the JSON text of a value. Throws a `ValueError` if it is not valid JSON. */
export function parseValue(text: string): unknown {
  try {
    return parseExact(text, { number: numberOf, depthMax: limits.depthMax });
  } catch (error) {
    if (error instanceof SyntaxError) throw new ValueError(`the bytes are not valid JSON: ${error.message}`);
    throw error;
  }
}

export function plainValue(json: Json): unknown {
  if (typeof json !== "object" || json === null) return json;
  if (json instanceof JsonNumber) return numberOf(json.text);
  if (isJsonArray(json)) return json.map(plainValue);
  const object: Record<string, unknown> = {};
  for (const [key, member] of json as JsonObject) setMember(object, key, plainValue(member));
  return object;
}

export function numberOf(text: string): number | bigint {
  if (!Number.isFinite(Number(text)))
    throw new ValueError(`${text} is beyond what a 64-bit floating-point number holds`);
  return exactNumber(text);
}

/** Writes a value as JSON.stringify does, but with bigints. Throws a `ValueError` for what JSON does not have, such as NaN. */
export function writeValue(value: unknown): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof RangeError)) throw error;
    return new ValueWriter().write(value);
  }
  // JSON.stringify writes null for NaN and infinity and reports no error. ValueWriter throws an error that names the place of such a value.
  if (text === undefined || (text.includes("null") && hasLostNumber(value))) return new ValueWriter().write(value);
  return text;
}

function hasLostNumber(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value);
  if (typeof value !== "object" || value === null) return false;
  return Object.values(value).some(hasLostNumber);
}

/** Writes JSON. Slower than JSON.stringify, but if JSON cannot represent a value, the error names the place of that value. */
class ValueWriter {
  readonly #outer = new Set<unknown>();
  readonly #path: PathStep[] = [];

  write(value: unknown): string {
    return this.#write(value, "") ?? this.#fail(`is ${typeof value}, which JSON does not have`);
  }

  #write(given: unknown, key: string): string | undefined {
    const value = hasToJson(given) ? given.toJSON(key) : given;
    if (typeof value === "bigint") return String(value);
    if (typeof value === "number" && !Number.isFinite(value)) this.#fail(`is ${value}, which JSON does not have`);
    if (typeof value !== "object" || value === null) return JSON.stringify(value);
    if (value instanceof Number || value instanceof String || value instanceof Boolean) return JSON.stringify(value);
    if (this.#outer.has(value)) this.#fail("holds itself");
    if (this.#outer.size >= limits.depthMax) this.#fail(`is nested deeper than ${limits.depthMax} levels`);
    this.#outer.add(value);
    const text = Array.isArray(value) ? this.#array(value) : this.#object(value);
    this.#outer.delete(value);
    return text;
  }

  #array(items: readonly unknown[]): string {
    return `[${items.map((item, index) => this.#inside(index, item) ?? "null").join(",")}]`;
  }

  #object(object: object): string {
    const members = Object.entries(object).flatMap(([key, member]) => {
      const text = this.#inside(key, member);
      return text === undefined ? [] : [`${JSON.stringify(key)}:${text}`];
    });
    return `{${members.join(",")}}`;
  }

  #inside(step: PathStep, value: unknown): string | undefined {
    this.#path.push(step);
    const text = this.#write(value, String(step));
    this.#path.pop();
    return text;
  }

  #fail(reason: string): never {
    const path = pathText(this.#path);
    throw new ValueError(`${path || "the value"} ${reason}`, path);
  }
}

const hasToJson = (value: unknown): value is { toJSON(key: string): unknown } =>
  typeof value === "object" && value !== null && typeof (value as { toJSON?: unknown }).toJSON === "function";
