// Starts Vitest's workers on the instrumented sources, and sends them requests. Only the tests that replace a module
// are loaded by Vite, and all others from a bundle.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { PassThrough } from "node:stream";
import { createVitest, type Vitest } from "vitest/node";
import { briefRunFlags } from "../../support/brief-runs.ts";
import { plainExports } from "../../support/plain-exports.ts";
import { plainImports } from "../../support/plain-imports.ts";
import { replacesModules } from "./files.ts";
import { loaderVariable, portVariable, type RunRequest, type RunResponse } from "./messages.ts";
import { bundleTests } from "./test-bundles.ts";

const heapMegabytesMax = 2500;
const hookTimeoutMs = 15_000;

export class TestProcess {
  readonly #pid: number;
  readonly #lines: AsyncIterator<string>;
  readonly #socket: Socket;
  #isAlive = true;

  constructor(pid: number, socket: Socket, lines: AsyncIterator<string>) {
    this.#pid = pid;
    this.#socket = socket;
    this.#lines = lines;
    socket.on("close", () => {
      this.#isAlive = false;
    });
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  /** A process that ends or does not respond in time has failed its tests, and is not alive afterwards. */
  async run(request: RunRequest, deadlineMs: number): Promise<RunResponse> {
    const timer = setTimeout(() => this.end(), deadlineMs);
    this.#socket.write(`${JSON.stringify(request)}\n`);
    const line = await this.#lines.next().catch(() => null);
    clearTimeout(timer);
    if (line !== null && line.done !== true) return JSON.parse(line.value) as RunResponse;
    this.#isAlive = false;
    return {
      failure: { testId: null, message: "the process ended or hung" },
      tests: [],
      reachedByLoading: [],
      heapShare: 0,
    };
  }

  end(): void {
    if (!this.#isAlive) return;
    this.#isAlive = false;
    try {
      process.kill(this.#pid, "SIGKILL");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

/** Has at most one test process at a time, and starts a new one when the last has ended. */
export class TestProcesses {
  readonly #vitest: Vitest;
  readonly #server: Server;
  /** The tests' temporary folder. A process that is killed does not clean up. */
  readonly #folder: string;
  #current: TestProcess | null = null;
  #run: Promise<unknown> = Promise.resolve();

  private constructor(vitest: Vitest, server: Server, folder: string) {
    this.#vitest = vitest;
    this.#server = server;
    this.#folder = folder;
  }

  /** `instrumented` has the text of each mutated file, by its absolute path. */
  static async open(root: string, tests: readonly string[], instrumented: ReadonlyMap<string, string>) {
    const bundled = tests.filter((test) => !replacesModules(test));
    const loader = await bundleTests(root, bundled, instrumented);
    const folder = mkdtempSync(join(tmpdir(), "mutants-"));
    const server = createServer({ noDelay: true }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const options = {
      root,
      config: false as const,
      watch: false,
      pool: "forks",
      reporters: [{}],
      setupFiles: ["testing/support/test-setup.ts"],
      runner: join(import.meta.dirname, "runner.config.ts"),
      env: { [portVariable]: String((server.address() as AddressInfo).port), [loaderVariable]: loader, TMPDIR: folder },
      execArgv: [...briefRunFlags, "--disable-warning=KafkaClientWarning", `--max-old-space-size=${heapMegabytesMax}`],
      // The runner finds tests that hang by itself.
      testTimeout: 0,
      hookTimeout: hookTimeoutMs,
      expect: { poll: { timeout: 20_000 } },
      onConsoleLog: () => false,
    };
    const mutantsPlugin = { name: "blumfeld:mutants", load: (id: string) => instrumented.get(id) ?? null };
    // What a mutated server logs would end up in the report.
    const stdout = new PassThrough().resume();
    const vitest = await createVitest(
      "test",
      options,
      { plugins: [mutantsPlugin, plainImports, plainExports] },
      { stdout },
    );
    await vitest.standalone();
    return new TestProcesses(vitest, server, folder);
  }

  async current(): Promise<TestProcess> {
    if (this.#current?.isAlive === true) return this.#current;
    await this.#run;
    const connected = once(this.#server, "connection") as Promise<[Socket]>;
    // Vitest starts a worker only for a file. The runner never loads this one.
    const specification = this.#vitest.getRootProject().createSpecification(import.meta.filename);
    this.#run = this.#vitest.runTestSpecifications([specification]);
    const started = await Promise.race([connected, this.#run.then(() => null)]);
    if (started === null) throw new Error(`The test process did not start: ${this.#vitest.state.getUnhandledErrors()}`);
    const [socket] = started;
    // A killed process may reset its connection. `run` then reports that it has ended.
    socket.on("error", () => socket.destroy());
    const lines = createInterface({ input: socket })[Symbol.asyncIterator]();
    this.#current = new TestProcess(Number((await lines.next()).value), socket, lines);
    return this.#current;
  }

  /** Ends the current process, so that the next request gets a new one. */
  replace(): void {
    this.#current?.end();
  }

  async close(): Promise<void> {
    this.#current?.end();
    await this.#run;
    this.#server.close();
    await this.#vitest.close();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
