import { runWithinTime } from "@blumfeld/host/process";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { isMetered, spendOnValue, spendSteps } from "../../operators/base/work-meter.ts";
import { UserBudget } from "./user-budget.ts";

function lab(cpuMsMax = 2_000, within = runWithinTime) {
  const machine = { nowMs: 0, cpuMs: 0, heapBytes: 0, garbageBytes: 0 };
  const budget = new UserBudget({
    cpuMsMax,
    valueBytesMax: 10_000,
    clock: { monotonicMs: () => machine.nowMs, wallMs: () => 0 },
    timers: new VirtualTime(),
    heap: {
      bytesMax: 2 ** 28,
      usedBytes: () => machine.heapBytes + machine.garbageBytes,
      oldBytes: () => machine.heapBytes,
      collect() {
        machine.garbageBytes = 0;
      },
    },
    cpuMs: () => machine.cpuMs,
    runWithinTime: within,
  });
  /** Work of which each step takes these times. */
  const steps = (count: number, wallMs: number, cpuMs: number) => () => {
    for (let step = 0; step < count; step++) {
      machine.nowMs += wallMs;
      machine.cpuMs += cpuMs;
      spendSteps(1_000);
    }
  };
  /** Runs a piece that fills the empty heap after its first 1,000 steps, and then does `work`. */
  const runFilling = (heapBytes: number, work: () => void): void =>
    budget.run(() => {
      machine.heapBytes = 0;
      spendSteps(1_000);
      machine.heapBytes = heapBytes;
      work();
    });
  return { budget, machine, runFilling, steps };
}

test("work fails for its CPU time, but not for the time in which the process waits for a core", () => {
  const { budget, steps } = lab();
  budget.run(steps(30, 100, 10));
  expect(() => budget.run(steps(30, 100, 100))).toThrow("more than 2000 ms without a pause");
  expect(isMetered()).toBe(false);
});

test("after a long piece, the user waits for as long again", () => {
  const { budget, machine, steps } = lab();
  budget.run(steps(1, 99, 99));
  expect(budget.ready()).toBeNull();
  budget.run(steps(1, 500, 500));
  machine.nowMs += 499;
  expect(budget.ready()).not.toBeNull();
  machine.nowMs += 1;
  expect(budget.ready()).toBeNull();
});

test("planning has steps in proportion to the statement's length", () => {
  const { budget, steps } = lab();
  expect(() => budget.plan(100, steps(1_500, 0, 0))).toThrow("too complex");
  budget.plan(10_000, steps(1_500, 0, 0));
});

test("planning may use its last step, and five times its CPU time on the clock", () => {
  const limits: number[] = [];
  const { budget } = lab(2_000, (msMax, work) => {
    limits.push(msMax);
    return work();
  });
  // This hands over the steps that earlier work has left unchecked.
  spendSteps(1_000);
  budget.plan(10, () => spendSteps(1_001_000));
  expect(() => budget.plan(10, () => spendSteps(1_001_001))).toThrow("more than 1001000 steps");
  expect(limits).toEqual([10_000, 10_000]);
});

test("planning that counts nothing is ended by the clock", () => {
  expect(() => lab(10).budget.plan(1, () => /^(a+)+$/.test(`${"a".repeat(50)}b`))).toThrow("blumfeld.budget.cpu.ms");
});

test("large values count together, and work cannot ignore the refusal", () => {
  const { budget } = lab();
  const work = (): void => {
    spendOnValue(6_000);
    expect(() => spendOnValue(6_000)).toThrow();
  };
  expect(() => budget.run(work)).toThrow("12000 bytes of large values");
});

test("a full heap fails a large piece, but garbage does not, and a small piece is never blamed", () => {
  const { budget, machine, runFilling, steps } = lab();
  machine.garbageBytes = 2 ** 28;
  budget.run(steps(100, 0, 0));
  runFilling(0.8 * 2 ** 28, steps(10, 0, 0));
  expect(() => runFilling(0.8 * 2 ** 28, steps(100, 0, 0))).toThrow("heap of 256 MB");
});

test("the pauses for pieces of 100 ms or more add up", () => {
  const { budget, machine, steps } = lab();
  budget.run(steps(1, 500, 0));
  budget.run(steps(1, 100, 0));
  machine.nowMs = 1_099;
  expect(budget.ready()).not.toBeNull();
  machine.nowMs = 1_100;
  budget.run(steps(1, 99, 0));
  expect(budget.ready()).toBeNull();
});

test("a piece fails only when both the clock and the CPU time since its beginning exceed the budget", () => {
  const { budget, machine } = lab();
  const taking = (wallMs: number, cpuMs: number) => () =>
    budget.run(() => {
      spendOnValue(2_000);
      machine.nowMs += wallMs;
      machine.cpuMs += cpuMs;
      spendOnValue(2_000);
    });
  expect(taking(2_001, 2_001)).toThrow(
    expect.objectContaining({ stage: "plan", message: expect.stringContaining("(blumfeld.budget.cpu.ms)") }),
  );
  expect(taking(2_000, 9_000)).not.toThrow();
  expect(taking(9_000, 2_000)).not.toThrow();
});

test("a value may be as large as the budget", () => {
  const { budget } = lab();
  budget.run(() => spendOnValue(10_000));
  expect(() => budget.run(() => spendOnValue(10_001))).toThrow("is 10000 (blumfeld.budget.memory.bytes)");
});

test("garbage is collected at 76 % of the heap, and then less than 70 % may remain, the new value included", () => {
  const { machine, runFilling } = lab();
  const valueAt = (share: number, garbageBytes: number, bytes: number) => () => {
    machine.garbageBytes = garbageBytes;
    runFilling(share * 2 ** 28 - 2_000, () => spendOnValue(bytes));
  };
  expect(valueAt(0.76, 0, 1_999)).not.toThrow();
  expect(valueAt(0.76, 0, 2_000)).toThrow("heap of 256 MB");
  expect(valueAt(0.7, 2 ** 28, 1_999)).not.toThrow();
  expect(valueAt(0.7, 2 ** 28, 2_000)).toThrow("heap of 256 MB");
});

test("a piece is blamed for a full heap from its 50,000th step on", () => {
  const { runFilling } = lab();
  spendSteps(1_000);
  runFilling(2 ** 28, () => spendSteps(48_999));
  expect(() => runFilling(2 ** 28, () => spendSteps(49_000))).toThrow("heap of 256 MB");
});

test("in a heap that others have filled, a piece fails only if it adds 2 %", () => {
  const { budget, machine, steps } = lab();
  const adding = (share: number) => () =>
    budget.run(() => {
      machine.heapBytes = 0.8 * 2 ** 28;
      spendOnValue(2_000);
      machine.heapBytes += share * 2 ** 28;
      steps(100, 0, 0)();
    });
  expect(adding(0.019)).not.toThrow();
  expect(adding(0.021)).toThrow("heap of 256 MB");
});
