import { expect, test } from "vitest";
import type { Check } from "../ci/steps.ts";
import { nextTurn, type Share } from "./turns.ts";

const times = new Map<string, { seconds: number; cpuSeconds: number }>();

/** A check's name ends with the time of its last run. */
function check(name: string, seconds: number, stage: Check["stage"] = "long"): Check {
  times.set(name, { seconds, cpuSeconds: seconds });
  return { name, stage, command: "" };
}

const next = (shares: readonly Share[], leftSeconds = 900): string[] =>
  nextTurn(shares, (name) => Number(name.at(-1)), times, leftSeconds).map(({ name }) => name);

const fresh = { checks: [check("sim-2", 30), check("sim-1", 30)], usedSeconds: 100 };
const slices = [check("slice-5", 60), check("slice-3", 300)];

test("the share that has had less time takes its check that has waited longest", () => {
  expect(next([fresh, { checks: slices, usedSeconds: 99 }])).toEqual(["slice-3"]);
  expect(next([{ checks: slices, usedSeconds: 101 }, fresh])).toEqual(["sim-1"]);
});

test("only a check that fits into the rest of the time starts", () => {
  const shares = [fresh, { checks: slices, usedSeconds: 0 }];
  expect([60, 59, 29].map((seconds) => next(shares, seconds))).toEqual([["slice-5"], ["sim-1"], []]);
});

test("files of system tests run together, and the most overdue one runs however long it takes", () => {
  const checks = [
    ...slices,
    check("file-9", 8, "system"),
    check("file-1", 100, "system"),
    check("file-2", 1000, "system"),
  ];
  expect(next([{ checks, usedSeconds: 0 }])).toEqual(["file-1", "file-9"]);
  expect(next([{ checks: [...checks, check("file-0", 800, "system")], usedSeconds: 0 }])).toEqual(["file-0"]);
});
