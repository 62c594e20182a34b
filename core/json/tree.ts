// Parses JSON into trees that keep what JSON.parse loses: the digits of numbers, and the order of keys such as "1".
import { JsonCursor, type JsonRules } from "./cursor.ts";

/** A tree whose objects are maps, and whose numbers have the type `Numeric`. */
export type JsonTree<Numeric> =
  null | boolean | string | Numeric | readonly JsonTree<Numeric>[] | ReadonlyMap<string, JsonTree<Numeric>>;

export type Json = JsonTree<JsonNumber>;
export type JsonObject = ReadonlyMap<string, Json>;

/** A number with the digits that it has in the text. */
export class JsonNumber {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

export const isJsonObject = (json: unknown): json is JsonObject => json instanceof Map;
export const isJsonArray = (json: unknown): json is readonly Json[] => Array.isArray(json);

/** What a tree is made of. */
export interface JsonShape {
  /** Converts the text of a number. Default: to a `JsonNumber`. */
  readonly number?: (text: string) => unknown;
  /** Whether objects become JavaScript's objects instead of maps. */
  readonly hasPlainObjects?: boolean;
  /** Whether an object may not have a key twice. Otherwise the last value counts. Only for maps. */
  readonly hasUniqueKeys?: boolean;
}

/** Jackson's limit. Converting a number takes time that grows faster than its length. */
const numberLengthMax = 1000;

/** Reads the value at the cursor, and leaves what follows it to the caller. `depth`: how many values contain it. */
export function readJson(cursor: JsonCursor, shape: JsonShape = {}, depth = 0): unknown {
  const first = cursor.peek();
  if (first === 0x22) return cursor.string();
  if (first === 0x7b || first === 0x5b) {
    cursor.checkDepth(depth);
    const read = first === 0x5b ? readArray : shape.hasPlainObjects === true ? readObject : readMap;
    return read(cursor, shape, depth + 1);
  }
  const start = cursor.skip();
  if (first === 0x6e) return null;
  if (first === 0x74 || first === 0x66) return first === 0x74;
  const text = cursor.text.slice(start, cursor.at);
  if (text.length > numberLengthMax)
    cursor.fail(`a number has ${text.length} characters, ${numberLengthMax} are allowed`, start);
  return shape.number === undefined ? new JsonNumber(text) : shape.number(text);
}

function readArray(cursor: JsonCursor, shape: JsonShape, depth: number): unknown {
  const items: unknown[] = [];
  for (let hasNext = cursor.firstItem(); hasNext; hasNext = cursor.nextItem())
    items.push(readJson(cursor, shape, depth));
  return items;
}

function readMap(cursor: JsonCursor, shape: JsonShape, depth: number): unknown {
  const members = new Map<string, unknown>();
  for (let hasNext = cursor.firstMember(); hasNext; hasNext = cursor.nextMember()) {
    const key = cursor.key();
    if (shape.hasUniqueKeys === true && members.has(key)) cursor.fail(`an object has the key "${key}" twice`);
    members.set(key, readJson(cursor, shape, depth));
  }
  return members;
}

function readObject(cursor: JsonCursor, shape: JsonShape, depth: number): unknown {
  const members: Record<string, unknown> = {};
  for (let hasNext = cursor.firstMember(); hasNext; hasNext = cursor.nextMember())
    setMember(members, cursor.key(), readJson(cursor, shape, depth));
  return members;
}

/** Sets a member of a new object. An assignment to `__proto__` would change the object's prototype instead. */
export function setMember(target: Record<string, unknown>, key: string, value: unknown): void {
  if (key === "__proto__")
    Object.defineProperty(target, key, { value, configurable: true, enumerable: true, writable: true });
  else target[key] = value;
}

/** Parses a text that is one JSON value. Throws a `JsonProblem` if it is not, or exceeds a limit. */
export function parseJsonAs(text: string, options: JsonRules & JsonShape): unknown {
  const cursor = new JsonCursor(text, options);
  const value = readJson(cursor, options);
  cursor.end();
  return value;
}

/** Parses a text as `parseJsonAs` does, to maps and `JsonNumber`s. */
export function parseJson(text: string, options: JsonRules & Pick<JsonShape, "hasUniqueKeys"> = {}): Json {
  return parseJsonAs(text, options) as Json;
}

/** Whether the text of a JSON number has neither a fraction nor an exponent. */
export const isIntegerText = (text: string): boolean => !/[.eE]/.test(text);

/** Converts the text of a JSON number. An integer beyond 2^53 becomes a bigint, so that it keeps its digits. */
export function exactNumber(text: string): number | bigint {
  const number = Number(text);
  return Number.isSafeInteger(number) || !isIntegerText(text) ? number : BigInt(text);
}

/** Finds integers that JSON.parse may round, and numbers that it may make infinite. A match in a string does no harm. */
const longNumber = /\d{16}|\d[eE]\+?\d{3}/;

/**
 * Parses a text as JSON.parse does, except that long integers keep their digits. `options` count only for a text with
 * a long number. Throws a SyntaxError if the text is not JSON.
 */
export function parseExact(text: string, options: JsonRules & Pick<JsonShape, "number"> = {}): unknown {
  if (!longNumber.test(text)) return JSON.parse(text);
  return parseJsonAs(text, { number: exactNumber, hasPlainObjects: true, ...options });
}
