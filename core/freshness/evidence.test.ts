// What a task's evidence keeps of its marks and of its counts of records.
import { expect, test } from "vitest";
import { Evidence } from "./evidence.ts";

function setUp() {
  const clock = { nowMs: 100, wallMs: () => clock.nowMs };
  const evidence = new Evidence(clock);
  const prove = (timeMs: number, nowMs: number): void => {
    clock.nowMs = nowMs;
    evidence.prove({ timeMs });
  };
  return { evidence, prove };
}

test("a mark that is repeated or from the future is neither a proof nor progress", () => {
  const { evidence, prove } = setUp();
  prove(150, 200);
  prove(150, 200);
  prove(150, 300);
  prove(301, 300);
  const proofs = [{ timeMs: 150, provenMs: 200 }];
  const rest = { intervalMs: 0, waitReason: null, droppedInRow: 0, droppedInBulk: 0 };
  expect(evidence.report()).toEqual({ proofs, startedMs: 100, movedMs: 200, ...rest });
});

test("the first mark after the clock has stepped back counts", () => {
  const { evidence, prove } = setUp();
  prove(150, 200);
  prove(40, 50);
  expect(evidence.report()).toMatchObject({ proofs: [{ timeMs: 40 }], startedMs: 50, movedMs: 50 });
});

test.each([
  [16_000, 7],
  [16_001, 9],
])("with commits each second, nine proofs that are %i ms apart take %i entries", (spaceMs, count) => {
  const { evidence, prove } = setUp();
  evidence.intervalMs = 1000;
  for (let at = 1; at <= 9; at++) prove(at * spaceMs, at * spaceMs);
  expect(evidence.report().proofs).toHaveLength(count);
});

test("drops are counted from the growth of the totals, of which either may begin anew", () => {
  const { evidence } = setUp();
  const after = (read: number, dropped: number): number => {
    evidence.onTotals(read, dropped);
    return evidence.report().droppedInRow;
  };
  expect([after(5, 5), after(5, 5), after(6, 5), after(9, 8), after(11, 2)]).toEqual([5, 5, 0, 3, 5]);
  expect([after(3, 5), after(5, 1), after(6, 4), after(8, 5)]).toEqual([8, 0, 1, 0]);
});

test("a task with a backlog proves times from before its last proof was made", () => {
  const { evidence, prove } = setUp();
  prove(10, 200);
  prove(20, 300);
  expect(evidence.report().proofs).toHaveLength(2);
  prove(15, 250);
  expect(evidence.report().proofs).toMatchObject([{ timeMs: 10 }, { timeMs: 15 }]);
  prove(900, 199);
  expect(evidence.report().proofs).toEqual([]);
});
