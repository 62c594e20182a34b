import { expect, test } from "vitest";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { run } from "../../commands/compat/runner/process.ts";

test("mutation testing lists what tests miss, and counts wrong results, endless loops and hangs as noticed", async () => {
  const args = ["--import", "tsx", "testing/commands/main.ts", "mutants", "testing/commands/mutants/sample"];
  const { code, output } = await run(process.execPath, args, { cwd: projectDir });
  expect(output.trim().split("\n")).toEqual([
    "testing/commands/mutants/sample/sample.ts:14  `count >= 10` with >",
    "testing/commands/mutants/sample/sample.ts:18  `count + 1` with -  (not reached)",
    expect.stringMatching(/^10 mutants, 4 tests, \d+ s: 8 noticed, 2 not noticed, 0 equivalent. Score: 80.0 %$/),
  ]);
  expect(code).toBe(1);
});
