import { expect, test } from "vitest";
import { always, CiRun, type PlannedStep } from "./ci-run.ts";

async function reportOf(...steps: PlannedStep[]) {
  const lines: string[] = [];
  const run = new CiRun(Date.now(), 7, (line) => void lines.push(line));
  await run.runAll(steps);
  return { hasPassed: run.report(), text: lines.join("\n") };
}

const endless = always("long", { name: "endless", command: "trap 'exit 0' TERM; sleep 600 & wait" });

test("a step that is cut off is named, and one that has hung fails the run", async () => {
  expect(await reportOf({ ...endless, cutOffSeconds: 0.2 })).toEqual({
    hasPassed: true,
    text: expect.stringMatching(/the end of endless.*\n0 passed, 0 failed$/s),
  });
  expect(await reportOf({ ...endless, deadlineMs: 200, cutOffSeconds: 600 })).toEqual({
    hasPassed: false,
    text: expect.stringMatching(/FAIL {2}no end after.*\nFailed: endless\n.*\n0 passed, 1 failed$/s),
  });
});

test("two steps run at once with the run's seed, unless one needs to be alone", async () => {
  const step = (name: string, isAlone = false) => always("long", { name, command: "test $BLUMFELD_SEED = 7", isAlone });
  const { text } = await reportOf(step("a"), step("b"), step("c", true), step("d"));
  expect(text.match(/^\w(?= starts)|^=/gm)!.join("")).toBe("ab==c=d=");
  expect(text).toMatch(/\n4 passed, 0 failed$/);
});
