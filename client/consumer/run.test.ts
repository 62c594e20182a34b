// Tests `run` of a single member: order, concurrency, what is committed, seeks, failures and stopping.
import { getEventListeners } from "node:events";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, type Options, orders0, range } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";
import type { Message } from "./message.ts";
import type { RunOptions } from "./run-options.ts";

let fixture: ConsumerFixture;
let consumer: Consumer;

beforeEach(() => {
  fixture = new ConsumerFixture();
});
afterEach(() => fixture.close());

/** Long enough to join, to handle what can be handled, and to commit it. */
const settle = (): Promise<void> => fixture.advance(300);

async function start(options: RunOptions, consumerOptions: Options = {}): Promise<Outcome<void>> {
  consumer = fixture.member({ autoCommitIntervalMs: 100, ...consumerOptions });
  return runAgain(options);
}

async function runAgain(options: RunOptions): Promise<Outcome<void>> {
  const run = new Outcome(consumer.run(options));
  await settle();
  return run;
}

describe("order and concurrency", () => {
  test("by default, one handler runs at a time", async () => {
    fixture.fill(0, 3);
    fixture.fill(1, 3);
    const handler = fixture.handler("0:0", "1:0");
    await start({ eachMessage: handler.eachMessage });
    expect(handler.started).toHaveLength(1);
    handler.finishAll();
    await settle();
    expect([handler.offsets(0), handler.offsets(1)]).toEqual([range(0, 3), range(0, 3)]);
  });

  test("by default, the messages of a partition wait for each other whatever their keys", async () => {
    fixture.fill(0, ["a", "b", null]);
    fixture.fill(1, 3);
    const handler = fixture.handler("0:0", "0:1");
    await start({ eachMessage: handler.eachMessage, concurrency: 4 });
    expect([handler.offsets(0), handler.offsets(1)]).toEqual([[0], range(0, 3)]);
    handler.finish("0:0");
    await settle();
    expect(handler.offsets(0)).toEqual([0, 1]);
  });

  test("without an order, as many handlers run as concurrency allows", async () => {
    fixture.fill(0, ["a", "a", "a", "a", "a"]);
    const handler = fixture.handler("0:0", "0:1", "0:2", "0:3");
    await start({ eachMessage: handler.eachMessage, concurrency: 3, orderBy: "none" });
    expect(handler.offsets()).toEqual([0, 1, 2]);
    handler.finish("0:1");
    await settle();
    expect(handler.offsets()).toEqual([0, 1, 2, 3]);
  });

  test.each([
    ["the same key", "a", "a", [0]],
    ["empty keys", "", "", [0]],
    ["different keys", "a", "b", [0, 1]],
    ["no keys", null, null, [0, 1]],
    ["keys that differ only in invalid UTF-8", Buffer.of(0xfe), Buffer.of(0xff), [0, 1]],
  ])("ordered by key, of two messages with %s these begin: %j", async (_, first, second, begun) => {
    fixture.fill(0, [first, second]);
    fixture.fill(1, [first]);
    const handler = fixture.handler("0:0");
    await start({ eachMessage: handler.eachMessage, concurrency: 4, orderBy: "key" });
    expect([handler.offsets(0), handler.offsets(1)]).toEqual([begun, [0]]);
    handler.finish("0:0");
    await settle();
    expect(handler.offsets()).toEqual([0, 1]);
  });

  test.each(["key", "partition"] as const)("the order by %s also holds after an idle time", async (orderBy) => {
    fixture.fill(0, ["a"]);
    const handler = fixture.handler("0:1");
    await start({ eachMessage: handler.eachMessage, concurrency: 4, orderBy });
    fixture.fill(0, ["a", "a"]);
    await fixture.advance(600);
    expect(handler.offsets()).toEqual([0, 1]);
    handler.finish("0:1");
    await settle();
    expect(handler.offsets()).toEqual([0, 1, 2]);
  });

  test("a slow handler does not make the run take the whole backlog", async () => {
    fixture.fill(0, 100);
    const handler = fixture.handler("0:0");
    await start({ eachMessage: handler.eachMessage });
    expect(await consumer.position(orders0)).toBeLessThan(50);
    handler.finish("0:0");
    await settle();
    expect([handler.offsets(), fixture.committed()]).toEqual([range(0, 100), 100]);
  });

  test("another key is handled behind twenty messages that wait for a slow one", async () => {
    fixture.fill(0, [...new Array<string>(20).fill("a"), "b"]);
    const handler = fixture.handler("0:0");
    await start({ eachMessage: handler.eachMessage, concurrency: 2, orderBy: "key" });
    expect(handler.offsets()).toEqual([0, 20]);
  });

  test("batches are handled one at a time, and committed as a whole", async () => {
    for (let count = 0; count < 10; count++) fixture.fill(0, 3);
    const handler = fixture.handler("0:3");
    await start(
      {
        concurrency: 2,
        eachBatch: ({ firstOffset, partition }, context) =>
          handler.eachMessage({ offset: firstOffset, partition }, context),
      },
      { pollRecordsMax: 3 },
    );
    await fixture.until(consumer.commit());
    expect([handler.offsets(), fixture.committed()]).toEqual([[0, 3], 3]);
    expect(await consumer.position(orders0)).toBeLessThan(30);
    handler.finish("0:3");
    await settle();
    expect([handler.started.length, fixture.committed()]).toEqual([10, 30]);
  });
});

