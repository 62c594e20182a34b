// Gets the schemas that a serializer needs from the registry.
import { RecentMap } from "@blumfeld/core/base";
import type { Schema, SchemaFormat } from "@blumfeld/schemas";
import type { SchemaKey } from "../client/framing.ts";
import {
  type RecordRules,
  type RegisteredSchema,
  RegistryClient,
  rulesFor,
  type StoredSchema,
} from "../client/index.ts";
import type { MockRegistry } from "../client/mock-registry.ts";
import { type Direction, encryptRulesOf } from "../client/rules/encrypt-rules.ts";
import { preparedMax, type Work, wait } from "./prepared.ts";
import type { SchemaSerdeOptions } from "./schema-serde.ts";

/** A registered schema, parsed. */
export interface KnownSchema {
  /** The address of the registry. */
  readonly address: string;
  /** Undefined if a message has named the schema by its GUID. */
  readonly id: number | undefined;
  readonly stored: StoredSchema;
  readonly schema: Schema;
}

export class SchemaSource {
  readonly address: string;
  readonly isMock: boolean;
  readonly #options: SchemaSerdeOptions;
  readonly #format: SchemaFormat;
  readonly #client: RegistryClient | MockRegistry;
  readonly #asked: RegistryClient;
  readonly #known = new RecentMap<SchemaKey, KnownSchema>(preparedMax);
  #own: Schema | undefined;

  constructor(options: SchemaSerdeOptions, format: SchemaFormat) {
    this.#options = options;
    this.#format = format;
    const client = options.registry instanceof RegistryClient ? options.registry : new RegistryClient(options.registry);
    this.#client = client.mock ?? client;
    this.#asked = client;
    this.address = client.address;
    this.isMock = client.mock !== null;
  }

  /** The program's own schema, or null if it has none. */
  *own(): Work<Schema | null> {
    const { references = [], schema } = this.#options;
    if (schema === undefined) return null;
    this.#own ??= this.#format.parse(schema, yield* wait(this.#client.resolve(references)));
    return this.#own;
  }

  *parse({ references, text, type }: StoredSchema): Work<Schema> {
    if (type !== this.#format.type)
      throw new Error(`the registered schema has the type ${type}, and this serializer is for ${this.#format.type}`);
    return this.#format.parse(text, yield* wait(this.#client.resolve(references)), { isNew: false });
  }

  /** Notes a schema with which the serializer writes, so that it can read its own messages without a request. */
  note(known: KnownSchema): void {
    for (const key of [known.id, known.stored.guid]) if (key !== undefined) this.#known.set(key, known);
  }

  /** `subjectOf` is called only if the schema has rules. */
  *rules(stored: StoredSchema, subjectOf: () => string, direction: Direction): Work<RecordRules | null> {
    if (stored.rules.length === 0) return null;
    const isOwnProgram = this.#options.isInService !== true;
    return yield* wait(rulesFor(this.#asked, stored, { subject: subjectOf(), direction, isOwnProgram }));
  }

  *byKey(key: SchemaKey, subject: string): Work<KnownSchema> {
    const known = this.#known.get(key);
    const stored = known?.stored ?? (yield* wait<StoredSchema>(this.#client.schema(key, subject)));
    if (known !== undefined) return known;
    const id = typeof key === "number" ? key : undefined;
    const found = { address: this.address, id, stored, schema: yield* this.parse(stored) };
    this.note(found);
    return found;
  }

  /** The registered schema with which this program writes the messages of a subject. The option `write` decides which one that is. */
  *written(subject: string, own: Schema | null): Work<RegisteredSchema> {
    const { normalize = false, references = [], schema } = this.#options;
    const client = this.#client;
    const write = this.#options.write ?? (own === null ? "latest" : "register");
    if (write === "latest") return yield* wait(client.version(subject, "latest"));
    if (typeof write === "number") return { ...(yield* wait<StoredSchema>(client.schema(write, subject))), id: write };
    if (typeof write === "object") return yield* wait(client.versionWith(subject, write));
    if (schema === undefined) throw new Error(`"write: ${write}" needs a schema`);
    const wanted = { type: this.#format.type, text: schema, references };
    return yield* wait(client[write === "register" ? write : "lookUp"](subject, wanted, { normalize }));
  }

  /** Registers a schema with which a value was read. Fields that were decrypted are encrypted in the new topic too. */
  *register(subject: string, read: StoredSchema): Work<RegisteredSchema> {
    const { normalize = false } = this.#options;
    const { references, text, type } = read;
    const wanted = encryptRulesOf(read, "read").length > 0 ? read : { type, text, references };
    return yield* wait(this.#client.register(subject, wanted, { normalize }));
  }
}
