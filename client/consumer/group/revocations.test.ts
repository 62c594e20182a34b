// Tests what happens to the program's work in progress when its partitions are revoked or lost.
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1, protocols, range } from "../../test-support/consumer-fixture.ts";
import { Outcome } from "../../test-support/outcome.ts";
import type { Consumer } from "../consumer.ts";
import type { RebalanceListener } from "./rebalancer.ts";

let fixture: ConsumerFixture;
let calls: string[];
beforeEach(() => {
  fixture = new ConsumerFixture();
  calls = [];
});
afterEach(() => fixture.close());

const wait = (ms: number): Promise<void> => new Promise((resolve) => fixture.cluster.time.after(ms, resolve));
const recording: RebalanceListener = {
  onAssigned: () => void calls.push("assigned"),
  onRevoked: () => void calls.push("revoked"),
  onLost: () => void calls.push("lost"),
  onRebalance: () => void calls.push("rebalance"),
};

describe("a revocation that begins after its poll has timed out", () => {
  /** Returns a cooperative member whose SyncGroup response, which takes orders-1 away, arrives between two polls. */
  async function revokedBetweenPolls(): Promise<Consumer> {
    const consumer = fixture.member(protocols.cooperative, recording);
    await fixture.poll(consumer);
    const releases = ["this member", "the other"].map(() => fixture.faults.hold(ApiKey.SyncGroup));
    fixture.read(fixture.member(protocols.cooperative));
    await fixture.poll(consumer, 500);
    calls = [];
    for (const release of releases) release();
    await fixture.advance(500);
    return consumer;
  }

  test("waits for the next poll", async () => {
    const consumer = await revokedBetweenPolls();
    expect([calls, consumer.assignment()]).toEqual([[], [orders0, orders1]]);
    await fixture.poll(consumer, 500);
    expect([calls[0], consumer.assignment()]).toEqual(["revoked", [orders0]]);
  });

  test("is left to close, which calls the listener once", async () => {
    const consumer = await revokedBetweenPolls();
    await fixture.until(consumer.close());
    await fixture.advance(500);
    expect(calls).toEqual(["revoked"]);
  });
});

describe("close", () => {
  test("calls onRevoked only after onAssigned has returned", async () => {
    const onAssigned = (): Promise<void> => wait(1000).then(() => void calls.push("assigned"));
    const consumer = fixture.member({}, { ...recording, onAssigned });
    await fixture.poll(consumer, 500);
    await fixture.until(consumer.close());
    expect(calls).toEqual(["assigned", "revoked"]);
  });

  test("calls no listener for a member without partitions", async () => {
    await fixture.until(fixture.member({}, recording).close());
    expect(calls).toEqual([]);
  });

  test.each(Object.values(protocols))("calls onLost if the member has been removed", async (protocol) => {
    const consumer = fixture.member({ ...protocol, pollIntervalMsMax: 500 }, recording);
    await fixture.poll(consumer);
    await fixture.advance(2000);
    await fixture.until(consumer.close());
    expect(calls).toEqual(["assigned", "rebalance", "lost"]);
  });
});

