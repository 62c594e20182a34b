import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { affectedTests } from "../../commands/ci/affected.ts";
import { allChecks } from "../../commands/ci/checks.ts";
import { importersByFile } from "../../commands/ci/import-graph.ts";
import { allLongRuns, longRuns } from "../../commands/ci/long-runs.ts";
import { outcomeOf } from "../../commands/ci/outcome.ts";
import { furtherSlices, slices } from "../../commands/ci/slices.ts";
import { stageNames } from "../../commands/ci/steps.ts";
import { foldersBySuite } from "../../commands/ci/system-suites.ts";
import { consoleParts } from "../../commands/compat/console/run.ts";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { reportText } from "../../commands/compat/runner/report.ts";
import { defaultNames, namesOnlyByName, sets } from "../../commands/compat/runs.ts";
import { filesBelow } from "../../support/project-files.ts";
import { recordedTimes } from "../../support/recorded-times.ts";
import { unlistedSkips } from "../../support/test-reporter.ts";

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
  expect(outcome.reasons).toContainEqual(expect.stringMatching(/^REPEAT .*npx vitest run some.test.mjs$/));
});

test("a listed suite allows its own tests only", () => {
  const skipped = ["a.ts > suite > one", "a.ts > suite two > one", "b.ts > suite > one"];
  expect(unlistedSkips(skipped, "# b.ts\n\na.ts > suite\n")).toEqual(skipped.slice(1));
});

test("a skip that is listed for one system is not allowed on another", () => {
  const skipped = ["a.ts > one", "b.ts > one", "c.ts > one"];
  expect(unlistedSkips(skipped, "a.ts\nwin32: b.ts\nwine: c.ts\n", ["win32"])).toEqual(["c.ts > one"]);
});

test("the table of compat is counted, and a step without totals is one case", () => {
  const outcomes = [true, true, false].map((ok) => ({ name: "check", ok, known: false, why: "planted" }));
  const table = reportText([{ client: "kcat", outcomes, seconds: 1 }], "title");
  expect(outcomeOf(table, 1)).toEqual({ passed: 2, failed: 1, reasons: ["FAIL  kcat: check: planted"] });
  expect(outcomeOf("fine", 0)).toEqual({ passed: 1, failed: 0, reasons: [] });
  expect(outcomeOf("broken", 3)).toEqual({ passed: 0, failed: 1, reasons: ["broken"] });
});

test("the long runs and the suites name folders that exist", () => {
  const folders = [
    ...[...allLongRuns, ...allChecks([], true)].flatMap(({ folders = [], sources = [] }) => [...folders, ...sources]),
    ...Object.values(foldersBySuite).flat(),
  ];
  expect(folders.filter((folder) => !existsSync(join(projectDir, folder)))).toEqual([]);
});

test("the recorded times are those of checks that exist", () => {
  const names = ["installation", ...allChecks(filesBelow("."), true).map(({ name }) => name)];
  expect([...recordedTimes().keys()].filter((name) => !names.includes(name))).toEqual([]);
});

test("every run of compat belongs to a long run", () => {
  const words = [...longRuns.map(({ full }) => full), ...slices.map(({ command }) => command)].flatMap((command) =>
    command.includes(" compat ") ? command.split(" ") : [],
  );
  const reached = new Set([...defaultNames, ...words.flatMap((word) => sets[word] ?? [word])]);
  const systemTests = ["connect-jdbc", "connect-lake", "console-pages"];
  const needAdapter = ["kafka-tests", "kafka-requests"];
  const known = [...systemTests, ...needAdapter];
  expect(namesOnlyByName.filter((name) => !reached.has(name) && !known.includes(name))).toEqual([]);
});

test("nothing that a long run starts is left to the nightly run", () => {
  const runsOf = (command: string): string[] => {
    const words = / compat (?:(--\S+ \S+) ?)?(.*)/.exec(command);
    const names = words === null ? [] : (words[2] || "default").split(" ").flatMap((word) => sets[word] ?? [word]);
    return names.map((name) => `${words![1] ?? ""} ${name}`.trim());
  };
  const inSlices = new Set(slices.flatMap(({ command }) => runsOf(command)));
  const wanted = [...longRuns.flatMap(({ full }) => runsOf(full)), ...consoleParts];
  // The first two do not depend on the number of nodes, the third is a system test, and the last is its parts.
  const elsewhere = ["--nodes 3 versions", "--nodes 3 deploy-files", "lake-tables", "console"];
  expect(wanted.filter((name) => !inSlices.has(name))).toEqual(elsewhere);
  expect([...inSlices].filter((name) => !wanted.includes(name))).toEqual([]);
  expect(longRuns.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(furtherSlices)));
});

test("the workflow has every stage", () => {
  const workflow = readFileSync(join(projectDir, ".github/workflows/ci.yml"), "utf8");
  expect(workflow).toContain(`stage: [${stageNames.join(", ")}]`);
});

test("every suite of system tests says which folders it covers", () => {
  const suites = readdirSync(join(projectDir, "testing/suites")).filter((name) => name !== "whole");
  expect(Object.keys(foldersBySuite).sort()).toEqual(suites.sort());
});

test("a change selects the tests that load it, lie beside it or cover its folder, and no others", () => {
  const files = filesBelow(".");
  const importers = importersByFile(projectDir, files);
  const affectedBy = (file: string) => affectedTests([file], files, importers, () => false);
  const { quick, system } = affectedBy("platform/mqtt/index.ts");
  expect(quick).toContain("apps/cli/main.test.ts");
  expect(system).toContain("platform/mqtt/mqtt.system.test.ts");
  expect(quick).not.toContain("core/base/bytes.test.ts");
  expect(system[0]).toMatch(/^platform\/mqtt\//);
  expect(system).toContain("testing/suites/rights/matrix.system.test.ts");
  expect(affectedBy("core/base/backoff.ts").quick).toContain("client/consumer/consumer.test.ts");
  expect(affectedBy("core/base/bytes.test.ts")).toMatchObject({ quick: ["core/base/bytes.test.ts"], system: [] });
});

test("a bundled quick test gives the same results as with Vite's loader", () => {
  const resultsOf = (unbundled: string) => {
    const vitest = [
      "node_modules/vitest/vitest.mjs",
      "run",
      "core/java/linear-regex.test.ts",
      "core/protocol/vectors.golden.ts",
    ];
    const env = { ...process.env, BLUMFELD_UNBUNDLED: unbundled };
    const { status, stdout } = spawnSync(process.execPath, vitest, { cwd: projectDir, env, encoding: "utf8" });
    return outcomeOf(stdout, status ?? 1);
  };
  const plain = resultsOf("1");
  expect(plain.passed).toBeGreaterThan(20);
  expect(resultsOf("0")).toEqual({ ...plain, failed: 0 });
});
