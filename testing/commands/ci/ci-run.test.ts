import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { CiRun, type RunHost } from "./ci-run.ts";
import { reportOf } from "./report.ts";
import { resultOf } from "./run-job.ts";
import { longestFirst } from "./schedule.ts";
import type { Check } from "./steps.ts";

/** A check with its recorded times, and with the seconds that it `takes` in this run. */
type Timed = Check & { readonly seconds: number; readonly cpuSeconds: number; readonly takes?: number };

function check(name: string, seconds: number, more: Partial<Timed> = {}): Timed {
  return { name, stage: "seeded", command: name, seconds, cpuSeconds: seconds, ...more };
}
const timesOf = (checks: readonly Timed[]) => new Map(checks.map((each) => [each.name, each]));
const fileLine = (name: string, failed = 0): string =>
  `FILE  ${name} ${JSON.stringify({ passed: 2, failed, seconds: 1, cpuSeconds: 1 })}\n`;

/** Runs the checks on two cores and a simulated clock. The installation takes 50 seconds. */
async function simulate(checks: readonly Timed[], limitSeconds?: number) {
  let now = 0;
  const starts: string[] = [];
  const recorded: string[] = [];
  const ends: { readonly at: number; readonly end: () => void }[] = [];
  const host: RunHost = {
    coreCount: 2,
    history: {
      timesOf: () => timesOf(checks),
      record: ({ name }, { failed }, commit) => void recorded.push(`${name} ${failed} ${commit}`),
    },
    elapsedSeconds: () => now,
    testedCommit: async () => "abc",
    say() {},
    async runJob(job, deadlineSeconds) {
      starts.push(`${job.map(({ name }) => name).join("+")}@${now}`);
      const needed = (job as Partial<Timed>[]).reduce((sum, each) => sum + (each.takes ?? each.seconds ?? 50), 0);
      const seconds = Math.min(needed, deadlineSeconds);
      await new Promise<void>((end) => ends.push({ at: now + seconds, end }));
      const timedOut = needed > seconds;
      const output = job.map(({ name }) => fileLine(name)).join("");
      return { ...resultOf(job, { code: Number(timedOut), output, seconds, timedOut }), seed: 7 };
    },
  };
  const run = new CiRun(host, checks, limitSeconds);
  const ended = run.run();
  while (ends.length > 0) {
    const next = ends.sort((one, other) => one.at - other.at).shift()!;
    now = next.at;
    next.end();
    await nextTurn();
  }
  await ended;
  const { failures, open: omitted, rows } = run;
  const report = (mayOmit: boolean) => reportOf({ rows, failures, omitted, mayOmit, notes: [] });
  return { starts: starts.join(" "), recorded, now, report };
}

test.each([
  [20, "a@0 b@0 c@10 d@10 e@20"],
  [10, "a@0 b@0 c@0 d@10 e@10"],
  [0, "a@0 b@0 c@0 d@10 e@10"],
])("checks that take %i CPU seconds in 10 seconds start as %s", async (cpuSeconds, starts) => {
  expect(await simulate([..."abcde"].map((name) => check(name, 10, { cpuSeconds })))).toMatchObject({ starts });
});

test("nothing runs beside a check that must be alone", async () => {
  const { starts } = await simulate([check("a", 10), check("b", 10, { isAlone: true }), check("c", 10)]);
  expect(starts).toBe("a@0 b@10 c@20");
});

test("a check that waits for the machine with Docker leaves the cores to others, and begins a whole list", async () => {
  const onMachine = { needsDockerMachine: true };
  const checks = [check("c", 30), check("a", 10, onMachine), check("b", 10, onMachine)];
  const { starts } = await simulate(longestFirst(checks, timesOf(checks)) as Timed[]);
  expect(starts).toBe("a@0 c@0 b@10");
});

test("files of system tests wait for the installation, share processes, and are remembered one by one", async () => {
  const files = [..."abc"].map((name) => check(name, 80, { stage: "system" }));
  const { recorded, report, starts } = await simulate([...files, check("d", 10)]);
  expect(starts).toBe("installation@0 d@0 a+b@50 c@50");
  expect(recorded.slice(2)).toEqual(["c 0 abc", "a 0 abc", "b 0 abc"]);
  expect(report(false)).toEqual({ hasPassed: true, text: expect.stringMatching(/ abc +b\n.*\n8 passed, 0 failed$/s) });
});

test.each([
  [undefined, 630],
  [200, 200],
])("a check that hangs fails a run with the limit %s, after %i seconds", async (limitSeconds, endSeconds) => {
  const { now, recorded, report } = await simulate([check("a", 10, { takes: 1e9 })], limitSeconds);
  expect({ now, recorded }).toEqual({ now: endSeconds, recorded: ["a 1 abc"] });
  const text = expect.stringMatching(/Failed: a\nFAIL {2}no end after.*BLUMFELD_SEED=7; a\n.*0 passed, 1 failed$/s);
  expect(report(true)).toEqual({ hasPassed: false, text });
});

test("a check that may not end in time is named, keeps no shorter one waiting, and fails a whole list", async () => {
  const { report, starts } = await simulate(
    [check("a", 150), check("b", 10), check("c", 150, { isInEveryRun: true })],
    300,
  );
  expect(starts).toBe("b@0 c@0");
  expect(report(true)).toEqual({ hasPassed: true, text: expect.stringContaining(".ci/run slice a\n") });
  expect(report(false)).toEqual({ hasPassed: false, text: expect.stringMatching(/\n2 passed, 1 failed$/) });
});

test("a slower machine keeps a larger reserve", async () => {
  const startsAfter = async (takes: number) =>
    (await simulate([check("a", 10, { takes, isAlone: true }), check("b", 100)], 600)).starts;
  expect([await startsAfter(10), await startsAfter(30)]).toEqual(["a@0 b@10", "a@0"]);
});

test("a whole list begins with the checks of every run, and ends with the short ones", () => {
  const checks = [
    check("d", 5),
    check("c", 500),
    check("b", 1, { isAlone: true }),
    check("a", 1, { isInEveryRun: true }),
  ];
  expect(longestFirst(checks, timesOf(checks)).map(({ name }) => name)).toEqual([..."abcd"]);
});

test.each([
  ["one file fails", 1, fileLine("a") + fileLine("b", 3), [0, 3]],
  ["a file is not reported", 0, fileLine("a"), [0, 1]],
  ["only the process fails", 1, fileLine("a") + fileLine("b"), [1, 1]],
])("the files of a job get their own verdicts if %s", (_, code, lines, failures) => {
  const job = [..."ab"].map((name) => check(name, 1, { stage: "system" }));
  const output = `${lines}\nCPU 0m0.001s 0m0.001s\n1m2.500s 0m1.500s\n`;
  const { results } = resultOf(job, { code, output, seconds: 10, timedOut: false });
  expect(results.map(({ failed }) => failed)).toEqual(failures);
  expect(results[0]!.cpuSeconds + results[1]!.cpuSeconds).toBe(64);
});
