// Chooses the schema with which a serde writes a value, and keeps the functions that encode with it.

import type { HeadersInput, SerdeContext } from "@blumfeld/client";
import { notesOfValues } from "@blumfeld/core/base";
import type { Schema } from "@blumfeld/schemas";
import { headerName, headerValue, payloadPrefix } from "../client/framing.ts";
import { type RegisteredSchema, RegistryCallError } from "../client/index.ts";
import { Prepared, PreparedKeys, type Work } from "./prepared.ts";
import type { FormatRules, SchemaSerdeOptions } from "./schema-serde.ts";
import type { KnownSchema, SchemaSource } from "./schema-source.ts";

export interface Writer<Value> {
  readonly known: KnownSchema;
  readonly encode: (value: Value) => Uint8Array;
  /** The bytes that are written before the encoded value, with the schema's id. Empty if the id is in a header. */
  readonly prefix: Buffer;
  readonly headers: HeadersInput | undefined;
}

const none = Buffer.alloc(0);
const subjectNotFound = 40401;

/** The schemas with which serdes without a schema of their own have read these objects. */
const schemasOfValues = notesOfValues<KnownSchema>();
const typeNames = new WeakMap<Schema, string | null>();

/** The topics of a Streams application that only the application itself reads. */
const internalTopic = /-(repartition|changelog)$|-subscription-(registration|response)-(\d{10}-)?topic(-(pk|fk|vh))?$/i;

export class SchemaWriters<Value> {
  readonly #options: SchemaSerdeOptions;
  readonly #rules: FormatRules<Value>;
  readonly #schemas: SchemaSource;
  /** Whether a value may be written with the schema with which it was read. */
  readonly #writesAsRead: boolean;
  /** By topic. Null: the subject does not exist, so each value is written with the schema with which it was read. */
  readonly #keys = new PreparedKeys();
  readonly #ofSubjects: Prepared<Writer<Value> | null>;
  readonly #ofValues: Prepared<Writer<Value>>;
  /** A string or a number cannot carry a schema, so the last one that was read for each type stands in. */
  readonly #schemasOfTypes = new Map<string, KnownSchema>();

  constructor(options: SchemaSerdeOptions, rules: FormatRules<Value>, schemas: SchemaSource) {
    this.#options = options;
    this.#rules = rules;
    this.#schemas = schemas;
    this.#writesAsRead =
      rules.valuesKeepSchemas === true && options.schema === undefined && options.write === undefined;
    this.#ofSubjects = new Prepared(schemas.isMock);
    this.#ofValues = new Prepared(schemas.isMock);
  }

  /** Notes the schema with which a value was read. Returns the value. */
  noteRead(value: Value, known: KnownSchema): Value {
    if (typeof value === "object" && value !== null) schemasOfValues.set(value, known);
    else this.#schemasOfTypes.set(typeof value, known);
    return value;
  }

  prepare(value: Value, context: SerdeContext): Promise<void> | null {
    const found = this.find(value, context);
    return found instanceof Promise ? found : null;
  }

