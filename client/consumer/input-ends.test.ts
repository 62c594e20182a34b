// The marks of a consumer's input, and the time up to which its program has handled it.
import { jointTimeMs } from "@blumfeld/core/freshness";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1 } from "../test-support/consumer-fixture.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 3);
});
afterEach(() => fixture.close());

test("a mark has the ends of the assigned partitions, and counts those of all its topics", async () => {
  fixture.cluster.createTopic("returns", 3);
  const consumer = fixture.consumer({ allowAutoTopicCreation: false });
  consumer.assign([orders0]);
  const ends = [{ ...orders0, offset: 3 }];
  expect(await fixture.until(consumer.inputEnds())).toMatchObject({ ends, partitions: { own: 1, all: 2 } });
  const others = await fixture.until(consumer.inputEnds({ topics: ["returns", "missing"] }));
  expect(others).toMatchObject({ ends: [], partitions: { own: 0, all: 3 } });
});

test("marks cover a topic only if they have different partitions", async () => {
  const consumer = fixture.consumer();
  consumer.assign([orders0]);
  const first = await fixture.until(consumer.inputEnds());
  consumer.assign([orders1]);
  const second = await fixture.until(consumer.inputEnds());
  expect([jointTimeMs([first, second]), jointTimeMs([first, first])]).toEqual([first.timeMs, null]);
});

test("a mark finds a new topic of a pattern, which the consumer then reads", async () => {
  const consumer = fixture.consumer();
  consumer.subscribe(/ord.*/);
  await fixture.poll(consumer);
  fixture.cluster.createTopic("ordinals", 1);
  fixture.fill(0, 1, "ordinals");
  expect((await fixture.until(consumer.inputEnds())).partitions).toMatchObject({ own: 2, all: 3 });
  expect(await fixture.poll(consumer, 5000)).toEqual([0]);
});

test("the time waits for a handler, follows a quiet topic, and is forgotten with the assignment", async () => {
  const consumer = fixture.consumer();
  const timeMs = () => fixture.until(consumer.completeUpToMs());
  expect(await timeMs()).toBeNull();
  consumer.assign([orders0]);
  const handler = fixture.handler("0:3", "1:0");
  void consumer.run({ eachMessage: handler.eachMessage });
  await fixture.advance(1000);
  const firstMs = (await timeMs())!;
  fixture.fill(0, 1);
  await fixture.advance(1000);
  expect(await timeMs()).toBe(firstMs);
  handler.finish("0:3");
  await fixture.advance(1000);
  expect(await timeMs()).toBeGreaterThanOrEqual(firstMs + 2000);
  fixture.fill(1, 1);
  consumer.assign([orders0, orders1]);
  expect(await timeMs()).toBeNull();
});

test.each([
  [0, 0],
  [3, undefined],
  [-1, undefined],
])(
  "a mark lies behind open transactions, and gives the stable offset %i as %s",
  async (lastStableOffset, stableOffset) => {
    fixture.fill(1, 3);
    const topicId = fixture.cluster.topics.get("orders")!.id;
    const partitions = [
      {
        partitionIndex: 1,
        errorCode: 0,
        highWatermark: 3,
        lastStableOffset,
        records: fixture.partition(1).batches[0]!.bytes,
      },
    ];
    fixture.faults.plan(ApiKey.Fetch, () => ({ answer: { responses: [{ topicId, partitions }] } }));
    // The full buffer keeps a second fetch from replacing these offsets.
    const consumer = fixture.consumer({ isolationLevel: "read_committed", partitionBufferBytes: 1 });
    consumer.assign([1, 9].map((partition) => ({ topic: "orders", partition, startAt: 0 })));
    await fixture.advance(100);
    expect((await fixture.until(consumer.inputEnds())).ends).toEqual([{ ...orders1, offset: 3, stableOffset }]);
    expect(fixture.bodies(ApiKey.ListOffsets)).toMatchObject([{ isolationLevel: 0 }]);
  },
);

test("a topic that the user may not see gives an error, and no mark without its partitions", async () => {
  const brokers = [{ nodeId: 1, host: "node1", port: 9092 }];
  const topics = [{ name: "secret", errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, partitions: [] }];
  fixture.faults.plan(ApiKey.Metadata, () => ({ answer: { brokers, topics } }), Infinity);
  const mark = fixture.consumer().inputEnds({ topics: ["orders", "secret"] });
  await expect(fixture.until(mark)).rejects.toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
});
