// Tests subscriptions and rebalances with each protocol: listeners, the handover of offsets, and lost partitions.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { TopicPartitionInput } from "../../base/records.ts";
import { ConsumerFixture, orders0, orders1, protocols, range } from "../../test-support/consumer-fixture.ts";
import { Outcome } from "../../test-support/outcome.ts";
import type { Consumer } from "../consumer.ts";
import type { RebalanceEvent } from "./membership.ts";
import type { RebalanceListener } from "./rebalancer.ts";

let fixture: ConsumerFixture;

beforeEach(() => {
  fixture = new ConsumerFixture();
});
afterEach(() => fixture.close());

const settle = (): Promise<void> => fixture.advance(500);
const topicsOf = (consumer: Consumer): string[] => [...new Set(consumer.assignment().map(({ topic }) => topic))].sort();

/** A listener that records its calls, such as "revoked 0,1". */
function recorder(): { calls: string[]; events: RebalanceEvent[]; listener: RebalanceListener } {
  const calls: string[] = [];
  const events: RebalanceEvent[] = [];
  const record = (what: string) => (partitions: readonly TopicPartitionInput[]) =>
    void calls.push(`${what} ${partitions.map(({ partition }) => partition)}`);
  const listener = {
    onAssigned: record("assigned"),
    onRevoked: record("revoked"),
    onLost: record("lost"),
    onRebalance: (event: RebalanceEvent) => void events.push(event),
  };
  return { calls, events, listener };
}

