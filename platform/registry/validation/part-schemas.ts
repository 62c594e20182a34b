// The registered schemas that the keys or the values of one topic may have. Only the first record with a schema waits for the registry. A schema that was found
// stays known while the registry cannot be reached.

import { RecentMap, sleep } from "@blumfeld/core/base";
import type { PartValidation } from "@blumfeld/core/log";
import { systemTimers } from "@blumfeld/host/process";
import { SchemaError } from "@blumfeld/schemas";
import { type Outline, outlineOfAnything } from "@blumfeld/schemas/outline";
import type { SchemaKey } from "../client/framing.ts";
import { RegistryCallError, type RegistryClient } from "../client/index.ts";
import { PayloadCheck } from "./payload-check.ts";

/** The most schemas that are remembered for the keys or the values of one topic. */
const schemasMax = 1000;
/** An outline describes in numbers what encoded values look like (see `Outline`). It is passed to other threads only if it has at most this many numbers. */
const sharedNumbersMax = 4_096;
/** After this time the registry is asked again whether a schema still belongs to the topic. Until it answers, records with this schema are still accepted. */
export const knownMsMax = 60_000;
/**
 * After this time the registry is asked again for a schema that it did not have. The schema may be so new that this instance of the registry has not read it
 * yet.
 */
const unknownMs = 300;

/** A schema that records of the topic may use. */
export interface PartSchema {
  /** Checks the encoded values of records; null if only the schema ids in the records are checked. */
  readonly payloads: PayloadCheck | null;
  readonly subjects: ReadonlySet<string>;
}

/** A schema that is named by its id, in a form that another thread can use. */
export interface KnownSchema {
  readonly id: number;
  readonly outline: Outline;
  /** Whether Protobuf's message indexes stand before the encoded message in a record. If so, `outline` describes only the schema's first message type. */
  readonly hasIndexes: boolean;
}

/** What is known about the schemas of a topic's keys or values. */
export interface KnownPart {
  /** True if the topic's keys or values need no schema, because the registry does not have their subject. */
  readonly isFree: boolean;
  readonly schemas: readonly KnownSchema[];
}

/** Thrown if records must not use the schema that they name, for example because it is not registered under the topic's subject. The message says why. */
export class SchemaRefused extends Error {}

interface Known<Answer> {
  readonly answer: Answer;
  /** When the registry was last asked for this answer. */
  askedMs: number;
}

export class PartSchemas {
  readonly #client: RegistryClient;
  readonly #topic: string;
  readonly #topicSubject: string;
  readonly #rules: PartValidation;
  readonly #schemas = new RecentMap<SchemaKey, Known<PartSchema>>(schemasMax);
  readonly #searches = new Map<SchemaKey, Promise<PartSchema>>();
  #topicSubjectExists: Known<boolean> | null = null;
  /** The schemas that records have named since `takeUsed` was called last. */
  #used = new Map<number, PartSchema>();

  constructor(client: RegistryClient, topic: string, part: "key" | "value", rules: PartValidation) {
    this.#client = client;
    this.#topic = topic;
    this.#topicSubject = `${topic}-${part}`;
    this.#rules = rules;
  }

