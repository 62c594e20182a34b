// The processes of the world: `blum start --secure --with all` of any build, and the users' programs. It needs Linux.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { eagerEnvironment } from "../../../support/eager-housekeeping.ts";
import { isAlive } from "../../../support/service/started-command.ts";
import { freePort, run, type Service, startService } from "../../compat/runner/process.ts";
import { until } from "../waiting.ts";
import { clockLibrary } from "./openssl-clock.ts";
import { Program } from "./program.ts";

export const serviceNames = ["registry", "catalog", "connect", "rest", "mqtt", "sql", "ksql", "console"] as const;
export type ServiceName = (typeof serviceNames)[number];
export const processNames = ["broker", ...serviceNames] as const;
export type ProcessName = (typeof processNames)[number];

/** The intervals are named one by one, because releases up to 0.4 do not know `eagerEnvironment`. */
const settings = [
  "log.retention.check.interval.ms=1000",
  "log.cleaner.backoff.ms=1000",
  "log.initial.task.delay.ms=1000",
  "transaction.remove.expired.transaction.cleanup.interval.ms=1000",
  "delegation.token.expiry.check.interval.ms=1000",
  "connect.offset.flush.interval.ms=1000",
  "connect.exactly.once.source.support=enabled",
  "catalog.warehouse=warehouse",
];

/** Release 0.4 deletes an idle share group at this check, so it is left out before an upgrade. */
const eagerGroupExpiry = "offsets.retention.check.interval.ms=1000";
const commandMsMax = 120_000;

/** Runs a command of blum on one of the clusters. */
export type Blum = (...args: readonly string[]) => Promise<{ readonly output: string }>;

/** The exit code is ignored, because a list that shows trouble ends with 1. */
export async function jsonOf<Result>(blum: Blum, args: readonly string[]): Promise<Result> {
  const { output } = await blum(...args, "--json");
  const json = /^[[{].*[\]}]$/ms.exec(output);
  if (json === null) throw new Error(`blum ${args.join(" ")} has failed: ${output}`);
  return JSON.parse(json[0]);
}

export class Machine {
  /** What each process had read when the world's first start was over. */
  readonly firstStartBytes = new Map<ProcessName, number>();
  readonly #buildUnderTest: string;
  readonly #programs: Program[] = [];
  #release: string | null;
  #spare: Promise<string> | undefined;
  readonly #folder: string;
  readonly #preload: string;
  readonly #ports = new Map<ProcessName, number>();
  #command: Service | null = null;

  /** With `release`, that build runs until `upgrade`. */
  constructor(build: string, release: string | null, folder: string) {
    this.#buildUnderTest = build;
    this.#release = release;
    this.#folder = folder;
    this.#preload = this.bundle(new URL("preload.ts", import.meta.url), "preload.cjs");
    writeFileSync(join(folder, "blum.log"), "");
  }

  get build(): string {
    return this.#release ?? this.#buildUnderTest;
  }

  get awaitsUpgrade(): boolean {
    return this.#release !== null;
  }

  get blumFile(): string {
    return join(this.build, "bin/blum");
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.#ports.get("broker")}`;
  }

  urlOf(name: ServiceName): string {
    return `${name === "mqtt" ? "mqtts" : "https"}://127.0.0.1:${this.#ports.get(name)}`;
  }

