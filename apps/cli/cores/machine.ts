// `blum start --cores N`: a broker for each core, from one file, with one log, one metrics page and one stop.
import { existsSync, mkdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname, resolve } from "node:path";
import { type BrokerSettings, formatHostAndPort, isLoopback, parseListener } from "@blumfeld/core/model/settings";
import { machineName } from "@blumfeld/host/process";
import { TcpNetwork } from "@blumfeld/host/transport";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import { configureNode, formatStorage, freePorts, type StartOptions } from "blumfeld";
import { nodeOptionsVariable } from "../base/supervised.ts";
import {
  awaitOrphans,
  NodeProcess,
  type Nodes,
  type ReadyNode,
  type Started,
  type SupervisorOptions,
} from "../cluster/supervisor.ts";
import { refuseFewerCores, refuseMountPoints } from "./core-directories.ts";
import { planCores, takenId } from "./core-settings.ts";
import { startMachinePage } from "./machine-page.ts";

const coreCountMax = 256;
/** The first restart comes at once. The delay doubles for a broker that keeps dying. */
const restartMs = 50;

export function coreCountOf(text: string): number {
  const count = text === "all" ? Math.min(availableParallelism(), coreCountMax) : /^\d+$/.test(text) ? Number(text) : 0;
  if (count >= 1 && count <= coreCountMax) return count;
  throw new CliFailure(
    `--cores ${text} is not an integer from 1 to ${coreCountMax}`,
    "or write --cores all",
    exitCode.usage,
  );
}

export class Machine implements Nodes {
  readonly processes: readonly NodeProcess[];
  readonly #settings: readonly BrokerSettings[];
  readonly #options: StartOptions;
  readonly #say: (line: string) => void;
  #page: Awaited<ReturnType<typeof startMachinePage>> | null = null;

  /** Throws if the settings do not allow so many brokers. */
  static async plan(count: number, options: StartOptions, supervision: SupervisorOptions): Promise<Machine> {
    const { settings } = configureNode(options);
    refuseFewerCores(settings, count);
    refuseMountPoints(settings, count);
    const properties = { ...options.properties, ...(await fixedControllerPort(settings)) };
    return new Machine(count, { ...options, properties }, supervision);
  }

  private constructor(count: number, options: StartOptions, supervision: SupervisorOptions) {
    const cores = planCores(configureNode(options).settings, count).map(({ nodeId, properties }) => ({
      nodeId,
      own: { ...options, properties: { ...options.properties, ...properties } },
    }));
    this.#options = options;
    this.#say = (line) => supervision.io.error(`${line}\n`);
    this.#settings = cores.map(({ own }) => configureNode(own).settings);
    this.processes = cores.map(({ nodeId, own }, core) => {
      const label = (line: string) =>
        line.startsWith('{"') ? `{"broker":${nodeId},${line.slice(1)}` : `broker ${nodeId}: ${line}`;
      // A topic may need all brokers, and the others start only when the first is ready.
      const topics = core === count - 1 ? own.topics : undefined;
      const declaredUsers = core === 0 ? own.declaredUsers : undefined;
      const { bothLoopbacks } = own;
      const coreUse = { brokerCount: count, conflictingFlag: null };
      const environment = {
        [nodeOptionsVariable]: JSON.stringify({
          properties: own.properties,
          topics,
          declaredUsers,
          bothLoopbacks,
          coreUse,
        }),
      };
      return new NodeProcess({ nodeId, args: argumentsOf(own), environment, label, restartMs }, supervision);
    });
  }

