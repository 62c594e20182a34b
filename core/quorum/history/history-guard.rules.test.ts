// The guard's single decisions, without a quorum around it.
import { expect, test, vi } from "vitest";
import { ApiKey, ErrorCode } from "../../protocol/index.ts";
import { Lineage } from "../base/lineage.ts";
import { HistoryGuard, lineageOf, OtherHistory } from "./history-guard.ts";

/** Each epoch has one offset. */
function lineage(crcs: number[], committedEnd = crcs.length): Lineage {
  const made = new Lineage();
  for (const [at, crc] of crcs.entries())
    made.onBatch({ epoch: at + 1, baseOffset: at, lastOffset: at, crc, timestampMs: 1 });
  made.commit(committedEnd);
  return made;
}

function guarding(more: object = {}) {
  const logger = { warn: vi.fn(), error: vi.fn() };
  const monotonicMs = vi.fn(() => 1000);
  const core = {
    clusterId: "ours",
    epoch: 2,
    isLeader: false,
    lineage: lineage([1, 2], 1),
    fetcher: { hasFailed: false },
    log: { path: "/log" },
    voters: [1, 2, 3].map((id) => ({ id })),
    settings: { emptyVoterWaitMs: 1, fetchTimeoutMs: 10 },
    options: { logger, clock: { monotonicMs } },
    ...more,
  };
  return { guard: new HistoryGuard(core as never), logger, monotonicMs };
}

const requestOf = (theirs: Lineage, clusterId = "ours") => ({ clusterId, lineage: theirs.encode() });

test.each([
  ["Fetch", 5, false, 3],
  ["Fetch", 5, true, 5],
  ["Fetch", 0, false, 5],
  ["Vote", 5, false, 5],
  ["Vote", 1, false, 5],
  ["Vote", 0, false, 0],
  ["Metadata", 5, false, 0],
] as const)("%s with %i committed epochs (after a failure: %s) names %i", (name, committedEnd, hasFailed, count) => {
  const { guard } = guarding({ lineage: lineage([1, 2, 3, 4, 5], committedEnd), fetcher: { hasFailed } });
  expect(lineageOf(guard.withLineage(ApiKey[name], { clusterId: null, lineage: null })).spans).toHaveLength(count);
});

test.each([
  ["another founding", {}, requestOf(lineage([9])), 2, true],
  ["another uncommitted founding", {}, requestOf(lineage([9], 0)), 2, false],
  ["another cluster", {}, requestOf(lineage([9]), "theirs"), 2, false],
  ["a node without a cluster id", { clusterId: null }, requestOf(lineage([9])), 2, true],
  ["a follower's uncommitted records", {}, requestOf(lineage([1, 9])), 2, false],
  ["a leader's uncommitted records", { isLeader: true }, requestOf(lineage([1, 9])), 2, true],
  ["an outdated leader's", { isLeader: true }, requestOf(lineage([1, 9])), 3, false],
])("a request meets %s", (_name, core, request, epoch, isRefused) => {
  const { guard, logger } = guarding(core);
  const refusal = {
    errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID,
    otherHistory: expect.any(String),
    leadsOtherHistory: "isLeader" in core,
  };
  expect(guard.refusalOf(request, epoch)).toEqual(isRefused ? refusal : null);
  expect(logger.error).toHaveBeenCalledTimes(Number(isRefused));
});

test("only a well-formed request with committed records shows that the cluster exists", () => {
  const { guard, logger } = guarding();
  expect(guard.refusalOf({ clusterId: "ours", lineage: Buffer.of(1) })).toEqual({
    errorCode: ErrorCode.INVALID_REQUEST,
  });
  guard.refusalOf(requestOf(lineage([1], 0)));
  expect(guard.mayFound()).toBe(true);
  guard.refusalOf(requestOf(lineage([1])));
  expect([guard.mayFound(), guard.mayFound(), logger.warn.mock.calls.length]).toEqual([false, false, 1]);
});

test("a follower stops only while a majority refuses it, and a leader never", () => {
  const { guard, logger } = guarding();
  const refuse = (id: number, one = guard) => one.isRefused(id, { otherHistory: `offset ${id}` });
  expect([refuse(2), guard.isRefused(2, {}), refuse(3)]).toEqual([true, false, true]);
  guard.onLeader();
  refuse(2);
  expect(() => refuse(3)).toThrow(/in \/log contradicts .*: offset 3\./);
  expect(logger.error).toHaveBeenCalledOnce();
  const leader = guarding({ isLeader: true }).guard;
  expect([refuse(2, leader), refuse(3, leader)]).toEqual([true, true]);
});

test("a node that finds only another history's leader stops after 15 fetch timeouts", () => {
  const { guard, monotonicMs } = guarding({ voters: [] });
  const refuseAt = (nowMs: number, leadsOtherHistory = true) => {
    monotonicMs.mockReturnValue(nowMs);
    guard.isRefused(2, { otherHistory: "other", leadsOtherHistory });
  };
  refuseAt(500);
  guard.onLeader();
  refuseAt(1000);
  refuseAt(1149);
  refuseAt(1150, false);
  expect(() => refuseAt(1150)).toThrow(OtherHistory);
});

test("a wait of 0 lets a node with partitions found a cluster", () => {
  const { guard } = guarding({ settings: { emptyVoterWaitMs: 0 } });
  guard.onFounded();
  expect(guard.mayFound()).toBe(true);
});
