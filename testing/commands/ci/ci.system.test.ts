import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { longestFiles } from "../../support/test-order.ts";
import { unlistedSkips } from "../../support/test-reporter.ts";
import { projectDir } from "../compat/runner/cache.ts";
import { reportText } from "../compat/runner/report.ts";
import { defaultNames, namesOnlyByName, sets } from "../compat/runs.ts";
import { chooseLongRuns, hasTimeFor } from "./choice.ts";
import { longRuns } from "./long-runs.ts";
import { outcomeOf } from "./outcome.ts";
import { stages } from "./steps.ts";

/** Runs the real Vitest with our reporter on one test file, as CI does. */
function outcomeOfTests(source: string) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-ci-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const reporter = JSON.stringify(join(projectDir, "testing/support/test-reporter.ts"));
  const config = `import { TestReporter } from ${reporter};
export default { test: { globals: true, reporters: [new TestReporter()] } };`;
  writeFileSync(join(folder, "vitest.config.mjs"), config);
  writeFileSync(join(folder, "some.test.mjs"), source);
  const vitest = [join(projectDir, "node_modules/vitest/vitest.mjs"), "run", "--root", folder];
  const env = { ...process.env, BLUMFELD_CHECK_SKIPS: "1" };
  const { status, stderr, stdout } = spawnSync(process.execPath, vitest, { env, encoding: "utf8" });
  return outcomeOf(stdout + stderr, status ?? 1);
}

test("a skip that is not listed fails a run whose tests all pass", () => {
  const outcome = outcomeOfTests(`test("runs", () => {}); describe.skip("away", () => test("hides", () => {}));`);
  expect(outcome).toMatchObject({ passed: 1, failed: 1 });
  expect(outcome.reasons[0]).toContain("some.test.mjs > away > hides");
});

test("a failed test is counted, with its reason", () => {
  const outcome = outcomeOfTests(`test("good", () => {}); test("bad", () => { throw new Error("planted"); });`);
  expect(outcome).toMatchObject({ passed: 1, failed: 1 });
  expect(outcome.reasons.join("\n")).toMatch(/some.test.mjs > bad\nError: planted/);
});

test("a listed suite allows its own tests only", () => {
  const skipped = ["a.ts > suite > one", "a.ts > suite two > one", "b.ts > suite > one"];
  expect(unlistedSkips(skipped, "# b.ts\n\na.ts > suite\n")).toEqual(skipped.slice(1));
});

test("the table of compat is counted, and a step without totals is one case", () => {
  const outcomes = [true, true, false].map((ok) => ({ name: "check", ok, known: false, why: "planted" }));
  const table = reportText([{ client: "kcat", outcomes, seconds: 1 }], "title");
  expect(outcomeOf(table, 1)).toEqual({ passed: 2, failed: 1, reasons: ["FAIL  kcat: check: planted"] });
  expect(outcomeOf("fine", 0)).toEqual({ passed: 1, failed: 0, reasons: [] });
  expect(outcomeOf("broken", 3)).toEqual({ passed: 0, failed: 1, reasons: ["broken"] });
});

test("hashes reach every long run, and a change selects the runs of its folder", () => {
  const hashes = longRuns.map((_, at) => at.toString(16).padStart(8, "0"));
  expect(hashes.map((hash) => chooseLongRuns(longRuns, hash, []).byHash)).toEqual(longRuns);
  const chosen = (...files: string[]) => chooseLongRuns(longRuns, "0", files).byChange.map(({ name }) => name);
  expect(chosen("platform/mqtt/index.ts", "docs/mqtt.md", "core/log/segment.test.ts")).toEqual(["mqtt"]);
  expect(chosen("platform/connectors/index.ts")).not.toContain("sim-connect");
});

test.each(["byHash", "byChange"] as const)("a slice %s ends within 30 minutes even if it is slow", (reason) => {
  for (const run of longRuns) {
    expect(hasTimeFor(run, reason, 15 * 60), run.name).toBe(true);
    expect(hasTimeFor(run, reason, 30 * 60 - 1.5 * run.seconds), run.name).toBe(false);
  }
});

test("the long runs name folders that exist", () => {
  const folders = longRuns.flatMap((run) => run.folders);
  expect(folders.filter((folder) => !existsSync(join(projectDir, folder)))).toEqual([]);
});

test("the files that start first exist", () => {
  expect(Object.keys(longestFiles).filter((file) => !existsSync(join(projectDir, file)))).toEqual([]);
});

test("every run of compat belongs to a long run", () => {
  const words = longRuns
    .flatMap(({ full, slice = "" }) => [full, slice])
    .flatMap((command) => (command.includes(" compat ") ? command.split(" ") : []));
  const reached = new Set([...defaultNames, ...words.flatMap((word) => sets[word] ?? [word])]);
  const systemTests = ["connect-jdbc", "connect-lake", "console-pages"];
  const needAdapter = ["kafka-tests", "kafka-requests"];
  const known = [...systemTests, ...needAdapter];
  expect(namesOnlyByName.filter((name) => !reached.has(name) && !known.includes(name))).toEqual([]);
});

test("the workflow has every stage", () => {
  const workflow = readFileSync(join(projectDir, ".github/workflows/ci.yml"), "utf8");
  expect(workflow).toContain(`stage: [${[...Object.keys(stages), "long"].join(", ")}]`);
});
