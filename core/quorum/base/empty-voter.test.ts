import { expect, test } from "vitest";
import { EmptyVoter } from "./empty-voter.ts";

const empty = { epoch: 0, endOffset: 0 };
const stale = { epoch: 1, endOffset: 90 };
const complete = { epoch: 2, endOffset: 50 };

function emptyVoter(waitMs = 1_000, knowsVoters = true) {
  const time = { nowMs: 5_000 };
  const warnings: object[] = [];
  const voter = new EmptyVoter({
    otherVoterIds: knowsVoters ? [1, 2] : null,
    waitMs,
    clock: { monotonicMs: () => time.nowMs },
    logger: { warn: (fields) => void warnings.push(fields) },
  });
  const asks = (id: number, logEnd: typeof empty): boolean => {
    voter.onVoteRequest(id, logEnd);
    return voter.supports(logEnd);
  };
  return { asks, time, voter, warnings };
}

test("the first election of a new cluster waits for nobody", () => {
  const { asks, voter, warnings } = emptyVoter();
  expect([voter.supports(empty), asks(1, empty)]).toEqual([true, true]);
  expect(warnings).toEqual([]);
});

test("only the best log is supported, and only when all are known", () => {
  const { asks } = emptyVoter();
  expect([asks(1, stale), asks(2, complete), asks(1, stale)]).toEqual([false, true, false]);
  expect([asks(1, { ...complete, endOffset: 49 }), asks(1, complete)]).toEqual([false, true]);
});

test("two empty disks elect the third voter, and not each other", () => {
  const { asks, voter } = emptyVoter();
  asks(1, complete);
  expect([asks(2, empty), voter.supports(empty), asks(1, complete)]).toEqual([false, false, true]);
});

test("a node that is no voter is not compared", () => {
  const { asks } = emptyVoter();
  asks(7, complete);
  expect(asks(1, empty)).toBe(true);
});

test("the wait begins with the first refusal, and its beginning and end name the absent voter once", () => {
  const { asks, time, warnings } = emptyVoter();
  const answers = [5_000, 5_999, 6_000, 6_001].map((nowMs) => {
    time.nowMs = nowMs;
    return asks(1, stale);
  });
  expect(answers).toEqual([false, false, true, true]);
  expect(warnings).toEqual([{ absent: [2], waitMs: 1_000 }, { absent: [2] }]);
});

test("a wait of -1 has no end, and one of 0 is Kafka's rule", () => {
  const { asks, time } = emptyVoter(-1);
  asks(1, stale);
  time.nowMs = 1e12;
  expect(asks(1, stale)).toBe(false);
  expect(emptyVoter(0).asks(1, stale)).toBe(true);
});

test("with a wait of -1, even a new cluster needs all voters", () => {
  const { asks } = emptyVoter(-1);
  expect([asks(1, empty), asks(2, empty)]).toEqual([false, true]);
});

test.each([-1, 0, 1])("without a list of voters, only a wait of 0 allows a vote (%i)", (waitMs) => {
  const { asks, warnings } = emptyVoter(waitMs, false);
  expect([asks(1, stale), asks(2, stale)]).toEqual([waitMs === 0, waitMs === 0]);
  expect(warnings).toHaveLength(waitMs === 0 ? 2 : 1);
});
