// The contract of docs/reference/client.md for a consumer: programs that throw, never return, stop, or call back.
import { ApiKey } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { ConsumerFixture, orders0, orders1, protocols, range } from "../test-support/consumer-fixture.ts";
import { Outcome } from "../test-support/outcome.ts";
import type { Consumer } from "./consumer.ts";

let fixture: ConsumerFixture;
beforeEach(() => {
  fixture = new ConsumerFixture();
});
afterEach(() => fixture.close());

const failure = new Error("the database is down");
const never = (): Promise<void> => new Promise(() => {});
const wait = (ms: number): Promise<void> => new Promise((resolve) => fixture.cluster.time.after(ms, resolve));

/** Takes one message in a loop, and leaves that loop. */
async function firstOf(consumer: Consumer): Promise<number | undefined> {
  for await (const { offset } of consumer) return offset;
  return undefined;
}

describe("a loop that ends", () => {
  test("gets its message again in the next loop, poll or run, unless the program commits it", async () => {
    fixture.fill(0, 4);
    const consumer = fixture.member();
    expect([await fixture.until(firstOf(consumer)), await fixture.until(firstOf(consumer))]).toEqual([0, 0]);
    await fixture.until(consumer.commit());
    expect(await fixture.until(firstOf(consumer))).toBe(1);
    expect(await fixture.poll(consumer)).toEqual([1, 2, 3]);
  });

  test("continues after its message if the consumer has no group", async () => {
    fixture.fill(0, 4);
    const consumer = fixture.consumer({ groupId: undefined });
    consumer.assign([orders0]);
    expect([await fixture.until(firstOf(consumer)), await fixture.until(firstOf(consumer))]).toEqual([0, 1]);
  });

  test("does not have its message committed by an onRevoked that close calls", async () => {
    fixture.fill(0, 4);
    const consumer: Consumer = fixture.member({ autoCommit: false }, { onRevoked: () => consumer.commit() });
    await fixture.until(firstOf(consumer));
    await fixture.until(consumer.close());
    expect(fixture.committed()).toBe(0);
  });
});