  /** Returns the writer for a value, or what has to come first. For null, which stands for any value, it may return null. */
  find(value: Value, context: SerdeContext): Writer<Value> | Promise<void> | null {
    const key = this.#keys.of(context);
    const known = this.#schemaOf(value);
    const needsSubject = known === undefined && value !== null;
    let newest = this.#ofSubjects.find(key);
    if (newest === undefined || (newest === null && needsSubject)) {
      this.#ofSubjects.forget(key);
      const missing = this.#ofSubjects.prepare(key, () => this.#ofSubject(context, needsSubject));
      if (missing !== null)
        return this.#writesAsRead ? missing.then(() => this.prepare(value, context) ?? undefined) : missing;
      newest = this.#ofSubjects.find(key)!;
    }
    if (known === undefined || (newest !== null && !this.#isEarlier(newest.known, known))) return newest;
    const ownKey = `${known.address} ${known.id ?? known.stored.guid} ${key}`;
    return this.#ofValues.prepare(ownKey, () => this.#ofValue(known, context)) ?? this.#ofValues.find(ownKey)!;
  }

  #schemaOf(value: Value): KnownSchema | undefined {
    if (!this.#writesAsRead || value === null) return undefined;
    return typeof value === "object" ? schemasOfValues.get(value) : this.#schemasOfTypes.get(typeof value);
  }

  /** Whether one schema is an earlier version of the other, and would drop its new fields. */
  #isEarlier(one: KnownSchema, other: KnownSchema): boolean {
    if (one.address !== other.address || one.id! >= (other.id ?? 0)) return false;
    const name = this.#typeName(one.schema);
    return name !== null && name === this.#typeName(other.schema);
  }

  #typeName(schema: Schema): string | null {
    if (!typeNames.has(schema)) {
      try {
        typeNames.set(schema, this.#rules.recordName(schema));
      } catch {
        // The schema has no name, as that of a string.
        typeNames.set(schema, null);
      }
    }
    return typeNames.get(schema)!;
  }

  *#ofSubject(context: SerdeContext, needsSubject: boolean): Work<Writer<Value> | null> {
    const schemas = this.#schemas;
    const own = yield* schemas.own();
    const subject = subjectName(this.#options, context, own, this.#rules);
    let stored: RegisteredSchema;
    try {
      stored = yield* schemas.written(subject, own);
    } catch (error) {
      if (!(this.#writesAsRead && error instanceof RegistryCallError && error.code === subjectNotFound)) throw error;
      if (!needsSubject) return null;
      error.message += '. The value was not read with a schema either: give the serde the option "schema"';
      throw error;
    }
    const schema = own !== null && isOwnWritten(this.#options) ? own : yield* schemas.parse(stored);
    if (own !== null && schema !== own) checkWritten(schema, own);
    return yield* this.#writerOf(stored, schema, subject, context);
  }

  *#ofValue({ address, id, schema, stored: read }: KnownSchema, context: SerdeContext): Work<Writer<Value>> {
    const subject = subjectName(this.#options, context, schema, this.#rules);
    // A task cannot wait for the registry in the middle of a record, and nobody looks for these subjects.
    const keepsId = address === this.#schemas.address && id !== undefined && internalTopic.test(context.topic);
    const stored = keepsId ? { ...read, id } : yield* this.#schemas.register(subject, read);
    return yield* this.#writerOf(stored, schema, subject, context);
  }

  *#writerOf(stored: RegisteredSchema, schema: Schema, subject: string, { part }: SerdeContext): Work<Writer<Value>> {
    const { guid, id } = stored;
    const known = { address: this.#schemas.address, id, stored, schema };
    // An id in another context may stand for another schema in the default context.
    if (!subject.startsWith(":")) this.#schemas.note(known);
    const { encode: plain, indexes } = this.#rules.writer(schema);
    const rules = yield* this.#schemas.rules(stored, () => subject, "write");
    const encode = rules === null ? plain : (value: Value) => rules.apply(Buffer.from(plain(value)), 0, indexes);
    if (this.#options.idIn !== "header")
      return { known, encode, prefix: payloadPrefix(id, indexes), headers: undefined };
    if (guid === undefined)
      throw new Error("the Schema Registry gives schemas no GUIDs, which ids in headers need; versions from 8 on do");
    return { known, encode, prefix: none, headers: { [headerName(part)]: headerValue(guid, indexes) } };
  }
}

const isOwnWritten = ({ write = "register" }: SchemaSerdeOptions): boolean =>
  write === "register" || write === "look-up";

export function subjectName(
  { subject = "topic" }: SchemaSerdeOptions,
  context: SerdeContext,
  schema: Schema | null,
  rules: Pick<FormatRules<never>, "recordName">,
): string {
  if (subject === "topic") return `${context.topic}-${context.part}`;
  if (schema === null) throw new Error("a subject that is named after the record needs a schema");
  const name = rules.recordName(schema);
  if (typeof subject === "function") return subject(context, name);
  return subject === "record" ? name : `${context.topic}-${name}`;
}

/** Throws if the registered schema cannot read everything that the program's own schema writes, because messages would lose data. */
function checkWritten(written: Schema, own: Schema): void {
  const [first] = written.incompatibilitiesWith(own);
  if (first === undefined) return;
  throw new Error(
    `the registered schema cannot read what this program's schema writes: ${first.description}. ${first.remedy}`,
  );
}
