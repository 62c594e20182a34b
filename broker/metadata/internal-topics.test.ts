// Checks the defaults of a topic that is created because of a Metadata request: they must be those of the broker that received the request, and not the
// controller's.
import { parseBrokerSettings } from "@blumfeld/core/model/settings";
import { ApiKey, ErrorCode, type RequestOf } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import type { ControllerChannel, ControllerOrigin } from "../base/interfaces.ts";
import { TopicCreator } from "./internal-topics.ts";

test("partitions and replicas are those of the asked broker", () => {
  const outcome = parseBrokerSettings({
    "process.roles": "broker",
    "node.id": 2,
    "controller.quorum.voters": "1@127.0.0.1:9093",
    "controller.listener.names": "CONTROLLER",
    listeners: "PLAINTEXT://127.0.0.1:9092",
    "num.partitions": 4,
    "default.replication.factor": 3,
  });
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  const asked: RequestOf<typeof ApiKey.CreateTopics>["topics"][number][] = [];
  const channel = {
    request: (key: number, request: RequestOf<typeof ApiKey.CreateTopics>) => {
      expect(key).toBe(ApiKey.CreateTopics);
      asked.push(...request.topics);
      return Promise.resolve({ throttleTimeMs: 0, topics: [] });
    },
  } as unknown as ControllerChannel;
  new TopicCreator(outcome.settings, channel, { warn() {} }).create(["t"], { timeoutMs: 1000 } as ControllerOrigin);
  expect(asked).toMatchObject([{ name: "t", numPartitions: 4, replicationFactor: 3 }]);
});

test.each([
  ["__consumer_offsets", ErrorCode.INVALID_REPLICATION_FACTOR, ["1 broker", "2 brokers"]],
  ["__consumer_offsets", ErrorCode.TOPIC_ALREADY_EXISTS, []],
  ["orders", ErrorCode.INVALID_REPLICATION_FACTOR, []],
])("%s with the error %i logs %j", async (name, errorCode, expected) => {
  const reasons = ["1 broker", "1 broker", "2 brokers"];
  const logged: unknown[] = [];
  const channel = { request: async () => ({ topics: [{ name, errorCode, errorMessage: reasons.shift() }] }) };
  const creator = new TopicCreator(new Map() as never, channel as never, { warn: (facts) => void logged.push(facts) });
  while (reasons.length > 0) {
    creator.create([name], { timeoutMs: 1000 } as ControllerOrigin);
    await new Promise(setImmediate);
  }
  expect(logged).toEqual(expected.map((reason) => ({ topic: name, reason })));
});
