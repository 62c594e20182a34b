// Lists the differences between a record and what a test expects, as readable lines. A pure function that knows no test runner.
import { isDeepStrictEqual } from "node:util";

/** A record as consumers return it. */
export interface SeenRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  /** Set for a record of a typed topic. */
  readonly decoded?: { readonly key: unknown; readonly value: unknown };
}

/** What `expect.any(…)`, `expect.objectContaining(…)` and similar calls return in test runners. */
export interface AsymmetricMatcher {
  asymmetricMatch(other: unknown): boolean;
}

/**
 * What a key, value or header must be. Text, bytes or null: exactly this. A RegExp: text that matches. A function: returns true for the text. An asymmetric
 * matcher such as `expect.stringContaining(…)`: matches the text or the JSON in it. Anything else: JSON with at least these fields.
 */
export type ExpectedBytes =
  string | Uint8Array | null | RegExp | number | bigint | boolean | object | ((text: string | null) => boolean);

/** What a test expects of a record. Fields that are left out match anything. */
export interface ExpectedRecord {
  readonly key?: ExpectedBytes;
  readonly value?: ExpectedBytes;
  /** The record may have more headers. If it has several with one name, the last one counts. */
  readonly headers?: Readonly<Record<string, ExpectedBytes>>;
  readonly partition?: number;
  readonly offset?: number;
  /** The record's timestamp in milliseconds since 1970. */
  readonly timestamp?: number;
}

const expectedNames: Readonly<Record<keyof ExpectedRecord, true>> = {
  key: true,
  value: true,
  headers: true,
  partition: true,
  offset: true,
  timestamp: true,
};

/** Throws if `expected` has a field that records do not have. Otherwise a misspelt field would match every record. */
export function checkExpected(expected: ExpectedRecord): void {
  const unknown = Object.keys(expected).find((name) => !(name in expectedNames));
  if (unknown !== undefined)
    throw new TypeError(`a record has no ${unknown}; expect some of ${Object.keys(expectedNames).join(", ")}`);
}

/** Returns one line for each difference, and none if the record matches. */
export function differencesOf(record: SeenRecord, expected: ExpectedRecord): string[] {
  const differences: string[] = [];
  for (const field of ["partition", "offset", "timestamp"] as const)
    if (expected[field] !== undefined && expected[field] !== record[field])
      differences.push(`${field}: expected ${expected[field]}, found ${record[field]}`);
  if (expected.key !== undefined) differences.push(...partDifferences("key", record, expected.key));
  for (const [name, wanted] of Object.entries(expected.headers ?? {})) {
    const header = record.headers.findLast(({ key }) => key === name);
    if (header === undefined) differences.push(`headers.${name}: expected ${shown(wanted)}, found none`);
    else differences.push(...bytesDifferences(`headers.${name}`, header.value, wanted));
  }
  if (expected.value !== undefined) differences.push(...partDifferences("value", record, expected.value));
  return differences;
}

function partDifferences(part: "key" | "value", record: SeenRecord, expected: ExpectedBytes): string[] {
  const found = record.decoded?.[part];
  if (found == null || expected instanceof Uint8Array) return bytesDifferences(part, record[part], expected);
  if (typeof found === "string") return bytesDifferences(part, Buffer.from(found), expected);
  const needsText = expected instanceof RegExp || typeof expected === "function";
  if (needsText) return bytesDifferences(part, Buffer.from(jsonText(found)), expected);
  return valueDifferences(part, found, expected);
}

function bytesDifferences(path: string, found: Uint8Array | null, expected: ExpectedBytes): string[] {
  const text = found === null ? null : decodeUtf8(found);
  const differs = (): string[] => [`${path}: expected ${shown(expected)}, found ${shownBytes(found)}`];
  if (expected === null || text === null || found === null)
    return expected === found || (typeof expected === "function" && expected(text)) ? [] : differs();
  if (typeof expected === "string") return text === expected ? [] : differs();
  if (expected instanceof Uint8Array) return Buffer.compare(found, expected) === 0 ? [] : differs();
  if (expected instanceof RegExp)
    return new RegExp(expected, expected.flags.replace(/[gy]/g, "")).test(text) ? [] : differs();
  if (typeof expected === "function") return expected(text) ? [] : differs();
  const json = jsonOf(text);
  if (isAsymmetric(expected))
    return expected.asymmetricMatch(text) || (json !== undefined && expected.asymmetricMatch(json.value))
      ? []
      : differs();
  return json === undefined ? differs() : valueDifferences(path, json.value, expected);
}

