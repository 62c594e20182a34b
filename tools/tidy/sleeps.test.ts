import { expect, test } from "vitest";
import { sleepFindings } from "./sleeps.ts";

const findingsIn = (text: string, path = "broker/new.test.ts") => sleepFindings({ path, text });
const sleep = "await new Promise((wake) => setTimeout(wake, 5));";

test.each([
  sleep,
  "const pause = (ms: number) => new Promise((resolve) => void setTimeout(resolve, ms));",
  "setTimeout(stop, 100);",
  'import { setTimeout as delay } from "node:timers/promises"; await delay(20);',
  'import { setTimeout } from "node:timers/promises"; const waiting = setTimeout(20);',
  'import * as timers from "node:timers/promises"; await timers.setTimeout(20);',
  "await scheduler.wait(20);",
  "await page.waitForTimeout(1000);",
  "await sleep(systemTimers, 20);",
  "await new Promise<void>((resolve) => systemTimers.after(20, resolve));",
  `for (let round = 0; round < 5; round++) { ${sleep} }`,
  `for (let round = 0; round < 5; round++) { switch (round) { case 0: break; } ${sleep} }`,
  `for (const topic of topics) { ${sleep} }`,
  `while (isRunning) run(async () => { ${sleep} });`,
])("%s is refused in quick and system tests, but not in long ones or in a comment", (text) => {
  const refusal = [{ line: 2, message: expect.stringContaining("letTimePass") }];
  expect(findingsIn(`// First line.\n${text}`)).toMatchObject(refusal);
  expect(findingsIn(`// First line.\n${text}`, "broker/new.system.test.ts")).toMatchObject(refusal);
  expect(findingsIn(text, "broker/new.long.test.ts")).toEqual([]);
  expect(findingsIn(`// ${text}`)).toEqual([]);
});

test.each([
  'await letTimePass(2_000, "the token expires");',
  `while (!isDone()) ${sleep}`,
  `do ${sleep} while (!isDone());`,
  `for (;;) { if (isDone()) return; ${sleep} }`,
  `for (let attempt = 0; attempt < 50; attempt++) { if (isDone()) break; ${sleep} }`,
  `for (let attempt = 0; attempt < 50 && !isDone(); attempt++) ${sleep}`,
  "const deadline = setTimeout(fail, 5_000);",
  "await sleep(simulatedTime, 60_000); systemTimers.after(5, count);",
  'import { setImmediate as nextTurn } from "node:timers/promises"; await nextTurn(); // setTimeout',
])("%s is accepted", (text) => {
  expect(findingsIn(text)).toEqual([]);
});
