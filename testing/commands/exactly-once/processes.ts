// Processes that a test starts, pauses, kills and restarts. Their programs are bundled once, so that they start fast and do not change while sources are
// edited.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { requireBanner, sourceLocations } from "../../support/bundling.ts";

const here = dirname(fileURLToPath(import.meta.url));
const root = join(here, "..", "..", "..");
const linesKept = 200;
const restartDelayMs = 100;

export class Bundles {
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /**
   * Bundles the programs into a folder below node_modules, where native packages that are not bundled are found. `entries` are paths below testing/ without
   * `.ts`. With `keepsModuleUrls`, the modules of testing/ and tools/ still find the files beside their source, such as golden data.
   */
  static async create(entries: readonly string[], { keepsModuleUrls = false } = {}): Promise<Bundles> {
    const directory = join(root, "node_modules", ".cache", `processes-${process.pid}`);
    mkdirSync(directory, { recursive: true });
    await build({
      absWorkingDir: root,
      entryPoints: entries.map((entry) => join(here, "..", `${entry}.ts`)),
      outbase: join(here, ".."),
      outdir: directory,
      outExtension: { ".js": ".mjs" },
      bundle: true,
      splitting: true,
      format: "esm",
      platform: "node",
      target: "node20",
      logLevel: "error",
      external: ["@node-rs/crc32", "@toondepauw/node-zstd", "lz4-napi", "snappy", "pino", "libsql"],
      plugins: keepsModuleUrls ? [sourceLocations(/[\\/](testing|tools)[\\/].*\.ts$/)] : [],
      banner: { js: requireBanner },
    });
    return new Bundles(directory);
  }

  file(entry: string): string {
    return join(this.#directory, `${entry}.mjs`);
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));

/** A process that is started again whenever it ends, until it is stopped. */
export class Restarting {
  readonly name: string;
  readonly #file: string;
  readonly #argument: () => unknown;
  readonly #onLine: (line: string) => void;
  #child: ChildProcess | null = null;
  #isStopped = false;
  starts = 0;
  /** The last lines that the process printed. */
  readonly lines: string[] = [];

  constructor(name: string, file: string, argument: () => unknown, onLine: (line: string) => void) {
    this.name = name;
    this.#file = file;
    this.#argument = argument;
    this.#onLine = onLine;
  }

  start(): void {
    this.starts++;
    const child = spawn(process.execPath, [this.#file, JSON.stringify(this.#argument())], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.#child = child;
    running.add(child);
    let rest = "";
    const take = (chunk: Buffer): void => {
      const parts = (rest + chunk.toString()).split("\n");
      rest = parts.pop()!;
      for (const line of parts) {
        this.lines.push(line);
        if (this.lines.length > linesKept) this.lines.shift();
        this.#onLine(line);
      }
    };
    child.stdout.on("data", take);
    child.stderr.on("data", take);
    child.once("close", () => {
      this.#child = null;
      running.delete(child);
      // The process is started again with a delay, because one that cannot start would otherwise keep the machine busy.
      setTimeout(() => {
        if (!this.#isStopped) this.start();
      }, restartDelayMs).unref();
    });
  }

  kill(): void {
    this.#child?.kill("SIGKILL");
  }

  /** Stops the process with SIGSTOP until `resume` is called. It notices nothing of what happens meanwhile. */
  pause(): void {
    this.#child?.kill("SIGSTOP");
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const child = this.#child;
    if (child === null) return;
    const closed = new Promise<void>((resolve) => child.once("close", () => resolve()));
    child.kill("SIGKILL");
    await closed;
  }
}
