// The schemas that records name, read from the Schema Registry. Each is requested once; after that, records are decoded without waiting.

import { readAhead } from "@blumfeld/core/base";
import { type RegistryClient, refuseRules } from "@blumfeld/registry/client";
import { headerName, readFrame, readIndexes } from "@blumfeld/registry/framing";
import type { AvroSchema, ProtobufSchema, Schema } from "@blumfeld/schemas";
import type { ShownSchema } from "../../contract/index.ts";
import { failureOf } from "../base/console-error.ts";
import type { Decoded } from "./plain-forms.ts";
import { valueText } from "./value-text.ts";

interface Loaded {
  /** The texts of the schema and of its references, as `searchable` writes them. */
  readonly words: string;
  readonly shown: Omit<ShownSchema, "id">;
  readonly decode: (payload: Buffer, headerRest: Buffer | null) => Decoded;
}

export interface SchemaFailure {
  readonly reason: string;
  /** Whether the registry has answered that it has no such schema. The bytes then only happen to begin like an id. */
  readonly isUnknown: boolean;
}

/** Writes names so that `order_id` in a schema and `orderId` in Protobuf's JSON are the same. */
export const searchable = (text: string): string => text.toLowerCase().replaceAll("_", "");

export type SchemaId = number | string;

/**
 * The id of the schema that a key or value names. `start`: where the data begins. `headerRest`: what follows the id, if a header of the record names the
 * schema.
 */
export interface NamedSchema {
  readonly id: SchemaId;
  readonly start: number;
  readonly headerRest: Buffer | null;
}

const keptMax = 1_000;
/** How long to wait after a failed request for a schema before the next attempt. */
const retryMs = 10_000;

export class Schemas {
  readonly #client: RegistryClient;
  readonly #nowMs: () => number;
  readonly #loaded = new Map<string, Loaded>();
  readonly #failed = new Map<string, SchemaFailure & { readonly atMs: number }>();
  readonly #loading = new Map<string, Promise<void>>();

  constructor(client: RegistryClient, nowMs: () => number) {
    this.#client = client;
    this.#nowMs = nowMs;
  }

  /** Loads the schema unless it is known. Never rejects: `decode` and `failureFor` tell the outcome. */
  async load(id: SchemaId, subject: string): Promise<void> {
    const key = keyOf(id, subject);
    if (this.#loaded.has(key) || this.failureFor(id, subject) !== null) return;
    let loading = this.#loading.get(key);
    if (loading === undefined) {
      loading = this.#ask(key, id, subject).finally(() => this.#loading.delete(key));
      this.#loading.set(key, loading);
    }
    await loading;
  }

  has(id: SchemaId, subject: string): boolean {
    return this.#loaded.has(keyOf(id, subject));
  }

  failureFor(id: SchemaId, subject: string): SchemaFailure | null {
    const failed = this.#failed.get(keyOf(id, subject));
    return failed === undefined || this.#nowMs() - failed.atMs > retryMs ? null : failed;
  }

  /** The schema's text. A search looks there for names that records do not contain as text, such as those of enum values. */
  findSchemaText(id: SchemaId, subject: string): string | null {
    return this.#loaded.get(keyOf(id, subject))?.words ?? null;
  }

  /** Decodes the bytes after the schema's id. Throws if they do not fit the schema up to their last byte. The schema must be loaded. */
  decode(
    bytes: Buffer,
    { headerRest, id, start }: NamedSchema,
    subject: string,
  ): Decoded & { readonly schema: ShownSchema } {
    const { decode, shown } = this.#loaded.get(keyOf(id, subject))!;
    return { ...decode(bytes.subarray(start), headerRest), schema: { ...shown, id } };
  }

  async #ask(key: string, id: SchemaId, subject: string): Promise<void> {
    try {
      const stored = await this.#client.schema(id, subject);
      refuseRules(stored, "read");
      const resolved = await this.#client.resolve(stored.references);
      // The code for the schema formats takes much memory, so it is loaded with the first schema.
      const [{ schemaFormats }, values] = await Promise.all([
        import("@blumfeld/schemas"),
        import("./schema-values.ts"),
      ]);
      const schema = schemaFormats[stored.type].parse(stored.text, resolved, { isNew: false });
      const versions = await this.#versionsOf(id, subject);
      if (this.#loaded.size >= keptMax) this.#loaded.clear();
      this.#loaded.set(key, {
        words: searchable([schema, ...resolved].map(({ text }) => text).join("\n")),
        decode: decoderOf(schema, values),
        shown: { type: typeNames[stored.type], ...versions },
      });
      this.#failed.delete(key);
    } catch (error) {
      const { message } = failureOf(error);
      if (this.#failed.size >= keptMax) this.#failed.clear();
      const isUnknown = (error as { readonly status?: unknown }).status === 404;
      this.#failed.set(key, { isUnknown, reason: `schema ${id} cannot be had: ${message}`, atMs: this.#nowMs() });
    }
  }

