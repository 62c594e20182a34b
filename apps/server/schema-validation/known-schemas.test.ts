// Tests which batches the broker accepts on its event loop, without asking the thread that checks records by their schemas.
import { codecById, repackBatch } from "@blumfeld/core/compression";
import { logConfigDefaults, type SchemaValidationConfig } from "@blumfeld/core/log";
import {
  batchAt,
  batchHeaderBytes,
  RecordBatchBuilder,
  RecordBatchView,
  type RecordHeader,
} from "@blumfeld/core/model";
import { parseAvro } from "@blumfeld/schemas";
import { expect, test } from "vitest";
import { KnownSchemas, type KnownTopic, turnStepsMax } from "./known-schemas.ts";

const part = { isDecoded: true, subject: "topic", isOnlyIfRegistered: false } as const;
const configOf = (schemaValidation: SchemaValidationConfig) => ({ ...logConfigDefaults, schemaValidation });
const outline = parseAvro('"string"').codec().outline()!;
/** A value as serializers write it: a zero byte, the schema id 7, and the text `abc` in Avro. */
const good = Buffer.from("000000000706616263", "hex");

function batchOf(values: readonly (Buffer | null)[], headers: readonly RecordHeader[] = []): Buffer {
  const builder = new RecordBatchBuilder();
  for (const value of values) builder.append(0, null, value, headers);
  return builder.build();
}

function schemasWith(schemaValidation: SchemaValidationConfig): { schemas: KnownSchemas; topic: KnownTopic } {
  const schemas = new KnownSchemas();
  schemas.startTurn();
  return { schemas, topic: schemas.topic("t", configOf(schemaValidation), 1_000_000) };
}

test("a batch is accepted if all its values look like those of a known schema, for some seconds", () => {
  const { schemas, topic } = schemasWith({ key: null, value: part });
  const accepts = (batch: Buffer, nowMs = 500) => schemas.accepts(batch, undefined, topic, nowMs);
  expect([topic.isKnown, accepts(batchOf([good]))]).toEqual([false, false]);
  schemas.learn(topic.number, "value", { isFree: false, schemas: [{ id: 7, outline, hasIndexes: false }] }, 0);
  expect([topic.isKnown, accepts(batchOf([good, null, good]))]).toEqual([true, true]);
  expect(accepts(batchOf([good]), 5_001)).toBe(false);
  const wrong = ["0000000008" + "06616263", "0000000007" + "08616263", "0000000007" + "0661626300", "00000007", ""];
  for (const value of wrong)
    expect([value, accepts(batchOf([good, Buffer.from(value, "hex")]))]).toEqual([value, false]);
});

test("the partitions of a topic share what is known, and other settings do not", () => {
  const { schemas, topic } = schemasWith({ key: null, value: part });
  expect(schemas.topic("t", configOf({ key: null, value: part }), 1_000_000)).toBe(topic);
  expect(schemas.topic("t", configOf({ key: part, value: part }), 1_000_000)).not.toBe(topic);
  expect(schemas.topic("u", configOf({ key: null, value: part }), 1_000_000)).not.toBe(topic);
});

test("keys need no schema if the registry has none for them", () => {
  const { schemas, topic } = schemasWith({ key: { ...part, isOnlyIfRegistered: true }, value: null });
  const builder = new RecordBatchBuilder();
  builder.append(0, Buffer.from("plain text"), null);
  const batch = builder.build();
  expect(schemas.accepts(batch, undefined, topic, 0)).toBe(false);
  schemas.learn(topic.number, "key", { isFree: true, schemas: [] }, 0);
  expect([topic.isKnown, schemas.accepts(batch, undefined, topic, 0)]).toEqual([true, true]);
});

test("compressed records are checked, and headers matter only if they name a schema", () => {
  const { schemas, topic } = schemasWith({ key: null, value: part });
  schemas.learn(topic.number, "value", { isFree: false, schemas: [{ id: 7, outline, hasIndexes: false }] }, 0);
  const gzip = codecById(1)!;
  const plain = batchOf([good]);
  const records = plain.subarray(batchHeaderBytes);
  const batch = repackBatch(new RecordBatchView(plain, 0), records, { codec: gzip });
  expect(schemas.accepts(batch, records, topic, 0)).toBe(true);
  expect(schemas.accepts(batch, undefined, topic, 0)).toBe(false);
  const header = (key: string) => [{ key, value: Buffer.from("1") }];
  expect(schemas.accepts(batchOf([good], header("trace")), undefined, topic, 0)).toBe(true);
  expect(schemas.accepts(batchOf([good], header("__value_schema_id")), undefined, topic, 0)).toBe(false);
});

test("one round of the event loop accepts only so many records", () => {
  const { schemas, topic } = schemasWith({ key: null, value: part });
  schemas.learn(topic.number, "value", { isFree: false, schemas: [{ id: 7, outline, hasIndexes: false }] }, 0);
  const batch = batchOf(Array.from({ length: 1_000 }, () => good));
  // This damaged batch claims to have -1,000,000 records. In one turn of the event loop, the checks may take only a limited number of steps, and each record
  // uses up some of them. A negative number of records must not give steps back.
  const damaged = Buffer.from(batch);
  damaged.writeInt32BE(-1_000_000, batchAt.recordCount);
  expect(schemas.accepts(damaged, undefined, topic, 0)).toBe(false);
  let count = 0;
  while (count < 1_000 && schemas.accepts(batch, undefined, topic, 0)) count++;
  expect(count).toBeGreaterThan(10);
  expect(count * 1_000).toBeLessThan(turnStepsMax);
  schemas.startTurn();
  expect(schemas.accepts(batch, undefined, topic, 0)).toBe(true);
});

test("two topics with one object of settings are each checked against their own subjects", () => {
  const schemas = new KnownSchemas();
  const config = configOf({ key: null, value: part });
  const checked = ["t", "u", "t"].map((topic) => schemas.topic(topic, config, 1_000_000).checked.topic);
  expect(checked).toEqual(["t", "u", "t"]);
});
