import { expect, test } from "vitest";
import type { Check } from "../ci/checks.ts";
import { nextTurn, type Share } from "./turns.ts";

/** A check's name ends with the time of its last run. */
const check = (name: string, seconds: number, stage: Check["stage"] = "long"): Check => ({
  name,
  seconds,
  stage,
  command: "",
  folders: [],
});
const next = (shares: readonly Share[], leftSeconds = 900): string[] =>
  nextTurn(shares, (name) => Number(name.at(-1)), leftSeconds).map(({ name }) => name);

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

test("files of system tests run together, however long the most overdue one takes", () => {
  const checks = [
    ...slices,
    check("file-9", 8, "system"),
    check("file-1", 200, "system"),
    check("file-2", 300, "system"),
  ];
  expect(next([{ checks, usedSeconds: 0 }])).toEqual(["file-1", "file-9"]);
});