describe("commits", () => {
  test("a handler that returns no promise is done when it returns", async () => {
    fixture.fill(0, 40);
    const seen: unknown[] = [];
    await start({ eachMessage: ({ offset }, { client }) => seen.push([offset, client?.groupId]) });
    expect([seen, fixture.committed()]).toEqual([range(0, 40).map((offset) => [offset, "g"]), 40]);
  });

  test("only the offsets below the first unfinished message are committed", async () => {
    fixture.fill(0, 8);
    const handler = fixture.handler("0:0", "0:2", "0:5");
    await start({ eachMessage: handler.eachMessage, concurrency: 4, orderBy: "none" });
    expect([handler.offsets(), fixture.committed() ?? 0]).toEqual([range(0, 8), 0]);
    handler.finish("0:0");
    await settle();
    expect(fixture.committed()).toBe(2);
    handler.finish("0:5");
    await settle();
    expect(fixture.committed()).toBe(2);
    handler.finish("0:2");
    await settle();
    expect(fixture.committed()).toBe(8);
  });

  test("commit() leaves out unfinished messages too", async () => {
    fixture.fill(0, 8);
    const handler = fixture.handler("0:2", "0:5");
    await start({ eachMessage: handler.eachMessage, concurrency: 4, orderBy: "none" }, { autoCommit: false });
    handler.finish("0:5");
    await settle();
    expect(fixture.committed()).toBeUndefined();
    await fixture.until(consumer.commit());
    expect(fixture.committed()).toBe(2);
  });

  test("messages of an earlier poll count as done when the run begins", async () => {
    fixture.fill(0, 4);
    consumer = fixture.member({ autoCommitIntervalMs: 100, pollRecordsMax: 2 });
    expect(await fixture.poll(consumer)).toEqual([0, 1]);
    await runAgain({ eachMessage: fixture.handler("0:2").eachMessage });
    expect(fixture.committed()).toBe(2);
  });
});

