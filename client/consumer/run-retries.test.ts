// Tests messages that wait in `run`: for their next attempt, or for the time that their retry topic names.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, range } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";
import type { Message } from "./message.ts";
import type { RunMessages } from "./run-options.ts";

let fixture: ConsumerFixture;
let consumer: Consumer;

beforeEach(() => {
  fixture = new ConsumerFixture();
  fixture.group.heartbeatIntervalMs = 300;
  consumer = fixture.member({ autoCommitIntervalMs: 200 });
});
afterEach(() => fixture.close());

async function start(options: RunMessages): Promise<Outcome<void>> {
  const run = new Outcome(consumer.run(options));
  await fixture.advance(100);
  return run;
}

const afterOneSecond = () => ({ retryAfterMs: 1000 });
const repeated = (key: string, count: number): string[] => new Array<string>(count).fill(key);

describe("retryAfterMs", () => {
  test("the partition waits and is not committed further, while other partitions continue", async () => {
    fixture.fill(0, 40);
    const handler = fixture.handler("0:1");
    await start({ eachMessage: handler.eachMessage, onError: afterOneSecond });
    const position = await consumer.position(orders0);
    handler.fail("0:1");
    fixture.fill(1, 40);
    await fixture.advance(950);
    expect([handler.offsets(0), handler.offsets(1), fixture.committed()]).toEqual([[0, 1], range(0, 40), 1]);
    expect([await consumer.position(orders0), consumer.paused()]).toEqual([position, []]);
    await fixture.advance(100);
    expect(handler.offsets(0)).toEqual([0, 1, ...range(1, 40)]);
    await fixture.advance(300);
    expect(fixture.committed()).toBe(40);
  });

  test("ordered by key, other keys continue behind many messages of the waiting key", async () => {
    fixture.fill(0, [...repeated("a", 50), "b"]);
    const handler = fixture.handler("0:0");
    await start({ eachMessage: handler.eachMessage, orderBy: "key", onError: afterOneSecond });
    handler.fail("0:0");
    await fixture.advance(500);
    expect([handler.offsets(), fixture.committed() ?? 0]).toEqual([[0, 50], 0]);
    await fixture.advance(900);
    expect([handler.offsets(), fixture.committed()]).toEqual([[0, 50, ...range(0, 50)], 51]);
  });

  test("the number of waiting messages has a limit, and reading continues when they are done", async () => {
    fixture.fill(0, repeated("a", 400));
    const handler = fixture.handler("0:0");
    await start({ eachMessage: handler.eachMessage, orderBy: "key", onError: afterOneSecond });
    handler.fail("0:0");
    await fixture.advance(500);
    expect(await consumer.position(orders0)).toBeLessThan(400);
    await fixture.advance(550);
    expect(handler.offsets()).toEqual([0, ...range(0, 400)]);
  });

  test("without an order, only the failed message waits; the limit of messages in progress stays", async () => {
    fixture.fill(0, 30);
    const handler = fixture.handler("0:0", "0:30");
    await start({ eachMessage: handler.eachMessage, orderBy: "none", onError: afterOneSecond });
    handler.fail("0:0");
    await fixture.advance(1100);
    expect(handler.offsets()).toEqual([...range(0, 30), 0]);
    fixture.fill(0, 100);
    await fixture.advance(600);
    expect(await consumer.position(orders0)).toBeLessThan(60);
  });

  test("a stopped run does not wait for the attempt, and the next read gets the message", async () => {
    fixture.fill(0, 3);
    const handler = fixture.handler("0:1");
    const stop = new AbortController();
    const run = await start({ eachMessage: handler.eachMessage, onError: afterOneSecond, signal: stop.signal });
    handler.fail("0:1");
    await fixture.advance(10);
    stop.abort();
    await fixture.advance(0);
    expect([run.state, await fixture.poll(consumer, 600)]).toEqual(["resolved", [1, 2]]);
    await fixture.advance(1100);
    expect(handler.offsets()).toEqual([0, 1]);
  });

  test("an attempt that becomes due while the run stops does not begin", async () => {
    fixture.fill(0, 1);
    fixture.fill(1, 1);
    const handler = fixture.handler("0:0", "1:0");
    const stop = new AbortController();
    await start({ eachMessage: handler.eachMessage, onError: afterOneSecond, signal: stop.signal, concurrency: 2 });
    handler.fail("0:0");
    await fixture.advance(10);
    stop.abort();
    await fixture.advance(1100);
    expect(handler.offsets()).toEqual([0]);
  });
});

