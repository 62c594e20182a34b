// Tests what a consumer commits and when, where it starts, and what it does when the coordinator refuses.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { ApiKey, ErrorCode, type OffsetCommitRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1, protocols, range } from "../../test-support/consumer-fixture.ts";
import { Outcome } from "../../test-support/outcome.ts";
import type { Consumer } from "../consumer.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture(2);
  fixture.group.heartbeatIntervalMs = 1000;
  fixture.fill(0, 10);
});
afterEach(() => fixture.close());

const notCommitted = "the offsets were not committed";

describe.each(["subscribe", "assign"])("the start after %s", (how) => {
  function attach(consumer: Consumer): Consumer {
    if (how === "subscribe") consumer.subscribe(["orders"]);
    else consumer.assign([orders0, orders1]);
    return consumer;
  }

  test.each([0, 1, 7])("is the committed offset %i, whatever autoOffsetReset says", async (offset) => {
    fixture.setCommitted(0, offset);
    expect(await fixture.poll(attach(fixture.consumer({ autoOffsetReset: "latest" })))).toEqual(range(offset, 10));
  });

  test("is chosen for each partition", async () => {
    fixture.fill(1, 4);
    fixture.setCommitted(1, 3);
    const consumer = attach(fixture.consumer({ autoOffsetReset: undefined }));
    expect([await fixture.poll(consumer), await fixture.until(consumer.position(orders0))]).toEqual([[3], 10]);
  });

  test("is a seek that was made while the committed offset was fetched", async () => {
    fixture.setCommitted(0, 2);
    const release = fixture.faults.hold(ApiKey.OffsetFetch);
    const consumer = attach(fixture.consumer());
    expect(await fixture.poll(consumer, 100)).toEqual([]);
    consumer.seek(orders0, 8);
    release();
    await fixture.advance(100);
    expect(await fixture.poll(consumer)).toEqual([8, 9]);
  });

  test("is a seek that was made between two attempts to fetch the committed offset", async () => {
    fixture.setCommitted(0, 2);
    fixture.faults.refuse(ApiKey.OffsetFetch, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    fixture.fill(1, 1);
    const consumer = attach(fixture.consumer());
    await expect(fixture.poll(consumer)).rejects.toMatchObject({ code: "GROUP_AUTHORIZATION_FAILED" });
    consumer.seek(orders0, 8);
    await fixture.advance(1000);
    expect((await fixture.poll(consumer)).sort()).toEqual([0, 8, 9]);
  });

  test("waits for a coordinator that is loading; only a consumer without a subscription hears of it", async () => {
    fixture.setCommitted(0, 8);
    fixture.faults.refuse(ApiKey.OffsetFetch, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, Infinity);
    const consumer = attach(fixture.consumer({ apiTimeoutMs: 300, requestTimeoutMs: 300 }));
    const first = await fixture.poll(consumer).catch(({ code }) => code);
    expect(first).toEqual(how === "subscribe" ? [] : "COORDINATOR_LOAD_IN_PROGRESS");
    expect(fixture.warnings.length > 0).toBe(how === "subscribe");
    fixture.faults.clear();
    expect(await fixture.poll(consumer, 3000)).toEqual([8, 9]);
  });

  test("is asked for with pauses if the coordinator refuses", async () => {
    fixture.faults.refuse(ApiKey.OffsetFetch, ErrorCode.GROUP_AUTHORIZATION_FAILED, Infinity);
    await expect(fixture.poll(attach(fixture.consumer()))).rejects.toThrow();
    await fixture.advance(2000);
    expect(fixture.bodies(ApiKey.OffsetFetch).length).toBeLessThan(8);
  });
});

describe("automatic commits", () => {
  test("include a poll's messages only after the next poll, every five seconds", async () => {
    const consumer = fixture.member({ pollRecordsMax: 4 });
    await fixture.poll(consumer);
    await fixture.advance(4000);
    await fixture.poll(consumer);
    await fixture.advance(1100);
    expect(fixture.commitsSent()).toEqual([]);
    await fixture.poll(consumer);
    await fixture.advance(50);
    expect(fixture.commitsSent()).toEqual([8]);
    await fixture.poll(consumer, 5100);
    expect(fixture.commitsSent()).toEqual([8, 10]);
  });

  test("are made while a loop waits, and not repeated for the same offset", async () => {
    fixture.setCommitted(1, 0);
    fixture.read(fixture.member({ autoCommitIntervalMs: 50 }));
    await fixture.advance(400);
    expect([fixture.commitsSent(0), fixture.commitsSent(1)]).toEqual([[10], [0]]);
    expect(fixture.bodies(ApiKey.OffsetCommit)).toHaveLength(1);
  });

  test("are made in a loop that never runs out of messages, without the message in hand", async () => {
    const messages = fixture.member({ autoCommitIntervalMs: 100 }).messages();
    for (let count = 0; count < 3; count++) await fixture.until(messages.next());
    await fixture.advance(150);
    expect((await fixture.until(messages.next())).value.offset).toBe(3);
    await fixture.advance(150);
    expect(fixture.committed()).toBe(3);
  });

  test("include offset 0 after a seek to it", async () => {
    fixture.setCommitted(0, 10);
    const consumer = fixture.member();
    await fixture.poll(consumer, 100);
    consumer.seek(orders0, 0);
    await fixture.until(consumer.close());
    expect(fixture.committed()).toBe(0);
  });

  test("leave out a partition whose position is not known yet", async () => {
    fixture.group.unstable.add("orders-0");
    const consumer = fixture.member({ autoCommitIntervalMs: 50 });
    await fixture.poll(consumer, 200);
    await fixture.until(consumer.commit());
    expect([fixture.commitsSent(), consumer.positions()]).toEqual([[], []]);
  });

  test("are logged if they fail, and made again", async () => {
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.OFFSET_METADATA_TOO_LARGE);
    const { outcome } = fixture.read(fixture.member({ autoCommitIntervalMs: 100 }));
    await fixture.advance(400);
    expect([fixture.warnings, fixture.committed(), outcome.state]).toEqual([[notCommitted], 10, "pending"]);
  });

  test("do not pile up behind a slow one", async () => {
    const release = fixture.faults.hold(ApiKey.OffsetCommit);
    fixture.read(fixture.member({ autoCommitIntervalMs: 100 }));
    await fixture.advance(600);
    release();
    await fixture.advance(300);
    expect(fixture.commitsSent()).toEqual([10]);
  });

  test("never go back behind commit()", async () => {
    const consumer = fixture.member({ pollRecordsMax: 4 });
    await fixture.poll(consumer);
    await fixture.until(consumer.commit());
    await fixture.until(consumer.close());
    expect(fixture.commitsSent()).toEqual([4]);
  });

  test("are never made with autoCommit: false", async () => {
    const consumer = fixture.member({ autoCommit: false, autoCommitIntervalMs: 50 });
    fixture.read(consumer);
    await fixture.advance(200);
    consumer.subscribe([]);
    await fixture.advance(200);
    await fixture.until(consumer.close());
    expect(fixture.bodies(ApiKey.OffsetCommit)).toEqual([]);
  });
});

