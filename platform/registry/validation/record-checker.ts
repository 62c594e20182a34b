// Checks whether the keys and values in produced batches fit their schemas in a Schema Registry. The checker keeps no batch after it was checked.
import { RecentMap } from "@blumfeld/core/base";
import { batchRecordsBytes, DecompressionProblem, type DecompressionProblemCode } from "@blumfeld/core/compression";
import type { PartValidation, SchemaValidationConfig } from "@blumfeld/core/log";
import { batchHeaderBytes, batchSizeAt, RecordBatchView, RecordCursor } from "@blumfeld/core/model";
import { RegistryClient, type RegistryConnection } from "../client/index.ts";
import { BatchCheck, type RecordError, type TopicSchemas } from "./batch-check.ts";
import { type KnownPart, PartSchemas } from "./part-schemas.ts";

/** The number of topics whose schemas are kept in memory. */
const topicsMax = 1000;

/** Why a batch is refused as a whole. */
export type BatchRefusal =
  /** Some records do not fit their schemas; `errors` says which. */
  | { readonly kind: "records"; readonly errors: readonly RecordError[] }
  /** The batch is refused because its records cannot be read. */
  | { readonly kind: "malformed" | DecompressionProblemCode; readonly message: string }
  /** The registry did not answer, so nothing is known about the records. */
  | { readonly kind: "unavailable"; readonly message: string };

export interface CheckedTopic {
  readonly topic: string;
  readonly rules: SchemaValidationConfig;
  /** The most bytes that a batch's records may have when decompressed. */
  readonly recordsBytesMax: number;
}

/** The ids of the schemas that the keys and values of a topic use. */
export interface UsedSchemas {
  readonly key: readonly number[];
  readonly value: readonly number[];
}

export class RecordChecker {
  readonly #client: RegistryClient;
  readonly #topics = new RecentMap<string, TopicSchemas>(topicsMax);

  constructor(registry: RegistryConnection) {
    this.#client = new RegistryClient(registry);
  }

  /**
   * Returns a checker for some batches of this topic. What it learns about the topic's schemas is kept for later checkers, so that these need not ask the
   * registry again.
   */
  topic({ recordsBytesMax, rules, topic }: CheckedTopic): TopicChecker {
    const name = `${topic} ${JSON.stringify(rules)}`;
    const known = this.#topics.get(name) ?? this.#schemasOf(topic, rules);
    this.#topics.set(name, known);
    return new TopicChecker(known, recordsBytesMax);
  }

  #schemasOf(topic: string, rules: SchemaValidationConfig): TopicSchemas {
    const of = (part: "key" | "value", wanted: PartValidation | null): PartSchemas | null =>
      wanted === null ? null : new PartSchemas(this.#client, topic, part, wanted);
    return { key: of("key", rules.key), value: of("value", rules.value) };
  }
}

class TopicChecker {
  readonly #schemas: TopicSchemas;
  readonly #recordsBytesMax: number;

  constructor(schemas: TopicSchemas, recordsBytesMax: number) {
    this.#schemas = schemas;
    this.#recordsBytesMax = recordsBytesMax;
  }

  /**
   * Returns what is known about two kinds of schemas: those that the topic's records have used since the last call of this method, and those whose ids are in
   * `key` and `value`. The result has null for keys or values that are not checked.
   */
  takeUsedSchemas({ key, value }: UsedSchemas): { readonly key: KnownPart | null; readonly value: KnownPart | null } {
    return { key: this.#schemas.key?.takeUsed(key) ?? null, value: this.#schemas.value?.takeUsed(value) ?? null };
  }

  /**
   * Returns null if the batch may be appended. Returns a promise only if the registry must be asked; `batch` must not change before the promise settles.
   * `onRun` is called with true whenever the check goes on, and with false whenever it waits or ends.
   */
  check(
    batch: Buffer,
    onRun: (isRunning: boolean) => void = () => {},
  ): BatchRefusal | null | Promise<BatchRefusal | null> {
    if (batch.length < batchHeaderBytes || batchSizeAt(batch, 0) !== batch.length)
      return { kind: "malformed", message: "a produce request must contain exactly one record batch" };
    const view = new RecordBatchView(batch, 0);
    const records = batchRecordsBytes(view, { outputBytesMax: this.#recordsBytesMax });
    if (records instanceof DecompressionProblem) return { kind: records.code, message: String(records) };
    return new BatchCheck(this.#schemas, new RecordCursor().openRecords(view, records), onRun).run();
  }
}
