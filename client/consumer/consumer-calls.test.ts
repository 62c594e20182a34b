// Tests that each call of a consumer takes effect at once, and causes no request that it does not need.
import { Readable } from "node:stream";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, type Options, orders0, orders1, protocols } from "../test-support/consumer-fixture.ts";
import { ModelFetchSessions } from "../test-support/model-fetch-sessions.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.fill(0, 4);
});
afterEach(() => fixture.close());

const countOf = (key: ApiKey): number => fixture.bodies(key).length;
const next = async (loop: AsyncIterator<{ offset: number }>) => (await fixture.until(loop.next())).value?.offset;

function assigned(options: Options = {}): Consumer {
  const consumer = fixture.consumer(options);
  consumer.assign([orders0]);
  return consumer;
}

describe("assignments and positions", () => {
  test("assignTopics assigns every partition, and only the paused ones are listed as paused", async () => {
    const consumer = fixture.consumer();
    expect(await fixture.until(consumer.assignTopics(["orders"], -1))).toEqual([orders0, orders1]);
    consumer.pause([orders1]);
    expect([consumer.paused(), await fixture.poll(consumer)]).toEqual([[orders1], [3]]);
  });

  test("a partition that stays assigned, and its position, cost no second request for its offset", async () => {
    const consumer = assigned();
    const position = consumer.position(orders0);
    consumer.assign([orders0]);
    expect([await fixture.until(position), countOf(ApiKey.OffsetFetch)]).toEqual([0, 1]);
  });

  test("position in onAssigned keeps a seek that was made there", async () => {
    const positions: number[] = [];
    const consumer: Consumer = fixture.member(
      {},
      {
        async onAssigned() {
          consumer.seek(orders0, 3);
          positions.push(await consumer.position(orders0));
        },
      },
    );
    expect([await fixture.poll(consumer), positions]).toEqual([[3], [3]]);
  });

  test("a time after the last message has no offset", async () => {
    expect(await fixture.until(assigned().offsetsForTimes([{ ...orders0, timestamp: 5000 }]))).toEqual([null]);
  });

  test("the committed offsets are asked for again after the first pause of the back-off", async () => {
    fixture.faults.refuse(ApiKey.OffsetFetch, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    assigned();
    await fixture.advance(180);
    expect(countOf(ApiKey.OffsetFetch)).toBe(2);
  });
});

describe("reads", () => {
  test("a loop that ends before its first read changes nothing", async () => {
    const consumer = assigned({ pollRecordsMax: 1 });
    await fixture.poll(consumer);
    await consumer.messages().return!();
    expect(await fixture.poll(consumer)).toEqual([1]);
  });

  test("a run passes the message of a loop that was left open, and that loop's end brings it back", async () => {
    const consumer = assigned();
    const loop = consumer.messages();
    await next(loop);
    const handler = fixture.handler();
    const stop = new AbortController();
    const running = consumer.run({ eachMessage: handler.eachMessage, signal: stop.signal });
    await fixture.advance(20);
    stop.abort();
    await fixture.until(running);
    fixture.fill(0, 2);
    await fixture.poll(consumer);
    await loop.return!();
    expect([handler.offsets(), await fixture.poll(consumer, 50)]).toEqual([
      [1, 2, 3],
      [0, 1, 2, 3, 4, 5],
    ]);
  });

  test("no loop begins during a run", async () => {
    const consumer = assigned();
    void consumer.run({ eachMessage: () => {} });
    expect(() => consumer.messages()).toThrow("already running");
    expect(() => consumer.batches()).toThrow("already running");
  });

  test("no handler begins after the call of close", async () => {
    const consumer = assigned();
    const handler = fixture.handler("0:0");
    void consumer.run(handler);
    await fixture.advance(150);
    handler.finish("0:0");
    await fixture.until(consumer.close());
    expect(handler.started).toEqual(["0:0"]);
  });

  test("run ends before a close from outside has finished", async () => {
    const consumer = assigned();
    const running = new Outcome(consumer.run({ eachMessage: () => {} }));
    await fixture.advance(150);
    fixture.faults.hold(ApiKey.OffsetCommit);
    const closing = new Outcome(consumer.close());
    await fixture.advance(50);
    expect([running.state, closing.state]).toEqual(["resolved", "pending"]);
  });

  test("a member that only takes buffered messages stays in its group", async () => {
    fixture.fill(0, 4);
    const consumer = fixture.member({ pollIntervalMsMax: 250 });
    const loop = consumer.messages();
    for (let offset = 0; offset < 6; offset++) {
      expect(await next(loop)).toBe(offset);
      await fixture.advance(100);
    }
    expect(fixture.warnings).toEqual([]);
  });

  test("a member that has lost its partitions gets no more of their buffered messages", async () => {
    const consumer = fixture.member({ autoCommit: false });
    const loop = consumer.messages();
    expect(await next(loop)).toBe(0);
    fixture.setCommitted(0, 3);
    fixture.group.expel(consumer.groupMetadata().memberId);
    await fixture.advance(120);
    expect(await next(loop)).toBe(3);
  });

  test("a poll with enough time waits for the rebalance, although messages are buffered", async () => {
    const consumer = fixture.member({ autoCommit: false, pollRecordsMax: 1 });
    await fixture.poll(consumer);
    fixture.setCommitted(0, 3);
    fixture.group.expel(consumer.groupMetadata().memberId);
    await fixture.advance(120);
    expect(await fixture.poll(consumer)).toEqual([3]);
  });

  test("the error of a join that has outlasted its poll comes with the next poll", async () => {
    const consumer = fixture.member(protocols.consumer);
    const release = fixture.faults.hold(ApiKey.ConsumerGroupHeartbeat);
    fixture.faults.refuse(ApiKey.ConsumerGroupHeartbeat, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    await fixture.poll(consumer, 50);
    release();
    await fixture.advance(20);
    await expect(fixture.poll(consumer)).rejects.toMatchObject({ code: "GROUP_AUTHORIZATION_FAILED" });
  });

  test("streams cause one warning, which says how late their messages are committed", async () => {
    const consumer = assigned();
    for (const _ of [1, 2]) await fixture.until(Readable.from(consumer).take(1).toArray());
    expect(fixture.warnings).toEqual([expect.stringContaining("at least 10 s late")]);
  });
});

test("interceptors get messages and commits, and what they throw is logged", async () => {
  const committed: number[] = [];
  const consumer = assigned({
    interceptors: [
      { onMessage: ({ offset }) => offset < 2, onCommit: ([first]) => void committed.push(first!.offset) },
      { onCommit: () => JSON.parse("") },
    ],
  });
  expect(await fixture.poll(consumer)).toEqual([0, 1]);
  await fixture.until(consumer.commit());
  expect([committed, fixture.warnings]).toEqual([[4], ["a consumer interceptor threw"]]);
});

describe("close", () => {
  test("ends the fetch session", async () => {
    const sessions = new ModelFetchSessions(fixture.cluster);
    fixture.faults.plan(ApiKey.Fetch, (request) => sessions.answer(request), Infinity);
    const consumer = assigned({ partitionBufferBytes: 1 });
    await fixture.advance(150);
    expect(sessions.byId.size).toBe(1);
    await fixture.until(consumer.close());
    expect(sessions.byId.size).toBe(0);
  });

  test("pushes the last metrics, without an instance id if there is none", async () => {
    const subscription = { clientInstanceId: "instance0000000000000A", subscriptionId: 1, requestedMetrics: [""] };
    const limits = { acceptedCompressionTypes: [], pushIntervalMs: 60_000, telemetryMaxBytes: 100_000 };
    fixture.cluster.telemetry = () => ({ errorCode: 0, deltaTemporality: false, ...subscription, ...limits });
    const consumer = assigned();
    await fixture.advance(200);
    await fixture.until(consumer.close());
    const last = fixture.bodies<{ metrics: Uint8Array; terminating: boolean }>(ApiKey.PushTelemetry).at(-1)!;
    expect([last.terminating, Buffer.from(last.metrics).includes("group_instance_id")]).toEqual([true, false]);
  });

  test("lists no more topics for a pattern while it waits for the listener", async () => {
    const consumer = fixture.consumer({ metadataAgeMsMax: 200 });
    const onRevoked = () => new Promise<void>((resolve) => fixture.cluster.time.after(500, resolve));
    consumer.subscribe(/ord.*/, { onRevoked });
    await fixture.poll(consumer);
    const listings = () => fixture.bodies<{ topics: unknown }>(ApiKey.Metadata).filter(({ topics }) => topics === null);
    const before = listings().length;
    await fixture.until(consumer.close());
    expect(listings()).toHaveLength(before);
  });
});

describe("a loop until given offsets", () => {
  test("ends at once for a consumer without partitions and without a subscription", async () => {
    expect(await next(fixture.consumer().messages({ until: [{ ...orders0, offset: 4 }] }))).toBeUndefined();
  });

  test("ends for a member as soon as its own partitions are read, whatever is committed", async () => {
    const loop = fixture.member({ autoCommit: false }).messages({ until: [{ ...orders0, offset: 1 }] });
    expect([await next(loop), await next(loop)]).toEqual([0, undefined]);
  });

  describe("of a member without partitions", () => {
    function idleLoop(): { consumer: Consumer; ended: Outcome<unknown> } {
      const consumer = fixture.consumer();
      consumer.subscribe([]);
      return { consumer, ended: new Outcome(consumer.messages({ until: [{ ...orders0, offset: 4 }] }).next()) };
    }

    test("asks twice a second however often it is woken, and ends as soon as the others have finished", async () => {
      const { consumer, ended } = idleLoop();
      for (let count = 0; count < 4; count++) {
        await fixture.advance(100);
        consumer.resume();
      }
      expect([countOf(ApiKey.OffsetFetch), ended.state]).toEqual([1, "pending"]);
      fixture.setCommitted(0, 4);
      await fixture.advance(300);
      expect(ended.value).toMatchObject({ done: true });
    });

    test("fails if it may not ask", async () => {
      fixture.faults.refuse(ApiKey.OffsetFetch, ErrorCode.GROUP_AUTHORIZATION_FAILED);
      const { ended } = idleLoop();
      await fixture.advance(100);
      expect(ended.error).toMatchObject({ code: "GROUP_AUTHORIZATION_FAILED" });
    });
  });
});

describe("the group", () => {
  test("gets no commit before the first interval is over", async () => {
    fixture.setCommitted(0, 0);
    const consumer = assigned();
    consumer.seek(orders0, 2);
    await fixture.poll(consumer);
    expect(fixture.commitsSent()).toEqual([]);
  });

  test("gets what is done from a run over manually assigned partitions while a handler is slow", async () => {
    fixture.fill(0, 30);
    void assigned({ autoCommitIntervalMs: 200 }).run(fixture.handler("0:2"));
    await fixture.advance(450);
    expect(fixture.committed()).toBe(2);
  });

  test("is joined again without a request for metadata that is known", async () => {
    const consumer = fixture.member(protocols.eager);
    await fixture.poll(consumer);
    const before = countOf(ApiKey.Metadata);
    consumer.subscribe(["orders"]);
    await fixture.poll(consumer, 50);
    expect(countOf(ApiKey.Metadata)).toBe(before);
  });
});
