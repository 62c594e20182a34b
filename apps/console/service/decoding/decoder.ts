// Decodes records as the page shows them. Each key, value and header is decoded by its own content, since one topic may mix formats. What cannot be decoded is
// shown as bytes, with the reason.

import { connectValue, mayBeEnvelope } from "@blumfeld/operations/records/connect-values";
import { meantText, parseDigits } from "@blumfeld/operations/records/typed-values";
import type { Decoding, HeaderRow, RecordRow, Shown, ShownSchema } from "../../contract/index.ts";
import { changeEventIn, changeOf } from "./changes.ts";
import { hiddenPart, maskedPart, namesField } from "./masking.ts";
import { asBytes, asText, type Decoded, guessed, jsonTrouble, plainDecodings } from "./plain-forms.ts";
import type { RawPart, RawRecord } from "./raw-record.ts";
import { namedSchema, type Schemas, searchable } from "./schemas.ts";
import { TopicRules } from "./topic-rules.ts";

export interface DecodedPart extends Decoded {
  readonly schema: ShownSchema | null;
  readonly trouble: string | null;
  /** True if the trouble may pass, because the registry has not given the schema. */
  readonly isSchemaAway?: boolean;
}

export interface Choices {
  readonly key?: Decoding;
  readonly value?: Decoding;
}

/** How many characters of a key, value or header a list shows. */
export const rowCharsMax = 1_024;
const headerCountMax = 50;
/** How much of a change event a row of a list has, and how much the open record. */
const rowLimits = { chars: rowCharsMax, headers: headerCountMax, fields: 16, fieldChars: 100 };
/** Kafka's own topics whose records the console can decode. */
export const kafkaTopics: ReadonlySet<string> = new Set([
  "__consumer_offsets",
  "__transaction_state",
  "__share_group_state",
]);

export class Decoder {
  /** The schemas of the Schema Registry; null without a registry. */
  readonly #schemas: Schemas | null;
  /** Loaded when somebody first looks at a topic of Kafka's own, since few do and it takes some memory. */
  #kafkaRecords: typeof import("./kafka-records.ts") | null = null;

  readonly rules: TopicRules;

  constructor(schemas: Schemas | null, rules = new TopicRules()) {
    this.#schemas = schemas;
    this.rules = rules;
  }

  /**
   * The record without the fields that its topic masks. A part that has none stays as it is. One whose fields cannot be
   * told apart is hidden whole, except for a key that is plain text or a number. Call `prepare` first.
   */
  masked(record: RawRecord): RawRecord {
    const fields = this.rules.maskOf(record.topic);
    if (fields === null || record.mark !== null) return record;
    const mask = (part: "key" | "value"): RawPart | null => {
      const raw = record[part];
      if (raw === null || raw.isMasked === true || raw.length === 0) return raw;
      const decoded = this.part(record, part)!;
      if (raw.bytes.length < raw.length || decoded.trouble !== null || (part === "key" && fields.has("key")))
        return hiddenPart;
      const meaning = meaningOf(decoded);
      // Without the types of its schema, the text may still have what they leave out, such as the rest of an envelope.
      if (decoded.form === "json" && meaning !== decoded.text)
        return maskedPart(meaning, fields) ?? (namesField(decoded.text, fields) ? hiddenPart : raw);
      return part === "key" && decoded.form !== "bytes" && !namesField(decoded.text, fields) ? raw : hiddenPart;
    };
    const headers = record.headers.map(({ name, value }) => {
      const isHidden = fields.has(searchable(name)) || namesField(value?.bytes.toString("utf8") ?? "", fields);
      return { name, value: value !== null && isHidden ? hiddenPart : value };
    });
    return { ...record, key: mask("key"), value: mask("value"), headers };
  }

  get hasSchemas(): boolean {
    return this.#schemas !== null;
  }

  /** Loads what is needed to decode these records, such as the schemas that they name. Call it before `part` and `row`. */
  async prepare(records: readonly RawRecord[]): Promise<void> {
    if (records.some(({ topic }) => kafkaTopics.has(topic))) this.#kafkaRecords ??= await import("./kafka-records.ts");
    const schemas = this.#schemas;
    if (schemas === null) return;
    const loads: Promise<void>[] = [];
    for (const record of records)
      for (const part of ["key", "value"] as const) {
        const raw = record[part];
        const named = raw === null ? null : namedSchema(raw.bytes, part, headerIn(record));
        if (named !== null && !schemas.has(named.id, subjectOf(record, part)))
          loads.push(schemas.load(named.id, subjectOf(record, part)));
      }
    if (loads.length > 0) await Promise.all(loads);
  }

