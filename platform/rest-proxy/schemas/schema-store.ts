// Finds the schemas of produced and consumed data in the Schema Registry, and keeps the functions that write and read with them. Only the first record with a
// schema waits for the registry's answer.
import { type Clock, RecentMap } from "@blumfeld/core/base";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import {
  type RegisteredSchema,
  RegistryCallError,
  type RegistryClient,
  refuseRules,
  rulesFor,
  type StoredSchema,
} from "@blumfeld/registry/client";
import { prefixBytes } from "@blumfeld/registry/framing";
import { HeaderIds, schemaHeader } from "@blumfeld/registry/header-ids";
import { type Schema, type SchemaType, schemaFormats } from "@blumfeld/schemas";
import { refusal, restCodes } from "../base/errors.ts";
import { restLimits } from "../base/limits.ts";
import { framedReader, framedWriter, nameOf } from "./framed-codec.ts";
import type { WantedSchema } from "./wanted-schema.ts";

export interface SchemaWriter {
  readonly type: SchemaType;
  readonly subject: string;
  readonly id: number;
  /** The schema's version in the subject; null if the subject does not have it. */
  readonly version: number | null;
  /** Encodes the JSON text of a value. Throws a ValueError if it does not fit the schema. */
  readonly encode: (text: string) => Buffer;
}

export interface SchemaReader {
  readonly type: SchemaType;
  /** `isPlain`: whether Avro is written as plain JSON. */
  readonly decode: (payload: Buffer, isPlain?: boolean) => string;
}

/** How long the proxy remembers which version of a subject is the newest. */
const newestMsMax = 5_000;
/** How long the proxy remembers that no registry has answered. */
const absentMsMax = 60_000;
/** How long the proxy remembers that it has found no schema for the first bytes of a key or value in a stream. */
const unreadableMsMax = 5_000;

interface Found {
  readonly stored: StoredSchema;
  readonly schema: Schema;
  readonly id: number;
  readonly subject: string;
  readonly version: number | null;
}

