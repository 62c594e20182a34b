// Decides which records a search returns. Text is looked for in the bytes of whole batches; records are decoded only where that cannot be avoided.
import type { LogBatch } from "@blumfeld/client";
import { parseExact } from "@blumfeld/core/json";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import type { Filter, Hit } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import type { Choices, DecodedPart, Decoder } from "../decoding/decoder.ts";
import { type RawRecord, rawRecord } from "../decoding/raw-record.ts";
import { compileExpression, type Expression, type Scope } from "./expression.ts";
import { searchedCharsMax, type TextSearch, textSearch } from "./text-search.ts";

export interface Found {
  readonly record: RawRecord;
  readonly hits: readonly Hit[];
}

const recordNames = ["key", "value", "headers", "offset", "partition", "timestamp", "topic", "size"] as const;
/** Larger values are searched as bytes, but not decoded for an expression. */
const decodedBytesMax = 1_048_576;
const hitsMax = 3;

export class RecordFilter {
  /** Whether every record has to be decoded to search it. */
  readonly isSlow: boolean;
  readonly #decoder: Decoder;
  readonly #search: TextSearch | null;
  readonly #text: string;
  readonly #expression: Expression | null;
  /** The key that a record must have; null: only records without a key fit. Undefined: any key will do. */
  readonly #key: Buffer | null | undefined;
  /**
   * Whether the user may be looking for a number, true, false or null. Avro and Protobuf do not store these values as text, so the records must be decoded to
   * find them.
   */
  readonly #isNumberLike: boolean;

  constructor({ expression, key, text = "" }: Filter, decoder: Decoder) {
    if (text.length > searchedCharsMax)
      throw badRequest(`the search string has ${text.length} characters; ${searchedCharsMax} are allowed`);
    this.#decoder = decoder;
    this.#text = text;
    this.#search = text === "" ? null : textSearch(text);
    this.#expression =
      expression === undefined || expression.trim() === "" ? null : compileExpression(expression, recordNames);
    this.#key = key === undefined || key === null ? key : Buffer.from(key, "base64");
    this.#isNumberLike = /^[-+.\deE]+$|^(true|false|null)$/i.test(text);
    this.isSlow = this.#expression !== null || (text !== "" && this.#isNumberLike);
  }

  get isEmpty(): boolean {
    return this.#search === null && this.#expression === null && this.#key === undefined;
  }

