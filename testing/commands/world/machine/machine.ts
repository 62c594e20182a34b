// The processes of the world: its sites, of any build, and the users' programs.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { eagerEnvironment } from "../../../support/eager-housekeeping.ts";
import { freePort, run, type Service, startService } from "../../compat/runner/process.ts";
import { until } from "../waiting.ts";
import { clockLibrary } from "./openssl-clock.ts";
import { Program } from "./program.ts";
import { Site } from "./site.ts";

const commandMsMax = 120_000;

export class Machine {
  /** The one that users are given. */
  site: Site;
  /** Whether an earlier release has started the work, which is then exactly once only if it asks for that. */
  readonly needsOldSettings: boolean;
  readonly #sites: Site[] = [];
  readonly #buildUnderTest: string;
  readonly #programs: Program[] = [];
  #release: string | null;
  #spare: Promise<string> | undefined;
  readonly #folder: string;
  readonly #preload: string;

  /** With `release`, that build runs until `upgrade`. */
  constructor(build: string, release: string | null, folder: string) {
    this.#buildUnderTest = build;
    this.#release = release;
    this.needsOldSettings = release !== null;
    this.#folder = folder;
    this.#preload = this.bundle(new URL("preload.ts", import.meta.url), "preload.cjs");
    this.site = this.addSite();
  }

  get build(): string {
    return this.#release ?? this.#buildUnderTest;
  }

  /** Whether release 0.4 runs, which needs other options and settings than later builds. */
  get runsRelease04(): boolean {
    return JSON.parse(readFileSync(join(this.build, "package.json"), "utf8")).version === "0.4.0";
  }

  get blumFile(): string {
    return join(this.build, "bin/blum");
  }

  addSite(warehouse?: string): Site {
    const site = new Site(this, join(this.#folder, `site-${this.#sites.length + 1}`), warehouse);
    this.#sites.push(site);
    return site;
  }

  /** Bundles one file with the libraries of the running build, and returns the program's path. Imports start at the build's `folder`. */
  bundle(source: URL, name: string, folder = "."): string {
    const outfile = join(this.#folder, this.#release === null ? name : `released-${name}`);
    if (existsSync(outfile)) return outfile;
    const stdin = {
      contents: readFileSync(source, "utf8"),
      loader: "ts",
      resolveDir: join(this.build, folder),
    } as const;
    const js = "import { createRequire as requireOf } from 'node:module'; const require = requireOf(process.argv[1]);";
    const form = name.endsWith(".mjs") ? ({ format: "esm", banner: { js } } as const) : {};
    buildSync({ stdin, outfile, bundle: true, platform: "node", target: "node20", ...form });
    return outfile;
  }

  /** Puts Node on the world's clocks. */
  get #environment(): NodeJS.ProcessEnv {
    return {
      ...eagerEnvironment,
      NODE_OPTIONS: `--require ${JSON.stringify(this.#preload)}`,
      LD_PRELOAD: clockLibrary,
      WORLD_FOLDER: this.#folder,
      BLUM_BACKUP_PASSPHRASE: undefined,
      AWS_EC2_METADATA_DISABLED: "true",
    };
  }

  launch(name: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}): Service {
    const env = { ...this.#environment, ...variables };
    const logFile = join(this.#folder, `${name}.log`);
    return startService(process.execPath, args, { cwd: this.#folder, env, logFile });
  }

  /** Runs Node to its end. */
  node(args: readonly string[], variables: NodeJS.ProcessEnv = {}) {
    const env = { ...this.#environment, ...variables };
    return run(process.execPath, args, { cwd: this.#folder, env, deadlineMs: commandMsMax });
  }

  /** The functions are called at each start, because the build or the site may have changed. */
  startProgram(name: string, argumentsOf: () => readonly string[], variablesOf?: () => NodeJS.ProcessEnv): Program {
    const program = new Program(
      () => this.launch(name, argumentsOf(), variablesOf?.()),
      join(this.#folder, `${name}.log`),
    );
    this.#programs.push(program);
    return program;
  }

  /** The address of a second cluster, which has no logins. */
  spareCluster(): Promise<string> {
    this.#spare ??= freePort().then(async (port) => {
      const address = `127.0.0.1:${port}`;
      const flags = ["--no-console", "--data", "spare", "--listen", address];
      const program = this.startProgram("spare", () => [this.blumFile, "start", ...flags]);
      await until("the second cluster is ready", () => program.log.includes("ready on"));
      return address;
    });
    return this.#spare;
  }

  /** Ends everything that runs, and starts it from the build under test. */
  async upgrade(ending: "stop" | "kill"): Promise<void> {
    const starts: (() => void)[] = [];
    for (const program of this.#programs.toReversed()) starts.unshift(await program.stop());
    await this.site[ending]();
    this.#release = null;
    await this.site.start();
    for (const start of starts) start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#sites, ...this.#programs].map((one) => one.kill()));
  }
}
