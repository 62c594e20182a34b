// The reporter of every Vitest run. It prints failures with the commands that repeat them, the totals, and progress on
// a terminal. With BLUMFELD_CHECK_SKIPS=1, as in CI, a skipped test that `skips.txt` does not list fails the run.
// With BLUMFELD_CHECK_CPU=1, so does a quick file that takes too much CPU time.
// With BLUMFELD_REPORT_FILES=1, it prints the result and the times of each file, which CI remembers.
import { readFileSync } from "node:fs";
import { DefaultReporter, type TestModule } from "vitest/node";
import { cpuRuleFindings } from "./cpu-rule.ts";
import { isWine } from "./wine.ts";

/**
 * Returns those of the skipped tests, each as `FILE > SUITE > TEST`, that no line of the list is the beginning of. A
 * line with a prefix such as `win32: ` counts only if that is one of `systems`.
 */
export function unlistedSkips(skipped: readonly string[], list: string, systems: readonly string[] = []): string[] {
  const allowed = list.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("#"));
  const prefixes = ["", ...systems.map((system) => `${system}: `)];
  const isListed = (name: string) => allowed.some((line) => name === line || name.startsWith(`${line} > `));
  return skipped.filter((name) => !prefixes.some((prefix) => isListed(prefix + name)));
}

/** The command that runs one file again as this run did. */
function commandFor({ relativeModuleId }: TestModule): string {
  const variables = ["BLUMFELD_SEED", "BLUMFELD_SUBJECT", "BLUMFELD_LONG_TESTS"];
  const given = variables
    .filter((name) => process.env[name] !== undefined)
    .map((name) => `${name}=${process.env[name]}`);
  return [...given, "npx vitest run", relativeModuleId].join(" ");
}

function forbiddenSkipsOf(modules: readonly TestModule[]): string[] {
  if (process.env.BLUMFELD_CHECK_SKIPS !== "1") return [];
  const subject = process.env.BLUMFELD_SUBJECT === undefined ? "" : `${process.env.BLUMFELD_SUBJECT}: `;
  // Vitest also marks the tests of a file as skipped if its set-up has failed. That file fails the run by itself.
  const skipped = modules
    .filter((module) => module.state() !== "failed")
    .flatMap((module) =>
      [...module.children.allTests("skipped")].map((test) => `${subject}${module.relativeModuleId} > ${test.fullName}`),
    );
  const list = readFileSync(new URL("../skips.txt", import.meta.url), "utf8");
  return unlistedSkips(skipped, list, isWine ? ["win32", "wine"] : [process.platform]);
}

export class TestReporter extends DefaultReporter {
  constructor() {
    super({ silent: "passed-only" } as ConstructorParameters<typeof DefaultReporter>[0]);
  }

  protected override printTestModule(module: TestModule): void {
    if (module.state() === "failed") super.printTestModule(module);
  }

  protected override printTestCase(...[state, test]: Parameters<DefaultReporter["printTestCase"]>): void {
    if (test.result().state === "failed") super.printTestCase(state, test);
  }

  #checkCpuTimes(modules: readonly TestModule[]): void {
    const seconds = new Map(modules.map((module) => [module.relativeModuleId, module.meta().cpuSeconds ?? 0]));
    for (const finding of cpuRuleFindings(seconds)) {
      this.error(` FAIL  ${finding}`);
      process.exitCode = 1;
    }
  }

  /** The files share a process, so an error outside of their tests may come from any of them. */
  #reportFiles(modules: readonly TestModule[], hasUnhandledErrors: boolean): void {
    for (const module of modules) {
      const countOf = (state: "passed" | "failed"): number => [...module.children.allTests(state)].length;
      const isRight = ["passed", "skipped"].includes(module.state()) && forbiddenSkipsOf([module]).length === 0;
      const { childCpuSeconds = 0, cpuSeconds = 0 } = module.meta();
      const { collectDuration, duration } = module.diagnostic();
      const result = {
        passed: countOf("passed"),
        failed: isRight && !hasUnhandledErrors ? 0 : Math.max(1, countOf("failed")),
        seconds: (collectDuration + duration) / 1000,
        cpuSeconds: cpuSeconds + childCpuSeconds,
      };
      this.log(`FILE  ${module.relativeModuleId} ${JSON.stringify(result)}`);
    }
  }

  override onTestRunEnd(...args: Parameters<DefaultReporter["onTestRunEnd"]>): void {
    super.onTestRunEnd(...args);
    for (const module of args[0].filter((each) => each.state() === "failed")) this.log(`REPEAT  ${commandFor(module)}`);
    if (process.env.BLUMFELD_REPORT_FILES === "1") this.#reportFiles(args[0], args[1].length > 0);
    if (process.env.BLUMFELD_CHECK_CPU === "1") this.#checkCpuTimes(args[0]);
    for (const name of forbiddenSkipsOf(args[0])) {
      this.error(` FAIL  ${name}\nThe test was skipped, and testing/skips.txt does not list it.`);
      process.exitCode = 1;
    }
  }
}
