// Reads {"schema":…,"payload":…}. Nearly all records of a topic begin with the same schema in the same bytes. So these bytes are compared with those of earlier
// records, and the schema is parsed only if they differ.
import type { SchemaAndValue } from "../api/conversion.ts";
import { DataError } from "../data/data-error.ts";
import type { JsonOptions } from "../data/json/options.ts";
import { endOfJson, type Json, mayRoundToInteger, parseExactly, parseLoosely } from "../data/json/parse-json.ts";
import { readPlain } from "../data/json/plain-json.ts";
import { inexactNumber, type JsonReader, jsonReader } from "../data/json/read-plan.ts";
import { schemaFromJson } from "../data/json/schema-json.ts";
import type { Schema } from "../data/schema.ts";
import { decodeUtf8 } from "./json-text.ts";
import { weakPlan } from "./weak-plan.ts";

interface KnownSchema {
  readonly schema: Schema;
  readonly read: JsonReader;
}

interface KnownStart extends KnownSchema {
  /** The bytes with which messages of this schema begin: `{"schema":…,"payload":`. If a message begins with them, its schema need not be parsed again. */
  readonly start: Buffer;
}

/**
 * How many beginnings of messages are remembered. A beginning is the text up to the payload, and contains the schema. A message with an unknown beginning is
 * parsed as a whole.
 */
const startsMax = 8;
const closingBrace = 0x7d;
/** Up to this many bytes, a loop compares faster than a call of Node.js's native code. */
const loopBytesMax = 128;

function beginsWith(bytes: Buffer, start: Buffer): boolean {
  const { length } = start;
  if (length > loopBytesMax) return bytes.compare(start, 0, length, 0, length) === 0;
  for (let at = 0; at < length; at++) if (bytes[at] !== start[at]) return false;
  return true;
}

export class EnvelopeReader {
  readonly #options: JsonOptions;
  readonly #schemasMax: number;
  /** The schemas that were read before, by their JSON text. */
  readonly #schemas = new Map<string, () => KnownSchema>();
  /**
   * The beginnings of earlier messages, with their schemas. The one that matched last is the first in the list, because the next message most often begins in
   * the same way.
   */
  #starts: KnownStart[] = [];

  constructor(options: JsonOptions, schemasMax: number) {
    this.#options = options;
    this.#schemasMax = schemasMax;
  }

  read(bytes: Buffer): SchemaAndValue {
    return this.#readKnown(bytes) ?? this.#readWhole(decodeUtf8(bytes));
  }

  #readKnown(bytes: Buffer): SchemaAndValue | null {
    const end = bytes.length - 1;
    if (bytes[end] !== closingBrace) return null;
    const place = this.#starts.findIndex(({ start }) => end > start.length && beginsWith(bytes, start));
    if (place < 0) return null;
    const known = this.#starts[place]!;
    if (place > 0) this.#starts = [known, ...this.#starts.filter((each) => each !== known)];
    const text = decodeUtf8(bytes, known.start.length, end);
    let payload: Json;
    try {
      payload = JSON.parse(text) as Json;
    } catch {
      // The message begins like an earlier one, but the rest is not a single JSON value. Either other fields follow the payload, or the message is not JSON.
      // Return null, so that the caller parses the whole message with `#readWhole`.
      return null;
    }
    return { schema: known.schema, value: this.#payload(known, payload, text) };
  }

  #payload({ read }: KnownSchema, payload: Json, text: string): unknown {
    if (this.#options.isStrict && mayRoundToInteger(text)) return read(parseExactly(text));
    try {
      return read(payload);
    } catch (error) {
      if (error !== inexactNumber) throw error;
      return read(parseExactly(text));
    }
  }

  #readWhole(text: string): SchemaAndValue {
    if (this.#options.isStrict && mayRoundToInteger(text))
      return this.#fromEnvelope(parseExactly(text, true), text, false);
    try {
      return this.#fromEnvelope(parseLoosely(text, this.#options.isStrict), text, true);
    } catch (error) {
      if (error !== inexactNumber) throw error;
      return this.#fromEnvelope(parseExactly(text), text, false);
    }
  }

  #fromEnvelope(json: Json, text: string, isLoose: boolean): SchemaAndValue {
    const envelope = json as { readonly schema?: Json; readonly payload?: Json } | null;
    const isEnvelope =
      typeof envelope === "object" &&
      envelope !== null &&
      Object.keys(envelope).length === 2 &&
      Object.hasOwn(envelope, "schema") &&
      Object.hasOwn(envelope, "payload");
    if (!isEnvelope)
      throw new DataError(
        'the JSON has to be an object with exactly the fields "schema" and "payload"; for JSON without schemas set schemas.enable=false',
      );
    if (envelope.schema === null) {
      const { payload } = readPlain(text, this.#options.isStrict) as { readonly payload: unknown };
      return { schema: null, value: payload };
    }
    const known = isLoose ? this.#schemaOf(envelope.schema!, text) : this.#prepare(envelope.schema!)();
    return { schema: known.schema, value: known.read(envelope.payload) };
  }

  #prepare(json: Json): () => KnownSchema {
    const schema = schemaFromJson(json)!;
    return weakPlan(() => ({ schema, read: jsonReader(schema, this.#options) }));
  }

  #schemaOf(json: Json, text: string): KnownSchema {
    const key = JSON.stringify(json);
    let plan = this.#schemas.get(key);
    if (plan === undefined) {
      plan = this.#prepare(json);
      if (this.#schemas.size >= this.#schemasMax) this.#schemas.clear();
      this.#schemas.set(key, plan);
    }
    const known = plan();
    this.#rememberStart(known, text);
    return known;
  }

  #rememberStart(known: KnownSchema, text: string): void {
    if (!text.startsWith('{"schema":{')) return;
    const end = endOfJson(text, '{"schema":'.length);
    const rest = ',"payload":';
    if (!text.startsWith(rest, end)) return;
    const start = Buffer.from(text.slice(0, end + rest.length));
    this.#starts = [{ ...known, start }, ...this.#starts.slice(0, startsMax - 1)];
  }
}
