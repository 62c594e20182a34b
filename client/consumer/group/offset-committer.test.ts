// Tests when a refused commit is sent again, with a membership whose state the tests set.
import { ApiKey, ErrorCode, type OffsetCommitRequest } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { ConsumerFixture, orders0, orders1 } from "../../test-support/consumer-fixture.ts";
import { refusal } from "../../test-support/model-faults.ts";
import { resolveConsumerOptions } from "../options.ts";
import { PartitionSet } from "../partition-set.ts";
import type { GroupMembership } from "./membership.ts";
import { OffsetCommitter } from "./offset-committer.ts";

let fixture: ConsumerFixture;
let partitions: PartitionSet;
let committer: OffsetCommitter;
let member: { generation: number; isExchanging: boolean; isLost: boolean; isSubscribed: boolean };
let refusals: string[];

beforeEach(() => {
  fixture = new ConsumerFixture();
  member = { generation: 1, isExchanging: false, isLost: false, isSubscribed: true };
  refusals = [];
  const cluster = fixture.client();
  partitions = new PartitionSet(cluster, resolveConsumerOptions({ bootstrapServers: "" }));
  partitions.add(orders0);
  const membership = {
    get committer() {
      return { groupId: "g", generation: member.generation, memberId: "m", groupInstanceId: null };
    },
    get isExchanging() {
      return member.isExchanging;
    },
    get isLost() {
      return member.isLost;
    },
    onRefusedCommit: ({ code }) => void refusals.push(code),
  } as GroupMembership;
  const isSubscribed = (): boolean => member.isSubscribed;
  committer = new OffsetCommitter({ cluster, partitions, membership, isSubscribed, onCommitted: () => {} });
});
afterEach(() => fixture.close());

const generationsSent = (): number[] =>
  fixture.bodies<OffsetCommitRequest>(ApiKey.OffsetCommit).map((body) => body.generationIdOrMemberEpoch);

/** Refuses the next commit while the member changes like this, and accepts all later ones. */
function refuseOnce(errorCode: number, change: Partial<typeof member> = {}): void {
  fixture.faults.plan(ApiKey.OffsetCommit, (request) => {
    Object.assign(member, change);
    return refusal(request, errorCode);
  });
  fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.NONE, Infinity);
}

function commit(where = orders0): Promise<string> {
  const committed = committer.commit([{ ...where, offset: 5 }], {});
  return fixture.until(committed).then(
    () => "stored",
    ({ code }) => code,
  );
}

describe("a commit that a rebalance has overtaken", () => {
  test.each([
    ["was in progress when it was sent", true, { isExchanging: false }, 1],
    ["has begun since", false, { isExchanging: true }, 1],
    ["is already over", false, { generation: 2 }, 2],
  ])("is sent again if the rebalance %s", async (_, isExchanging, change, generation) => {
    member.isExchanging = isExchanging;
    refuseOnce(ErrorCode.REBALANCE_IN_PROGRESS, change);
    const startMs = fixture.cluster.time.nowMs;
    expect([await commit(), generationsSent()]).toEqual(["stored", [1, generation]]);
    expect(fixture.cluster.time.nowMs - startMs >= 100, "it has paused").toBe(generation === 1);
  });

  test("is not sent again for a partition that is not assigned, and does not cost the new membership", async () => {
    refuseOnce(ErrorCode.ILLEGAL_GENERATION, { generation: 2 });
    expect([await commit(orders1), refusals]).toEqual(["ILLEGAL_GENERATION", []]);
  });

  test("is not sent again after another error", async () => {
    refuseOnce(ErrorCode.UNKNOWN_MEMBER_ID, { generation: 2 });
    expect([await commit(), refusals]).toEqual(["UNKNOWN_MEMBER_ID", ["UNKNOWN_MEMBER_ID"]]);
  });
});

test("a member whose group was deleted learns that it was removed", async () => {
  fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.GROUP_ID_NOT_FOUND);
  expect(await commit()).toBe("UNKNOWN_MEMBER_ID");
});

test("a stale epoch is tried again ten times", async () => {
  fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.STALE_MEMBER_EPOCH, Infinity);
  expect([await commit(), generationsSent().length]).toEqual(["STALE_MEMBER_EPOCH", 11]);
});

test.each([
  [{ generation: 0 }, "stored"],
  [{ generation: -1 }, "UNKNOWN_MEMBER_ID"],
  [{ isLost: true }, "UNKNOWN_MEMBER_ID"],
])("the commit of a member with %j is %s", async (state, result) => {
  Object.assign(member, state);
  fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.NONE);
  expect(await commit()).toBe(result);
});

test.each([true, false])("a commit avoids the coordinator's connection if a JoinGroup waits: %s", async (isWaiting) => {
  member.isExchanging = isWaiting;
  fixture.faults.refuse(ApiKey.OffsetCommit, ErrorCode.NONE, 2);
  await commit();
  member.isExchanging = false;
  await commit();
  const [first, second] = fixture.cluster.requestsOf(ApiKey.OffsetCommit);
  expect(first!.connectionId !== second!.connectionId).toBe(isWaiting);
});

test("the commit that the program aborts is no refusal", async () => {
  const committed = committer.commit([{ ...orders0, offset: 5 }], { signal: AbortSignal.abort(new Error("enough")) });
  await expect(fixture.until(committed)).rejects.toThrow("enough");
  expect(refusals).toEqual([]);
});

test("a transaction gets the present generation or, from a member that is out, the last with partitions", () => {
  const generationAfter = (change: Partial<typeof member>): number => {
    Object.assign(member, change);
    return committer.metadata.generation;
  };
  for (const generation of [3, -1]) {
    member.generation = generation;
    committer.onAssigned([]);
  }
  expect([4, 0, -1].map((generation) => generationAfter({ generation }))).toEqual([4, 0, 3]);
  expect(generationAfter({ isSubscribed: false })).toBe(-1);
});
