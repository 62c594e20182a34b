// Decides which records a search returns. Text is looked for in the bytes of whole batches; records are decoded only where that cannot be avoided.
import { mebibyte } from "@blumfeld/core/base";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import { mayBeEnvelope } from "@blumfeld/operations/records/connect-values";
import { isMembers, meantBy } from "@blumfeld/operations/records/typed-values";
import { recordNames } from "../../contract/expression-syntax.ts";
import type { Filter, Hit } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import {
  type Choices,
  type DecodedPart,
  type Decoder,
  kafkaTopics,
  meaningOf,
  readableText,
} from "../decoding/decoder.ts";
import { hiddenPart } from "../decoding/masking.ts";
import { type RawRecord, type ReadBatch, rawRecord } from "../decoding/raw-record.ts";
import { searchable } from "../decoding/schemas.ts";
import { atMs, Several, textOf } from "./comparison.ts";
import { compileExpression, type Expression, type Scope } from "./expression.ts";
import { searchedCharsMax, type TextSearch, textSearch } from "./text-search.ts";

export interface Found {
  readonly record: RawRecord;
  readonly hits: readonly Hit[];
}

/** Offsets of which it is not known whether their records fit. */
export interface Passed {
  readonly offset: number;
  readonly count: number;
  readonly reason: string;
  /** True if the records could not be read or their schema not be had. False if their content is the reason. */
  readonly isUnread: boolean;
}

type PartName = "key" | "value";
type Doubt = (reason: string, isUnread?: boolean) => void;

/** A record that is being checked. Each part is decoded once, when it is first needed. */
interface Candidate {
  readonly record: RawRecord;
  readonly parts: Readonly<Record<PartName, () => DecodedPart | null>>;
  readonly doubt: Doubt;
}

/** Larger values are searched as bytes, but not decoded. */
const decodedBytesMax = 16 * mebibyte;
const hitsMax = 3;

