// One cluster with its services: `blum start --secure --with all`, with ports and a folder of its own. It needs Linux.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { isAlive } from "../../../support/service/started-command.ts";
import { freePort, run, type Service } from "../../compat/runner/process.ts";
import { until } from "../waiting.ts";
import type { Machine } from "./machine.ts";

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
];

/** Release 0.4 deletes an idle share group at this check, so it runs without this setting. */
const eagerGroupExpiry = "offsets.retention.check.interval.ms=1000";

/** Runs a command of blum on one of the clusters. */
export type Blum = (...args: readonly string[]) => Promise<{ readonly output: string }>;

/** The exit code is ignored, because a list that shows trouble ends with 1. */
export async function jsonOf<Result>(blum: Blum, args: readonly string[]): Promise<Result> {
  const { output } = await blum(...args, "--json");
  const json = /^[[{].*[\]}]$/ms.exec(output);
  if (json === null) throw new Error(`blum ${args.join(" ")} has failed: ${output}`);
  return JSON.parse(json[0]);
}

export class Site {
  /** What each process had read when the site's first start was over. */
  readonly firstStartBytes = new Map<ProcessName, number>();
  readonly folder: string;
  readonly warehouse: string;
  readonly #machine: Machine;
  readonly #ports = new Map<ProcessName, number>();
  #command: Service | null = null;

  /** The log lies beside the folder, so that it outlives a disaster. */
  constructor(machine: Machine, folder: string, warehouse = `${folder}-warehouse`) {
    this.#machine = machine;
    this.folder = folder;
    this.warehouse = warehouse;
    mkdirSync(folder);
    writeFileSync(`${folder}.log`, "");
  }

  get log(): string {
    return readFileSync(`${this.folder}.log`, "utf8");
  }

  /** The options that name this cluster in a command. */
  get asTarget(): string[] {
    return ["-b", this.bootstrap, "--command-config", this.secureFile("admin.properties")];
  }

  get asSource(): string[] {
    return ["--from", this.bootstrap, "--from-config", this.secureFile("admin.properties")];
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.#ports.get("broker")}`;
  }

  urlOf(name: ServiceName): string {
    return `${name === "mqtt" ? "mqtts" : "https"}://127.0.0.1:${this.#ports.get(name)}`;
  }

  secureFile(name: string): string {
    return join(this.folder, "data-secure", name);
  }

  async start(...options: readonly string[]): Promise<void> {
    const { blumFile, needsOldSettings, runsRelease04 } = this.#machine;
    for (const name of processNames) if (!this.#ports.has(name)) this.#ports.set(name, await freePort());
    const sets = [
      ...settings,
      ...(needsOldSettings ? ["connect.exactly.once.source.support=enabled"] : []),
      ...serviceNames.map((name) => `${name}.listeners=${this.urlOf(name)}`),
      ...(runsRelease04 ? [] : [eagerGroupExpiry]),
      `catalog.warehouse=${this.warehouse}`,
    ].flatMap((setting) => ["--set", setting]);
    const place = ["--data", join(this.folder, "data"), "--listen", this.bootstrap];
    // Faults and measurements aim at the processes of all services, so none may be dormant. In release 0.4 none is.
    const eager = runsRelease04 ? [] : ["--eager-services"];
    const words = ["start", "--secure", "--json", "--with", "all", ...eager, ...place, ...sets, ...options];
    await this.untilStarted(serviceNames, () => {
      this.#command = this.#machine.launch(basename(this.folder), [blumFile, ...words]);
    });
    if (this.firstStartBytes.size === 0)
      for (const name of processNames) this.firstStartBytes.set(name, this.bytesReadBy(name));
  }

  /** Runs `cause`, and waits until each of the services has said anew that it is ready. */
  async untilStarted(names: readonly ServiceName[], cause: () => unknown): Promise<void> {
    const from = this.log.length;
    await cause();
    await until(`a new process is ready for ${names.join(", ")}`, () => {
      const news = this.log.slice(from);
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

  /** Kills the processes, and deletes all that they have stored. */
  async destroy({ keepsWarehouse = false } = {}): Promise<void> {
    await this.kill();
    rmSync(this.folder, { recursive: true });
    if (!keepsWarehouse) rmSync(this.warehouse, { recursive: true, force: true });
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
    return this.#machine.node([this.#machine.blumFile, ...args], env);
  }

  /** Rejects unless the command succeeds. */
  async mustBlum(...args: readonly string[]): Promise<void> {
    const { code, output } = await this.blum(...args);
    if (code !== 0) throw new Error(`blum ${args.join(" ")} has ended with ${code}: ${output}`);
  }

  blumJson<Result>(...args: readonly string[]): Promise<Result> {
    return jsonOf((...words) => this.blum(...words), args);
  }

  #children(): number[] {
    const { pid } = this.#command!;
    return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);
  }
}