describe.each(Object.entries(protocols))("%s", (name, protocol) => {
  test("a member joins when it reads, and hands a partition over with its offset", async () => {
    fixture.fill(1, 3);
    const { calls, events, listener } = recorder();
    const consumer = fixture.member(protocol, listener);
    await fixture.advance(100);
    expect(fixture.group.memberIds).toEqual([]);
    const first = fixture.read(consumer);
    await settle();
    const other = fixture.member(protocol);
    const second = fixture.read(other);
    await settle();
    fixture.fill(1, 1);
    await fixture.advance(600);
    expect([first, second].map(({ messages }) => messages.map(({ offset }) => offset))).toEqual([[0, 1, 2], [3]]);
    expect([consumer.assignment(), other.assignment()]).toEqual([[orders0], [orders1]]);
    expect(calls).toEqual(["assigned 0,1", ...(name === "eager" ? ["revoked 0,1", "assigned 0"] : ["revoked 1"])]);
    expect(events.slice(0, 2)).toMatchObject([
      { owned: [orders0, orders1], assigned: [orders0, orders1], revoked: [], isLost: false },
      { owned: [orders0], assigned: [], revoked: [orders1], isLost: false, memberId: fixture.group.memberIds[0] },
    ]);
    expect(events[0]!.protocol).toBe(name === "consumer" ? "consumer" : "classic");
  });

  test("the partition stays until onRevoked has ended, which can commit for it", async () => {
    fixture.fill(1, 3);
    const onRevoked = async (): Promise<void> => {
      await new Promise<void>((resolve) => fixture.cluster.time.after(400, resolve));
      await consumer.commit([{ ...orders1, offset: 2 }]);
    };
    const consumer = fixture.member({ ...protocol, autoCommit: false }, { onRevoked });
    fixture.read(consumer);
    await settle();
    const { messages } = fixture.read(fixture.member(protocol));
    await fixture.advance(1000);
    expect(messages.map(({ offset }) => offset)).toEqual([2]);
  });

  test("a seek in onAssigned takes the place of the committed offset", async () => {
    fixture.fill(0, 5);
    fixture.setCommitted(0, 1);
    const onAssigned = async (): Promise<void> => {
      await new Promise<void>((resolve) => fixture.cluster.time.after(200, resolve));
      consumer.seek(orders0, 3);
    };
    const consumer = fixture.member(protocol, { onAssigned });
    expect([await fixture.poll(consumer), await fixture.poll(consumer, 100)]).toEqual([[3, 4], []]);
  });

  test.each(["onLost", "onRevoked"])("a removed member calls %s, commits nothing, and joins again", async (called) => {
    fixture.fill(0, 5);
    const { calls, events, listener } = recorder();
    const consumer = fixture.member(protocol, called === "onLost" ? listener : { ...listener, onLost: undefined });
    const { messages } = fixture.read(consumer);
    await settle();
    fixture.group.expel(fixture.group.memberIds[0]!);
    fixture.setCommitted(0, 4);
    await settle();
    expect(calls).toEqual(["assigned 0,1", called === "onLost" ? "lost 0,1" : "revoked 0,1", "assigned 0,1"]);
    expect([messages.map(({ offset }) => offset), fixture.commitsSent()]).toEqual([[...range(0, 5), 4], []]);
    expect([events[1]!.isLost, fixture.warnings.includes("the offsets were not committed")]).toEqual([true, false]);
  });

  test("a commit that the coordinator refuses as unknown ends the membership before the next heartbeat", async () => {
    fixture.fill(0, 5);
    const consumer = fixture.member({ ...protocol, pollRecordsMax: 2 });
    await fixture.poll(consumer);
    fixture.group.expel(fixture.group.memberIds[0]!);
    await expect(fixture.until(consumer.commit())).rejects.toMatchObject({ code: "UNKNOWN_MEMBER_ID" });
    await expect(fixture.until(consumer.commit())).rejects.toMatchObject({ code: "UNKNOWN_MEMBER_ID" });
    expect([fixture.committed(), await fixture.poll(consumer)]).toEqual([undefined, [0, 1]]);
  });

  test("a program that stops reading for pollIntervalMsMax leaves the group, and cannot commit", async () => {
    fixture.fill(0, 5);
    const consumer = fixture.member({ ...protocol, pollIntervalMsMax: 500, pollRecordsMax: 2 });
    await fixture.poll(consumer);
    await fixture.advance(450);
    expect(fixture.group.memberIds).toHaveLength(1);
    await fixture.advance(300);
    expect(fixture.group.memberIds).toEqual([]);
    await expect(fixture.until(consumer.commit())).rejects.toMatchObject({ code: "UNKNOWN_MEMBER_ID" });
    expect([fixture.committed(), await fixture.poll(consumer)]).toEqual([undefined, [0, 1]]);
  });

  test("a program that waits for messages or takes buffered ones stays, until it does neither", async () => {
    const { calls, listener } = recorder();
    const consumer = fixture.member({ ...protocol, pollIntervalMsMax: 300 }, listener);
    await fixture.poll(consumer, 700);
    const messages = consumer.messages();
    fixture.cluster.time.after(500, () => fixture.fill(0, 10));
    for (let count = 0; count < 5; count++) {
      await fixture.until(messages.next());
      await fixture.advance(200);
    }
    expect([calls, fixture.group.memberIds.length]).toEqual([["assigned 0,1"], 1]);
    await fixture.advance(500);
    expect(fixture.group.memberIds).toEqual([]);
  });

  test("a new subscription commits and gives up the earlier topic", async () => {
    fixture.cluster.createTopic("other", 1);
    fixture.fill(0, 3);
    const consumer = fixture.member(protocol);
    fixture.read(consumer);
    await settle();
    consumer.subscribe(["other"]);
    await settle();
    expect([topicsOf(consumer), fixture.committed()]).toEqual([["other"], 3]);
  });

  test.each([/ord.*/, { pattern: "ord.*" }])(
    "the pattern %o finds new topics whose whole name matches",
    async (pattern) => {
      fixture.cluster.createTopic("records", 1);
      const { events, listener } = recorder();
      const consumer = fixture.consumer({ ...protocol, metadataAgeMsMax: 200 });
      consumer.subscribe(pattern, listener);
      fixture.read(consumer);
      await settle();
      expect([topicsOf(consumer), events.length]).toEqual([["orders"], 1]);
      fixture.cluster.createTopic("ordeals", 1);
      await settle();
      expect([topicsOf(consumer), events.length]).toEqual([["ordeals", "orders"], 2]);
    },
  );

  test("a subscribed topic is read when it is created, and so is a partition that it gets later", async () => {
    const { events, listener } = recorder();
    const consumer = fixture.consumer({ ...protocol, metadataAgeMsMax: 200 });
    consumer.subscribe(["later"], listener);
    fixture.read(consumer);
    await fixture.advance(300);
    const { partitions } = fixture.cluster.createTopic("later", 2);
    const second = partitions.pop()!;
    await settle();
    expect(consumer.assignment()).toHaveLength(1);
    partitions.push(second);
    await fixture.advance(800);
    expect([consumer.assignment().length, events.length]).toEqual([2, 3]);
  });
});