  secureFile(name: string): string {
    return join(this.#folder, "data-secure", name);
  }

  /** Bundles one file with the libraries of the running build, and returns the program's path. */
  bundle(source: URL, name: string): string {
    const outfile = join(this.#folder, this.awaitsUpgrade ? `released-${name}` : name);
    if (existsSync(outfile)) return outfile;
    const stdin = { contents: readFileSync(source, "utf8"), loader: "ts", resolveDir: this.build } as const;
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
      AWS_EC2_METADATA_DISABLED: "true",
    };
  }

  #launch(name: string, args: readonly string[]): Service {
    const logFile = join(this.#folder, `${name}.log`);
    return startService(process.execPath, args, { cwd: this.#folder, env: this.#environment, logFile });
  }

  /** Runs Node to its end. */
  node(args: readonly string[], variables: NodeJS.ProcessEnv = {}) {
    const env = { ...this.#environment, ...variables };
    return run(process.execPath, args, { cwd: this.#folder, env, deadlineMs: commandMsMax });
  }

  /** `argumentsOf` is asked at each start, because the build may have changed. */
  startProgram(name: string, argumentsOf: () => readonly string[]): Program {
    const program = new Program(() => this.#launch(name, argumentsOf()), join(this.#folder, `${name}.log`));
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

  async start(): Promise<void> {
    for (const name of processNames) if (!this.#ports.has(name)) this.#ports.set(name, await freePort());
    const listeners = serviceNames.map((name) => `${name}.listeners=${this.urlOf(name)}`);
    const sets = [...settings, ...listeners, ...(this.awaitsUpgrade ? [] : [eagerGroupExpiry])].flatMap((setting) => [
      "--set",
      setting,
    ]);
    const flags = ["--secure", "--json", "--with", "all", "--data", "data", "--listen", this.bootstrap];
    await this.untilStarted(serviceNames, () => {
      this.#command = this.#launch("blum", [this.blumFile, "start", ...flags, ...sets]);
    });
    if (this.firstStartBytes.size === 0)
      for (const name of processNames) this.firstStartBytes.set(name, this.bytesReadBy(name));
  }

  /** Ends everything that runs, and starts it from the build under test. */
  async upgrade(ending: "stop" | "kill"): Promise<void> {
    const starts: (() => void)[] = [];
    for (const program of this.#programs.toReversed()) starts.unshift(await program.stop());
    await this[ending]();
    this.#release = null;
    await this.start();
    for (const start of starts) start();
  }

  /** Runs `cause`, and waits until each of the services has said anew that it is ready. */
  async untilStarted(names: readonly ServiceName[], cause: () => unknown): Promise<void> {
    const log = (): string => readFileSync(join(this.#folder, "blum.log"), "utf8");
    const from = log().length;
    await cause();
    await until(`a new process is ready for ${names.join(", ")}`, () => {
      const news = log().slice(from);
      if (this.#command?.exitCode() !== undefined) throw new Error(`blum start has ended: ${news.slice(-1000)}`);
      return names.every((name) => news.includes(`"ready":true,"service":"${name}"`));
    });
  }

  async stop(): Promise<void> {
    const { code } = await this.#command!.stop();
    if (code !== 0) throw new Error(`blum start has ended with ${code} after SIGTERM`);
  }

  async kill(): Promise<void> {
    if (this.#command === null || this.#command.exitCode() !== undefined) return;
    const children = this.#children();
    await this.#command.kill();
    // A frozen service cannot notice that its command has ended.
    await run("kill", ["-CONT", ...children.filter(isAlive).map(String)]);
    await until("the services have ended with their command", () => !children.some(isAlive));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.kill(), ...this.#programs.map((program) => program.kill())]);
  }

  /** From files and sockets, since the process began. */
  bytesReadBy(name: ProcessName): number {
    return Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${this.pidOf(name)}/io`, "utf8"))![1]);
  }

  pidOf(name: ProcessName): number {
    if (name === "broker") return this.#command!.pid;
    const pid = this.#children().find((child) =>
      readFileSync(`/proc/${child}/cmdline`, "utf8").includes(`\0${name}\0`),
    );
    if (pid === undefined) throw new Error(`${name} has no process`);
    return pid;
  }

  /** Runs a command as the administrator. */
  blum(...args: readonly string[]) {
    const env = {
      BLUM_BOOTSTRAP: this.bootstrap,
      BLUM_COMMAND_CONFIG: this.secureFile("admin.properties"),
      BLUM_REGISTRY: this.urlOf("registry"),
      BLUM_CATALOG: this.urlOf("catalog"),
      BLUM_CONNECT: this.urlOf("connect"),
      BLUM_GATEWAY: this.urlOf("sql"),
      BLUM_KSQL: this.urlOf("ksql"),
    };
    return this.node([this.blumFile, ...args], env);
  }

  blumJson<Result>(...args: readonly string[]): Promise<Result> {
    return jsonOf((...words) => this.blum(...words), args);
  }

  #children(): number[] {
    const { pid } = this.#command!;
    return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);
  }
}