describe("a handler", () => {
  test("that has taken its signal is not done if that aborts, and one that has not taken it is", async () => {
    fixture.fill(0, ["obeys", "fails"]);
    fixture.fill(1, ["ignores"]);
    const consumer = fixture.member();
    const running = consumer.run({
      concurrency: 3,
      orderBy: "key",
      eachMessage: async (message, context) => {
        await wait(message.keyText() === "fails" ? 100 : 200);
        if (message.keyText() === "fails") throw failure;
        if (message.keyText() === "obeys") expect(context.signal.aborted).toBe(true);
      },
    });
    await expect(fixture.until(running)).rejects.toBe(failure);
    await fixture.until(consumer.close());
    expect([fixture.committed(0), fixture.committed(1)]).toEqual([0, 1]);
  });

  test.each(["signal", "close", "pause"])("is the last one after %s", async (how) => {
    fixture.fill(0, 30);
    const consumer = fixture.member();
    const handler = fixture.handler("0:0");
    const stop = new AbortController();
    const running = new Outcome(consumer.run({ signal: stop.signal, eachMessage: handler.eachMessage }));
    await fixture.advance(500);
    if (how === "signal") stop.abort();
    else if (how === "close") void consumer.close();
    else consumer.pause();
    handler.finish("0:0");
    await fixture.advance(500);
    expect(handler.offsets()).toEqual([0]);
    expect(running.state).toBe(how === "pause" ? "pending" : "resolved");
  });

  test("of a paused partition keeps no other waiting, and continues in order after resume", async () => {
    fixture.fill(0, 30);
    const consumer = fixture.member();
    const handler = fixture.handler("0:0");
    void consumer.run({ eachMessage: handler.eachMessage });
    await fixture.advance(500);
    consumer.pause([orders0]);
    handler.finish("0:0");
    fixture.fill(1, 2);
    await fixture.advance(1000);
    consumer.resume([orders1]);
    await fixture.advance(100);
    expect([handler.offsets(0), handler.offsets(1)]).toEqual([[0], [0, 1]]);
    consumer.resume([orders0]);
    await fixture.advance(1000);
    expect(handler.offsets(0)).toEqual(range(0, 30));
  });

  test("that a pause has held back begins before later ones", async () => {
    fixture.fill(0, 6);
    const consumer = fixture.member();
    const handler = fixture.handler("0:0", "0:1");
    void consumer.run({ eachMessage: handler.eachMessage, concurrency: 2, orderBy: "none" });
    await fixture.advance(1000);
    consumer.pause([orders0]);
    handler.finish("0:0");
    await fixture.advance(100);
    fixture.fill(0, 2);
    consumer.resume([orders0]);
    handler.finish("0:1");
    await fixture.advance(1000);
    expect(handler.offsets()).toEqual(range(0, 8));
  });

  test("whose retry is due but has found no free place does not begin after a stop", async () => {
    fixture.fill(0, ["a", "a", "b"]);
    const stop = new AbortController();
    const handler = fixture.handler("0:0", "0:2");
    const { eachMessage } = handler;
    void fixture.member().run({ eachMessage, orderBy: "key", signal: stop.signal, onError: () => "retry" });
    await fixture.advance(1000);
    handler.fail("0:0");
    await fixture.advance(1000);
    stop.abort();
    handler.finish("0:2");
    await fixture.advance(1000);
    expect(handler.offsets()).toEqual([0, 2]);
  });

  test.each([0, 100])("can await close after %i ms, and run ends when the consumer is closed", async (delayMs) => {
    fixture.fill(0, 3);
    const consumer = fixture.member();
    const eachMessage = async (): Promise<void> => {
      if (delayMs > 0) await wait(delayMs);
      await consumer.close();
    };
    await fixture.until(consumer.run({ eachMessage }));
    expect({ committed: fixture.committed(), members: fixture.group.memberIds }).toEqual({ committed: 1, members: [] });
  });

  test("that closes another consumer waits for that one's handlers", async () => {
    fixture.fill(0, 1);
    fixture.fill(1, 1);
    const other = fixture.consumer();
    const own = fixture.consumer();
    other.assign([orders0]);
    own.assign([orders1]);
    const handler = fixture.handler("0:0");
    void other.run({ eachMessage: handler.eachMessage });
    await fixture.advance(500);
    let closing: Outcome<void> | undefined;
    const eachMessage = (): void => {
      closing = new Outcome(other.close());
    };
    void own.run({ eachMessage });
    await fixture.advance(500);
    expect(closing?.state).toBe("pending");
  });

  test("cannot read beside its run", async () => {
    fixture.fill(0, 1);
    const consumer = fixture.member();
    await expect(fixture.until(consumer.run({ eachMessage: () => consumer.poll(0) }))).rejects.toThrow(
      "already running",
    );
  });

  test("that never returns is logged, and keeps close waiting only for pollIntervalMsMax", async () => {
    fixture.fill(0, 1);
    const consumer = fixture.member({ pollIntervalMsMax: 1000 });
    const running = new Outcome(consumer.run({ eachMessage: never }));
    await fixture.advance(900);
    expect(fixture.warnings).toEqual([]);
    await fixture.advance(1600);
    expect(fixture.warnings).toEqual(["a handler has been running for more than 1000 ms"]);
    await fixture.until(consumer.close());
    expect(fixture.warnings.at(-1)).toBe("a handler has not returned within 1000 ms, so run ends without its message");
    expect([running.state, fixture.committed()]).toEqual(["resolved", 0]);
  });

  test("that never returns causes one process warning if the program has no logger", async () => {
    const emitWarning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => emitWarning.mockRestore());
    fixture.fill(0, 1);
    const { eachMessage } = fixture.handler("0:0");
    void fixture.member({ pollIntervalMsMax: 1000, logger: undefined }).run({ eachMessage });
    await fixture.advance(5000);
    const detail = '{"topic":"orders","partition":0,"offset":0}';
    expect(emitWarning.mock.calls).toEqual([
      ["a handler has been running for more than 1000 ms", { type: "KafkaClientWarning", detail }],
    ]);
  });

  test("that never returns loses its partition after pollIntervalMsMax of a rebalance", async () => {
    fixture.fill(1, 1);
    const options = { ...protocols.consumer, pollIntervalMsMax: 1000 };
    const handler = fixture.handler("1:0");
    void fixture.member(options).run({ eachMessage: handler.eachMessage });
    await fixture.advance(500);
    const { messages } = fixture.read(fixture.member(options));
    await fixture.advance(3000);
    expect(handler.signals.get("1:0")?.aborted).toBe(true);
    expect(messages.map(({ offset }) => offset)).toEqual([0]);
  });

  test('is retried with a growing delay after "retry", so that timers run', async () => {
    fixture.fill(0, 1);
    let callCount = 0;
    const eachMessage = (): never => {
      callCount++;
      throw failure;
    };
    void fixture.member().run({ eachMessage, onError: () => "retry" });
    await fixture.advance(3000);
    expect(callCount).toBeGreaterThan(8);
    expect(callCount).toBeLessThan(16);
  });

  test.each(["Retry", { retryAfterMs: Number.NaN }])("ends the run if onError returns %o", async (decision) => {
    fixture.fill(0, 1);
    const running = fixture
      .member()
      .run({ eachMessage: () => Promise.reject(failure), onError: () => decision as never });
    await expect(fixture.until(running)).rejects.toMatchObject({ code: "CLIENT_INVALID_ARGUMENT", cause: failure });
  });
});