describe("a commit that meets a rebalance", () => {
  test("is sent again with the member's new epoch, with pauses, but not forever", async () => {
    fixture.fill(0, 3);
    const consumer = fixture.member();
    await fixture.poll(consumer);
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.STALE_MEMBER_EPOCH, 3);
    const committed = new Outcome(consumer.commit());
    await fixture.advance(150);
    expect(committed.state).toBe("pending");
    await fixture.advance(300);
    expect([committed.state, fixture.committed()]).toEqual(["resolved", 3]);
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.STALE_MEMBER_EPOCH, Infinity);
    await expect(fixture.until(consumer.commit())).rejects.toMatchObject({ code: "STALE_MEMBER_EPOCH" });
  });

  test.each(["REBALANCE_IN_PROGRESS", "ILLEGAL_GENERATION"] as const)("rejects with %s", async (code) => {
    fixture.fill(0, 3);
    const consumer = fixture.member(protocols.eager);
    await fixture.poll(consumer);
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode[code]);
    await expect(fixture.until(consumer.commit())).rejects.toMatchObject({ code });
    await fixture.poll(consumer, 50);
    expect(fixture.group.generation).toBe(2);
  });

  /** A cooperative member whose JoinGroup the coordinator holds back, until the returned member reads again. */
  async function joining(): Promise<{ consumer: Consumer; idle: Consumer; calls: string[] }> {
    const options = { ...protocols.cooperative, autoCommit: false };
    const { calls, listener } = recorder();
    const consumer = fixture.member(options, listener);
    fixture.read(consumer);
    await fixture.advance(100);
    const idle = fixture.member(options);
    await fixture.poll(idle, 500);
    consumer.subscribe(["orders"], listener);
    await fixture.advance(50);
    return { consumer, idle, calls };
  }

  test("does not wait behind the member's JoinGroup", async () => {
    const { consumer } = await joining();
    const committed = new Outcome(consumer.commit([{ ...orders0, offset: 1 }]));
    await fixture.advance(50);
    expect([committed.state, fixture.group.state]).toEqual(["resolved", "preparing"]);
  });

  test.each([
    ["keeps", orders0, "resolved", 1],
    ["does not own", orders1, "rejected", undefined],
  ])("and arrives a generation late, for a partition that the member %s", async (_, where, state, offset) => {
    const { calls, consumer, idle } = await joining();
    const release = fixture.faults.hold(ApiKey.OffsetCommit);
    const committed = new Outcome(consumer.commit([{ ...where, offset: 1 }]));
    await fixture.poll(idle, 200);
    release();
    await settle();
    expect([committed.state, fixture.committed(where.partition)]).toEqual([state, offset]);
    expect(calls).toEqual(["assigned 0,1", "revoked 1"]);
  });

  test("and fails does not keep the partition from moving", async () => {
    fixture.fill(1, 3);
    fixture.read(fixture.member());
    await settle();
    fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.GROUP_AUTHORIZATION_FAILED);
    const { messages } = fixture.read(fixture.member());
    await settle();
    expect([messages.length, fixture.warnings]).toEqual([3, ["the offsets were not committed"]]);
  });
});

test("a partition that returns is committed again, although its offset is the one that this member committed last", async () => {
  fixture.fill(1, 3);
  const consumer = fixture.member({ autoCommitIntervalMs: 100 });
  fixture.read(consumer);
  await settle();
  fixture.group.expel(fixture.group.memberIds[0]!);
  fixture.group.offsets.clear();
  await settle();
  expect(fixture.committed(1)).toBe(3);
});

test("a poll returns at its timeout while the member joins, and rebalances are published", async () => {
  const published: unknown[] = [];
  const onEvent = (event: unknown) => void published.push(event);
  const release = fixture.faults.hold(ApiKey.ConsumerGroupHeartbeat);
  const consumer = fixture.member();
  const polled = new Outcome(consumer.poll(200));
  await fixture.advance(190);
  expect(polled.state).toBe("pending");
  await fixture.advance(40);
  expect(polled.value).toEqual([]);
  subscribe("blumfeld.client.rebalance", onEvent);
  release();
  await fixture.poll(consumer, 100).finally(() => unsubscribe("blumfeld.client.rebalance", onEvent));
  expect(published).toMatchObject([{ assigned: [orders0, orders1] }]);
});
