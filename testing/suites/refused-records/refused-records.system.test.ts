// Gives each service a record that the client or the broker refuses, between two valid ones. None may go on in silence.
// docs/limits/refused-records.md has the same table for users.
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { MessageWriter } from "@blumfeld/mqtt/kafka/message-writer.ts";
import { TransactionWriter } from "@blumfeld/mqtt/kafka/transaction-writer.ts";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";
import { connectSource, deadLetterQueue, mirror } from "./connect.ts";
import { mqtt, restV2, restV3 } from "./gateways.ts";
import { ksqlInsert, ksqlQuery, sql, streams } from "./processors.ts";
import { type Outcome, patiently, type Refusal, type RefusalName, refusals, type Trial } from "./trial.ts";

interface Case {
  readonly service: string;
  readonly run: (trial: Trial) => Promise<Outcome>;
  /** The kinds of refused records that the service can be made to write. */
  readonly kinds: readonly RefusalName[];
  readonly modes: readonly Mode[];
  /** What the failure must say, if it cannot have the refusal's text. */
  readonly told?: RegExp;
}

/** "fails": the work stops before the record. "skips": it goes on. "answers": the sender is told, and it is counted. */
type Result = "fails" | "skips" | "answers";
type Mode = readonly [
  guarantee: "at least once" | "exactly once",
  wish: "by default" | "asked to skip" | "asked to fail",
  result: Result,
];

const all = Object.keys(refusals) as RefusalName[];
const sizes = all.filter((kind) => kind.startsWith("too large"));
const without = (...kinds: readonly RefusalName[]) => all.filter((kind) => !kinds.includes(kind));
/** A topic has no record with a negative timestamp, and these services choose no partition that does not exist. */
const copied = without("a missing partition", "a negative timestamp");

const fails: Mode = ["at least once", "by default", "fails"];
const failsOnce: Mode = ["exactly once", "by default", "fails"];
const answers: Mode = ["at least once", "by default", "answers"];
const drops: Mode = ["at least once", "by default", "skips"];
const withSkipping: readonly Mode[] = [
  fails,
  ["at least once", "asked to skip", "skips"],
  failsOnce,
  ["exactly once", "asked to skip", "fails"],
];
const quotaExceeded = /reason codes 0 151 0/;

const cases: readonly Case[] = [
  { service: "a source of Connect", run: connectSource, kinds: all, modes: withSkipping },
  {
    service: "a source that never ends its transaction",
    run: (trial) => connectSource(trial, { "transaction.boundary": "connector" }),
    kinds: sizes,
    modes: [failsOnce],
  },
  {
    service: "the dead letter queue of a sink",
    run: deadLetterQueue,
    kinds: ["no key for a compacted topic"],
    modes: [["at least once", "asked to skip", "fails"]],
  },
  { service: "the mirror", run: mirror, kinds: copied, modes: withSkipping },
  // A processor of Streams cannot forward a negative timestamp, so none reaches the producer.
  { service: "Streams", run: streams, kinds: without("a negative timestamp"), modes: withSkipping },
  { service: "SQL", run: sql, kinds: without("a missing partition"), modes: [fails, failsOnce] },
  { service: "SQL without a guarantee", run: (trial) => sql(trial, "none"), kinds: sizes, modes: [fails] },
  {
    service: "a query of ksqlDB",
    run: ksqlQuery,
    kinds: copied,
    modes: [
      ["at least once", "asked to fail", "fails"],
      ["exactly once", "asked to fail", "fails"],
      drops,
      ["exactly once", "by default", "skips"],
    ],
  },
  { service: "INSERT VALUES of ksqlDB", run: ksqlInsert, kinds: without("a missing partition"), modes: [fails] },
  {
    service: "the REST proxy's v2",
    run: restV2,
    kinds: without("a negative timestamp", "too old for the topic"),
    modes: [answers],
  },
  { service: "the REST proxy's v3", run: restV3, kinds: all, modes: [answers] },
  { service: "MQTT with QoS 0", run: (trial) => mqtt(trial, 5, 0), kinds: sizes, modes: [drops] },
  { service: "MQTT 5, QoS 1", run: (trial) => mqtt(trial, 5, 1), kinds: sizes, modes: [answers], told: quotaExceeded },
  {
    service: "MQTT 5, QoS 2",
    run: (trial) => mqtt(trial, 5, 2),
    kinds: sizes,
    modes: [["exactly once", "by default", "answers"]],
    told: quotaExceeded,
  },
  { service: "MQTT 3.1.1, QoS 1", run: (trial) => mqtt(trial, 4, 1), kinds: sizes, modes: [drops] },
  {
    service: "MQTT 3.1.1, QoS 2",
    run: (trial) => mqtt(trial, 4, 2),
    kinds: sizes,
    modes: [["exactly once", "by default", "skips"]],
  },
];

