// Gets the schemas that a serializer needs from the registry.
import type { Schema, SchemaFormat } from "@blumfeld/schemas";
import { RecentMap, type RegisteredSchema, RegistryClient, type StoredSchema } from "../client/index.ts";
import type { MockRegistry } from "../client/mock-registry.ts";
import type { SchemaKey } from "./framing.ts";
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
  readonly #known = new RecentMap<SchemaKey, KnownSchema>(preparedMax);
  #own: Schema | undefined;

  constructor(options: SchemaSerdeOptions, format: SchemaFormat) {
    this.#options = options;
    this.#format = format;
    const client = options.registry instanceof RegistryClient ? options.registry : new RegistryClient(options.registry);
    this.#client = client.mock ?? client;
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

  /** `check` sees the schema before it is parsed. */
  *byKey(key: SchemaKey, subject: string, check: (stored: StoredSchema) => void): Work<KnownSchema> {
    const known = this.#known.get(key);
    const stored = known?.stored ?? (yield* wait<StoredSchema>(this.#client.schema(key, subject)));
    check(stored);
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

  /** Registers a schema with which a value was read. */
  *register(subject: string, { references, text, type }: StoredSchema): Work<RegisteredSchema> {
    const { normalize = false } = this.#options;
    return yield* wait(this.#client.register(subject, { type, text, references }, { normalize }));
  }
}