  /** The text of the schema that a key or value names; null if it names none, or the schema is not loaded. */
  schemaText(record: RawRecord, part: "key" | "value"): string | null {
    const raw = record[part];
    const named = raw === null || this.#schemas === null ? null : namedSchema(raw.bytes, part, headerIn(record));
    return named === null ? null : this.#schemas!.findSchemaText(named.id, subjectOf(record, part));
  }

  /** Decodes a key or a value. Null if the record has none. */
  part(record: RawRecord, part: "key" | "value", choice: Decoding = "auto"): DecodedPart | null {
    const raw = record[part];
    if (raw === null) return null;
    const { bytes, length } = raw;
    const isWhole = bytes.length === length;
    const plain = (decoded: Decoded, trouble: string | null = null): DecodedPart => ({
      ...decoded,
      schema: null,
      trouble,
    });
    if (record.mark !== null) return plain(asBytes(bytes));
    const chosen = plainDecodings[choice];
    if (chosen !== undefined) {
      try {
        return plain(chosen(bytes));
      } catch (error) {
        return plain(choice === "json" ? asText(bytes) : asBytes(bytes), `not ${choice}: ${(error as Error).message}`);
      }
    }
    if (choice !== "schema" && kafkaTopics.has(record.topic)) {
      const known = this.#kafkaPart(record, part);
      if (known !== null) return known;
    }
    if (raw.isMasked === true) return plain(guessed(bytes, part, true));
    const proto = choice === "kafka" || !isWhole ? undefined : this.rules.protoOf(record.topic, part);
    // No Protobuf message begins with a zero, as the frames of the Schema Registry do.
    if (proto !== undefined && bytes[0] !== 0) {
      try {
        const schema: ShownSchema = { type: "protobuf", name: proto.message, subject: null, version: null, id: null };
        return { ...proto.decode(bytes), schema, trouble: null };
      } catch (error) {
        return plain(guessed(bytes, part, true), `it does not fit ${proto.message}: ${(error as Error).message}`);
      }
    }
    const named = choice === "kafka" ? null : namedSchema(bytes, part, headerIn(record));
    if (named === null) {
      const trouble =
        choice === "schema"
          ? "the record names no schema"
          : choice === "kafka"
            ? "the topic is not one of Kafka's own"
            : null;
      const found = guessed(bytes, part, isWhole);
      return plain(found, trouble ?? (found.form === "text" && isWhole ? jsonTrouble(found.text) : null));
    }
    if (this.#schemas === null)
      return plain(asBytes(bytes), `it may be of schema ${named.id}, and no Schema Registry is configured`);
    if (!isWhole) return plain(asBytes(bytes), "it is too large to be decoded in a list; open it");
    const subject = subjectOf(record, part);
    // An integer of 8 bytes begins like the id of a schema.
    const mayBeInteger = part === "key" && length === 8 && choice === "auto";
    if (!this.#schemas.has(named.id, subject)) {
      const { isUnknown = false, reason = `schema ${named.id} is not loaded` } =
        this.#schemas.failureFor(named.id, subject) ?? {};
      if (isUnknown && mayBeInteger) return plain(guessed(bytes, part, true));
      return { ...plain(asBytes(bytes), reason), isSchemaAway: !isUnknown };
    }
    try {
      return { ...this.#schemas.decode(bytes, named, subject), trouble: null };
    } catch (error) {
      const trouble = `it does not fit schema ${named.id}: ${(error as Error).message}`;
      return plain(guessed(bytes, part, isWhole), mayBeInteger ? null : trouble);
    }
  }

  row(
    whole: RawRecord,
    choices: Choices,
    isClockBack: boolean,
    hits: RecordRow["hits"] = [],
    limits = rowLimits,
  ): RecordRow {
    const record = this.masked(whole);
    const value = this.part(record, "value", choices.value);
    const key = this.part(record, "key", choices.key);
    const event = value?.form === "json" && value.text.includes('"op"') ? changeEventIn(meaningOf(value)) : null;
    const shortened = (text: string): string =>
      text.length > limits.fieldChars ? `${cut(text, limits.fieldChars)}…` : text;
    return {
      topic: record.topic,
      partition: record.partition,
      offset: record.offset,
      timeMs: record.timeMs,
      timeBy: record.isAppendTime ? "broker" : "producer",
      isClockBack,
      key: shownPart(key, record.key, limits.chars),
      value: shownPart(value, record.value, limits.chars),
      headers: record.headers.slice(0, limits.headers).map((header) => headerRow(header, limits.chars)),
      transaction: record.isTransactional
        ? { state: record.transactionState, producerId: String(record.producerId) }
        : null,
      mark: record.mark,
      hits,
      change:
        event === null
          ? undefined
          : changeOf(event, limits.fields, shortened, () => [meaningOf(value!), key && meaningOf(key)]),
    };
  }

  #kafkaPart(record: RawRecord, part: "key" | "value"): DecodedPart | null {
    try {
      const found = this.#kafkaRecords!.kafkaRecordText(
        record.topic,
        record.key?.bytes ?? null,
        record.value?.bytes ?? null,
      );
      const text = found?.[part] ?? null;
      if (found === null || text === null) return null;
      const schema: ShownSchema = { type: "kafka", name: found.name, subject: null, version: null, id: null };
      return { text, form: "json", value: () => text, schema, trouble: null };
    } catch (error) {
      return {
        ...asBytes(record[part]!.bytes),
        schema: null,
        trouble: `Kafka's record is damaged: ${(error as Error).message}`,
      };
    }
  }
}

