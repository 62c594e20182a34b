import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { CheckHistory } from "./check-history.ts";

const check = { name: "a/b.ts", stage: "system", command: "run b" } as const;
const time = { seconds: 5, cpuSeconds: 3 };
const good = { ...time, passed: 4, failed: 0 };
const bad = { seconds: 1, cpuSeconds: 1, passed: 3, failed: 1 };
const pass = { commit: "first", command: "run b", caseCount: 4 };
let folder: string;
let history: CheckHistory;

beforeEach(() => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-history-"));
  folder = join(root, "cache", "checks");
  new CheckHistory(folder, () => 10).record(check, good, "first");
  history = new CheckHistory(folder, () => 20);
  return () => rmSync(root, { recursive: true });
});

test("another clone sees when a check last ran and where it passed, and an empty file counts as no run", () => {
  expect(history.lastRunOf(check.name)).toEqual({ endedMs: 10, pass, time });
  expect([...history.timesOf([check, { ...check, name: "other" }])]).toEqual([[check.name, time]]);
  writeFileSync(join(folder, readdirSync(folder)[0]!), "");
  expect(history.lastRunOf(check.name)).toEqual({ endedMs: 0 });
});

test("a failure voids the earlier pass, and keeps its seed", () => {
  history.record(check, bad, "second", 7);
  expect(history.lastRunOf(check.name)).toEqual({ endedMs: 20, failedSeeds: [7], time });
});

test("only a pass with the seed of a failure clears that seed", () => {
  history.record(check, bad, "second", 7);
  history.record(check, bad, "third");
  history.record(check, bad, "third", 8);
  history.record(check, good, "third", 9);
  expect(history.lastRunOf(check.name).failedSeeds).toEqual([8, 7]);
  history.record(check, good, "third", 7);
  expect(history.lastRunOf(check.name).failedSeeds).toEqual([8]);
  history.record(check, good, "third", 8);
  expect(history.lastRunOf(check.name).failedSeeds).toBeUndefined();
});

test.each([good, bad])("a run on uncommitted changes leaves the pass as it is", (result) => {
  history.record(check, result, null);
  expect(history.lastRunOf(check.name).pass).toEqual(pass);
});