describe("the option retry", () => {
  const failure = new Error("not a number");
  const retryTopic = "orders.g.retry-1";

  /** A handler that fails for the value "v0", and records the time of each call for it. */
  function failing(): { eachMessage: (message: Message) => void; timesMs: number[]; handled: unknown[] } {
    const timesMs: number[] = [];
    const handled: unknown[] = [];
    const eachMessage = (message: Message): void => {
      if (message.valueText() !== "v0") return void handled.push(message.valueText());
      timesMs.push(fixture.cluster.time.nowMs);
      throw failure;
    };
    return { eachMessage, timesMs, handled };
  }

  test("after the last attempt, the message goes to the dead-letter topic and is committed", async () => {
    fixture.cluster.createTopic("dead", 1);
    fixture.fill(0, 2);
    const { eachMessage, handled, timesMs } = failing();
    await start({ eachMessage, retry: { delays: [100, 300], deadLetter: "dead" } });
    await fixture.advance(900);
    expect(timesMs.map((timeMs) => Math.floor((timeMs - timesMs[0]!) / 100))).toEqual([0, 1, 4]);
    expect([fixture.cluster.valuesOf("dead", 0), handled, fixture.committed()]).toEqual([["v0"], ["v1"], 2]);
  });

  test.each([
    [undefined, failure, []],
    [() => "skip" as const, undefined, ["v1"]],
  ])("without a dead-letter topic, onError decides (%#)", async (onError, error, values) => {
    fixture.fill(0, 2);
    const { eachMessage, handled, timesMs } = failing();
    const run = await start({ eachMessage, onError, retry: { delays: [50] } });
    await fixture.advance(200);
    expect([run.error, timesMs.length, handled]).toEqual([error, 2, values]);
  });

  test("with topics, the message waits in the retry topic, which is read only during the run", async () => {
    fixture.cluster.createTopic(retryTopic, 1);
    fixture.fill(0, 2);
    const { eachMessage, handled, timesMs } = failing();
    const stop = new AbortController();
    await start({ eachMessage, onError: () => "skip", retry: { delays: [1500], topics: true }, signal: stop.signal });
    await fixture.advance(1200);
    expect([timesMs.length, handled, fixture.committed()]).toEqual([1, ["v1"], 2]);
    expect(fixture.committed(0, retryTopic) ?? 0).toBe(0);
    await fixture.advance(700);
    expect([Math.floor((timesMs[1]! - timesMs[0]!) / 100), fixture.committed(0, retryTopic)]).toEqual([15, 1]);
    stop.abort();
    await fixture.advance(10);
    await fixture.poll(consumer, 500);
    expect(consumer.assignment().map(({ topic }) => topic)).toEqual(["orders", "orders"]);
  });

  test("a subscription that was made during the run stays after it", async () => {
    fixture.cluster.createTopic(retryTopic, 1);
    fixture.cluster.createTopic("other", 1);
    const stop = new AbortController();
    await start({ eachMessage: () => {}, retry: { delays: [50], topics: true }, signal: stop.signal });
    consumer.subscribe(["other"]);
    stop.abort();
    await fixture.advance(10);
    await fixture.poll(consumer, 700);
    expect(consumer.assignment()).toEqual([{ topic: "other", partition: 0 }]);
  });

  test("retry topics need a subscription by names; other retries do not", async () => {
    fixture.cluster.createTopic(retryTopic, 1);
    const eachMessage = (): void => {};
    const retry = { delays: [50], topics: true };
    consumer.subscribe(/orders/);
    expect((await start({ eachMessage, retry })).error).toMatchObject({ code: "CLIENT_INVALID_OPTION" });
    expect((await start({ eachMessage, retry: { delays: [50] } })).state).toBe("pending");
    consumer = fixture.consumer();
    consumer.assign([orders0]);
    expect((await start({ eachMessage, retry })).error).toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
    expect((await start({ eachMessage, retry: { delays: [50] } })).state).toBe("pending");
  });
});