describe("in run", () => {
  const joinSecond = async (): Promise<number[]> => {
    const { messages } = fixture.read(fixture.member());
    await fixture.advance(1000);
    return messages.map(({ offset }) => offset);
  };

  test("a partition moves although a handler of another partition is still running", async () => {
    fixture.fill(0, 1);
    fixture.fill(1, 1);
    const consumer = fixture.member();
    void consumer.run({ eachMessage: fixture.handler("0:0").eachMessage, concurrency: 2 });
    await fixture.advance(500);
    await joinSecond();
    expect([consumer.assignment(), fixture.committed(1)]).toEqual([[orders0], 1]);
  });

  test("a message before one that is done is handled before its partition moves, also if it must wait for a place", async () => {
    fixture.fill(1, ["a", "a", "b"]);
    const handler = fixture.handler("1:0", "0:0", "0:1");
    const consumer = fixture.member();
    void consumer.run({ eachMessage: handler.eachMessage, concurrency: 2, orderBy: "key" });
    await fixture.advance(500);
    fixture.fill(0, ["c", "d"]);
    await fixture.advance(1000);
    handler.finish("1:0");
    await joinSecond();
    expect(consumer.assignment()).toEqual([orders0, orders1]);
    handler.finishAll();
    await fixture.advance(1000);
    expect([handler.offsets(1), fixture.committed(1)]).toEqual([[0, 2, 1], 3]);
  });

  test("a message that fails after a stop is not retried, and the run ends", async () => {
    fixture.fill(0, 2);
    const stop = new AbortController();
    const handler = fixture.handler("0:0");
    const { eachMessage } = handler;
    const run = new Outcome(fixture.member().run({ eachMessage, signal: stop.signal, onError: () => "retry" }));
    await fixture.advance(500);
    stop.abort();
    handler.fail("0:0");
    await fixture.advance(2000);
    expect([run.state, handler.offsets()]).toEqual(["resolved", [0]]);
  });

  test("a message is not retried if the run has failed while onError was deciding", async () => {
    fixture.fill(0, 2);
    const handler = fixture.handler("0:0", "0:1");
    const onError = (_: unknown, { offset }: { offset: number }) =>
      offset === 0 ? wait(200).then(() => "retry" as const) : ("stop" as const);
    const { eachMessage } = handler;
    const run = new Outcome(fixture.member().run({ eachMessage, onError, concurrency: 2, orderBy: "none" }));
    await fixture.advance(500);
    handler.fail("0:0");
    await fixture.advance(100);
    handler.fail("0:1");
    await fixture.advance(2000);
    expect([run.state, handler.offsets()]).toEqual(["rejected", [0, 1]]);
  });

  test("a partition that a retry has held is read again", async () => {
    fixture.fill(0, 40);
    const handler = fixture.handler("0:0", "0:1");
    void fixture.member().run({ eachMessage: handler.eachMessage, onError: () => "retry" });
    await fixture.advance(500);
    handler.fail("0:0");
    await fixture.advance(500);
    handler.finish("0:1");
    await fixture.advance(500);
    expect(handler.offsets()).toEqual([0, ...range(0, 40)]);
  });

  test("resume of one partition leaves the messages of another paused", async () => {
    for (const partition of [0, 1]) fixture.fill(partition, 2);
    const handler = fixture.handler("0:0", "1:0");
    const consumer = fixture.member();
    void consumer.run({ eachMessage: handler.eachMessage, concurrency: 2 });
    await fixture.advance(500);
    consumer.pause();
    handler.finishAll();
    await fixture.advance(100);
    consumer.resume([orders0]);
    await fixture.advance(100);
    expect([handler.offsets(0), handler.offsets(1)]).toEqual([[0, 1], [0]]);
    consumer.resume();
    await fixture.advance(100);
    expect([handler.offsets(0), handler.offsets(1)]).toEqual([range(0, 2), range(0, 2)]);
  });
});

describe("commits", () => {
  test.each([ErrorCode.ILLEGAL_GENERATION, ErrorCode.GROUP_AUTHORIZATION_FAILED])(
    "that are refused with the code %i outside of a rebalance are not repeated",
    async (errorCode) => {
      const consumer = fixture.member({ ...protocols.cooperative, autoCommit: false });
      await fixture.poll(consumer);
      fixture.faults.refuse(ApiKey.OffsetCommit, errorCode);
      await expect(fixture.until(consumer.commit())).rejects.toMatchObject({ errorCode });
      expect(fixture.commitsSent()).toEqual([0]);
    },
  );

  test("that are automatic do not pile up behind one that is in flight", async () => {
    fixture.fill(0, 1);
    const release = fixture.faults.hold(ApiKey.OffsetCommit);
    fixture.read(fixture.member({ autoCommitIntervalMs: 1000 }));
    await fixture.advance(2500);
    fixture.fill(0, 1);
    await fixture.advance(2000);
    release();
    await fixture.advance(100);
    expect(fixture.commitsSent()).toEqual([1]);
  });

  test("leave out a partition for which onAssigned has failed after a seek", async () => {
    const onAssigned = (): void => {
      consumer.seek(orders0, 3);
      throw new Error("the database is down");
    };
    const consumer: Consumer = fixture.member({ autoCommitIntervalMs: 100 }, { onAssigned });
    for (let round = 0; round < 3; round++) await expect(fixture.poll(consumer)).rejects.toThrow("database");
    expect(fixture.commitsSent()).toEqual([]);
  });

  test("in a transaction name no generation once the partitions are assigned manually", async () => {
    const consumer = fixture.consumer();
    consumer.assign([orders0]);
    await fixture.poll(consumer);
    expect(consumer.groupMetadata()).toMatchObject({ generation: -1, memberId: "" });
  });
});

test("seekToCommitted in a new group returns to offset 0 if the partition was empty at the start", async () => {
  const consumer = fixture.member({ autoOffsetReset: "latest", autoCommit: false });
  await fixture.poll(consumer);
  fixture.fill(0, 2);
  await fixture.poll(consumer);
  await fixture.until(consumer.seekToCommitted());
  expect(await fixture.poll(consumer)).toEqual([0, 1]);
});

test.each([true, false])("a loop until the end needs no commits, if the consumer subscribes: %s", async (isMember) => {
  fixture.fill(0, 2);
  const consumer = fixture.consumer({ autoCommit: false });
  if (isMember) consumer.subscribe(["orders"]);
  else consumer.assign([orders0]);
  const offsets: number[] = [];
  const read = async (): Promise<void> => {
    for await (const { offset } of consumer.messages({ until: "end" })) offsets.push(offset);
  };
  await fixture.until(read());
  expect(offsets).toEqual([0, 1]);
});
