// Applications that read topics by a pattern: which topics they read, and where they begin.
import { Producer, string } from "@blumfeld/client";
import { type OffsetReset, StreamsBuilder } from "@blumfeld/streams";
import { expect, test } from "vitest";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const timeout = 60_000;
const world = new World();

function copying(pattern: RegExp, output: string, offsetReset?: OffsetReset) {
  const builder = new StreamsBuilder();
  builder.stream(pattern, { ...text, offsetReset }).to(output, text);
  return builder.build();
}

test("topics that appear while the application runs are read, with all their partitions, and deleted ones no more", async () => {
  await world.createTopics({ "shop-north": 1, "all-shops": 1, workshop: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await using app = world.newApp(copying(/shop-.*/, "all-shops"), { applicationId: "shops", metadataAgeMsMax: 200 });
  await app.start();
  await until(() => app.state === "running");
  await producer.send({ topic: "workshop", key: "x", value: "not a shop" });
  await producer.send({ topic: "shop-north", key: "a", value: "north" });
  expect(await world.recordsOf("all-shops", 1)).toEqual(["a=north"]);

  await world.createTopics({ "shop-south": 2 });
  await producer.send({ topic: "shop-south", partition: 0, key: "b", value: "south 0" });
  await producer.send({ topic: "shop-south", partition: 1, key: "c", value: "south 1" });
  expect((await world.recordsOf("all-shops", 3)).sort()).toEqual(["a=north", "b=south 0", "c=south 1"]);
  const inputs = () =>
    app
      .metadataForLocalThreads()
      .flatMap(({ activeTasks }) =>
        activeTasks.flatMap(({ topicPartitions }) =>
          topicPartitions.map(({ partition, topic }) => `${topic}-${partition}`),
        ),
      );
  expect(inputs().sort()).toEqual(["shop-north-0", "shop-south-0", "shop-south-1"]);

  await world.admin.deleteTopics(["shop-north"]);
  await until(() => inputs().length === 2);
  await producer.send({ topic: "shop-south", partition: 0, key: "d", value: "later" });
  expect(await world.recordsOf("all-shops", 4)).toContain("d=later");
  expect(app.failure).toBeNull();
});

test("a pattern has its own offsetReset", async () => {
  await world.createTopics({ "old-1": 1, "new-1": 1, both: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send([
    { topic: "old-1", key: "1", value: "before" },
    { topic: "new-1", key: "2", value: "before" },
  ]);
  const builder = new StreamsBuilder();
  builder.stream(/old-\d/, text).to("both", text);
  builder.stream(/new-\d/, { ...text, offsetReset: "latest" }).to("both", text);
  await using app = world.newApp(builder.build(), { applicationId: "resets" });
  await app.start();
  await until(() => app.state === "running");
  await producer.send({ topic: "new-1", key: "3", value: "after" });
  expect((await world.recordsOf("both", 2)).sort()).toEqual(["1=before", "3=after"]);
});

test("a new application begins at a timestamp, its own or that of a source", { timeout }, async () => {
  await world.createTopics({ "timed-a": 1, "timed-b": 1, since: 1 });
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  const now = Date.now();
  for (const topic of ["timed-a", "timed-b"])
    await producer.send([3, 2, 1].map((age) => ({ topic, key: topic, value: `${age}`, timestamp: now - age })));
  const builder = new StreamsBuilder();
  builder.stream("timed-a", text).to("since", text);
  builder.stream("timed-b", { ...text, offsetReset: { timestamp: now - 1 } }).to("since", text);
  await using app = world.newApp(builder.build(), { applicationId: "timed", autoOffsetReset: { timestamp: now - 2 } });
  await app.start();
  expect((await world.recordsOf("since", 3)).sort()).toEqual(["timed-a=1", "timed-a=2", "timed-b=1"]);
});

test("a topic that two patterns match ends the application, and says which patterns", { timeout }, async () => {
  await world.createTopics({ "eu-1": 1, merged: 1 });
  const builder = new StreamsBuilder();
  builder.stream(/eu-.*/, text).to("merged", text);
  builder.stream(/.*-2/, text).to("merged", text);
  await using app = world.newApp(builder.build(), { applicationId: "overlap", metadataAgeMsMax: 200 });
  await app.start();
  await until(() => app.state === "running");
  await world.createTopics({ "eu-2": 1 });
  await until(() => app.state === "error");
  expect(String(app.failure)).toMatch(/eu-2 matches the patterns of two sources, \/eu-\.\*\/ of .* and \/\.\*-2\/ of/);
});

test('with offsetReset "none", a new topic ends the application if its group has committed no offset', {
  timeout,
}, async () => {
  await world.createTopics({ "known-1": 1, known: 1 });
  await world.admin.alterGroupOffsets("strict", [{ topic: "known-1", partition: 0, offset: 0 }]);
  const options = { applicationId: "strict", metadataAgeMsMax: 200 };
  await using app = world.newApp(copying(/known-.*/, "known", "none"), options);
  await app.start();
  await until(() => app.state === "running");
  await world.createTopics({ "known-2": 1 });
  await until(() => app.state === "error");
  expect(String(app.failure)).toContain("the group has committed no offset of known-2-0");
});

test("the streams protocol is refused, because its brokers know no patterns", () => {
  expect(() => world.newApp(copying(/a.*/, "b"), { applicationId: "refused", groupProtocol: "streams" })).toThrow(
    'reads topics by the pattern /a.*/, which the group protocol "streams" does not support',
  );
});