  async start(): Promise<Started | null> {
    const [first, ...others] = this.processes as [NodeProcess, ...NodeProcess[]];
    const { controllerListenerNames, listeners, logDirectories, nodeId } = this.#settings[0]!.shape;
    const dataDirectory = resolve(logDirectories[0]!);
    const isNew = this.#settings.map(({ shape }) => !existsSync(`${shape.metadataLogDirectory}/meta.properties`));
    mkdirSync(dirname(dataDirectory), { recursive: true });
    const places = this.#settings.map(({ shape }) => ({ nodeId: shape.nodeId, directory: shape.logDirectories[0]! }));
    await awaitOrphans(
      { lockFile: `${dataDirectory}-cores.lock`, name: dataDirectory, flag: "--cores" },
      places,
      this.#say,
    );
    const pages = () =>
      this.processes.map((one) => ({ nodeId: one.nodeId, metricsUrl: one.ready?.metricsUrl ?? null }));
    if (this.#options.metrics != null) this.#page = await startMachinePage(this.#options.metrics, pages);
    // The others need the cluster's id, and may need the first one's controller.
    const ready = await first.start();
    if (ready === null) return null;
    const added = this.#settings.filter((_, core) => core > 0 && isNew[core]);
    for (const settings of added) refuseTakenId(settings, ready);
    for (const settings of added) formatStorage(settings, { clusterId: ready.clusterId, ignoreFormatted: true });
    const all = [ready, ...(await Promise.all(others.map((one) => one.start())))];
    if (all.includes(null)) return null;
    if (!isNew[0] && added.length > 0)
      this.#say("the new brokers are empty: a balancer fills them (--with balancer), or `blum cluster balance --yes`");
    const forClients = listeners.filter(({ listenerName }) => !controllerListenerNames.includes(listenerName));
    const { host, port } = forClients[0]!;
    return {
      bootstrap: all.map((one) => one!.bootstrap).join(),
      clusterId: ready.clusterId,
      nodeId,
      host: ["", "0.0.0.0", "::"].includes(host) ? "127.0.0.1" : host,
      isBrokerOpen: forClients.some((listener) => !isLoopback(listener.host)),
      isAnyPort: port === 0,
      dataDirectory,
      secureDirectory: null,
      settings: this.#settings[0]!,
      metricsUrl: this.#page?.url,
    };
  }

  /** All hand over their leadership together. Only a controller waits, since the others may need it for that. */
  async stop(): Promise<void> {
    const last = this.#settings[0]!.shape.isController ? this.processes[0] : undefined;
    await Promise.all(this.processes.filter((one) => one !== last).map((one) => one.stop()));
    await last?.stop();
    await this.#page?.close();
  }
}

/** A single node's controller takes any port at each start. Further brokers have to know it. */
async function fixedControllerPort(settings: BrokerSettings): Promise<Record<string, string>> {
  const { controllerListenerNames, listeners } = settings.shape;
  const own = listeners.find(({ listenerName }) => listenerName === controllerListenerNames[0]);
  if (own?.port !== 0) return {};
  const [free] = await freePorts(new TcpNetwork(), own.host, 1);
  const texts = listeners.map(
    (one) => `${one.listenerName}://${formatHostAndPort(one.host, one === own ? free! : one.port)}`,
  );
  return { listeners: texts.join(), "controller.quorum.bootstrap.servers": formatHostAndPort(own.host, free!) };
}

/** An id that is registered with this core's own address is its own, as after the change of a disk. */
function refuseTakenId(settings: BrokerSettings, { registered }: ReadyNode): void {
  const { nodeId } = settings.shape;
  const other = registered.find((one) => one.nodeId === nodeId);
  const own = (settings.get("advertised.listeners") ?? settings.get("listeners")).map((text) => parseListener(text)!);
  const isOwn = ({ host, port }: { host: string; port: number }): boolean =>
    own.some((one) => [host, "auto"].includes(one.host || machineName()) && [port, 0].includes(one.port));
  if (other === undefined || other.endpoints.every(isOwn)) return;
  const { host, port } = other.endpoints[0]!;
  throw takenId(settings, nodeId, `the broker at ${formatHostAndPort(host, port)}`);
}

function argumentsOf({ dataDirectory, host, metrics, port, propertiesFile }: StartOptions): string[] {
  return [
    ...(propertiesFile === undefined ? ["--no-console"] : ["--config", propertiesFile]),
    ...(dataDirectory === undefined ? [] : ["--data", dataDirectory]),
    ...(host === undefined ? [] : ["--listen", formatHostAndPort(host, port!)]),
    ...(metrics == null ? [] : ["--metrics", "127.0.0.1:0"]),
  ];
}
