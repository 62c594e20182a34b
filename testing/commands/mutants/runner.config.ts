// The runner that Vitest's worker uses in a mutation run. It keeps the product's modules loaded, and runs tests on
// request, each time with another mutant turned on. Vitest wants a runner as the default export.
import { createRequire } from "node:module";
import { connect } from "node:net";
import { performance } from "node:perf_hooks";
import { createInterface } from "node:readline";
import { getHeapStatistics } from "node:v8";
import { collectTests, getFn, startTests, type Task, type Test, type VitestRunner } from "@vitest/runner";
import { TestRunner, vi } from "vitest";
import {
  type BundleLoader,
  loaderVariable,
  portVariable,
  type RunRequest,
  type RunResponse,
  type TestCoverage,
} from "./messages.ts";
import { Switches } from "./switches.ts";

// Tests may replace the timers and the clock.
const { clearInterval, setInterval } = globalThis;
const now = performance.now.bind(performance);
const progressCheckMs = 50;

const loadBundle: BundleLoader = createRequire(import.meta.url)(process.env[loaderVariable]!);
const switches = new Switches();
Object.assign(globalThis, { __mutants: switches });

function cpuMs(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1000;
}

/**
 * Returns a function that tells whether a test hangs. It counts the time in which the process has waited and the time
 * in which it has computed, but not the time in which others had the CPU, so a busy machine does not kill mutants.
 */
function hangDetector(usualMs: number): () => boolean {
  const idleMsMax = performance.eventLoopUtilization().idle + 3 * usualMs + 1000;
  const cpuMsMax = cpuMs() + 4 * usualMs + 1000;
  return () => performance.eventLoopUtilization().idle > idleMsMax || cpuMs() > cpuMsMax;
}

function firstFailure(task: Task): RunResponse["failure"] {
  const error = task.result?.errors?.[0];
  // A test also fails by throwing a plain object, which may have no message.
  const message = error && String(error.message ?? "it has thrown a value without a message");
  if (message !== undefined)
    return { testId: task.type === "test" ? task.id : null, message: `${task.name}: ${message.slice(0, 300)}` };
  if (task.type === "test") return null;
  return task.tasks.map(firstFailure).find((failure) => failure !== null) ?? null;
}

export default class MutantRunner extends TestRunner {
  /** The first hang or unhandled error of the current request. Like a failed test, it fails a run of Vitest. */
  #trouble: RunResponse["failure"] = null;
  #testId: string | null = null;
  #requestCount = 0;
  readonly #loadedFiles = new Set<string>();

  /** Serves the command's requests, and never lets Vitest run a file by itself. */
  async onBeforeCollect(): Promise<void> {
    process.on("unhandledRejection", (error) => this.#fail(`unhandled rejection: ${error}`, true));
    process.on("uncaughtException", (error) => this.#fail(`uncaught exception: ${error}`, true));
    const socket = connect({ host: "127.0.0.1", port: Number(process.env[portVariable]), noDelay: true });
    socket.write(`${process.pid}\n`);
    for await (const line of createInterface({ input: socket }))
      socket.write(`${JSON.stringify(await this.#serve(JSON.parse(line)))}\n`);
    process.kill(process.pid, "SIGKILL");
  }

  #fail(message: string, isUnhandled = false): void {
    this.#trouble ??= { testId: this.#testId, message, isUnhandled };
    switches.active = null;
  }

  async #serve({ file, loadsWithMutant, mutant, usualMs }: RunRequest): Promise<RunResponse> {
    this.#requestCount++;
    this.#trouble = null;
    this.#testId = null;
    const tests: TestCoverage[] = [];
    const outsideTests = new Set<number>();
    const byLoading = new Set<number>();
    const runner = this.#innerRunner(usualMs, tests, outsideTests);
    if (!this.#loadedFiles.has(file) && loadsWithMutant !== true) {
      switches.reached = byLoading;
      await collectTests([file], runner);
      this.#loadedFiles.add(file);
    }
    switches.reached = usualMs === null ? outsideTests : null;
    switches.active = mutant;
    switches.checkProgress = () => {};
    const testIds = usualMs === null ? undefined : Object.keys(usualMs);
    const [result] = await startTests([{ filepath: file, testIds }], runner);
    switches.active = null;
    switches.reached = null;
    vi.useRealTimers();
    const heap = getHeapStatistics();
    return {
      heapShare: heap.used_heap_size / heap.heap_size_limit,
      failure: this.#trouble ?? firstFailure(result!),
      tests: tests.map((test) => ({ ...test, reached: [...new Set([...test.reached, ...outsideTests])] })),
      reachedByLoading: [...byLoading].filter((id) => !outsideTests.has(id)),
    };
  }

  /** A runner that reports nothing to Vitest's main process, and skips the tests after the first failure. */
  #innerRunner(usualMs: RunRequest["usualMs"], tests: TestCoverage[], outsideTests: Set<number>): VitestRunner {
    let hasFailed = false;
    let startedMs = 0;
    return {
      config: this.config,
      trace: this.trace,
      // Vitest evaluates a set-up file anew at each import, but not the modules that the file imports.
      importFile: (path) => loadBundle(path) ?? this.importFile(path, "setup"),
      extendTaskContext: (context) => this.extendTaskContext(context),
      onCollectStart: (file) => this.onCollectStart(file),
      onBeforeRunSuite: (suite) => this.onBeforeRunSuite(suite),
      onBeforeTryTask: (test) => this.onBeforeTryTask(test),
      onAfterTryTask: (test) => this.onAfterTryTask(test),
      onAfterRunFiles: () => this.onAfterRunFiles(),
      onBeforeRunTask: async (test) => {
        if (hasFailed || this.#trouble !== null) test.mode = "skip";
        await this.onBeforeRunTask(test);
        if (test.mode === "skip") return;
        this.#testId = test.id;
        startedMs = now();
        if (usualMs === null) switches.reached = new Set();
      },
      runTask: (test) => (usualMs === null ? this.#run(test) : this.#runWatched(test, usualMs[test.id] ?? 0)),
      onAfterRunTask: (test) => {
        hasFailed ||= test.result?.state === "fail";
        if (switches.reached === null) return;
        tests.push({ id: test.id, durationMs: now() - startedMs, reached: [...switches.reached] });
        switches.reached = outsideTests;
      },
    };
  }

  async #run(test: Test): Promise<void> {
    const request = this.#requestCount;
    try {
      await getFn(test)();
    } catch (error) {
      // The verdict is there. The test's clean-up is more likely to end without the mutant. But a test that was
      // given up as hanging may fail much later, and must not turn another request's mutant off.
      if (request === this.#requestCount) switches.active = null;
      throw error;
    }
  }

  async #runWatched(test: Test, usualMs: number): Promise<void> {
    const hangs = hangDetector(usualMs);
    let timer: NodeJS.Timeout | undefined;
    switches.checkProgress = () => {
      if (!hangs()) return;
      this.#fail(`${test.name}: it does not end`);
      throw new Error("The mutant causes an endless loop.");
    };
    const hang = new Promise<never>((_, reject) => {
      timer = setInterval(() => {
        if (!hangs()) return;
        this.#fail(`${test.name}: it does not end`);
        reject(new Error("The test does not end."));
      }, progressCheckMs);
    });
    try {
      await Promise.race([this.#run(test), hang]);
    } finally {
      clearInterval(timer);
    }
  }
}
