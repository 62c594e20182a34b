// The judge of the world accepts what a guarantee allows, and nothing else.
import { expect, test } from "vitest";
import { type Claim, type Evidence, type Guarantee, judge, judgeClaim, noOrder } from "./judge.ts";

const once: Guarantee = { delivery: "exactly once" };
const atLeastOnce: Guarantee = { delivery: "at least once" };
const orders = [1, 2, 3].map((id) => ({ id, step: id, placedMs: id * 100, acknowledgedMs: id * 100 }));

const verdict = (guarantee: Guarantee, output: number[], more: Partial<Evidence> = {}) =>
  judge(guarantee, { orders, output, outputBefore: [1, 2], step: 3, nowMs: 300, absenceMs: 0, ...more });

test("accepts each order once, in any sequence and between other records", () => {
  expect(verdict(once, [3, noOrder, 1, noOrder, 2])).toBeNull();
});

test("waits for a missing order, but not after a repeated or an invented one", () => {
  expect(verdict(once, [1, 3])).toEqual({ text: "1 of 3 orders are missing, first 2", isFinal: false });
  expect(verdict(once, [1, 2, 3, 3])).toEqual({ text: "1 of 3 orders are repeated, first 3", isFinal: true });
  expect(verdict(atLeastOnce, [1, 2, 3, -1])).toEqual({ text: "1 of 3 orders are invented, first -1", isFinal: true });
});

test("lets at-least-once work repeat recent orders, but not its history", () => {
  expect(verdict(atLeastOnce, [1, 2, 3, 2, 3])).toBeNull();
  expect(verdict(atLeastOnce, [1, 2, 3, 1])?.text).toContain("repeated, first 1");
  expect(verdict(atLeastOnce, [1, 1, 2, 3], { outputBefore: [1, 1, 2] })).toBeNull();
});

test("lets a consumer group begin again only after its offsets have expired", () => {
  const group = { ...atLeastOnce, absenceMsMax: 50 };
  expect(verdict(group, [1, 2, 3, 1], { absenceMs: 50 })).not.toBeNull();
  expect(verdict(group, [1, 2, 3, 1], { absenceMs: 51 })).toBeNull();
  expect(verdict(atLeastOnce, [1, 2, 3, 1], { absenceMs: 51 })).not.toBeNull();
});

test("misses only the orders that are within the retention", () => {
  expect(verdict({ ...once, retentionMs: 200 }, [3])?.text).toBe("1 of 3 orders are missing, first 2");
});

test("excuses only the orders that were destroyed", () => {
  expect(verdict(once, [3], { excused: new Set([1]) })?.text).toBe("1 of 3 orders are missing, first 2");
});

function claimFault(claim: Partial<Claim>, heldMs = 0, excused = new Set<number>()): string | null {
  const evidence = { orders, output: [1], outputBefore: [], step: 3, nowMs: 300, absenceMs: 0, excused };
  return judgeClaim({ completeUpToMs: 200, isCurrent: true, ...claim }, evidence, heldMs);
}

test("believes a time only if all earlier orders are in the output", () => {
  expect(claimFault({})).toBeNull();
  expect(claimFault({ completeUpToMs: 201 })).toContain("lacks order 2");
  expect(claimFault({ completeUpToMs: 201 }, 0, new Set([2]))).toBeNull();
  expect(claimFault({ completeUpToMs: 301 })).toContain("1 ms from now");
});

test("wants evidence for green, and a cause for anything else", () => {
  expect(claimFault({ completeUpToMs: null })).toContain("without a time");
  expect(claimFault({}, 120_000)).toBeNull();
  expect(claimFault({}, 120_001)).toContain("standing still");
  expect(claimFault({ isCurrent: false })).toContain("nothing is named");
  expect(claimFault({ isCurrent: false, completeUpToMs: null, heldBackBy: {} }, 120_001)).toBeNull();
});
