// What the test driver cannot show: on a broker, the messages of a join by a foreign key overtake each other between
// partitions, and brokers refuse records.
import { Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { World } from "@blumfeld/testing/suites/streams/world.ts";
import { until } from "@blumfeld/testing/support/waiting.ts";
import { expect, test } from "vitest";
import { StreamsBuilder } from "../index.ts";
import { resultsOf } from "../test-support/random-run.ts";
import { text } from "../test-support/random-tables.ts";

const world = new World();

test.each([
  ["uncached", 0],
  ["cached", undefined],
])("random changes of both sides end as the plain join: %s", async (id, cacheBytesMax) => {
  const items = `${id}-items`;
  const owners = `${id}-owners`;
  const out = `${id}-out`;
  await world.createTopics({ [items]: 2, [owners]: 3, [out]: 1 });
  const builder = new StreamsBuilder();
  const ownerOf = (item: string) => item.split(" ")[0]!;
  builder
    .table(items, text)
    .join(builder.table(owners, text), ownerOf, (item, owner) => `${item} ${owner}`)
    .toStream()
    .to(out, text as never);
  const { bootstrapServers } = world;
  await using producer = new Producer({ bootstrapServers });
  await using consumer = new Consumer({ bootstrapServers });
  await consumer.assignTopics([out], "beginning");
  const app = world.newApp(builder.build(), { applicationId: id, cacheBytesMax });
  await app.start();
  const chance = seededRandom(1);
  const tables = { [items]: new Map<string, string | null>(), [owners]: new Map<string, string | null>() };
  const results: { key: string | null; value: string | null }[] = [];
  try {
    for (let round = 0; round < 4; round++) {
      const records = Array.from({ length: 400 }, () => {
        const topic = chance.below(3) === 0 ? owners : items;
        const key = String(chance.below(topic === owners ? 30 : 80));
        const value = chance.below(3) === 0 ? null : `${chance.below(40)} ${chance.below(2)}`;
        tables[topic]!.set(key, value);
        return { topic, key, value };
      });
      await producer.send(records);
      const expected = [...tables[items]!].flatMap(([key, item]) => {
        const owner = item && tables[owners]!.get(ownerOf(item));
        return owner ? [`${key}=${item} ${owner}`] : [];
      });
      // A row that stays forever ends the test by its timeout.
      while (resultsOf(true, results).join() !== expected.sort().join() && app.state !== "error")
        for (const message of await consumer.poll(100))
          results.push({ key: message.keyText(), value: message.valueText() });
      expect(resultsOf(true, results)).toEqual(expected);
    }
  } finally {
    await app.close();
  }
});

test.each(["at_least_once", "exactly_once_v2"] as const)("an aggregate that is too large is named: %s", async (id) => {
  await world.createTopics({ [id]: 1 });
  const builder = new StreamsBuilder();
  builder
    .stream(id, text)
    .groupByKey()
    .aggregate(
      () => "",
      () => "x".repeat(2_000_000),
      { store: "texts", ...text },
    );
  await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
  await producer.send({ topic: id, key: "ada", value: "1" });
  const app = world.newApp(builder.build(), { applicationId: id, processingGuarantee: id });
  app.onStateChange(() => {});
  await app.start();
  await until(() => app.state === "error");
  await app.close();
  expect(String(app.failure)).toContain(`The key "ada" has a value of 2000000 bytes in the store texts`);
});