  /**
   * Finds the subject and the version by which the page names the schema, such as `orders-value v3`. The subject is `usual` if the schema is registered there,
   * and otherwise another one that has the schema.
   */
  async #versionsOf(id: SchemaId, usual: string): Promise<Pick<ShownSchema, "name" | "subject" | "version">> {
    try {
      const subjects = await this.#client.subjectsOf(id);
      const subject = subjects.includes(usual) ? usual : subjects[0];
      if (subject !== undefined) {
        const latest = await this.#client.version(subject, "latest");
        if (latest.id === id) return { name: `${subject} v${latest.version}`, subject, version: latest.version };
        const { text } = await this.#client.schema(id, usual);
        const versions = await this.#client.versions(subject);
        const read = async (version: number) => ({ version, one: await this.#client.version(subject, version) });
        for await (const { one, version } of readAhead([...versions].reverse().slice(0, 20), read)) {
          if (one.id === id || one.text === text) return { name: `${subject} v${version}`, subject, version };
        }
        return { name: subject, subject, version: null };
      }
    } catch {
      // Some registries do not say under which subjects a schema is registered. The schema can still decode records, and is shown by its id.
    }
    return { name: `schema ${id}`, subject: null, version: null };
  }
}

const typeNames = { AVRO: "avro", PROTOBUF: "protobuf", JSON: "json-schema" } as const;
const keyOf = (id: SchemaId, subject: string): string => (typeof id === "string" ? id : `${id} ${subject}`);

function decoderOf(schema: Schema, values: typeof import("./schema-values.ts")): Loaded["decode"] {
  if (schema.type === "PROTOBUF") {
    const protobuf = schema as ProtobufSchema;
    return (payload, headerRest) => {
      const { end, indexes } = readIndexes(headerRest ?? payload);
      const name = protobuf.messageName(indexes);
      const text = protobuf.jsonForm(name).decode(headerRest === null ? payload.subarray(end) : payload);
      const interpret = (json: unknown): unknown => values.protobufValue(json, protobuf.messageType(name));
      return { text, form: "json", value: () => text, interpret };
    };
  }
  if (schema.type === "AVRO") {
    const avro = schema as AvroSchema;
    const codec = avro.codec();
    const interpret = (json: unknown): unknown => values.avroValue(json, avro.root);
    return (payload) => {
      // If an Avro schema is nothing but `bytes`, Confluent's serializers write the bytes without their length.
      if (avro.root.kind === "bytes") {
        const text = valueText(payload);
        return { text, form: "json", value: () => text };
      }
      codec.check(payload);
      const text = valueText(codec.decode(payload));
      return { text, form: "json", value: () => text, interpret };
    };
  }
  return (payload) => {
    const text = payload.toString("utf8");
    JSON.parse(text);
    return { text, form: "json", value: () => text };
  };
}

/** Finds the schema that a key or value names, in its first bytes or in a header of the record. Null if it names none. */
export function namedSchema(
  bytes: Buffer,
  part: "key" | "value",
  header: (name: string) => Buffer | null | undefined,
): NamedSchema | null {
  const inHeader = header(headerName(part));
  if (inHeader == null && (bytes.length < 5 || bytes[0] !== 0)) return null;
  try {
    const { headerRest, key, start } = readFrame(bytes, inHeader);
    return typeof key === "number" && key <= 0 ? null : { id: key, start, headerRest };
  } catch {
    return null;
  }
}
