import { expect, test } from "vitest";
import { seededChecks } from "../seeded/checks.ts";
import { killTests } from "../seeded/kill-tests.ts";
import { Change } from "./change.ts";
import type { Pass } from "./check-history.ts";
import { allChecks } from "./checks.ts";
import { changedPlan, completePlan, passesWithFailedSeeds, plainPlan } from "./plans.ts";
import { type Check, judges } from "./steps.ts";

const near = "near.system.test.ts";
const middle = "middle.system.test.ts";
const far = "far.system.test.ts";
const checks = allChecks([near, middle, far, "quick.test.ts"], true);
const helper = "testing/support/helper.ts";
const importers = new Map([[helper, [far, "testing/commands/compat/mqtt/run.ts"]]]);

function changeOf(files: readonly string[], distances: Record<string, number> = {}): Change {
  return new Change(files, { quick: [], system: [], distances: new Map(Object.entries(distances)) }, importers);
}
const namesOf = (some: readonly Check[]): string[] => some.map(({ name }) => name);
const optionalOf = (change: Change, seed = 1, plan = plainPlan): string[] =>
  namesOf(plan(checks, change, seed).checks.filter(({ isInEveryRun }) => isInEveryRun !== true));

test("a plain run has each check of behaviour once, and the commit decides the order", () => {
  const change = changeOf(["client/index.ts"]);
  const plan = plainPlan(checks, change, 1);
  const behaviour = new Set(namesOf(checks.filter(({ isForRelease }) => isForRelease !== true)));
  expect(namesOf(plan.checks).sort()).toEqual([...behaviour].sort());
  expect(behaviour).not.toContain("quick.test.ts");
  expect(plan.limitSeconds).toBeLessThan(30 * 60);
  expect(optionalOf(change, 1)).toEqual(optionalOf(change, 1));
  expect(optionalOf(change, 2)).not.toEqual(optionalOf(change, 1));
});

test("a change selects the slices of its folder, but a test or a README does not", () => {
  const longNames = namesOf(checks.filter(({ stage }) => stage === "long"));
  const slicesOf = (...files: string[]) =>
    optionalOf(changeOf(files), 1, changedPlan).filter((name) => longNames.includes(name));
  expect(
    slicesOf("platform/mqtt/index.ts", "docs/apps/mqtt.md", "core/log/segment.test.ts", "client/README.md"),
  ).toEqual(["mqtt"]);
  expect(slicesOf("platform/connectors/index.ts")).not.toContain("connect");
  expect(slicesOf("docs/apps/languages/go.md")).toEqual(["languages"]);
  expect(slicesOf("apps/cli/image/image.ts")).toContain("deploy-compose");
  expect(slicesOf("host/index.ts")).not.toContain("wine");
  expect(slicesOf("platform/standby/index.ts").sort()).toEqual(["standby", "standby-backup", "standby-source"]);
});

test.each([1, 2, 3])("the checks that are closest to a change come first, with seed %i", (seed) => {
  const change = changeOf(["platform/connectors/mirror/task.ts"], { [middle]: 4, [near]: 0, [far]: 5 });
  const affected = optionalOf(change, seed, changedPlan);
  expect([affected[0], affected.at(-1)]).toEqual([near, middle]);
  expect(affected).toContain("connect-mirror");
  expect(affected).not.toContain(far);
  expect(optionalOf(change, seed).slice(0, affected.length)).toEqual(affected);
});

test("a changed helper affects the checks that load it, and a changed dependency all", () => {
  expect(optionalOf(changeOf([helper], { [far]: 9 }), 1, changedPlan).sort()).toEqual([far, "mqtt"]);
  expect(checks.filter((check) => !changeOf(["package-lock.json"]).affects(check))).toEqual([]);
  expect(checks.filter((check) => changeOf([]).affects(check))).toEqual([]);
});

test("a changed test of a suite affects the check that runs the suite", () => {
  const change = changeOf(["testing/suites/client/consumer-broker.system.test.ts"]);
  expect(checks.filter((check) => change.affects(check)).map(({ name }) => name)).toContain("client");
});

