// The dead letter of an old record does not expire earlier than its source.
import {
  type Admin,
  KafkaError,
  type Message,
  type NewTopic,
  type Producer,
  type ProducerRecord,
} from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import type { ErrorCounts } from "../base/task-counts.ts";
import { DeadLetters, ensureDeadLetterTopic } from "./dead-letters.ts";

test("a dead letter leaves its timestamp to the producer, and has the record's in a header", () => {
  const send = vi.fn(async () => {});
  const producer = { send } as unknown as Producer;
  const options = { id: { connector: "sink", task: 0 }, topic: "dead", hasContextHeaders: false, hide: String };
  const message = { key: null, value: null, timestamp: 7, headers: [] } as unknown as Message;
  new DeadLetters({ ...options, producer }, {} as ErrorCounts).write(message, "no");
  const headers = [["__dlq.errors.timestamp", "7"]];
  expect(send.mock.calls).toEqual([[{ topic: "dead", key: null, value: null, headers }]]);
});

test("a new queue has the retention of its source, also on a cluster that is too small for three replicas", async () => {
  const created: NewTopic[] = [];
  const forever = {
    error: null,
    entries: [{ name: "retention.ms", value: "-1", source: "dynamic-topic", synonyms: [] }],
  };
  const describe = (name: string) =>
    name === "orders" || created.length > 0 ? forever : { error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } };
  const admin = {
    describeTopics: async (names: string[]) => names.map(describe),
    describeConfigs: async (topics: NewTopic[]) => topics.map(({ name }) => describe(name)),
    async createTopics([topic]: [NewTopic]) {
      if (topic.replicationFactor === 3) return [{ error: { code: "INVALID_REPLICATION_FACTOR" } }];
      created.push(topic);
      return [{ error: null }];
    },
  } as unknown as Admin;
  await ensureDeadLetterTopic(admin, "dead", 3, false, { sources: ["orders"], logger: silentLogger });
  expect(created).toEqual([{ name: "dead", partitions: 1, configs: { "retention.ms": "-1" } }]);
});

test("each source gives the queue its retention once, before its offsets may be committed", async () => {
  const producer = { send: async () => {}, flush: async () => {} } as unknown as Producer;
  const retain = vi.fn(async (source: string) => {
    await new Promise(setImmediate);
    if (source === "late") throw new Error("it is compacted");
  });
  const options = { id: { connector: "sink", task: 0 }, topic: "dead", hasContextHeaders: false, hide: String };
  const letters = new DeadLetters({ ...options, producer, retain }, {} as ErrorCounts);
  for (const topic of ["early", "early", "late"]) letters.write({ topic, headers: [] } as unknown as Message, "no");
  await expect(letters.settled()).rejects.toThrow("it is compacted");
  expect(retain.mock.calls).toEqual([["early"], ["late"]]);
});

test.each([
  { code: "INVALID_REPLICATION_FACTOR", isChosen: true, factors: [3] },
  { code: "INVALID_REPLICATION_FACTOR", isChosen: false, factors: [3, undefined] },
  { code: "POLICY_VIOLATION", isChosen: false, factors: [3] },
])("only a default that is too high gives way to the cluster's, and only once: %j", async (row) => {
  const createTopics = vi.fn(async (_: NewTopic[]) => [{ error: { code: row.code, message: "refused" } }]);
  const missing = async () => [{ error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } }];
  const admin = { describeTopics: missing, describeConfigs: missing, createTopics } as unknown as Admin;
  const ensured = ensureDeadLetterTopic(admin, "dead", 3, row.isChosen, { sources: ["orders"], logger: silentLogger });
  await expect(ensured).rejects.toThrow("the dead letter queue dead cannot be created: refused");
  expect(createTopics.mock.calls.map(([[topic]]) => topic!.replicationFactor)).toEqual(row.factors);
});

test.each([
  ["__debezium.context.taskId", "MESSAGE_TOO_LARGE", true],
  ["__debezium.context.taskId", "INVALID_RECORD", false],
  ["trace", "MESSAGE_TOO_LARGE", false],
] as const)("with the header %s and %s, a letter goes without its value: %s", async (key, code, isWritten) => {
  const written: unknown[] = [];
  const send = async ({ headers, value }: ProducerRecord) => {
    await new Promise(setImmediate);
    if (value !== "") throw new KafkaError({ code, message: "refused", retriable: false, nextStep: "" });
    written.push((headers as unknown[]).at(-1));
  };
  const producer = { send, flush: async () => {} } as unknown as Producer;
  const options = { id: { connector: "sink", task: 0 }, topic: "dead", hasContextHeaders: false, hide: String };
  const letters = new DeadLetters({ ...options, producer }, {} as ErrorCounts);
  letters.write({ value: Buffer.alloc(7), headers: [{ key, value: null }] } as unknown as Message, "no");
  const [outcome] = await Promise.allSettled([letters.settled()]);
  expect([outcome.status, written]).toEqual(
    isWritten ? ["fulfilled", [["__blumfeld.omitted.bytes", "7"]]] : ["rejected", []],
  );
});
