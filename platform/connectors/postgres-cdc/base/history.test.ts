import { expect, test } from "vitest";
import {
  FollowedHistory,
  forkOf,
  type History,
  isBefore,
  isCatchingUp,
  parseSwitchLsns,
  reachedLsn,
  readHistory,
  type ServerHistory,
} from "./history.ts";
import { readPosition } from "./position.ts";
import { ReplayCheck } from "./replay-check.ts";

const identity = { systemId: "7400000000000000001", timeline: 2, isStandby: false };
const lastCommit = { lsn: 100n, timeUs: 7n };
const history: History = { ...identity, epoch: 5, optionsHash: "ab12", lastCommit };
const server: ServerHistory = { ...identity, endLsn: 0x200n, switchLsns: new Map() };
const switchLsns = parseSwitchLsns("1\t0/50\tno recovery target specified\n\n2\t0/1A0\tbefore 2026-01-01\n");
const promoted = { ...server, timeline: 3, switchLsns };

test("an offset keeps its history, and one of an earlier release has none", () => {
  const followed = new FollowedHistory(history, 0n);
  expect(readHistory(followed.position())).toEqual(history);
  followed.onCommit(200n, null);
  expect(readHistory(followed.position())?.lastCommit).toEqual({ lsn: 200n, timeUs: null });
  expect(readHistory(new FollowedHistory({ ...history, isStandby: true }, 0n).position())?.isStandby).toBe(true);
  expect(readHistory({ lsn: 1 })).toBeNull();
  expect(() => readHistory({ "blumfeld.history": "x" })).toThrow("is x; leave the field out");
});

test("no position of a former log or slot is confirmed", () => {
  const followed = new FollowedHistory(history, 50n);
  expect(followed.confirmableLsn({ ...followed.position(), lsn_commit: 50 })).toBe(50n);
  expect(followed.confirmableLsn({ ...followed.position(), lsn_commit: 49n })).toBeNull();
  expect(followed.confirmableLsn(followed.position())).toBeNull();
  expect(followed.confirmableLsn({ lsn_commit: 900n })).toBeNull();
  expect(new FollowedHistory({ ...history, epoch: 0 }, 0n).confirmableLsn({ lsn_commit: 900n })).toBe(900n);
});

test("a position is in the history up to the end of its timeline", () => {
  expect(forkOf(0x200n, history, server)).toBeNull();
  expect(forkOf(0x201n, history, server)).toContain("log ends at 0/200");
  expect(forkOf(0x1a0n, history, promoted)).toBeNull();
  expect(forkOf(0x1a1n, history, promoted)).toContain("has left at 0/1A0");
  expect(forkOf(0x1a1n, { ...history, isStandby: true }, promoted)).toBeNull();
  expect(forkOf(1n, history, { ...server, timeline: 1 })).toContain("not in the history");
  expect(forkOf(1n, history, { ...server, systemId: "8" })).toContain("system identifier is 8");
  expect(forkOf(0x200n, null, promoted)).toBeNull();
  expect(forkOf(0x201n, null, promoted)).toContain("log ends");
});

test("a transaction that was sent in part needs its commit", () => {
  const stored = readPosition({ lsn: 80, lsn_commit: 90 })!;
  expect(reachedLsn(stored, history)).toBe(101n);
  expect(reachedLsn(stored, { ...history, lastCommit: { lsn: 100n, timeUs: null } })).toBe(90n);
  expect(reachedLsn({ ...stored, commitLsn: null })).toBe(80n);
});

test("only a standby that can still get our position is waited for", () => {
  const standby = { ...server, isStandby: true };
  expect(isCatchingUp(0x201n, history, standby)).toBe(true);
  for (const other of [{ isStandby: false }, { timeline: 3 }, { systemId: "8" }, { endLsn: 0x201n }])
    expect(isCatchingUp(0x201n, history, { ...standby, ...other })).toBe(false);
});

// An event is a commit, as LSN@TIME, or a place that the slot has reached.
test.each([
  ["all is confirmed", 150n, 150n, "", "same"],
  ["the commit comes again", 150n, 100n, "100 100@7 150", "same"],
  ["a later commit follows", 150n, 50n, "100@7 150@8", "same"],
  ["the position is not reached", 150n, 50n, "100@7 149", null],
  ["the commit was sent in part", 90n, 90n, "100@7", "same"],
  ["the commit is confirmed", 150n, 101n, "150", "same"],
  ["the commit is missing", 150n, 100n, "101 150", "forked"],
  ["another commit has its place", 150n, 50n, "100@8 150", "forked"],
  ["a commit would be skipped", 150n, 50n, "100@7 149@8 150", "forked"],
  ["a commit after the confirmed one would be skipped", 150n, 120n, "130@8", "forked"],
])("a replay in which %s", (_, resumeLsn, confirmedLsn, events, verdict) => {
  const check = new ReplayCheck(lastCommit, resumeLsn, confirmedLsn);
  expect(check.startLsn).toBe(confirmedLsn > 100n ? confirmedLsn : 100n);
  for (const [, lsn, timeUs] of events.matchAll(/(\d+)(?:@(\d+))?/g))
    if (timeUs === undefined) check.onReached(BigInt(lsn!));
    else check.onCommit(BigInt(lsn!), BigInt(timeUs));
  expect(check.verdict).toBe(verdict);
});

test("an offset without a commit needs no replay", () => {
  expect(new ReplayCheck({ lsn: 150n, timeUs: null }, 150n, 50n).verdict).toBe("same");
});

test("offsets are ordered by their commits, and only within an epoch", () => {
  const at = (lsn: number, commit: number, epoch = 0) => ({
    lsn,
    "blumfeld.history": `7 1 primary ${epoch} a ${commit} 5`,
  });
  const sent = at(10, 50);
  for (const offset of [at(20, 30), { lsn: 20 }]) expect(isBefore(offset, sent)).toBe(true);
  for (const offset of [sent, at(5, 60), at(20, 30, 1), {}]) expect(isBefore(offset, sent)).toBe(false);
  expect(isBefore(sent, { lsn: 99 })).toBe(false);
});