/** Texts that decoding can produce from other bytes: numbers, dates, UUIDs, JSON's words and its punctuation. */
const renderedForm = /^[-+.\da-f]+$|^[-+.\dtzs]+$|^(true|false|null|nan|-?infinity)$|["{}[\]:,\\]/i;
const hexadecimalForm = /^[\da-f]{2}( [\da-f]{2})+$/i;
const base64Form = /^[a-z\d+/]{4,}=*$/i;

export class RecordFilter {
  /** Whether every record has to be decoded to search it. */
  readonly isSlow: boolean;
  readonly #decoder: Decoder;
  readonly #search: TextSearch | null;
  readonly #text: string;
  readonly #expression: Expression | null;
  /** The key that a record must have; null: only records without a key fit. Undefined: any key will do. */
  readonly #key: Buffer | null | undefined;
  /** Whether the text may be in a decoded record although it is not in its bytes, as a number in Avro is. */
  readonly #isRendered: boolean;

  constructor({ expression, key, text = "" }: Filter, decoder: Decoder) {
    if (text.length > searchedCharsMax)
      throw badRequest(`the search string has ${text.length} characters; ${searchedCharsMax} are allowed`);
    this.#decoder = decoder;
    this.#text = text;
    this.#search = text === "" ? null : textSearch(text);
    this.#expression =
      expression === undefined || expression.trim() === "" ? null : compileExpression(expression, recordNames);
    this.#key = key === undefined || key === null ? key : Buffer.from(key, "base64");
    this.#isRendered = renderedForm.test(text);
    this.isSlow = this.#expression !== null || this.#isRendered;
  }

  get isEmpty(): boolean {
    return this.#search === null && this.#expression === null && this.#key === undefined;
  }

  /**
   * Returns the records of the batch that fit the filter, and those that could not be checked, from the offset `from`
   * up to `to`, in the order of the log.
   */
  async in(batch: ReadBatch, from: number, to: number, choices: Choices): Promise<(Found | Passed)[]> {
    if (batch.mark !== null) return [];
    const found: (Found | Passed)[] = [];
    const cursor = batch.cursor();
    const places = this.#search?.places(batch.records) ?? null;
    let place = places?.next().value;
    const { rules } = this.#decoder;
    const hasRules =
      rules.maskOf(batch.topic) ?? rules.protoOf(batch.topic, "key") ?? rules.protoOf(batch.topic, "value");
    const isOpaque = hasRules !== undefined || this.#isOpaque(batch.topic, choices);
    const canBeHidden = isOpaque || this.#isRendered || this.#decoder.hasSchemas;
    if (this.#search !== null && place === undefined && !canBeHidden) return [];
    while (cursor.next()) {
      while (place !== undefined && place < cursor.recordPosition) place = places!.next().value;
      const isPlaced = isOpaque || (place !== undefined && place < cursor.recordEnd);
      if (cursor.offset < from || cursor.offset >= to) continue;
      if (this.#key !== undefined && !isSameKey(cursor, this.#key)) continue;
      if (this.#search !== null && !isPlaced && !(canBeHidden && this.#mayBeHidden(cursor))) continue;
      const whole = rawRecord(batch, cursor, decodedBytesMax);
      await this.#decoder.prepare([whole]);
      const record = this.#decoder.masked(whole);
      // Whether a key fits would tell what it is.
      if (this.#key !== undefined && record.key?.isMasked === true) continue;
      const hidden = (["key", "value"] as const).find((part) => record[part] === hiddenPart);
      const unread = hidden === undefined ? null : this.#decoder.part(whole, hidden);
      if (unread?.isSchemaAway === true) {
        found.push({ offset: record.offset, count: 1, reason: unread.trouble!, isUnread: true });
        continue;
      }
      const outcome = this.#check(record, cursor, isPlaced, choices);
      if (outcome !== null) found.push(outcome);
    }
    return found;
  }

  /** Whether the bytes of the topic's records say nothing about their text, so that all must be decoded. */
  #isOpaque(topic: string, { key = "auto", value = "auto" }: Choices): boolean {
    const isBinary = [key, value].some((choice) => !["auto", "text", "json", "schema"].includes(choice));
    return isBinary || kafkaTopics.has(topic) || hexadecimalForm.test(this.#text);
  }

  /** Whether the record may contain the searched text although its bytes do not. */
  #mayBeHidden(cursor: RecordCursor): boolean {
    const { buffer } = cursor;
    const hasSchema = (position: number, length: number): boolean => {
      if (length < 5) return false;
      if (buffer[position] === 0) return true;
      // Most JSON is told from an envelope by the first letter of its first name.
      const letter = buffer[position + 1] === 0x22 ? buffer[position + 2] : null;
      if (!this.#isRendered || buffer[position] !== 0x7b || (letter !== null && letter !== 0x73 && letter !== 0x70))
        return false;
      return mayBeEnvelope(buffer.toString("latin1", position, position + Math.min(length, 32)));
    };
    const isNumberKey = (cursor.keyLength === 4 || cursor.keyLength === 8) && /^-?\d+$/.test(this.#text);
    return (
      isNumberKey ||
      hasSchema(cursor.valuePosition, cursor.valueLength) ||
      hasSchema(cursor.keyPosition, cursor.keyLength) ||
      (cursor.headerCount > 0 && cursorHeaders(cursor).some(({ key }) => key.endsWith("_schema_id")))
    );
  }

  #check(record: RawRecord, cursor: RecordCursor, isPlaced: boolean, choices: Choices): Found | Passed | null {
    let passed: Passed | null = null;
    const doubt: Doubt = (reason, isUnread = false) => {
      passed ??= { offset: record.offset, count: 1, reason, isUnread };
    };
    const part = (name: PartName) => once(() => this.#decoder.part(record, name, choices[name]));
    const candidate = { record, parts: { key: part("key"), value: part("value") }, doubt };
    const hits = this.#search === null ? [] : this.#hitsIn(candidate, cursor, isPlaced);
    if (this.#search !== null && hits.length === 0) return passed;
    passed = null;
    return this.#expression === null || this.#expression.fits(scopeOf(candidate), doubt) ? { record, hits } : passed;
  }

  /** The places in the record where the searched text is. */
  #hitsIn({ doubt, parts, record }: Candidate, cursor: RecordCursor, isPlaced: boolean): Hit[] {
    const search = this.#search!;
    const hits: Hit[] = [];
    for (const part of ["key", "value"] as const) {
      const words = this.#decoder.schemaText(record, part);
      if (!isPlaced && !this.#isWorthDecoding(words)) continue;
      const decoded = parts[part]();
      if (decoded === null) continue;
      const isCut = record[part]!.bytes.length < record[part]!.length;
      // What is shown as hexadecimal digits or as base64 may contain the text, too.
      const hasBytes = isCut || decoded.form === "bytes" || words?.includes("bytes") === true;
      const isFound =
        search.isIn(decoded.text) ||
        (this.#isRendered && search.isIn(readableText(decoded) ?? "")) ||
        (hasBytes && isPlaced && record[part]!.isMasked !== true && search.places(cursor[part]!).next().done !== true);
      if (isFound) hits.push({ part, path: decoded.form === "json" && !isCut ? pathIn(decoded, search) : null });
      else if (decoded.trouble !== null && decoded.form === "bytes") doubt(decoded.trouble, decoded.isSchemaAway);
    }
    if (isPlaced)
      for (const { name, value } of record.headers)
        if (search.isIn(name) || (value !== null && search.isIn(value.bytes.toString("utf8"))))
          hits.push({ part: "header", path: name });
    return hits.slice(0, hitsMax);
  }

  /** `words`: the text of the part's schema, which has the names of its fields and enum values. */
  #isWorthDecoding(words: string | null): boolean {
    if (this.#isRendered || words === null || words.includes(searchable(this.#text))) return true;
    return base64Form.test(this.#text) && /\d|=|[a-z][A-Z]/.test(this.#text) && /bytes|fixed/.test(words);
  }
}

function scopeOf({ doubt, parts, record }: Candidate): Scope {
  const { headers, offset, partition, timeMs, topic } = record;
  const part = (name: PartName) =>
    once(() => {
      const decoded = parts[name]();
      if (decoded === null) return null;
      if (record[name]!.bytes.length < record[name]!.length)
        doubt(`the ${name} is larger than ${decodedBytesMax / 1_048_576} MiB`);
      if (decoded.trouble !== null) doubt(decoded.trouble, decoded.isSchemaAway);
      return meaningOf(decoded);
    });
  return {
    key: part("key"),
    value: part("value"),
    headers: once(() => {
      const byName = new Map<string, (string | null)[]>();
      for (const { name, value } of headers) {
        if (!byName.has(name)) byName.set(name, []);
        byName.get(name)!.push(value?.bytes.toString("utf8") ?? null);
      }
      return Object.fromEntries([...byName].map(([name, all]) => [name, all.length === 1 ? all[0] : new Several(all)]));
    }),
    offset: () => offset,
    partition: () => partition,
    timestamp: () => atMs(timeMs),
    topic: () => topic,
    size: () => (record.key?.length ?? 0) + (record.value?.length ?? 0),
  };
}

function once<Value>(compute: () => Value): () => Value {
  let known: { readonly value: Value } | null = null;
  return () => {
    known ??= { value: compute() };
    return known.value;
  };
}

function isSameKey(cursor: RecordCursor, key: Buffer | null): boolean {
  if (key === null || cursor.keyLength < 0) return key === null && cursor.keyLength < 0;
  return (
    cursor.keyLength === key.length &&
    key.compare(cursor.buffer, cursor.keyPosition, cursor.keyPosition + key.length) === 0
  );
}

const pathDepthMax = 20;

/** The path of the first member that contains the text, such as `order.id`. Null if no single member does. */
function pathIn(decoded: DecodedPart, search: TextSearch): string | null {
  const visit = (given: unknown, path: string, depth: number): string | null => {
    const value = meantBy(given);
    if (!isMembers(value) && !Array.isArray(value)) return search.isIn(textOf(value)) ? path : null;
    if (depth > pathDepthMax) return null;
    for (const [name, member] of Object.entries(value)) {
      const inner = Array.isArray(value) ? `${path}[${name}]` : path === "" ? name : `${path}.${name}`;
      const found = visit(member, inner, depth + 1) ?? (search.isIn(name) ? inner : null);
      if (found !== null) return found;
    }
    return null;
  };
  return visit(meaningOf(decoded), "", 0) || null;
}
