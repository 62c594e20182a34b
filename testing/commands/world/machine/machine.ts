// The processes of the world: `blum start --secure --with all` of any build, and the users' programs. It needs Linux.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { eagerEnvironment } from "../../../support/eager-housekeeping.ts";
import { isAlive } from "../../../support/service/started-command.ts";
import { freePort, run, type Service, startService } from "../../compat/runner/process.ts";
import { until } from "../waiting.ts";

export const serviceNames = ["registry", "catalog", "connect", "rest", "mqtt", "sql", "ksql", "console"] as const;
export type ServiceName = (typeof serviceNames)[number];
export const processNames = ["broker", ...serviceNames] as const;
export type ProcessName = (typeof processNames)[number];

/** The intervals are named one by one, because releases up to 0.4 do not know `eagerEnvironment`. */
const settings = [
  "offsets.retention.check.interval.ms=1000",
  "log.retention.check.interval.ms=1000",
  "log.initial.task.delay.ms=1000",
  "transaction.remove.expired.transaction.cleanup.interval.ms=1000",
  "delegation.token.expiry.check.interval.ms=1000",
  "connect.offset.flush.interval.ms=1000",
  "connect.exactly.once.source.support=enabled",
  "catalog.warehouse=warehouse",
];

export class Machine {
  readonly #build: string;
  readonly #folder: string;
  readonly #preload: string;
  readonly #ports = new Map<ProcessName, number>();
  #command: Service | null = null;

  constructor(build: string, folder: string) {
    this.#build = build;
    this.#folder = folder;
    this.#preload = this.bundle(new URL("preload.ts", import.meta.url), "preload.cjs");
    writeFileSync(join(folder, "blum.log"), "");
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

  /** Bundles one file with the libraries of the build under test, and returns the program's path. */
  bundle(source: URL, name: string): string {
    const outfile = join(this.#folder, name);
    const stdin = { contents: readFileSync(source, "utf8"), loader: "ts", resolveDir: this.#build } as const;
    const js = "import { createRequire as requireOf } from 'node:module'; const require = requireOf(process.argv[1]);";
    const form = name.endsWith(".mjs") ? ({ format: "esm", banner: { js } } as const) : {};
    buildSync({ stdin, outfile, bundle: true, platform: "node", target: "node20", ...form });
    return outfile;
  }

  /** Starts Node on the world's clocks. */
  launch(name: string, args: readonly string[]): Service {
    const env = {
      ...eagerEnvironment,
      NODE_OPTIONS: `--require ${JSON.stringify(this.#preload)}`,
      WORLD_FOLDER: this.#folder,
      AWS_EC2_METADATA_DISABLED: "true",
    };
    return startService(process.execPath, args, { cwd: this.#folder, env, logFile: join(this.#folder, `${name}.log`) });
  }

  async start(): Promise<void> {
    for (const name of processNames) if (!this.#ports.has(name)) this.#ports.set(name, await freePort());
    const listeners = serviceNames.map((name) => `${name}.listeners=${this.urlOf(name)}`);
    const sets = [...settings, ...listeners].flatMap((setting) => ["--set", setting]);
    const flags = ["--secure", "--json", "--with", "all", "--data", "data", "--listen", this.bootstrap];
    await this.untilStarted(serviceNames, () => {
      this.#command = this.launch("blum", [join(this.#build, "bin/blum"), "start", ...flags, ...sets]);
    });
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
    await until("the services have ended with their command", () => !children.some(isAlive));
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
    return run(process.execPath, [join(this.#build, "bin/blum"), ...args], { cwd: this.#folder, env });
  }

  #children(): number[] {
    const { pid } = this.#command!;
    return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);
  }
}
