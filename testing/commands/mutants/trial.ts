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
const heapShareMax = 0.6;

export class Trials {
  /** Names each test file that fails without a mutant, and therefore says nothing about any. */
  readonly failures: string[] = [];
  readonly #learnedFiles = new Set<string>();
  readonly #processes: TestProcesses;
  readonly #testsByMutant = new Map<number, KnownTest[]>();
  readonly #allTests: KnownTest[] = [];
  readonly #reachedByLoading = new Set<number>();
  /** By source file. Neighbouring mutants are mostly noticed by the same test. */
  readonly #lastNoticing = new Map<string, KnownTest>();
  /** Whether the process of the last request still runs. */
  #isAlive = true;

  constructor(processes: TestProcesses) {
    this.#processes = processes;
  }

  get testCount(): number {
    return this.#allTests.length;
  }

  /** Runs a test file without a mutant, and learns which mutants each of its tests reaches. */
  async learn(file: string): Promise<void> {
    if (this.#learnedFiles.has(file)) return;
    this.#learnedFiles.add(file);
    const request = { file, mutant: null, usualMs: null };
    let response = await this.#send(request, baselineMsMax);
    if (response.failure !== null) {
      // An earlier mutant may have damaged what the tests share.
      this.#processes.replace();
      response = await this.#send(request, baselineMsMax);
    }
    const { failure, reachedByLoading, tests } = response;
    if (failure !== null) {
      this.failures.push(`${file} fails without a mutant: ${failure.message}`);
      return;
    }
    for (const id of reachedByLoading) this.#reachedByLoading.add(id);
    for (const coverage of tests) {
      const test = { ...coverage, file };
      this.#allTests.push(test);
      for (const id of test.reached) this.#testsByMutant.set(id, [...(this.#testsByMutant.get(id) ?? []), test]);
    }
  }

  /** The learned test files that run the mutant's code. */
  filesReaching({ id }: Mutant): string[] {
    return [...new Set(this.#testsByMutant.get(id)?.map(({ file }) => file))];
  }

  /** Whether a test in these files, which must have been learned, fails with the mutant. */
  async notices(mutant: Mutant, files: readonly string[]): Promise<boolean> {
    const reaching = testsIn(files, this.#testsByMutant.get(mutant.id) ?? []);
    for (const tests of this.#rounds(mutant, reaching)) if (await this.#notices(mutant, tests)) return true;
    return false;
  }

  isReachedByLoading({ id }: Mutant): boolean {
    return this.#reachedByLoading.has(id);
  }

  /** Groups the tests into requests: the test that noticed the last mutant, then those of each file. */
  #rounds({ file }: Mutant, tests: readonly KnownTest[]): KnownTest[][] {
    const promising = tests.filter((test) => test === this.#lastNoticing.get(file));
    const files = byFile(tests.filter((test) => !promising.includes(test)));
    return promising.length === 0 ? files : [promising, ...files];
  }

  async #notices(mutant: Mutant, tests: readonly KnownTest[], isSecondTry = false): Promise<boolean> {
    let { failure } = await this.#run(mutant.id, tests);
    // An unhandled error may come from what an earlier mutant has left running, so it counts only if it repeats.
    if (failure?.isUnhandled === true) ({ failure } = await this.#run(mutant.id, tests));
    if (failure === null) return false;
    const noticing = tests.find(({ id }) => id === failure.testId) ?? tests[0]!;
    this.#lastNoticing.set(mutant.file, noticing);
    if (failure.testId === null && !this.#isAlive) return true;
    // An earlier mutant may have damaged what the tests share. Then this test fails without a mutant too.
    if ((await this.#run(null, [noticing])).failure === null) return true;
    this.#processes.replace();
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

  /** Loads the modules anew with the mutant on, and runs all tests of these files. */
  async noticesAfterLoading({ id }: Mutant, files: readonly string[]): Promise<boolean> {
    this.#processes.replace();
    let isNoticed = false;
    for (const tests of byFile(testsIn(files, this.#allTests))) {
      isNoticed = (await this.#run(id, tests, true)).failure !== null;
      if (isNoticed) break;
    }
    // The modules were loaded with the mutant.
    this.#processes.replace();
    return isNoticed;
  }

  async #run(mutant: number | null, tests: readonly KnownTest[], loadsWithMutant = false): Promise<RunResponse> {
    const usualMs = Object.fromEntries(tests.map(({ durationMs, id }) => [id, durationMs]));
    const request: RunRequest = { file: tests[0]!.file, mutant, usualMs, loadsWithMutant };
    return this.#send(request, graceMs + 10 * durationOf(tests));
  }

  async #send(request: RunRequest, msMax: number): Promise<RunResponse> {
    const testProcess = await this.#processes.current();
    const response = await testProcess.run(request, msMax);
    this.#isAlive = testProcess.isAlive;
    if (response.heapShare > heapShareMax) this.#processes.replace();
    return response;
  }
}

function durationOf(tests: readonly KnownTest[]): number {
  return tests.reduce((sum, { durationMs }) => sum + durationMs, 0);
}

/** The tests that belong to these files, in the order of the files. */
function testsIn(files: readonly string[], tests: readonly KnownTest[]): KnownTest[] {
  return files.flatMap((file) => tests.filter((test) => test.file === file));
}

function byFile(tests: readonly KnownTest[]): KnownTest[][] {
  const files = [...new Set(tests.map(({ file }) => file))];
  return files.map((file) => tests.filter((test) => test.file === file));
}
