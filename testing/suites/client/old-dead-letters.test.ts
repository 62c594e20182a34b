// The retries and the dead letter of an old message are kept from the time of their failure, as long as their source.
import { Admin, Consumer, originalTimestampHeader, Producer } from "@blumfeld/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Subject, startMsMax, startSubject } from "./subject.ts";

const timestamp = 1_000_000_000_000;
const centuryMs = "3155760000000";
let broker: Subject;

beforeAll(async () => {
  broker = await startSubject({ "offsets.topic.num.partitions": 1, "group.consumer.assignment.interval.ms": 0 });
}, startMsMax);
afterAll(() => broker.close());

test.each(["named", "matched"])("an old message of a %s topic", { timeout: 120_000 }, async (topic) => {
  const client = { bootstrapServers: broker.bootstrap };
  const isNamed = topic === "named";
  const deadLetter = `${topic}.dead`;
  await using admin = new Admin(client);
  await admin.createTopics([{ name: topic, configs: { "retention.ms": centuryMs } }, { name: deadLetter }]);
  await using producer = new Producer(client);
  await producer.send({ topic, value: "old", timestamp, headers: { [originalTimestampHeader]: "5" } });
  await using consumer = new Consumer({ ...client, groupId: topic, autoOffsetReset: "earliest" });
  consumer.subscribe(isNamed ? [topic] : /^matched$/);
  const seen: number[] = [];
  const stop = new AbortController();
  const running = consumer.run({
    signal: stop.signal,
    retry: { delays: [0], deadLetter, topics: isNamed },
    eachMessage(message) {
      seen.push(message.timestamp);
      throw new Error("refused");
    },
  });
  await using reader = new Consumer(client);
  for (const name of isNamed ? [deadLetter, "named.named.retry-1"] : [deadLetter]) {
    await reader.assignTopics([name], "beginning");
    for await (const copy of reader.messages()) {
      expect([copy.topic, String(copy.header(originalTimestampHeader))]).toEqual([name, String(timestamp)]);
      expect(copy.timestamp).toBeGreaterThan(timestamp);
      break;
    }
    const [described] = await admin.describeConfigs([{ type: "topic", name }], { keys: ["retention.ms"] });
    expect(described?.entries).toMatchObject([{ value: centuryMs }]);
  }
  stop.abort();
  await running;
  expect(seen).toEqual([timestamp, timestamp]);
});