export class SchemaStore {
  readonly #client: RegistryClient;
  readonly #clock: Clock;
  readonly #areFormatsChecked: boolean;
  readonly #headerIds: HeaderIds;
  readonly #writers = new RecentMap<string, { readonly writer: SchemaWriter; readonly endMs: number }>(
    restLimits.schemaCountMax,
  );
  readonly #readers = new RecentMap<string, SchemaReader>(restLimits.schemaCountMax);
  readonly #running = new Map<string, Promise<unknown>>();
  /** Subjects that the registry does not have. The value is the time until which this is remembered. */
  readonly #missing = new RecentMap<string, number>(restLimits.schemaCountMax);
  /** Schema ids in fetched data for which no schema was found. The value is the time until which this is remembered. */
  readonly #unreadable = new RecentMap<string, number>(restLimits.schemaCountMax);
  /** Whether the settings name the registry's address. */
  readonly isNamed: boolean;

  constructor(client: RegistryClient, clock: Clock, isNamed: boolean, areFormatsChecked = false) {
    this.#areFormatsChecked = areFormatsChecked;
    this.#client = client;
    this.#clock = clock;
    this.#headerIds = new HeaderIds(client);
    this.isNamed = isNamed;
  }

  /**
   * Returns the writer for a schema, or a promise if the schema is not known yet. `mayRegister` is asked before a new schema is registered: it rejects if the
   * user may not write to the topic.
   */
  writerFor(
    wanted: WantedSchema,
    mayRegister: (subject: string) => Promise<void>,
  ): SchemaWriter | Promise<SchemaWriter> {
    const key = JSON.stringify(wanted);
    const known = this.#writers.get(key);
    if (known !== undefined && this.#clock.monotonicMs() < known.endMs) return known.writer;
    const running = this.#running.get(`write ${key}`) as Promise<SchemaWriter> | undefined;
    if (running !== undefined)
      return running.catch((error: unknown) => {
        // This request has waited for another request's look-up of the same schema, but that request's user may not write to the topic. The user of this
        // request may be allowed to, so begin a new look-up.
        if ((error as { status?: number }).status === 403) return this.writerFor(wanted, mayRegister);
        throw error;
      });
    return this.#once(`write ${key}`, async () => {
      const { id, schema, stored, subject, version } = await this.#find(wanted, mayRegister);
      if (wanted.type !== null && schema.type !== wanted.type)
        throw refusal(restCodes.invalidSchema, `The schema ${id} has the type ${schema.type}, not ${wanted.type}`);
      const write = framedWriter(schema, id, this.#areFormatsChecked);
      const rules = await rulesFor(this.#client, stored, { subject, direction: "write" });
      const writer = {
        type: schema.type,
        subject,
        id,
        version,
        encode: rules === null ? write : (text: string) => rules.apply(write(text), prefixBytes),
      };
      const isNewest = wanted.text === null && wanted.id === null && wanted.version === null;
      const endMs = isNewest ? this.#clock.monotonicMs() + newestMsMax : Number.POSITIVE_INFINITY;
      this.#writers.set(key, { writer, endMs });
      return writer;
    });
  }

  /**
   * Returns the writer for the newest schema of a subject, or null if there is no such subject. Also returns null if there is no registry: the settings name
   * none, and none answers at the usual address.
   */
  newestWriter(wanted: WantedSchema): SchemaWriter | null | Promise<SchemaWriter | null> {
    const key = `${wanted.topic}-${wanted.part}`;
    const missing = this.#missing.get(key);
    if (missing !== undefined && this.#clock.monotonicMs() < missing) return null;
    const writer = this.writerFor(wanted, () => Promise.resolve());
    if (!(writer instanceof Promise)) return writer;
    return writer.catch((error: unknown) => {
      const { status } = error as { status?: number };
      if (!(error instanceof RegistryCallError) || (status !== 404 && (status !== 0 || this.isNamed))) throw error;
      this.#missing.set(key, this.#clock.monotonicMs() + (status === 404 ? newestMsMax : absentMsMax));
      return null;
    });
  }

  /** If a header of the record names the schema of these bytes, returns them with its id in front. Else as they are. */
  framed(bytes: Buffer, cursor: RecordCursor, topic: string, part: "key" | "value"): Buffer | Promise<Buffer> {
    const header = schemaHeader(cursorHeaders(cursor), part);
    return header === null ? bytes : this.#headerIds.framed(header, bytes, `${topic}-${part}`);
  }

  /** Returns the reader for messages of a topic with this schema id, or a promise if the schema is not known yet. */
  readerFor(id: number, topic: string, part: "key" | "value"): SchemaReader | Promise<SchemaReader> {
    const subject = `${topic}-${part}`;
    const key = `${id} ${subject}`;
    const known = this.#readers.get(key);
    if (known !== undefined) return known;
    return this.#once(`read ${key}`, async () => {
      const stored = await this.#client.schema(id, subject);
      refuseRules(stored, "read");
      const schema = await this.#parse(stored);
      const reader = { type: schema.type, decode: framedReader(schema, part) };
      this.#readers.set(key, reader);
      return reader;
    });
  }

  /**
   * Like `readerFor`, for data that only look as if they had a schema, such as a number of eight bytes. Returns null if the schema cannot be found. That is
   * remembered for a short time, so that the registry is not asked for each record. An outage is not remembered; `onOutage` decides the result.
   */
  guessedReader(
    id: number,
    topic: string,
    part: "key" | "value",
    onOutage: (error: Error) => null = () => null,
  ): SchemaReader | null | Promise<SchemaReader | null> {
    const key = `${id} ${topic}-${part}`;
    if (this.#clock.monotonicMs() < (this.#unreadable.get(key) ?? Number.NEGATIVE_INFINITY)) return null;
    const reader = this.readerFor(id, topic, part);
    if (!(reader instanceof Promise)) return reader;
    return reader.catch((error: unknown) => {
      if (error instanceof RegistryCallError && error.isOutage) return onOutage(error);
      this.#unreadable.set(key, this.#clock.monotonicMs() + unreadableMsMax);
      return null;
    });
  }

  /** Requests for the same schema at the same time share one look-up. */
  #once<Result>(key: string, look: () => Promise<Result>): Promise<Result> {
    const running = this.#running.get(key) as Promise<Result> | undefined;
    if (running !== undefined) return running;
    const result = look().finally(() => this.#running.delete(key));
    this.#running.set(key, result);
    return result;
  }

  async #find(wanted: WantedSchema, mayRegister: (subject: string) => Promise<void>): Promise<Found> {
    const { id, text, version } = wanted;
    if (text !== null) return this.#byText(wanted, text, mayRegister);
    if (id !== null) {
      const stored = await this.#client.schema(id, wanted.subject ?? `${wanted.topic}-${wanted.part}`);
      const schema = await this.#parse(stored);
      const subject = subjectOf(wanted, schema);
      const registered = await this.#lookUp(subject, stored);
      return { stored, schema, id, subject, version: registered?.version ?? null };
    }
    if (wanted.subject === null && wanted.strategy !== "TOPIC_NAME")
      throw refusal(
        restCodes.invalidSchema,
        `${wanted.strategy} needs a schema or its id, since the subject has the schema's name`,
      );
    const subject = wanted.subject ?? `${wanted.topic}-${wanted.part}`;
    const found = await this.#client.version(subject, version ?? "latest");
    return { stored: found, schema: await this.#parse(found), id: found.id, subject, version: found.version };
  }

  async #byText(wanted: WantedSchema, text: string, mayRegister: (subject: string) => Promise<void>): Promise<Found> {
    const type = wanted.type ?? "AVRO";
    const schema = schemaFormats[type].parse(text, []);
    const subject = subjectOf(wanted, schema);
    const asked = { type, text, references: [] };
    const known = await this.#lookUp(subject, asked);
    if (known === null) await mayRegister(subject);
    const registered = known ?? (await this.#client.register(subject, asked));
    const version = (known ?? (await this.#lookUp(subject, asked)))?.version ?? null;
    return { stored: registered, schema, id: registered.id, subject, version };
  }

  /** Finds the version of the subject that has this schema. Null if there is none, or if the registry does not have the subject. */
  async #lookUp(
    subject: string,
    { references, text, type }: Pick<StoredSchema, "type" | "text" | "references">,
  ): Promise<(RegisteredSchema & { readonly version?: number }) | null> {
    try {
      return await this.#client.lookUp(subject, { type, text, references });
    } catch (error) {
      if ((error as { status?: number }).status === 404) return null;
      throw error;
    }
  }

  async #parse({ references, text, type }: StoredSchema): Promise<Schema> {
    return schemaFormats[type].parse(text, await this.#client.resolve(references), { isNew: false });
  }
}

function subjectOf({ part, strategy, subject, topic }: WantedSchema, schema: Schema): string {
  if (subject !== null) return subject;
  if (strategy === "TOPIC_NAME") return `${topic}-${part}`;
  return strategy === "RECORD_NAME" ? nameOf(schema) : `${topic}-${nameOf(schema)}`;
}