describe("close", () => {
  test.each(Object.entries(protocols))(
    "%s: commits all but the message whose loop failed, and leaves",
    async (_, protocol) => {
      const consumer = fixture.member(protocol);
      const loop = async (): Promise<void> => {
        for await (const { offset } of consumer) if (offset === 4) throw new Error("no such customer");
      };
      await expect(fixture.until(loop())).rejects.toThrow("no such customer");
      await fixture.until(consumer.close());
      expect([fixture.committed(), fixture.group.memberIds]).toEqual([4, []]);
    },
  );

  test("commits for assigned partitions too", async () => {
    const consumer = fixture.consumer({ pollRecordsMax: 3 });
    consumer.assign([orders0]);
    await fixture.poll(consumer);
    await fixture.poll(consumer);
    await fixture.until(consumer[Symbol.asyncDispose]());
    expect(fixture.committed()).toBe(3);
  });

  test.each(["its own", "an earlier"])("does not wait long for %s commit that fails again and again", async (which) => {
    const consumer = fixture.member();
    await fixture.poll(consumer);
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, Infinity);
    if (which === "an earlier") consumer.commitAsync(null, () => {});
    const closed = new Outcome(consumer.close());
    await fixture.advance(7000);
    expect([closed.state, fixture.warnings, fixture.group.memberIds]).toEqual(["resolved", [notCommitted], []]);
  });
});