describe("seek", () => {
  test.each([1, 8])("to %i: messages from before it are neither handled nor committed", async (offset) => {
    fixture.fill(0, 10);
    const handler = fixture.handler("0:4");
    await start({ eachMessage: handler.eachMessage });
    consumer.pause([orders0]);
    consumer.seek(orders0, offset);
    handler.finish("0:4");
    await settle();
    expect([handler.offsets(), fixture.committed()]).toEqual([range(0, 5), offset]);
    consumer.resume([orders0]);
    await settle();
    expect([handler.offsets(), fixture.committed()]).toEqual([[...range(0, 5), ...range(offset, 10)], 10]);
  });

  test.each([
    ["forward gives up", 10, 10],
    ["back keeps", 9, 1],
    ["back to it gives up", 1, 10],
  ])("%s an earlier message whose handler still runs", async (_, offset, committed) => {
    fixture.fill(0, 10);
    const handler = fixture.handler("0:1");
    await start({ eachMessage: handler.eachMessage, concurrency: 2, orderBy: "none" });
    consumer.seek(orders0, offset);
    await settle();
    expect(fixture.committed()).toBe(committed);
    handler.finish("0:1");
    await settle();
    expect([handler.offsets().slice(10), fixture.committed()]).toEqual([range(offset, 10), 10]);
  });

  test("a failed message from before it is not tried again", async () => {
    fixture.fill(0, 5);
    const handler = fixture.handler("0:1");
    await start({ eachMessage: handler.eachMessage, onError: () => "retry" });
    consumer.seek(orders0, 4);
    handler.fail("0:1");
    await fixture.advance(1500);
    expect([handler.offsets(), fixture.committed()]).toEqual([[0, 1, 4], 5]);
  });

  test("a run that fails after it keeps the new position", async () => {
    fixture.fill(0, 10);
    const handler = fixture.handler("0:1");
    await start({ eachMessage: handler.eachMessage });
    consumer.pause([orders0]);
    consumer.seek(orders0, 7);
    handler.fail("0:1");
    await settle();
    expect(await fixture.until(consumer.position(orders0))).toBe(7);
  });
});