const recordBytesMax = 2_000_000;
let broker: Subject;
let admin: Admin;
let producer: Producer;
let trialCount = 0;

beforeAll(async () => {
  broker = await startSubject({
    "group.initial.rebalance.delay.ms": 0,
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.min.heartbeat.interval.ms": 50,
    "group.streams.heartbeat.interval.ms": 50,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "log.retention.ms": -1,
    "message.max.bytes": recordBytesMax,
  });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap, requestBytesMax: recordBytesMax });
}, startMsMax);

afterAll(async () => {
  await Promise.all([admin.close(), producer.close()]);
  await broker.close();
});

async function newTrial({ configs, row }: Refusal, [guarantee, wish]: Mode): Promise<Trial> {
  trialCount++;
  const input = `rows${trialCount}`;
  const output = `east.${input}`;
  await admin.createTopic({ name: input, partitions: 1 });
  await admin.createTopic({ name: output, partitions: 1, configs });
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-refused-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const lines: string[] = [];
  const note = (fields: object, message: string) => void lines.push([message, ...Object.values(fields)].join(" "));
  const logger: Logger = { ...silentLogger, warn: note, error: note, child: () => logger };
  return {
    bootstrapServers: broker.bootstrap,
    admin,
    producer,
    folder,
    input,
    output,
    rows: [{ key: "a", value: "before" }, row, { key: "b", value: "after" }],
    isExactlyOnce: guarantee === "exactly once",
    isSkipping: wish === "asked to skip",
    isFailing: wish === "asked to fail",
    logger,
    logged: () => lines.join("\n"),
  };
}

async function committedValues(topic: string): Promise<(string | null)[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const values: (string | null)[] = [];
  for await (const message of consumer.messages({ until: "end" })) values.push(message.valueText());
  return values;
}

describe.each(cases)("$service", ({ kinds, modes, run, told }) => {
  const rows = modes.flatMap((mode) => kinds.map((kind) => [...mode, kind] as const));
  test.each(rows)("%s, %s, %s: %s", async (guarantee, wish, result, kind) => {
    const { reason } = refusals[kind];
    const trial = await newTrial(refusals[kind], [guarantee, wish, result]);
    const { shownReason, ...outcome } = await run(trial);
    // A commit is answered before its marker is written, and readers see the records only after that.
    if (result !== "fails" && trial.isExactlyOnce)
      await expect.poll(() => committedValues(trial.output), patiently).toContain("after");
    const values = await committedValues(trial.output);
    if (result === "skips") {
      expect({ ...outcome, values }).toEqual({ failure: null, isPassed: true, count: 1, values: ["before", "after"] });
      expect(shownReason ?? trial.logged()).toMatch(reason);
      return;
    }
    expect(outcome.failure).toMatch(told ?? reason);
    expect(outcome.isPassed).toBe(false);
    if (result === "answers") expect([outcome.count, values]).toEqual([1, ["before", "after"]]);
    // The first row may have had a transaction of its own.
    if (result === "fails" && trial.isExactlyOnce) expect([[], ["before"]]).toContainEqual(values);
  });
});

