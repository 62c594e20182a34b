// Tests `run` while the partition orders-1 moves to a second member, or is lost.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  ConsumerFixture,
  type Handler,
  type Options,
  orders1,
  protocols,
  range,
} from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";
import type { RunMessages } from "./run-options.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
});
afterEach(() => fixture.close());

const settle = (): Promise<void> => fixture.advance(500);

async function join(
  protocol: Options,
  handler: Handler,
  options: Partial<RunMessages> = {},
): Promise<{ consumer: Consumer; run: Outcome<void> }> {
  const consumer = fixture.member(protocol);
  const run = new Outcome(consumer.run({ ...options, eachMessage: handler.eachMessage }));
  await settle();
  return { consumer, run };
}

describe.each(Object.entries(protocols))("%s", (_, protocol) => {
  test("the running handler finishes and is committed; the next owner gets the waiting messages", async () => {
    fixture.fill(1, 6);
    const first = fixture.handler("1:2");
    const second = fixture.handler();
    await join(protocol, first);
    await join(protocol, second);
    expect([second.started, first.signals.get("1:2")!.aborted]).toEqual([[], false]);
    first.finish("1:2");
    await settle();
    expect([first.offsets(1), second.offsets(1)]).toEqual([range(0, 3), range(3, 6)]);
  });

  test("a lost partition aborts its handler, is not waited for, and commits nothing", async () => {
    fixture.fill(1, 6);
    const handler = fixture.handler("1:2");
    const { consumer, run } = await join(protocol, handler, { concurrency: 2 });
    const { memberId } = consumer.groupMetadata();
    fixture.group.expel(memberId);
    fixture.setCommitted(1, 5);
    await settle();
    expect([handler.signals.get("1:2")!.aborted, fixture.group.memberIds.length]).toEqual([true, 1]);
    handler.fail("1:2");
    await settle();
    await fixture.until(consumer.close());
    expect([run.state, handler.offsets(1), fixture.commitsSent(1)]).toEqual(["resolved", [0, 1, 2, 5], [6]]);
  });
});

describe("messages that wait when their partition moves", () => {
  const protocol = protocols.consumer;
  const afterOneMinute = () => ({ retryAfterMs: 60_000 });

  test.each([
    ["is done", ["1:0"]],
    ["runs", ["1:0", "1:2"]],
  ])("are handled here if a later one %s, so that none is handled twice", async (_, blocked) => {
    fixture.fill(1, ["a", "a", "b", "a"]);
    const first = fixture.handler(...blocked);
    const second = fixture.handler();
    await join(protocol, first, { orderBy: "key", concurrency: 2 });
    await join(protocol, second);
    first.finishAll();
    await settle();
    expect([first.offsets(1), second.offsets(1)]).toEqual([[0, 2, 1], [3]]);
  });

  test.each(["partition", "key", "none"] as const)(
    "behind another partition's handler are dropped, and are read when the partition returns (order: %s)",
    async (orderBy) => {
      fixture.fill(0, ["a"]);
      const first = fixture.handler("0:0");
      const second = fixture.handler();
      await join(protocol, first, { orderBy });
      fixture.fill(1, ["a", "a", "b", "a"]);
      await settle();
      const { consumer } = await join(protocol, second);
      first.finish("0:0");
      await settle();
      expect([first.offsets(1), second.offsets(1)]).toEqual([[], range(0, 4)]);
      await fixture.until(consumer.close());
      fixture.fill(1, ["a", "b"]);
      await settle();
      expect(first.offsets(1)).toEqual([4, 5]);
    },
  );

  test("for their next attempt are not waited for, and nothing behind them is committed", async () => {
    fixture.fill(1, ["a", "b", "b", "c"]);
    const first = fixture.handler("1:1");
    const second = fixture.handler();
    const { consumer } = await join(protocol, first, { orderBy: "key", onError: () => ({ retryAfterMs: 1000 }) });
    first.fail("1:1");
    const next = await join(protocol, second);
    expect(second.offsets(1)).toEqual([1, 2, 3]);
    await fixture.until(next.consumer.close());
    fixture.fill(1, ["b"]);
    await fixture.advance(1000);
    expect([first.offsets(1), await consumer.position(orders1)]).toEqual([[0, 1, 3, 4], 5]);
  });

  test("are not waited for if their handler fails during the rebalance", async () => {
    fixture.fill(1, ["a", "b", "b", "c"]);
    const first = fixture.handler("1:1");
    const second = fixture.handler();
    await join(protocol, first, { orderBy: "key", concurrency: 2, onError: afterOneMinute });
    await join(protocol, second);
    first.fail("1:1");
    await settle();
    expect([first.offsets(1), second.offsets(1)]).toEqual([
      [0, 1, 3],
      [1, 2, 3],
    ]);
  });

  test("do not keep the member from waiting for a handler of another key", async () => {
    fixture.fill(1, ["a", "b"]);
    const first = fixture.handler("1:0", "1:1");
    const second = fixture.handler();
    await join(protocol, first, { orderBy: "key", concurrency: 2, onError: afterOneMinute });
    await join(protocol, second);
    first.fail("1:1");
    await settle();
    expect(second.started).toEqual([]);
    first.finish("1:0");
    await settle();
    expect(second.offsets(1)).toEqual([1]);
  });

  test("go to the next owner if a failure ends the run during the rebalance", async () => {
    fixture.fill(1, 3);
    const first = fixture.handler("1:1");
    const second = fixture.handler();
    const { consumer, run } = await join(protocol, first);
    await join(protocol, second);
    first.fail("1:1");
    await settle();
    await fixture.poll(consumer, 500);
    expect([run.state, second.offsets(1)]).toEqual(["rejected", [1, 2]]);
  });

  test("do not use up the room for messages in progress", async () => {
    fixture.fill(1, 100);
    const first = fixture.handler("1:0", "0:0");
    const { consumer } = await join(protocol, first, { concurrency: 2, orderBy: "partition" });
    await join(protocol, fixture.handler());
    first.finish("1:0");
    await settle();
    fixture.fill(0, 100);
    await fixture.advance(600);
    expect(await consumer.position({ topic: "orders", partition: 0 })).toBeGreaterThan(10);
  });
});