/** Compares a value from a record with the expected one. Objects may have more fields than expected. Arrays must have the same length. */
function valueDifferences(path: string, found: unknown, wanted: unknown): string[] {
  if (isAsymmetric(wanted)) return wanted.asymmetricMatch(found) ? [] : [unlike(path, wanted, found)];
  if (found instanceof Uint8Array && wanted instanceof Uint8Array)
    return Buffer.compare(found, wanted) === 0 ? [] : [unlike(path, wanted, found)];
  // These decoded values have no fields to compare.
  if (found instanceof Date || found instanceof Map || found instanceof Set)
    return isDeepStrictEqual(found, wanted) ? [] : [unlike(path, wanted, found)];
  const expected = asWritten(wanted);
  if (typeof expected !== "object" || expected === null)
    return Object.is(found, expected) ? [] : [unlike(path, expected, found)];
  if (typeof found !== "object" || found === null || Array.isArray(found) !== Array.isArray(expected))
    return [unlike(path, expected, found)];
  if (Array.isArray(expected) && expected.length !== (found as unknown[]).length)
    return [`${path}: expected ${expected.length} items, found ${(found as unknown[]).length}`];
  return Object.entries(expected).flatMap(([name, inner]) => {
    const inside = Array.isArray(expected) ? `${path}[${name}]` : `${path}.${name}`;
    return valueDifferences(inside, (found as Readonly<Record<string, unknown>>)[name], inner);
  });
}

function unlike(path: string, expected: unknown, found: unknown): string {
  return `${path}: expected ${shown(expected)}, found ${shown(found)}`;
}

/** Converts an expected value as JSON would, because it is compared with JSON from a record: a Date becomes text, for example. */
function asWritten(value: unknown): unknown {
  const { toJSON } = (value ?? {}) as { toJSON?: unknown };
  return typeof toJSON === "function" ? (JSON.parse(JSON.stringify(value)) as unknown) : value;
}

function isAsymmetric(value: unknown): value is AsymmetricMatcher {
  return typeof (value as Partial<AsymmetricMatcher> | null)?.asymmetricMatch === "function";
}

function jsonOf(text: string): { readonly value: unknown } | undefined {
  try {
    return { value: JSON.parse(text) as unknown };
  } catch {
    return undefined;
  }
}

// --- text for messages -----------------------------------------------------------------------------

/** In the messages of failed tests, texts that are longer than this are truncated. */
const shownCharactersMax = 200;

function decodeUtf8(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
}

/** Returns the bytes as text if they are text, otherwise as hexadecimal digits. */
export function shownBytes(bytes: Uint8Array | null): string {
  if (bytes === null) return "null";
  const text = decodeUtf8(bytes);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they tell bytes from text
  if (/[\u0000-\u0008\ufffd]/.test(text)) return cut(`0x${Buffer.from(bytes).toString("hex")}`);
  return cut(/^[{[]/.test(text) ? text : JSON.stringify(text));
}

export function shown(value: unknown): string {
  if (value instanceof Uint8Array) return shownBytes(value);
  if (value instanceof RegExp) return `a string that matches ${value}`;
  if (typeof value === "function") return value.name === "" ? "what a function takes" : `what ${value.name} takes`;
  if (isAsymmetric(value)) return String(value);
  return cut(jsonText(value));
}

function jsonText(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) => (typeof inner === "bigint" ? `${inner}n` : inner)) ?? "undefined";
}

function cut(text: string): string {
  return text.length <= shownCharactersMax ? text : `${text.slice(0, shownCharactersMax)}… (${text.length} characters)`;
}