  /** Returns the records of the batch that fit the filter, from the offset `from` up to `to`, in the order of the log. */
  async in(batch: LogBatch, from: number, to: number, choices: Choices): Promise<Found[]> {
    if (batch.mark !== null) return [];
    const found: Found[] = [];
    const cursor = batch.cursor();
    const places = this.#search?.places(batch.records) ?? null;
    let place = places?.next().value;
    const canBeHidden = this.#isNumberLike || this.#decoder.hasSchemas;
    if (this.#search !== null && place === undefined && !canBeHidden) return [];
    while (cursor.next()) {
      while (place !== undefined && place < cursor.recordPosition) place = places!.next().value;
      const isPlaced = place !== undefined && place < cursor.recordEnd;
      if (cursor.offset < from || cursor.offset >= to) continue;
      if (this.#key !== undefined && !isSameKey(cursor, this.#key)) continue;
      if (this.#search !== null && !isPlaced && !(canBeHidden && this.#mayBeHidden(cursor))) continue;
      const record = rawRecord(batch, cursor, decodedBytesMax);
      await this.#decoder.prepare([record]);
      const hits = this.#search === null ? [] : this.#hitsIn(record, cursor, isPlaced, choices);
      if (hits === null || (this.#expression !== null && !this.#expression.fits(this.#scopeOf(record, choices))))
        continue;
      found.push({ record, hits });
    }
    return found;
  }

  /**
   * Whether the record may contain the searched text although its bytes do not. This is possible because Avro and Protobuf do not store numbers, or the names
   * of enum values, as text.
   */
  #mayBeHidden(cursor: RecordCursor): boolean {
    const isFramed = (position: number, length: number): boolean => length >= 5 && cursor.buffer[position] === 0;
    const isNumberKey = cursor.keyLength === 4 || cursor.keyLength === 8;
    return (
      (this.#isNumberLike && isNumberKey) ||
      isFramed(cursor.valuePosition, cursor.valueLength) ||
      isFramed(cursor.keyPosition, cursor.keyLength) ||
      (cursor.headerCount > 0 && cursorHeaders(cursor).some(({ key }) => key.endsWith("_schema_id")))
    );
  }

  /** The places in the record where the searched text is; null if it is nowhere. */
  #hitsIn(record: RawRecord, cursor: RecordCursor, isPlaced: boolean, choices: Choices): Hit[] | null {
    const search = this.#search!;
    const hits: Hit[] = [];
    for (const part of ["key", "value"] as const) {
      if (!isPlaced && !this.#isWorthDecoding(record, part)) continue;
      const decoded = this.#decoder.part(record, part, choices[part]);
      if (decoded === null) continue;
      const isCut = record[part]!.bytes.length < record[part]!.length;
      const isFound = search.isIn(decoded.text) || (isCut && isPlaced && isInLarge(search, cursor, part));
      if (isFound) hits.push({ part, path: decoded.form === "json" && !isCut ? pathIn(decoded, search) : null });
    }
    if (isPlaced)
      for (const { name, value } of record.headers)
        if (search.isIn(name) || (value !== null && search.isIn(value.bytes.toString("utf8"))))
          hits.push({ part: "header", path: name });
    return hits.length === 0 ? null : hits.slice(0, hitsMax);
  }

  #isWorthDecoding(record: RawRecord, part: "key" | "value"): boolean {
    if (this.#isNumberLike) return true;
    return this.#decoder.schemaText(record, part)?.toLowerCase().includes(this.#text.toLowerCase()) === true;
  }

  #scopeOf(record: RawRecord, choices: Choices): Scope {
    const { headers, offset, partition, timeMs, topic } = record;
    const part = (name: "key" | "value") => once(() => readable(this.#decoder.part(record, name, choices[name])));
    return {
      key: part("key"),
      value: part("value"),
      headers: once(() =>
        Object.fromEntries(headers.map(({ name, value }) => [name, value?.bytes.toString("utf8") ?? null])),
      ),
      offset: () => offset,
      partition: () => partition,
      timestamp: () => timeMs,
      topic: () => topic,
      size: () => (record.key?.length ?? 0) + (record.value?.length ?? 0),
    };
  }
}

/** A key or value as an expression sees it: parsed JSON with exact numbers, a number, or text. */
function readable(decoded: DecodedPart | null): unknown {
  if (decoded === null) return null;
  if (decoded.form !== "json") return decoded.value();
  try {
    return parseExact(decoded.text);
  } catch {
    return decoded.text;
  }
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

/** Searches all bytes of a large key or value, of which only the beginning was decoded. */
function isInLarge(search: TextSearch, cursor: RecordCursor, part: "key" | "value"): boolean {
  const bytes = cursor[part];
  return bytes !== null && search.places(bytes).next().done !== true;
}

const pathDepthMax = 20;

/** The path of the first member that contains the text, such as `order.id`. Null if no single member does. */
function pathIn({ text }: DecodedPart, search: TextSearch): string | null {
  const visit = (value: unknown, path: string, depth: number): string | null => {
    if (typeof value !== "object" || value === null) return search.isIn(String(value)) ? path : null;
    if (depth > pathDepthMax) return null;
    for (const [name, member] of Object.entries(value)) {
      const inner = Array.isArray(value) ? `${path}[${name}]` : path === "" ? name : `${path}.${name}`;
      const found = visit(member, inner, depth + 1) ?? (search.isIn(name) ? inner : null);
      if (found !== null) return found;
    }
    return null;
  };
  try {
    return visit(parseExact(text), "", 0);
  } catch {
    return null;
  }
}