test("every run has every seeded check on the commit's seeds, and a kill test keeps its seed", () => {
  const always = checks.filter(({ isInEveryRun }) => isInEveryRun).map(({ command }) => command);
  for (const { ciSeeds, words } of seededChecks)
    expect(always).toContainEqual(expect.stringContaining(` ${words} --seed $BLUMFELD_SEED --seeds ${ciSeeds} `));
  expect(always).toContainEqual(expect.stringContaining("found-seeds"));
  for (const { ciSeed, name, short } of killTests)
    expect(checks.find((check) => check.name === name)!.command).toContain(`${short} --seed ${ciSeed}`);
});

test("a changed rule for Flink's faults is tested with a fixed seed, and a release with the commit's seed too", () => {
  const change = changeOf(["testing/commands/compat/sql/random/flinks-faults.ts"]);
  for (const plan of [plainPlan, changedPlan])
    expect(optionalOf(change, 1, plan).filter((name) => name.startsWith("sql-queries"))).toEqual(["sql-queries-known"]);
  const search = checks.find(({ name }) => name === "sql-queries")!;
  expect(search.isForRelease).toBe(true);
  expect(search.command).not.toContain("BLUMFELD_SEED=");
});

test("the reference cases are listed where they exist", () => {
  expect(checks.map(({ command }) => command)).toContain(judges);
  expect(allChecks([], false).map(({ command }) => command)).not.toContain(judges);
});

test("a whole list repeats a check that has passed only with another seed than that of its failure", async () => {
  const rest = checks.find(({ name }) => name === "rest")!;
  const pass = { commit: "parent", command: rest.command, caseCount: 9 };
  const lastRunOf = () => ({ endedMs: 1, pass, failedSeeds: [7], time: { seconds: 5, cpuSeconds: 3 } });
  const plan = await completePlan([rest], { lastRunOf, timesOf: () => new Map() }, async () => changeOf([]));
  expect(plan.checks).toEqual([rest]);
});

test("a whole list repeats a check that a commit affects, that has changed, or whose pass is unknown", async () => {
  const some = checks.filter(({ name }) => ["mqtt", "rest", "tier", "sql", "ksql"].includes(name));
  const passes: Record<string, Partial<Pass>> = {
    mqtt: {},
    rest: {},
    tier: { command: "shorter" },
    sql: { commit: "foreign" },
  };
  const lastRunOf = (name: string) => {
    const { command } = some.find((check) => check.name === name)!;
    const pass = passes[name] && { commit: "parent", command, caseCount: 9, ...passes[name] };
    return { endedMs: 1, pass, time: { seconds: 5, cpuSeconds: 3 } };
  };
  const changeSince = async (commit: string) => (commit === "parent" ? changeOf(["platform/mqtt/index.ts"]) : null);
  const plan = await completePlan(some, { lastRunOf, timesOf: () => new Map() }, changeSince);
  expect(namesOf(plan.checks).sort()).toEqual(["ksql", "mqtt", "sql", "tier"]);
  expect(plan.earlier).toMatchObject([{ check: { name: "rest" }, commit: "parent", passed: 9, cpuSeconds: 3 }]);
  expect(plan.limitSeconds).toBeUndefined();
});

test("a pass does not count while its check has another failed seed", () => {
  const rowOf = (name: string, failed: number) => {
    const check = checks.find((each) => each.name === name)!;
    return { check, commit: "head", passed: 1, failed, seconds: 5, cpuSeconds: 3 };
  };
  const rows = [rowOf("rest", 0), rowOf("mqtt", 0), rowOf("tier", 1)];
  const lastRunOf = (name: string) => (name === "mqtt" ? { endedMs: 1 } : { endedMs: 1, failedSeeds: [7] });
  expect(passesWithFailedSeeds(rows, { lastRunOf })).toEqual([rows[0]]);
});
