import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { mustRun, run } from "../../commands/compat/runner/process.ts";
import { changedLines } from "../../commands/mutants/changed-lines.ts";

test("mutation testing lists what tests miss, and counts wrong results, endless loops and hangs as noticed", async () => {
  const args = ["--import", "tsx", "testing/commands/main.ts", "mutants", "testing/commands/mutants/sample"];
  const { code, output } = await run(process.execPath, args, { cwd: projectDir });
  expect(output.trim().split("\n")).toEqual([
    "testing/commands/mutants/sample/sample.ts:14  `count >= 10` with >",
    "testing/commands/mutants/sample/sample.ts:14  `10` as `11` in `count >= 10`",
    "testing/commands/mutants/sample/sample.ts:18  `count + 1` with -  (not reached)",
    "testing/commands/mutants/sample/sample.ts:18  `1` as `2` in `count + 1`  (not reached)",
    expect.stringMatching(/^18 of 18 mutants \(seed 1\), 4 tests, \d+ s: 14 noticed, 4 not noticed, 0 equivalent$/),
  ]);
  expect(code).toBe(0);
});

test("a run finishes its sample whatever --minutes says, and names the option that replaces it", async () => {
  const sample = "testing/commands/mutants/sample/sample.ts";
  const args = ["--import", "tsx", "testing/commands/main.ts", "mutants", sample, "--minutes", "0.001"];
  args.push("--count", "3", "--seed", "2");
  const { code, output } = await run(process.execPath, args, { cwd: projectDir });
  expect(output.trim().split("\n")).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^--minutes has no effect\. --count/),
      expect.stringMatching(/^3 of 18 mutants \(seed 2\), 4 tests/),
    ]),
  );
  expect(code).toBe(0);
});

test("changed lines are the staged, the unstaged and those of new files, but not those that have moved", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "blumfeld-changes-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const git = (...args: string[]) => mustRun("git", args, { cwd });
  const write = (file: string, letters: string) => writeFileSync(join(cwd, file), `${[...letters].join("\n")}\n`);
  await git("init");
  write("edited.ts", "abcde");
  write("shortened.ts", "fgh");
  write("moved.ts", "ijk");
  await git("add", ".");
  const base = (await git("write-tree")).trim();
  write("edited.ts", "Abcde");
  await git("add", ".");
  await git("mv", "moved.ts", "renamed.ts");
  write("edited.ts", "AbXYcde");
  write("shortened.ts", "fh");
  write("new.ts", "lmnop");
  expect([...changedLines(cwd, base)].map(([file, isChanged]) => [file, [1, 2, 3, 4, 5].filter(isChanged)])).toEqual([
    ["edited.ts", [1, 3, 4]],
    ["new.ts", [1, 2, 3, 4, 5]],
  ]);
  expect(() => changedLines(cwd, "no-such-commit")).toThrow("no-such-commit");
});