describe.each(Object.entries(protocols))("a listener, with the protocol %s", (_, protocol) => {
  test.each([
    ["throws", () => Promise.reject(failure), "the database is down"],
    ["never returns", never, "onAssigned has not returned within pollIntervalMsMax=1000"],
  ])("is called again if onAssigned %s, and nothing is read before it succeeds", async (_, misbehave, message) => {
    fixture.fill(0, 3);
    let callCount = 0;
    const onAssigned = async (): Promise<void> => {
      callCount++;
      if (callCount <= 2) await misbehave();
      consumer.seek(orders0, 1);
    };
    const consumer: Consumer = fixture.member({ ...protocol, pollIntervalMsMax: 1000 }, { onAssigned });
    await expect(fixture.poll(consumer, 5000)).rejects.toThrow(message);
    await expect(fixture.poll(consumer, 5000)).rejects.toThrow(message);
    expect(await fixture.poll(consumer, 5000)).toEqual([1, 2]);
    expect(callCount).toBe(3);
  });

  test("can await position in onAssigned, but not poll", async () => {
    fixture.fill(0, 5);
    fixture.setCommitted(0, 2);
    const results: unknown[] = [];
    const onAssigned = async (): Promise<void> => {
      results.push(await consumer.position(orders0));
      results.push(await consumer.poll(0).catch(String));
    };
    const consumer: Consumer = fixture.member(protocol, { onAssigned });
    expect(await fixture.poll(consumer)).toEqual([2, 3, 4]);
    expect(results).toEqual([2, expect.stringContaining("poll in a rebalance listener")]);
  });

  test("can await close", async () => {
    const calls: string[] = [];
    const consumer: Consumer = fixture.member(protocol, {
      onAssigned: async () => {
        await wait(10);
        await consumer.close();
        calls.push("assigned");
      },
      onRevoked: () => void calls.push("revoked"),
    });
    await fixture.until(consumer.run({ eachMessage() {} }));
    expect({ calls, members: fixture.group.memberIds }).toEqual({ calls: ["assigned", "revoked"], members: [] });
  });

  test.each([
    ["commits after onRevoked", () => {}, 3],
    ["commits nothing if onRevoked throws", () => Promise.reject(failure), undefined],
  ])("close %s", async (_, save, committed) => {
    fixture.fill(0, 3);
    const seen: unknown[] = [];
    const onRevoked = (partitions: readonly unknown[]) => {
      seen.push(partitions, fixture.committed());
      return save();
    };
    const consumer = fixture.member(protocol, { onRevoked });
    fixture.read(consumer);
    await fixture.advance(500);
    await fixture.until(consumer.close());
    expect(seen).toEqual([[orders0, orders1], undefined]);
    expect(fixture.committed()).toBe(committed);
  });

  test("whose onRevoked throws lets the partition move, and the next read throws the error", async () => {
    const { outcome } = fixture.read(fixture.member(protocol, { onRevoked: () => Promise.reject(failure) }));
    await fixture.advance(500);
    fixture.read(fixture.member(protocol));
    await fixture.advance(1500);
    expect(outcome.error).toBe(failure);
  });

  test("gets no message of a partition while its onRevoked outlasts a poll", async () => {
    fixture.fill(1, 50);
    let isRevoking = false;
    const onRevoked = async (): Promise<void> => {
      isRevoking = true;
      await wait(600);
      isRevoking = false;
    };
    const consumer = fixture.member({ ...protocol, pollRecordsMax: 1 }, { onRevoked });
    await fixture.poll(consumer);
    fixture.read(fixture.member(protocol));
    const whileRevoking: number[][] = [];
    for (let round = 0; round < 20; round++) {
      const offsets = await fixture.poll(consumer, 50);
      if (isRevoking) whileRevoking.push(offsets);
      await fixture.advance(50);
    }
    expect(whileRevoking.length).toBeGreaterThan(2);
    expect(whileRevoking.flat()).toEqual([]);
  });

  test("whose onRebalance rejects is only logged", async () => {
    fixture.fill(0, 1);
    const consumer = fixture.member(protocol, { onRebalance: () => Promise.reject(failure) });
    expect(await fixture.poll(consumer)).toEqual([0]);
    expect(fixture.warnings).toContain("onRebalance threw");
  });
});