  /** Whether records must have a schema at all. A promise if the registry must be asked first; it rejects if the registry does not answer. */
  isRequired(): boolean | Promise<boolean> {
    if (!this.#rules.isOnlyIfRegistered) return true;
    const known = this.#topicSubjectExists;
    if (known === null) return this.#askForSubject();
    refresh(known, () => this.#askForSubject());
    return known.answer;
  }

  async #askForSubject(): Promise<boolean> {
    const answer = (await this.#client.versions(this.#topicSubject)).length > 0;
    this.#topicSubjectExists = { answer, askedMs: performance.now() };
    return answer;
  }

  /** The schema, or undefined if the registry must be asked first. */
  get(key: SchemaKey): PartSchema | undefined {
    const known = this.#schemas.get(key);
    if (known === undefined) return undefined;
    refresh(known, () => this.#search(key));
    if (typeof key === "number") this.#used.set(key, known.answer);
    return known.answer;
  }

  /**
   * Another thread checks records by the outlines of their schemas. An outline describes in numbers what the encoded values of a schema look like. Returns the
   * schemas whose outlines that thread needs: those in `ids` that are known here, and those that records have named since the last call. Schemas whose outline
   * is missing or too large are left out.
   *
   * If the names of the topic's subjects contain the names of record types, no schemas are returned. The other thread would have to check these names too, and
   * outlines do not contain them.
   */
  takeUsed(ids: readonly number[]): KnownPart {
    for (const id of ids) this.get(id);
    const known = this.#topicSubjectExists;
    if (known !== null) refresh(known, () => this.#askForSubject());
    const used = [...this.#used];
    this.#used.clear();
    const isFree = this.#rules.isOnlyIfRegistered && this.#topicSubjectExists?.answer === false;
    if (this.#rules.subject !== "topic") return { isFree, schemas: [] };
    const schemas = used.flatMap(([id, { payloads }]): readonly KnownSchema[] => {
      if (payloads === null) return [{ id, outline: outlineOfAnything, hasIndexes: false }];
      const { hasIndexes, outline } = payloads;
      return outline === null || outline.length > sharedNumbersMax ? [] : [{ id, outline, hasIndexes }];
    });
    return { isFree, schemas };
  }

  /**
   * Checks a key or value with this schema, as the topic's rules say: whether the schema is registered under the right subject, and whether the bytes fit the
   * schema. Throws an error that says what is wrong. `payload` and `headerRest`: see `PayloadCheck`.
   */
  check({ payloads, subjects }: PartSchema, payload: Buffer, headerRest: Buffer | null): void {
    const { isDecoded, subject } = this.#rules;
    if (payloads === null) return;
    if (subject !== "topic") {
      const name = payloads.recordName(payload, headerRest);
      const wanted = subject === "record" ? name : `${this.#topic}-${name}`;
      if (!subjects.has(wanted)) throw new SchemaRefused(`the schema is not registered under the subject ${wanted}`);
    }
    if (isDecoded) payloads.check(payload, headerRest);
  }

  /** Asks the registry. Rejects with `SchemaRefused` if records may not have this schema, and with another error if the registry does not answer. */
  find(key: SchemaKey): Promise<PartSchema> {
    const running = this.#searches.get(key);
    if (running !== undefined) return running;
    const search = this.#search(key).finally(() => this.#searches.delete(key));
    this.#searches.set(key, search);
    return search;
  }

  async #search(key: SchemaKey): Promise<PartSchema> {
    try {
      return await this.#searchOnce(key);
    } catch (error) {
      if (!(error instanceof SchemaRefused)) throw error;
      await sleep(systemTimers, unknownMs);
    }
    try {
      return await this.#searchOnce(key);
    } catch (error) {
      if (error instanceof SchemaRefused) this.#schemas.delete(key);
      throw error;
    }
  }

  async #searchOnce(key: SchemaKey): Promise<PartSchema> {
    const subjects = new Set(await this.#subjectsOf(key));
    if (this.#rules.subject === "topic" && !subjects.has(this.#topicSubject))
      throw new SchemaRefused(`schema ${key} is not registered under the subject ${this.#topicSubject}`);
    const before = this.#schemas.get(key)?.answer;
    const needsSchema = this.#rules.isDecoded || this.#rules.subject !== "topic";
    const payloads = needsSchema ? (before?.payloads ?? (await this.#payloadCheck(key))) : null;
    const answer = { payloads, subjects };
    this.#schemas.set(key, { answer, askedMs: performance.now() });
    return answer;
  }

  async #subjectsOf(key: SchemaKey): Promise<readonly string[]> {
    try {
      return await this.#client.subjectsOf(key);
    } catch (error) {
      if (!(error instanceof RegistryCallError) || error.status !== 404) throw error;
      throw new SchemaRefused(`the Schema Registry has no schema ${key}`);
    }
  }

  async #payloadCheck(key: SchemaKey): Promise<PayloadCheck> {
    const stored = await this.#client.schema(key, this.#topicSubject);
    const references = await this.#client.resolve(stored.references);
    try {
      return new PayloadCheck(stored, references);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      throw new SchemaRefused(`the Schema Registry's schema ${key} cannot be read: ${error.message}`);
    }
  }
}

/**
 * Asks the registry again in the background if its last answer is older than `knownMsMax`. If the registry does not answer, the old answer stays, and the
 * registry is asked again after another `knownMsMax`.
 */
function refresh(known: Known<unknown>, ask: () => Promise<unknown>): void {
  const nowMs = performance.now();
  if (nowMs - known.askedMs < knownMsMax) return;
  known.askedMs = nowMs;
  ask().catch(() => {});
}