describe("failures", () => {
  const failure = new Error("no such customer");

  test("the run aborts the other handlers, waits for them, begins no more, and rejects with the first error", async () => {
    fixture.fill(0, 8);
    const handler = fixture.handler("0:2", "0:3");
    const run = await start({ eachMessage: handler.eachMessage, concurrency: 2, orderBy: "none" });
    expect(handler.signals.get("0:3")!.aborted).toBe(false);
    handler.fail("0:2", failure);
    await settle();
    expect([run.state, handler.signals.get("0:3")!.reason]).toEqual(["pending", failure]);
    handler.fail("0:3");
    await settle();
    expect([run.error, handler.offsets()]).toEqual([failure, range(0, 4)]);
    await fixture.until(consumer.close());
    expect(fixture.committed()).toBe(2);
  });

  test("the next run begins with the first unfinished message of each partition", async () => {
    fixture.fill(0, 6);
    fixture.fill(1, 2);
    const handler = fixture.handler("0:2");
    await start({ eachMessage: handler.eachMessage, concurrency: 2, orderBy: "none" });
    handler.fail("0:2");
    await settle();
    const next = fixture.handler();
    await runAgain({ eachMessage: next.eachMessage });
    expect([next.offsets(0), next.offsets(1), fixture.committed()]).toEqual([range(2, 6), [], 6]);
  });

  test("a poll after a failed run gets the failed batch, and commits as usual", async () => {
    fixture.fill(0, 2);
    fixture.fill(0, 3);
    const run = await start({
      eachBatch: ({ firstOffset }) => {
        if (firstOffset === 2) throw failure;
      },
    });
    expect([run.error, await fixture.poll(consumer)]).toEqual([failure, [2, 3, 4]]);
    await fixture.poll(consumer, 300);
    expect(fixture.committed()).toBe(5);
  });

  test.each([
    [
      "throws",
      (error: Error): void => {
        throw error;
      },
    ],
    ["rejects", (error: Error) => Promise.reject(error)],
  ])("onError decides about a handler that %s, and gets each error and the attempts", async (_, fail) => {
    fixture.fill(0, 4);
    const calls: number[] = [];
    const asked: unknown[] = [];
    await start({
      eachMessage: ({ offset }) => {
        calls.push(offset);
        const isFailing = offset === 1 || calls.length === 5;
        return isFailing ? fail(new Error(`call ${calls.length}`)) : undefined;
      },
      onError: async (error: unknown, { offset }: Message, attempts: number) => {
        asked.push([(error as Error).message, offset, attempts]);
        return attempts < 3 ? "retry" : "skip";
      },
    });
    await fixture.advance(2000);
    expect(asked).toEqual([
      ["call 2", 1, 1],
      ["call 3", 1, 2],
      ["call 4", 1, 3],
      ["call 5", 2, 1],
    ]);
    expect([calls, fixture.committed()]).toEqual([[0, 1, 1, 1, 2, 2, 3], 4]);
  });

  test("an error of onError ends the run, and the message is not committed", async () => {
    fixture.fill(0, 3);
    const handler = fixture.handler("0:1");
    const run = await start({ eachMessage: handler.eachMessage, onError: () => Promise.reject(failure) });
    handler.fail("0:1");
    await settle();
    await fixture.until(consumer.close());
    expect([run.error, handler.offsets(), fixture.committed()]).toEqual([failure, [0, 1], 1]);
  });

  test("an error of the group ends the run", async () => {
    fixture.faults.refuse(ApiKey.ConsumerGroupHeartbeat, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const run = await start({ eachMessage: () => {} });
    expect(run.error).toMatchObject({ code: "GROUP_AUTHORIZATION_FAILED" });
  });

  test("invalid calls are refused", async () => {
    const eachMessage = (): void => {};
    consumer = fixture.member();
    const refusal = async (options: object) => (await runAgain(options as RunOptions)).error;
    expect(await refusal({})).toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
    expect(await refusal({ eachMessage, eachBatch: eachMessage })).toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
    expect(await refusal({ eachMessage, concurrency: 0 })).toMatchObject({ code: "CLIENT_INVALID_OPTION" });
    expect(await refusal({ eachMessage })).toBeUndefined();
    expect(await refusal({ eachMessage })).toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
    await fixture.until(consumer.close());
    expect(await refusal({ eachMessage })).toMatchObject({ code: "CLIENT_CLOSED" });
  });
});

describe("stopping", () => {
  test.each(["signal", "close"])(
    "%s waits for the running handler; exactly what was handled is committed",
    async (how) => {
      fixture.fill(0, 60);
      const handler = fixture.handler("0:2");
      const stop = new AbortController();
      const run = await start(
        { eachMessage: handler.eachMessage, signal: stop.signal },
        { autoCommitIntervalMs: 60_000 },
      );
      if (how === "signal") stop.abort();
      else void consumer.close();
      await settle();
      expect([run.state, fixture.group.memberIds.length]).toEqual(["pending", 1]);
      handler.finish("0:2");
      await settle();
      await fixture.until(consumer.close());
      expect([run.state, getEventListeners(stop.signal, "abort")]).toEqual(["resolved", []]);
      expect(handler.offsets()).toEqual(range(0, fixture.committed()!));
      expect(handler.started.length).toBeLessThan(60);
    },
  );

  test("a signal ends an idle run, and one that has already aborted lets no handler begin", async () => {
    const handler = fixture.handler();
    const stop = new AbortController();
    const options = { eachMessage: handler.eachMessage, signal: stop.signal };
    const run = await start(options);
    stop.abort();
    await fixture.advance(0);
    expect(run.state).toBe("resolved");
    fixture.fill(0, 3);
    await fixture.advance(600);
    expect([(await runAgain(options)).state, handler.started]).toEqual(["resolved", []]);
    expect(await fixture.poll(consumer)).toEqual([0, 1, 2]);
  });

  test.each([
    ["retry", 1],
    [{ retryAfterMs: 10 }, 1],
    ["skip", 2],
  ] as const)(
    "a handler that fails after the signal is not called again; %j continues at %i",
    async (decision, next) => {
      fixture.fill(0, 2);
      const handler = fixture.handler("0:1");
      const stop = new AbortController();
      const run = await start({ eachMessage: handler.eachMessage, signal: stop.signal, onError: () => decision });
      stop.abort();
      handler.fail("0:1");
      await settle();
      expect([run.state, handler.offsets(), await consumer.position(orders0)]).toEqual(["resolved", [0, 1], next]);
    },
  );

  test.each(["signal", "close"])("after %s, no message behind a failed one is handled out of order", async (how) => {
    fixture.fill(0, 5);
    const handler = fixture.handler("0:1");
    const stop = new AbortController();
    await start({ eachMessage: handler.eachMessage, signal: stop.signal, onError: () => "retry" });
    if (how === "signal") stop.abort();
    else void consumer.close();
    handler.fail("0:1");
    await settle();
    await fixture.until(consumer.close());
    expect([handler.offsets(), fixture.committed()]).toEqual([[0, 1], 1]);
  });
});
