// Tests the order of listeners, handlers and reads in a rebalance, with a group whose decisions the tests make.
import { afterEach, beforeEach, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1 } from "../../test-support/consumer-fixture.ts";
import { Outcome } from "../../test-support/outcome.ts";
import { resolveConsumerOptions } from "../options.ts";
import { PartitionSet } from "../partition-set.ts";
import type { OffsetCommitter } from "./offset-committer.ts";
import { Rebalancer } from "./rebalancer.ts";
import type { StartOffsets } from "./start-offsets.ts";

let fixture: ConsumerFixture;
let partitions: PartitionSet;
let rebalancer: Rebalancer;
let calls: string[];
let isReading: boolean;
let isMemberLost: boolean;

beforeEach(() => {
  fixture = new ConsumerFixture();
  calls = [];
  isReading = true;
  isMemberLost = false;
  const cluster = fixture.client();
  partitions = new PartitionSet(cluster, resolveConsumerOptions({ bootstrapServers: "" }));
  const committer: Partial<OffsetCommitter> = {
    metadata: { groupId: "shop" } as never,
    onAssigned() {},
    onRevoked() {},
    commitDone: async () => {},
  };
  const starts: Partial<StartOffsets> = { startInBackground() {} };
  rebalancer = new Rebalancer({
    cluster,
    partitions,
    committer: committer as OffsetCommitter,
    starts: starts as StartOffsets,
    listenerMsMax: 10_000,
    isAutoCommitted: () => true,
    isMemberLost: () => isMemberLost,
    isReading: () => isReading,
    markUnsubscribed() {
      for (const partition of partitions.all) partition.isUnsubscribed = partition.topic !== "orders";
    },
    settle: async (leaving, isLost) => void calls.push(`settle ${leaving[0]!.tracker.ownership} ${isLost}`),
  });
});
afterEach(() => fixture.close());

const pause = (ms: number) => new Promise<void>((resolve) => fixture.cluster.time.after(ms, resolve));
const owners = (): string[] => partitions.all.map(({ tracker }) => tracker.ownership);

test("new partitions wake a waiting read, and those of an earlier subscription are not readable", async () => {
  const woken = new Outcome(partitions.woken(undefined));
  await fixture.until(rebalancer.take([orders0, { topic: "earlier", partition: 0 }]));
  expect([woken.state, partitions.all.map(({ isReadable }) => isReadable)]).toEqual(["resolved", [true, false]]);
});

test("partitions that are revoked while their onAssigned runs are never readable", async () => {
  const seen: string[] = [];
  rebalancer.listener = { onAssigned: () => pause(50) };
  const taken = rebalancer.take([orders0]);
  await fixture.advance(10);
  const revoked = rebalancer.revoke([orders0], false);
  const { tracker } = partitions.get(orders0);
  void partitions.woken(undefined).then(() => seen.push(tracker.ownership));
  await fixture.until(Promise.all([taken, revoked]));
  expect([seen, owners()]).toEqual([["revoking"], []]);
});

test.each([true, false])("a failed onAssigned is logged, and repeated once unless closing: %s", async (isClosing) => {
  let callCount = 0;
  rebalancer.listener = { onAssigned: () => (++callCount === 1 ? Promise.reject(new Error("not yet")) : undefined) };
  await rebalancer.take([orders0]);
  await fixture.advance(150);
  expect([rebalancer.isRetryDue, fixture.warnings]).toEqual([true, ["onAssigned threw"]]);
  await fixture.until(Promise.all([rebalancer.retryAssigned(), isClosing && rebalancer.close()]));
  expect([rebalancer.isRetryDue, callCount]).toEqual([false, isClosing ? 1 : 2]);
});

test("a revocation of nothing does not wait for a read", async () => {
  isReading = false;
  const revoked = new Outcome(rebalancer.revoke([], true));
  await fixture.advance(0);
  expect(revoked.state).toBe("resolved");
});

test("close ends a revocation that waits for a read, hands out nothing meanwhile, and takes no more", async () => {
  await rebalancer.take([orders0]);
  isReading = false;
  await fixture.until(Promise.all([rebalancer.revoke([orders0], false), rebalancer.close()]));
  await rebalancer.take([orders1]);
  expect([calls, owners()]).toEqual([["settle revoking false"], []]);
});

test("close does not wait for the handlers of a member that is lost", async () => {
  await rebalancer.take([orders0]);
  isMemberLost = true;
  await fixture.until(rebalancer.close());
  expect(calls).toEqual(["settle revoking true"]);
});

test("work that a listener has left running is no longer inside the listener", async () => {
  const answers: boolean[] = [];
  const later = async (): Promise<void> => {
    answers.push(rebalancer.isInListener);
    await pause(50);
    answers.push(rebalancer.isInListener);
  };
  rebalancer.listener = { onAssigned: () => void later() };
  await rebalancer.take([orders0]);
  await fixture.advance(60);
  expect(answers).toEqual([true, false]);
});
