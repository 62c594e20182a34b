// `blum start --with NAMES`: runs each named service in a process of its own, so that no service can block the broker's event loop or crash the broker. A
// service starts after those whose addresses it needs, and stops before them. One without stored work stays dormant until its first request.

import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { createProcessLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { colors } from "@blumfeld/terminal/colors";
import { clientOptionsOf } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import type { ShopDemo } from "../demo/shop/shop-demo.ts";
import { howToReach, whoCanReach } from "./how-to-reach.ts";
import { type ServiceFlags, ServiceProcess } from "./service-process.ts";
import type { ServiceRow } from "./service-row.ts";
import { openServicesFolder } from "./services-folder.ts";
import { StoredWork } from "./stored-work.ts";
import { connectionTo, type Surroundings } from "./surroundings.ts";
import { mustRun, watchForWork } from "./work-watch.ts";

/** How long the cluster may take to respond to a question about stored work. */
const pollMsMax = 5_000;

/** What uses the services, so it starts after them and stops before them. */
interface Application {
  start(surroundings: Surroundings, urls: Readonly<Record<string, string>>): Promise<void>;
  stop(): Promise<void>;
  kill(): void;
}

export class ServiceProcesses {
  /** The settings from `--set` that are for the broker and not for a service. */
  readonly brokerSettings: readonly string[];
  readonly #io: CliIo;
  readonly #flags: ServiceFlags;
  readonly #services: readonly ServiceProcess[];
  #started: Promise<unknown> = Promise.resolve();
  readonly #stop = new AbortController();
  /** Looks for the work of dormant services. */
  #admin: Admin | null = null;
  #demo: ShopDemo | null = null;
  #application: Application | null = null;
  #onAddress = (): void => {};

  /** Creates the services that `--with` names. Throws CliFailure for a name that is not a service. */
  constructor(io: CliIo, flags: ServiceFlags & { readonly with: string }, table: readonly ServiceRow[]) {
    const names = flags.with.split(",").map((name) => name.trim());
    const unknown = names.find((name) => name !== "all" && !table.some((row) => row.name === name));
    if (unknown !== undefined)
      throw new CliFailure(
        `--with ${unknown}: this service does not exist`,
        `choose from ${["all", ...table.map(({ name }) => name)].join(", ")}`,
        exitCode.usage,
      );
    const rows = table.filter(
      ({ isOnlyByName, name }) => names.includes(name) || (names.includes("all") && !isOnlyByName),
    );
    this.#io = io;
    this.#flags = flags;
    this.#services = rows.map(
      (row) =>
        new ServiceProcess(row, {
          io,
          flags,
          neighbours: () => this.neighboursOf(row),
          onAddress: () => {
            this.#onAddress();
            // At its first address, the service's users have no process yet.
            for (const user of this.#usersOf(row)) user.restart();
          },
        }),
    );
    // Commands look for the expected services at their usual ports.
    const isMoved = ({ name }: ServiceRow): boolean =>
      flags.set.some((text) => text.startsWith(`${name}.`) && /\.(listeners|port)=/.test(text));
    const expected = rows.filter((row) => !isMoved(row));
    this.brokerSettings = [
      `blumfeld.services=${expected.map(({ name }) => name).join()}`,
      ...flags.set.filter((text) => !rows.some(({ name }) => text.startsWith(`${name}.`))),
    ];
  }

  /**
   * Resolves when every service is ready. Rejects if one cannot start at all, for example because a setting is wrong.
   * `onAddress` is called whenever a service has a new address.
   */
  async start(surroundings: Surroundings, onAddress = (): void => {}): Promise<void> {
    this.#onAddress = onAddress;
    const folder = this.#folderFor(surroundings);
    const isEager = this.#flags.eagerServices === true || this.#flags.demo === true;
    const watching = isEager ? null : this.#watchParts(surroundings, folder);
    const starts = new Map<string, Promise<void>>();
    // The table lists each service after those that it needs.
    for (const service of this.#services) {
      const needed = Object.keys(service.row.neighbours ?? {}).map((name) => starts.get(name));
      const mayWait = service.row.onDemand && watching?.then(async (parts) => !(await mustRun(service.row, parts)));
      const start = Promise.all([mayWait, ...needed]).then(([waits]) =>
        waits ? service.startOnDemand(surroundings, folder) : service.start(surroundings, folder),
      );
      starts.set(service.row.name, start);
    }
    this.#started = Promise.all(starts.values());
    const demo = this.#flags.demo === true ? this.#startDemo(surroundings, folder, starts) : null;
    // A stop interrupts the demo's requests to the services.
    const [parts] = await Promise.all([
      watching,
      this.#started,
      demo?.catch((error) => (this.#stop.signal.aborted ? null : Promise.reject(error))),
    ]);
    if (parts !== null) void watchForWork(this.#services, parts).then(() => parts.admin.close());
    if (this.#stop.signal.aborted) return;
    const reached = this.#services.flatMap(({ ready, row }) => (ready === null ? [] : [{ ...ready, row }]));
    const reach = whoCanReach(reached, surroundings);
    if (this.#flags.json === true) this.#io.error(reach);
    else this.#io.out(reach + howToReach(reached, surroundings));
    if (demo !== null) this.#announceDemo();
    await this.#application?.start(surroundings, Object.fromEntries(reached.map(({ row, url }) => [row.name, url])));
  }

  /** Call this before `start`. */
  serve(application: Application): void {
    this.#application = application;
  }

  /** Resolves when `start` has given every service its address. */
  async whenStarted(): Promise<void> {
    await this.#started;
  }

  /** Returns the settings by which the service `row` finds the other services that run here. */
  neighboursOf(row: ServiceRow): Record<string, string> {
    const found = Object.entries(row.neighbours ?? {}).map(([name, setting]) => [setting, this.addressOf(name)?.()]);
    return Object.fromEntries(found.filter(([, url]) => url != null));
  }

  /**
   * Returns undefined if `--with` does not name the service. Otherwise returns a function that tells the service's current address, or null until the service
   * is ready.
   */
  addressOf(name: string): (() => string | null) | undefined {
    const service = this.#services.find(({ row }) => row.name === name);
    return service === undefined ? undefined : () => service.ready?.url ?? null;
  }

  /** Stops the services. One that has not ended after its `shutdown.graceful.ms` is killed. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#demo?.stop(), this.#application?.stop()]);
    const stops = new Map<ServiceProcess, Promise<void>>();
    for (const service of this.#services.toReversed())
      stops.set(service, service.stop(Promise.all(this.#usersOf(service.row).map((user) => stops.get(user)))));
    await Promise.all([...stops.values(), this.#admin?.close()]);
    await this.#demo?.removeFiles();
  }

  killAll(): void {
    this.#application?.kill();
    for (const service of this.#services) service.kill();
  }

  async #watchParts(surroundings: Surroundings, folder: string | null) {
    const options = await clientOptionsOf(this.#io, connectionTo(surroundings));
    const admin = new Admin({ ...options, apiTimeoutMs: pollMsMax });
    this.#admin = admin;
    const logger = createProcessLogger({ level: this.#flags.logLevel, isTerminal: this.#io.isTerminal });
    return { admin, logger, work: new StoredWork(admin, folder), timers: systemTimers, signal: this.#stop.signal };
  }

  async #startDemo(
    { bootstrap }: Surroundings,
    folder: string | null,
    starts: Map<string, Promise<void>>,
  ): Promise<void> {
    const { ShopDemo } = await import("../demo/shop/shop-demo.ts");
    if (this.#stop.signal.aborted) return;
    this.#demo = new ShopDemo({
      bootstrap,
      folder: folder === null ? null : join(folder, "demo"),
      urlOf: (name) => starts.get(name)!.then(() => this.addressOf(name)!()!),
      onFailure: (part, error) => this.#io.error(`The demo's ${part} has stopped: ${plainText(errorMessage(error))}\n`),
    });
    await this.#demo.start();
  }

  #announceDemo(): void {
    const url = this.addressOf("console")?.() ?? undefined;
    if (this.#flags.json === true) return this.#io.out(`${JSON.stringify({ demo: true, url })}\n`);
    const watch = url === undefined ? "`blum consume orders`" : colors.green(`${url}/#/pipeline`);
    this.#io.out(
      `\nThe demo runs: ${watch}\nOne consumer group falls behind, and a payment is a dead letter. Can you find them?\n`,
    );
  }

  #usersOf({ name }: ServiceRow): readonly ServiceProcess[] {
    return this.#services.filter(({ row }) => row.neighbours?.[name] !== undefined);
  }

  /** The folder beside the broker's data; null if that is in memory, or if the folder cannot be written. */
  #folderFor({ clusterId, dataDirectory }: Surroundings): string | null {
    if (dataDirectory === null) return null;
    const logger = createProcessLogger({ level: this.#flags.logLevel, isTerminal: this.#io.isTerminal });
    const hasJobsThere =
      this.addressOf("sql") !== undefined && !this.#flags.set.some((text) => text.startsWith("sql.state.dir="));
    try {
      const { path, warnings } = openServicesFolder(dataDirectory, clusterId);
      for (const warning of hasJobsThere ? warnings : []) logger.warn({}, warning);
      return path;
    } catch (error) {
      const reason = `no folder can be created beside the broker's data (${(error as Error).message})`;
      if (hasJobsThere)
        logger.warn({}, `SQL jobs end with this command, because ${reason}; name one with --set sql.state.dir=FOLDER`);
      else logger.info({}, reason);
      return null;
    }
  }
}
