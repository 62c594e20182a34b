import { expect, test } from "vitest";
import { hasLostSomething, lossRefusal } from "./start-losses.ts";

const mark = { epoch: 1, storedEnd: 5, isIncomplete: false };
const loaded = { mark, state: { leaderEpoch: 1 }, stateRefusal: null, damagedPaths: [] };

test.each([
  ["everything", {}, 5, true, false],
  ["a short log", {}, 4, true, true],
  ["an unreadable vote", { stateRefusal: {} }, 5, true, true],
  ["no vote", { state: null }, 5, true, true],
  ["a damaged file", { damagedPaths: ["file"] }, 5, true, true],
  ["an earlier loss", { mark: { ...mark, isIncomplete: true } }, 5, true, true],
  ["a log without a mark", { mark: null }, 1, true, false],
  ["only partitions", { mark: null, state: null }, 0, true, true],
  ["nothing", { mark: null, state: null }, 0, false, false],
])("whether a node with %s has lost something", (_name, files, logEndOffset, hasPartitions, hasLost) => {
  const options = { hasPartitions, log: { logEndOffset } };
  expect(hasLostSomething(options as never, { ...loaded, ...files } as never)).toBe(hasLost);
});

test.each([
  ["a short log and a peer", [2], {}, 3, false, /^null$/],
  ["a short log", null, {}, 3, false, /offsets 3 to 4 .* in \/log,/],
  ["a whole log", null, {}, 5, false, /^null$/],
  ["an unreadable vote", null, { mark: null, stateRefusal: "vote" }, 1, false, /^"vote"$/],
  ["a new disk", null, { mark: null }, 0, true, /^null$/],
  ["only partitions", null, { mark: null }, 0, false, /"metadata-missing"/],
])("the start of a node with %s", (_name, peerIds, files, logEndOffset, mayFound, refusal) => {
  const core = { peerIds, log: { logEndOffset, path: "/log" }, guard: { mayFound: () => mayFound } };
  expect(JSON.stringify(lossRefusal(core as never, { ...loaded, ...files } as never))).toMatch(refusal);
});
