// Checks one batch: which schema each key and value names, whether this schema belongs to the topic, and whether the bytes are a value of it. If all schemas
// are known, the check runs without a pause. Otherwise it waits for the registry and then continues with the same record.

import { timedOut, within } from "@blumfeld/core/base";
import { cursorHeaders, type RecordCursor, recordRefusalCountMax } from "@blumfeld/core/model";
import { systemTimers } from "@blumfeld/host/process";
import { headerName, readFrame, type SchemaKey } from "../client/framing.ts";
import { type PartSchema, type PartSchemas, SchemaRefused } from "./part-schemas.ts";
import type { BatchRefusal } from "./record-checker.ts";

/** How long one batch may wait for the registry, in all. */
export const registryMsMax = 5_000;

export interface RecordError {
  /** The record's index in the batch, from 0. */
  readonly batchIndex: number;
  readonly message: string;
}

/** The schemas that the keys and the values of a topic may have. Null for keys or values that are not checked. */
export interface TopicSchemas {
  readonly key: PartSchemas | null;
  readonly value: PartSchemas | null;
}

/**
 * The result of checking a record's key or value. Null: it fits its schema. A text: what is wrong with it. A promise: the registry must be asked first, and
 * then the key or value is checked again.
 */
type PartOutcome = string | null | Promise<unknown>;

export class BatchCheck {
  readonly #cursor: RecordCursor;
  readonly #parts: readonly PartCheck[];
  readonly #errors: RecordError[] = [];
  #isAgain = false;
  #waitedMs = 0;
  readonly #onRun: (isRunning: boolean) => void;

  constructor(schemas: TopicSchemas, cursor: RecordCursor, onRun: (isRunning: boolean) => void) {
    this.#cursor = cursor;
    this.#onRun = onRun;
    this.#parts = (["key", "value"] as const).flatMap((part) => {
      const ofPart = schemas[part];
      return ofPart === null ? [] : [new PartCheck(part, ofPart)];
    });
  }

  run(): BatchRefusal | null | Promise<BatchRefusal | null> {
    this.#onRun(true);
    try {
      return this.#checkRecords();
    } finally {
      this.#onRun(false);
    }
  }

  #checkRecords(): BatchRefusal | null | Promise<BatchRefusal | null> {
    const cursor = this.#cursor;
    const errors = this.#errors;
    while (errors.length < recordRefusalCountMax && (this.#isAgain || cursor.next())) {
      this.#isAgain = false;
      for (const part of this.#parts) {
        const outcome = part.check(cursor);
        if (outcome === null) continue;
        if (typeof outcome !== "string") return this.#runAfter(outcome);
        errors.push({ batchIndex: cursor.index, message: outcome });
        break;
      }
    }
    if (cursor.problem !== null) return { kind: "malformed", message: `the records cannot be read: ${cursor.problem}` };
    return errors.length === 0 ? null : { kind: "records", errors };
  }

  async #runAfter(asking: Promise<unknown>): Promise<BatchRefusal | null> {
    const startedMs = performance.now();
    const problem = await answerWithin(registryMsMax - this.#waitedMs, asking);
    this.#waitedMs += performance.now() - startedMs;
    // The check cannot be finished without the registry's answer. If errors were found before, the batch is refused for them, because no answer could change
    // them.
    if (problem !== null)
      return this.#errors.length > 0
        ? { kind: "records", errors: this.#errors }
        : { kind: "unavailable", message: `the records could not be checked: ${problem}` };
    this.#isAgain = true;
    return this.run();
  }
}

/** Waits at most `ms` for the Schema Registry's answer. Returns null if the answer has come, otherwise the reason why it has not. */
function answerWithin(ms: number, asking: Promise<unknown>): Promise<string | null> {
  return within(systemTimers, ms, asking).then(
    (answer) => (answer === timedOut ? `the Schema Registry took more than ${registryMsMax} ms` : null),
    (error: Error) => error.message,
  );
}

class PartCheck {
  readonly #part: "key" | "value";
  readonly #schemas: PartSchemas;
  readonly #header: string;
  /** The schemas that records of this topic must not use, each with the reason. */
  readonly #refused = new Map<SchemaKey, string>();
  /** The schema that the previous record named, by its id or GUID. The next record nearly always names the same one, which then need not be looked up. */
  #lastKey: SchemaKey | null = null;
  #lastSchema: PartSchema | undefined;

  /** Whether the batch's keys or values need a schema at all. Null until the first of them is checked. */
  #isRequired: boolean | null = null;

  constructor(part: "key" | "value", schemas: PartSchemas) {
    this.#part = part;
    this.#schemas = schemas;
    this.#header = headerName(part);
  }

  check(cursor: RecordCursor): PartOutcome {
    if (this.#isRequired === false) return null;
    const bytes = this.#part === "key" ? cursor.key : cursor.value;
    if (bytes === null) return null;
    if (this.#isRequired === null) {
      const isRequired = this.#schemas.isRequired();
      if (isRequired instanceof Promise) return isRequired;
      this.#isRequired = isRequired;
      if (!isRequired) return null;
    }
    try {
      return this.#checkBytes(bytes, cursor);
    } catch (error) {
      return this.#named((error as Error).message);
    }
  }

  #checkBytes(bytes: Buffer, cursor: RecordCursor): PartOutcome {
    const header =
      cursor.headerCount === 0 ? undefined : cursorHeaders(cursor).findLast(({ key }) => key === this.#header)?.value;
    const { headerRest, key, start } = readFrame(bytes, header);
    if (key !== this.#lastKey) {
      const reason = this.#refused.get(key);
      if (reason !== undefined) return this.#named(reason);
      this.#lastSchema = this.#schemas.get(key);
      if (this.#lastSchema === undefined) return this.#find(key);
      this.#lastKey = key;
    }
    this.#schemas.check(this.#lastSchema!, bytes.subarray(start), headerRest);
    return null;
  }

  async #find(key: SchemaKey): Promise<void> {
    try {
      await this.#schemas.find(key);
    } catch (error) {
      if (!(error instanceof SchemaRefused)) throw error;
      this.#refused.set(key, error.message);
    }
  }

  #named(reason: string): string {
    return this.#part === "key" ? `key: ${reason}` : reason;
  }
}
