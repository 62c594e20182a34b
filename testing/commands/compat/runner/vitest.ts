// Runs test files of any tier, and reports each test as a check.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { cacheDir, projectDir } from "./cache.ts";
import type { Check } from "./checks.ts";
import { run } from "./process.ts";

interface Answer {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages?: readonly string[];
    }[];
  }[];
}

export interface TestRun {
  readonly files: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A program with its options that starts the tests, such as `unshare --net`. */
  readonly through?: readonly string[];
  readonly deadlineMs: number;
  readonly print: (text: string) => void;
}

export async function runTests({ deadlineMs, env, files, print, through = [] }: TestRun): Promise<Check[]> {
  const work = mkdtempSync(join(tmpdir(), "blumfeld-tests-"));
  const output = join(work, "results.json");
  try {
    const vitest = [join(projectDir, "node_modules/vitest/vitest.mjs"), "run", "--maxWorkers=1"];
    const [program, ...args] = [...through, process.execPath, ...vitest, ...files];
    const result = await run(program!, args, {
      cwd: projectDir,
      deadlineMs,
      env: { ...env, BLUMFELD_COMPAT_CACHE: cacheDir, BLUMFELD_LONG_TESTS: "1", BLUMFELD_TEST_RESULTS: output },
    });
    print(result.output);
    const { testResults } = JSON.parse(readFileSync(output, "utf8")) as Answer;
    const checks = testResults.flatMap(({ assertionResults, message, name }): Check[] => {
      const file = relative(projectDir, name);
      if (assertionResults.length === 0) return [{ name: file, ok: false, why: message }];
      return assertionResults
        .filter(({ status }) => status === "passed" || status === "failed")
        .map(({ failureMessages = [], fullName, status }) => ({
          name: fullName,
          ok: status === "passed",
          why: (failureMessages[0] ?? "").split("\n")[0]!,
        }));
    });
    // The exit code is not 0 if a test has failed. If it is not 0 although all tests have passed, an error has happened outside the tests. Only then does the
    // check "the run" fail.
    const isWhole = result.code === 0 || checks.some(({ ok }) => !ok);
    return [...checks, { name: "the run", ok: isWhole, why: isWhole ? "" : result.output.slice(-500) }];
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * The path of a test file whose name lacks `.test.ts`, such as `kills.long`. Long tests lie in a folder of compat, and
 * system tests in the folder of testing/suites that has the same name.
 */
export function testFileOf(folder: string, name: string): string {
  return `${name.endsWith(".system") ? "testing/suites" : "testing/commands/compat"}/${folder}/${name}.test.ts`;
}