describe("commit", () => {
  test("without offsets commits all that was handed out, as this member", async () => {
    const consumer = fixture.member({ pollRecordsMax: 3, groupInstanceId: "host-1" });
    await fixture.poll(consumer);
    await fixture.until(consumer.commitSync());
    const memberId = fixture.group.memberIds[0];
    expect(consumer.positions()).toContainEqual({ ...orders0, offset: 3, leaderEpoch: 0 });
    expect(fixture.group.offsets.get("orders-0")).toEqual({ offset: 3, leaderEpoch: 0 });
    expect(consumer.groupMetadata()).toEqual({ groupId: "g", generation: 1, memberId, groupInstanceId: "host-1" });
    expect(fixture.bodies<OffsetCommitRequest>(ApiKey.OffsetCommit)).toMatchObject([{ groupInstanceId: "host-1" }]);
  });

  test("stores the given offsets, and committed returns them in the order of the question", async () => {
    const consumer = fixture.consumer();
    const other = { topic: "other", partition: 0 };
    const offsets = [
      { ...orders1, offset: 5, metadata: "note", leaderEpoch: 0 },
      { ...other, offset: 0 },
    ];
    await fixture.until(consumer.commit(offsets));
    expect(await fixture.until(consumer.committed([other, orders0, orders1]))).toEqual([
      { ...other, offset: 0, metadata: "", leaderEpoch: -1 },
      null,
      offsets[0],
    ]);
  });

  test("of nothing sends nothing", async () => {
    const consumer = fixture.member();
    await fixture.until(consumer.commit([]));
    expect([await fixture.until(consumer.committed([])), fixture.bodies(ApiKey.FindCoordinator)]).toEqual([[], []]);
  });

  test("keeps the order of the calls, also if the first is retried", async () => {
    const consumer = fixture.consumer();
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    const results: unknown[] = [];
    consumer.commitAsync([{ ...orders0, offset: 1 }], (error, offsets) => results.push([error, offsets]));
    await fixture.until(consumer.commit([{ ...orders0, offset: 2 }]));
    expect([fixture.commitsSent(), results]).toEqual([[1, 1, 2], [[null, [{ ...orders0, offset: 1 }]]]]);
  });

  test("in the background logs only a failure", async () => {
    const consumer = fixture.member();
    await fixture.poll(consumer);
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    consumer.commitAsync();
    consumer.commitAsync();
    await fixture.advance(100);
    expect([fixture.warnings, fixture.committed()]).toEqual([[notCommitted], 10]);
  });

  test("and committed follow a coordinator that moves", async () => {
    const consumer = fixture.consumer();
    await fixture.until(consumer.commit([{ ...orders0, offset: 1 }]));
    fixture.group.coordinator = 2;
    await fixture.until(consumer.commit([{ ...orders0, offset: 2 }]));
    fixture.group.coordinator = 1;
    expect(await fixture.until(consumer.committed([orders0]))).toMatchObject([{ offset: 2 }]);
  });

  test("fails if one of its partitions is refused", async () => {
    const partitions = [
      { partitionIndex: 0, errorCode: ErrorCode.NONE },
      { partitionIndex: 1, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE },
    ];
    fixture.faults.plan(ApiKey.OffsetCommit, () => ({ answer: { topics: [{ name: "orders", partitions }] } }));
    const committed = fixture.consumer().commit([orders0, orders1].map((where) => ({ ...where, offset: 1 })));
    await expect(fixture.until(committed)).rejects.toMatchObject({ code: "OFFSET_METADATA_TOO_LARGE" });
  });

  test("committed fails if the response lacks the group", async () => {
    fixture.faults.plan(ApiKey.OffsetFetch, () => ({ answer: { groups: [] } }));
    const asked = fixture.consumer().committed([orders0]);
    await expect(fixture.until(asked)).rejects.toMatchObject({ code: "UNKNOWN_SERVER_ERROR" });
  });

  test("ends with the reason of its signal", async () => {
    fixture.faults.hold(ApiKey.OffsetCommit);
    const stop = new AbortController();
    const committed = new Outcome(fixture.consumer().commit([{ ...orders0, offset: 1 }], { signal: stop.signal }));
    await fixture.advance(50);
    stop.abort("enough");
    await fixture.advance(0);
    expect(committed.error).toBe("enough");
  });

  test("is reported to interceptors if it succeeds, and to the diagnostics channel in any case", async () => {
    const intercepted: unknown[] = [];
    const published: unknown[] = [];
    const onEvent = (event: unknown) => void published.push(event);
    const consumer = fixture.consumer({ interceptors: [{ onCommit: (offsets) => void intercepted.push(offsets) }] });
    const offsets = [{ ...orders0, offset: 1 }];
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    subscribe("blumfeld.client.commit", onEvent);
    try {
      await fixture.until(Promise.allSettled([offsets, [], offsets].map((list) => consumer.commit(list))));
    } finally {
      unsubscribe("blumfeld.client.commit", onEvent);
    }
    expect(intercepted).toEqual([offsets]);
    expect(published).toMatchObject([
      { groupId: "g", offsets, error: { code: "GROUP_AUTHORIZATION_FAILED" } },
      { groupId: "g", offsets, error: null },
    ]);
  });
});

describe("seekToCommitted", () => {
  test.each([
    [4, 4],
    [null, 0],
  ])("with the committed offset %j continues at %i, and hands out nothing meanwhile", async (committed, next) => {
    const consumer = fixture.member({ autoCommit: false, pollRecordsMax: 6 });
    await fixture.poll(consumer);
    if (committed !== null) fixture.setCommitted(0, committed);
    const release = fixture.faults.hold(ApiKey.OffsetFetch);
    const sought = new Outcome(consumer.seekToCommitted());
    expect([await fixture.poll(consumer, 100), sought.state]).toEqual([[], "pending"]);
    release();
    expect([await fixture.poll(consumer), sought.state]).toEqual([range(next, next + 6), "resolved"]);
  });

  test("does not count the messages in hand as done", async () => {
    fixture.setCommitted(0, 2);
    const consumer = fixture.member();
    await fixture.poll(consumer);
    await fixture.until(consumer.seekToCommitted([orders0]));
    await fixture.until(consumer.close());
    expect(fixture.committed()).toBe(2);
  });
});
