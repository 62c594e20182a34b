// Tries mutants: runs the tests that reach each, the most promising first, until one fails.
import type { Mutant } from "./instrument.ts";
import type { RunRequest, RunResponse, TestCoverage } from "./messages.ts";
import type { TestProcesses } from "./test-processes.ts";

export type Verdict = "noticed" | "survived" | "not reached";

interface KnownTest extends TestCoverage {
  readonly file: string;
}

const baselineMsMax = 15 * 60_000;
/** A request gets this much more than ten times its tests' usual time, because modules may have to be loaded. */
const graceMs = 45_000;
/** Each evaluation of a test file leaves memory behind. Near its heap's limit a process would seem to hang on any mutant. */
const mutantsPerProcessMax = 150;

export class Trials {
  readonly #processes: TestProcesses;
  readonly #testsByMutant = new Map<number, KnownTest[]>();
  readonly #allTests: KnownTest[] = [];
  readonly #reachedByLoading = new Set<number>();
  /** Neighbouring mutants are mostly noticed by the same test. */
  #lastNoticing: KnownTest | null = null;
  /** Whether the process of the last request still runs. */
  #isAlive = true;
  #triedCount = 0;

  constructor(processes: TestProcesses) {
    this.#processes = processes;
  }

  get testCount(): number {
    return this.#allTests.length;
  }

  /** Runs a test file without a mutant, and learns which mutants each of its tests reaches. */
  async learn(file: string): Promise<void> {
    const testProcess = await this.#processes.current();
    const request = { file, mutant: null, usualMs: null };
    const { failure, reachedByLoading, tests } = await testProcess.run(request, baselineMsMax);
    if (failure !== null) throw new Error(`${file} fails without a mutant: ${failure.message}`);
    for (const id of reachedByLoading) this.#reachedByLoading.add(id);
    for (const coverage of tests) {
      const test = { ...coverage, file };
      this.#allTests.push(test);
      for (const id of test.reached) this.#testsByMutant.set(id, [...(this.#testsByMutant.get(id) ?? []), test]);
    }
  }

  async verdictOn({ id }: Mutant): Promise<Verdict> {
    if (++this.#triedCount % mutantsPerProcessMax === 0) await this.#replaceProcess();
    const reaching = this.#testsByMutant.get(id) ?? [];
    for (const tests of this.#rounds(reaching)) if (await this.#notices(id, tests)) return "noticed";
    if (!this.#reachedByLoading.has(id)) return reaching.length === 0 ? "not reached" : "survived";
    return (await this.#noticesAfterLoading(id)) ? "noticed" : "survived";
  }

  /** Groups the tests into requests: the test that noticed the last mutant, then each file's, the quickest file first. */
  #rounds(tests: readonly KnownTest[]): KnownTest[][] {
    const promising = tests.filter((test) => test === this.#lastNoticing);
    const files = byFile(tests.filter((test) => test !== this.#lastNoticing));
    return promising.length === 0 ? files : [promising, ...files];
  }

  async #notices(mutant: number, tests: readonly KnownTest[], isSecondTry = false): Promise<boolean> {
    const { failure } = await this.#run(mutant, tests);
    if (failure === null) return false;
    const noticing = tests.find(({ id }) => id === failure.testId) ?? tests[0]!;
    this.#lastNoticing = noticing;
    if (failure.testId === null && !this.#isAlive) return true;
    // An earlier mutant may have damaged what the tests share. Then this test fails without a mutant too.
    if ((await this.#run(null, [noticing])).failure === null) return true;
    await this.#replaceProcess();
    if (!isSecondTry) return this.#notices(mutant, tests, true);
    const alone = await this.#run(null, [noticing]);
    if (alone.failure === null) return true;
    // This test needs the tests before it, so it says nothing about a mutant.
    for (const [id, reaching] of this.#testsByMutant)
      this.#testsByMutant.set(
        id,
        reaching.filter((test) => test !== noticing),
      );
    process.stderr.write(`left out, because it fails when run alone: ${noticing.file}: ${alone.failure.message}\n`);
    const others = tests.filter((test) => test !== noticing);
    return others.length > 0 && this.#notices(mutant, others);
  }

  async #noticesAfterLoading(mutant: number): Promise<boolean> {
    await this.#replaceProcess();
    let isNoticed = false;
    for (const tests of byFile(this.#allTests)) {
      isNoticed = (await this.#run(mutant, tests, true)).failure !== null;
      if (isNoticed) break;
    }
    // The modules were loaded with the mutant.
    await this.#replaceProcess();
    return isNoticed;
  }

  async #run(mutant: number | null, tests: readonly KnownTest[], loadsWithMutant = false): Promise<RunResponse> {
    const usualMs = Object.fromEntries(tests.map(({ durationMs, id }) => [id, durationMs]));
    const request: RunRequest = { file: tests[0]!.file, mutant, usualMs, loadsWithMutant };
    const testProcess = await this.#processes.current();
    const response = await testProcess.run(request, graceMs + 10 * durationOf(tests));
    this.#isAlive = testProcess.isAlive;
    return response;
  }

  async #replaceProcess(): Promise<void> {
    if (this.#isAlive) (await this.#processes.current()).end();
    this.#isAlive = false;
  }
}

function durationOf(tests: readonly KnownTest[]): number {
  return tests.reduce((sum, { durationMs }) => sum + durationMs, 0);
}

function byFile(tests: readonly KnownTest[]): KnownTest[][] {
  const files = [...new Set(tests.map(({ file }) => file))];
  return files
    .map((file) => tests.filter((test) => test.file === file))
    .sort((one, other) => durationOf(one) - durationOf(other));
}