const meanings = new WeakMap<Decoded, unknown>();

/** A key or value as an expression sees it: parsed JSON with the types of its schema, a number, or text. */
export function meaningOf(decoded: Decoded): unknown {
  if (decoded.form !== "json") return decoded.value();
  if (meanings.has(decoded)) return meanings.get(decoded);
  try {
    const meaning = (decoded.interpret ?? connectValue)(parseDigits(decoded.text));
    if (decoded.interpret !== undefined || mayBeEnvelope(decoded.text)) meanings.set(decoded, meaning);
    return meaning;
  } catch {
    return decoded.text;
  }
}

/** See `Shown.readable`. */
export function readableText(decoded: Decoded): string | undefined {
  if (decoded.form !== "json" || (decoded.interpret === undefined && !mayBeEnvelope(decoded.text))) return undefined;
  const meaning = meaningOf(decoded);
  const text = meaning === decoded.text ? decoded.text : meantText(meaning);
  return text === decoded.text ? undefined : text;
}

function headerRow({ name, value }: RawRecord["headers"][number], charsMax: number): HeaderRow {
  if (value === null) return { name, value: null };
  const decoded = guessed(value.bytes, "header", value.bytes.length === value.length);
  return { name, value: shownPart({ ...decoded, schema: null, trouble: null }, value, charsMax) };
}

/** Makes what the page shows of a decoded key, value or header: its text, cut to `charsMax` characters, and how it was decoded. */
function shownPart(decoded: DecodedPart | null, raw: RawPart | null, charsMax: number): Shown | null {
  if (decoded === null || raw === null) return null;
  const { form, schema, text, trouble } = decoded;
  const isCut = text.length > charsMax || raw.bytes.length < raw.length;
  const whole = readableText(decoded);
  const readable = whole && cut(whole, charsMax);
  return { text: cut(text, charsMax), form, bytes: raw.length, isCut, schema, trouble, readable };
}

/** Cuts a text, but never through the middle of a character that consists of two UTF-16 code units. */
export function cut(text: string, charsMax: number): string {
  if (text.length <= charsMax) return text;
  const last = text.charCodeAt(charsMax - 1);
  return text.slice(0, last >= 0xd800 && last < 0xdc00 ? charsMax - 1 : charsMax);
}

const subjectOf = ({ topic }: RawRecord, part: "key" | "value"): string => `${topic}-${part}`;

const headerIn = ({ headers }: RawRecord) => {
  return (name: string): Buffer | null | undefined => headers.find((header) => header.name === name)?.value?.bytes;
};