test("a dead letter is never too old for its topic, because it has the time of its failure", async () => {
  const trial = await newTrial(refusals["too old for the topic"], ["at least once", "asked to skip", "skips"]);
  expect(await deadLetterQueue(trial)).toMatchObject({ failure: null, isPassed: true });
  expect(await committedValues(trial.output)).toHaveLength(3);
});

test.each(sizes)("a record that is %s becomes a whole dead letter if it fits when compressed", async (kind) => {
  const trial = await newTrial(refusals[kind], ["at least once", "asked to skip", "skips"]);
  expect(await deadLetterQueue(trial)).toEqual({ failure: null, isPassed: true, count: 3 });
  expect(await committedValues(trial.output)).toEqual(trial.rows.map(({ value }) => value));
});

test.each([
  ["too large for the producer", { "producer.override.max.request.size": "1048576" }],
  ["too large for the topic", {}],
] as const)("a sink fails at a dead letter that is %s even when compressed", async (kind, config) => {
  const { configs, reason, row } = refusals[kind];
  const value = randomBytes(row.value.length).toString("base64");
  const trial = await newTrial({ configs, reason, row: { ...row, value } }, [
    "at least once",
    "asked to skip",
    "fails",
  ]);
  expect(await deadLetterQueue(trial, config)).toMatchObject({
    failure: expect.stringMatching(reason),
    isPassed: false,
  });
});

test.each([fails, failsOnce])("a source is not restarted for a refused record, %s", async (...mode) => {
  const trial = await newTrial(refusals["too large for the topic"], mode);
  const { failure } = await connectSource(trial, { "blumfeld.task.restarts.max": "10" });
  expect(failure).toContain("A record cannot be written to Kafka");
  expect(failure).not.toContain("starts it again");
});

test("a failed source leaves no transaction open, which would hold up the topic's readers", async () => {
  const trial = await newTrial(refusals["too large for the producer"], failsOnce);
  await connectSource(trial);
  const own = (await admin.listTransactions()).find(
    ({ transactionalId }) => transactionalId === `test-${trial.input}-0`,
  );
  expect(own?.state).toMatch(/Abort/i);
});

// A message of MQTT always has a key, so this goes past the gateway. A broker that validates schemas refuses alike.
test("the MQTT gateway writes the valid messages of a refused batch", async () => {
  const { bootstrapServers, logger, output, rows } = await newTrial(refusals["no key for a compacted topic"], answers);
  const writer = new MessageWriter({ bootstrapServers }, { timers: systemTimers, logger });
  onTestFinished(() => writer.close());
  const records = rows.map((row) => ({ ...row, topic: output }));
  const failures = records.map((record) => new Promise((resolve) => writer.write([record], resolve)));
  expect(await Promise.all(failures)).toMatchObject([null, { isFinal: true }, null]);
  for (const record of records) writer.writeUnacknowledged(record);
  await expect.poll(() => writer.lostCount, patiently).toBe(1);
  expect(await committedValues(output)).toEqual(["before", "after", "before", "after"]);
});

// The gateway takes timestamps from its own clock, so this happens if that clock is wrong.
test("the MQTT gateway does not repeat a transaction forever for a refused timestamp", async () => {
  const { bootstrapServers, input, logger, output, rows } = await newTrial(refusals["too old for the topic"], answers);
  const options = { client: { bootstrapServers }, transactionalId: input, timers: systemTimers, logger, fail() {} };
  const writer = new TransactionWriter(options);
  onTestFinished(() => writer.close());
  const failures = rows.map((row) => new Promise((resolve) => writer.commit([{ ...row, topic: output }], resolve)));
  expect(await Promise.all(failures)).toMatchObject([null, { isFinal: true }, null]);
  await expect.poll(() => committedValues(output), patiently).toEqual(["before", "after"]);
});
