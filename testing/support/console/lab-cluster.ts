// A broker, the services beside it, and the console for them, all in this process. `shell` runs commands against them as a user's terminal would.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Admin, Producer } from "@blumfeld/client";
import { startConsole } from "@blumfeld/console";
import { type RunningService, startService } from "@blumfeld/service";
import { type RunningBroker, type StartOptions, startBroker } from "blumfeld";

const binFolder = fileURLToPath(new URL("../../../bin", import.meta.url));
const commandMsMax = 120_000;

type Place = { readonly bootstrapServers: string; readonly port: number };

/** For each service: the console's setting for its address, and how it is started. A service's code is loaded only by tests that need it. */
const services = {
  registry: {
    setting: "schema.registry.url",
    start: async (place: Place) => (await import("@blumfeld/registry")).startRegistry(place),
  },
  connect: {
    setting: "blumfeld.connect.url",
    async start(place: Place) {
      const { connectors } = await import("@blumfeld/connectors");
      return startService((await import("@blumfeld/connect")).connectServiceOf(connectors), place);
    },
  },
  sql: {
    setting: "blumfeld.sql.url",
    start: async (place: Place) => startService((await import("@blumfeld/sql")).sqlServiceOf([]), place),
  },
  ksql: {
    setting: "blumfeld.ksql.url",
    start: async (place: Place) => (await import("@blumfeld/ksql")).startKsql(place),
  },
} as const;
type ServiceName = keyof typeof services;

export interface LabOptions {
  /** Settings of the broker and of the console. */
  readonly broker?: Readonly<Record<string, string | number>>;
  readonly console?: Readonly<Record<string, string>>;
  /** The services that run beside the broker. */
  readonly services?: readonly ServiceName[];
  /** Whether the broker keeps its data on disk, so that it can be stopped and started again. */
  readonly isStored?: boolean;
}

export class LabCluster implements AsyncDisposable {
  readonly bootstrapServers: string;
  /** The console's address. */
  readonly url: string;
  /** A temporary folder, in which `shell` runs its commands. */
  readonly folder: string;
  readonly #options: StartOptions;
  readonly #services: Map<ServiceName, RunningService>;
  readonly #console: AsyncDisposable;
  #broker: RunningBroker;
  #admin: Admin | null = null;
  #producer: Producer | null = null;

  protected constructor(parts: Awaited<ReturnType<typeof startParts>>) {
    this.bootstrapServers = parts.broker.bootstrap;
    this.url = parts.web.url;
    this.folder = parts.folder;
    this.#options = parts.options;
    this.#services = parts.running;
    this.#console = parts.web;
    this.#broker = parts.broker;
  }

  static async start(options: LabOptions = {}): Promise<LabCluster> {
    return new LabCluster(await startParts(options));
  }

  get admin(): Admin {
    this.#admin ??= new Admin({ bootstrapServers: this.bootstrapServers });
    return this.#admin;
  }

  get producer(): Producer {
    this.#producer ??= new Producer({ bootstrapServers: this.bootstrapServers });
    return this.#producer;
  }

  urlOf(service: ServiceName): string {
    const running = this.#services.get(service);
    if (running === undefined) throw new Error(`the service ${service} does not run`);
    return running.url;
  }

  /** Runs a line in bash, where `blum` uses this broker and its services. Returns the standard output, and rejects if the line fails. */
  async shell(line: string): Promise<string> {
    const env = {
      PATH: `${binFolder}${delimiter}${process.env.PATH}`,
      HOME: this.folder,
      BLUM_BOOTSTRAP: this.bootstrapServers,
      BLUM_REGISTRY: this.#services.get("registry")?.url,
      BLUM_CONNECT: this.#services.get("connect")?.url,
    };
    const options = { cwd: this.folder, env, timeout: commandMsMax };
    return (await promisify(execFile)("bash", ["-e", "-o", "pipefail", "-c", line], options)).stdout;
  }

  /** Stops the broker. Returns a function that starts it again, at the same address and with the same data. */
  async stopBroker(): Promise<() => Promise<void>> {
    const { port } = this.#broker;
    await this.#broker.close();
    return async () => {
      this.#broker = await startBroker({ ...this.#options, port });
    };
  }

  async stopService(service: ServiceName): Promise<void> {
    await this.#services.get(service)?.close();
    this.#services.delete(service);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer?.close();
    await this.#admin?.close();
    await this.#console[Symbol.asyncDispose]();
    for (const service of [...this.#services.keys()]) await this.stopService(service);
    await this.#broker.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export async function startParts(lab: LabOptions) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-console-"));
  const properties = { "group.initial.rebalance.delay.ms": 0, ...lab.broker };
  const options: StartOptions =
    lab.isStored === true
      ? { dataDirectory: join(folder, "data"), port: 0, properties }
      : { storage: "memory", port: 0, properties };
  const broker = await startBroker(options);
  const place = { bootstrapServers: broker.bootstrap, port: 0 };
  const running = new Map<ServiceName, RunningService>();
  for (const name of lab.services ?? []) running.set(name, await services[name].start(place));
  const addresses = Object.fromEntries([...running].map(([name, { url }]) => [services[name].setting, url]));
  const web = await startConsole({ ...place, properties: { ...addresses, ...lab.console } });
  return { folder, options, broker, running, web };
}