describe("what is committed", () => {
  test("includes what is done before a slow handler, also when run takes no more messages", async () => {
    fixture.fill(0, 100);
    new Outcome(fixture.member({ autoCommitIntervalMs: 1000 }).run(fixture.handler("0:3")));
    await fixture.advance(3000);
    expect(fixture.committed()).toBe(3);
  });

  test("includes what is done while a commit is in flight", async () => {
    fixture.fill(0, 10);
    const consumer = fixture.member();
    void consumer.run({ eachMessage: ({ offset }) => void (offset === 2 && consumer.commit()) });
    await fixture.advance(500);
    await fixture.until(consumer.close());
    expect(fixture.commitsSent()).toEqual([2, 10]);
  });

  test("follows a seek that is made while a commit is in flight", async () => {
    fixture.fill(0, 10);
    const consumer = fixture.member();
    await fixture.poll(consumer);
    const committed = consumer.commit();
    consumer.seek(orders0, 3);
    await fixture.until(committed);
    await fixture.until(consumer.close());
    expect(fixture.commitsSent()).toEqual([10, 3]);
  });

  test("includes manually assigned partitions, periodically and when they are unassigned", async () => {
    fixture.fill(0, 2);
    const consumer = fixture.consumer({ autoCommitIntervalMs: 1000 });
    consumer.assign([orders0]);
    fixture.read(consumer);
    await fixture.advance(1500);
    fixture.fill(0, 2);
    await fixture.advance(400);
    expect(fixture.commitsSent()).toEqual([2]);
    consumer.assign([]);
    await fixture.advance(50);
    expect(fixture.commitsSent()).toEqual([2, 4]);
  });

  test("never includes a partition that has moved to another member", async () => {
    const consumer = fixture.member(protocols.consumer);
    fixture.read(consumer);
    await fixture.advance(500);
    fixture.read(fixture.member(protocols.consumer));
    await fixture.advance(1500);
    const requestCount = fixture.cluster.requestsOf(ApiKey.OffsetCommit).length;
    await expect(fixture.until(consumer.commit([{ ...orders1, offset: 9 }]))).rejects.toThrow("commit of orders-1");
    expect(fixture.cluster.requestsOf(ApiKey.OffsetCommit)).toHaveLength(requestCount);
  });
});

describe("no record is passed over", () => {
  async function offsetsUntilEnd(consumer: Consumer): Promise<number[]> {
    const offsets: number[] = [];
    for await (const { offset } of consumer.messages({ until: "end" })) offsets.push(offset);
    return offsets;
  }

  test.each(Object.values(protocols))("by a member that reads until the end before it has joined", async (protocol) => {
    fixture.fill(0, 3);
    expect(await fixture.until(offsetsUntilEnd(fixture.member(protocol)))).toEqual([0, 1, 2]);
  });

  test("by a member without partitions, which waits until the others have committed the ends", async () => {
    fixture.fill(0, 3);
    const options = { ...protocols.eager, autoCommit: false };
    for (let count = 0; count < 2; count++) fixture.read(fixture.member(options));
    await fixture.advance(1000);
    const reading = new Outcome(offsetsUntilEnd(fixture.member(options)));
    await fixture.advance(3000);
    fixture.setCommitted(0, 2);
    await fixture.advance(1000);
    expect(reading.state).toBe("pending");
    fixture.setCommitted(0, 3);
    await fixture.advance(1000);
    expect(reading.value).toEqual([]);
  });

  test("by seekToCommitted in a new group that starts at the end", async () => {
    fixture.fill(0, 2);
    const consumer = fixture.member({ autoOffsetReset: "latest", autoCommit: false });
    await fixture.poll(consumer);
    fixture.fill(0, 2);
    expect(await fixture.poll(consumer)).toEqual([2, 3]);
    await fixture.until(consumer.seekToCommitted());
    expect(await fixture.poll(consumer)).toEqual([2, 3]);
  });

  test.each(["latest", "none"] as const)("in a topic that is created again, with %s", async (autoOffsetReset) => {
    fixture.fill(0, 2);
    const consumer = fixture.consumer({ autoOffsetReset, metadataAgeMsMax: 200 });
    consumer.assign([{ ...orders0, startAt: 0 }]);
    expect(await fixture.poll(consumer)).toEqual([0, 1]);
    consumer.pause();
    await fixture.advance(1000);
    fixture.cluster.createTopic("orders", 2);
    fixture.fill(0, 3);
    await fixture.advance(1000);
    consumer.resume();
    if (autoOffsetReset === "none") await expect(fixture.poll(consumer)).rejects.toThrow("deleted and created again");
    else expect(await fixture.poll(consumer)).toEqual([0, 1, 2]);
    expect(fixture.warnings).toEqual(["the topic of orders-0 was deleted and created again"]);
  });
});
