// The datagen source: random records for tutorials and tests, with the options of Confluent's kafka-connect-datagen.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import {
  defineSource,
  type SettingsOf,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
} from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { otherOptions } from "@blumfeld/core/settings";
import { systemTimers } from "@blumfeld/host/process";
import { sameTasks } from "../base/same-tasks.ts";
import { count, needed, text } from "../base/short-settings.ts";
import { quickstarts } from "./quickstarts.ts";

const names = [...quickstarts.keys()].join(", ");
const settings = {
  "kafka.topic": needed("The topic.", { leadsTo: "topic" }),
  quickstart: text("", `A built-in schema: ${names}.`),
  "schema.string": text("", "An Avro schema with arg.properties."),
  "schema.filename": text("", "A file with such a schema.", { leadsTo: "file" }),
  "schema.keyfield": text("", "The field that is the key."),
  "max.interval": count(500, 0, "The longest pause between two records, in milliseconds."),
  iterations: count(-1, -1, "How many records each task sends. Below 1: no limit."),
  "random.seed": text("", "The same seed gives the same records."),
  ...otherOptions({ withoutEffect: { "generate.timeout": "records are made without waiting" } }),
};
const optionalString = schemaOf("string", { isOptional: true });

/** Returns the generator for the configured schema, and the field that is the records' key, if there is one. */
async function planOf(own: SettingsOf<typeof settings>, random: () => number) {
  const { generatorOf } = await import("./generator.ts");
  const name = own.get("quickstart");
  const file = own.get("schema.filename");
  const quickstart = quickstarts.get(name.toLowerCase());
  if (name !== "" && !quickstart) throw new Error(`there is no quickstart ${name}; there are ${names}`);
  const avroSchema =
    quickstart?.schema ?? JSON.parse(file ? (await readFile(file, "utf8")).trim() : own.get("schema.string"));
  const generator = generatorOf(avroSchema, random);
  const keyName = own.get("schema.keyfield") || quickstart?.key;
  const key = generator.schema.fields?.find((field) => field.name === keyName);
  if (keyName && !key) throw new Error(`the schema has no field ${keyName}; correct schema.keyfield`);
  return { ...generator, key };
}

/** A poll waits no longer than this, so that the worker can stop or pause the task. */
const pollMsMax = 1000;
/** How many records a poll returns if `max.interval` is 0. */
const batchRecordsMax = 200;
/** A poll returns fewer records if they would have more elements and characters than this. */
const batchSizeMax = 200_000;

/**
 * Starts a task that makes records at random intervals, until it has made `iterations` of them. Its source offset
 * counts the records, so a restarted task continues with the next one.
 */
async function startTask(context: SourceTaskContext<typeof settings>): Promise<SourceTask> {
  const { settings: own, signal, task } = context;
  const sourcePartition = { "task.id": task };
  const [stored] = await context.offsets([sourcePartition]);
  /** How many records the task has made. */
  let recordCount = Number(stored?.["current.iteration"] ?? 0);
  /** How many seeded numbers the present record has used. */
  let drawCount = 0;
  let dueMs = 0;
  const seed = own.get("random.seed");
  // A seeded number is the first 48 bits of a hash, scaled to the range from 0 up to 1. It does not depend on earlier
  // records, so a restarted task makes the same ones.
  const seededRandom = (): number => {
    const hash = createHash("sha256").update(`${seed} ${task} ${recordCount} ${drawCount}`).digest();
    drawCount++;
    return hash.readUIntBE(0, 6) / 2 ** 48;
  };
  const { key, make, schema, size } = await planOf(own, seed === "" ? Math.random : seededRandom);
  const countMax = own.get("iterations") > 0 ? own.get("iterations") : Number.POSITIVE_INFINITY;
  const batchRecords = Math.min(batchRecordsMax, Math.ceil(batchSizeMax / size));
  const nextRecord = (): SourceRecord => {
    const index = recordCount;
    recordCount++;
    drawCount = 0;
    const value = make(index) as Record<string, unknown>;
    return {
      topic: own.get("kafka.topic"),
      partition: null,
      timestamp: null,
      keySchema: key?.schema ?? optionalString,
      key: key ? value[key.name] : null,
      valueSchema: schema,
      value,
      headers: [],
      sourcePartition,
      sourceOffset: { "current.iteration": recordCount },
    };
  };
  return {
    // A record exists only once a poll has made it.
    completeUpToMs: () => Date.now(),
    async poll() {
      const waitMs = recordCount >= countMax ? pollMsMax : Math.max(0, Math.ceil(dueMs - performance.now()));
      await sleep(systemTimers, Math.min(waitMs, pollMsMax), signal);
      if (waitMs >= pollMsMax) return [];
      const intervalMsMax = own.get("max.interval");
      dueMs = performance.now() + Math.random() * intervalMsMax;
      // Without an interval, records come in whole batches.
      const length = intervalMsMax > 0 ? 1 : Math.min(batchRecords, countMax - recordCount);
      return Array.from({ length }, nextRecord);
    },
  };
}

export const datagenSource = defineSource({
  kind: "source",
  name: "Datagen",
  otherNames: ["io.confluent.kafka.connect.datagen.DatagenConnector"],
  version: "1.0.0",
  settings,
  async validate(own) {
    const given = (["quickstart", "schema.string", "schema.filename"] as const).filter((each) => own.get(each));
    const [name] = given;
    if (name === undefined || given.length > 1)
      return [{ name: "quickstart", message: "set exactly one of quickstart, schema.string and schema.filename" }];
    // Only the task reads a file, after the owner's permissions have been checked.
    if (name === "schema.filename") return [];
    return planOf(own, Math.random).then(
      () => [],
      (error: Error) => [{ name, message: `${name}: ${error.message}` }],
    );
  },
  dryRunSettings: { "max.interval": "0" },
  exactlyOnceSupport: () => true,
  start: () => sameTasks,
  startTask,
});
