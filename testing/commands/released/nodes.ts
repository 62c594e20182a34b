// One or three nodes on a directory of their own. Any build can start them, one after another, on the same ports.
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ApiKey } from "@blumfeld/core/protocol";
import { Asker } from "../../suites/coordinators/asker.ts";
import { freePort, mustRun, type Service, startService } from "../compat/runner/process.ts";
import { waitForBroker } from "../compat/runner/properties.ts";

const clusterIdDefault = "cmVsZWFzZWQtYnktdXMtMQ";
const readyMsMax = 120_000;

export type Ending = "cleanly" | "by kill -9";
/** Null omits a setting. */
export type Properties = Readonly<Record<string, string | number | boolean | null>>;

interface Ports {
  readonly plain: number;
  /** The port of the listener that requires a login. */
  readonly login: number;
  readonly controller: number;
}
interface Node {
  readonly id: number;
  readonly ports: Ports;
  readonly dataDirectory: string;
  readonly propertiesFile: string;
  readonly logFile: string;
  service: Service | null;
}

export class ReleasedNodes {
  readonly root: string;
  readonly nodes: readonly Node[];
  /** How many brokers each node runs, by `--cores`. */
  readonly #coreCount: number;

  private constructor(root: string, nodes: readonly Node[], coreCount: number) {
    this.root = root;
    this.nodes = nodes;
    this.#coreCount = coreCount;
  }

  static async prepare(root: string, count: number, more: Properties = {}, coreCount = 1): Promise<ReleasedNodes> {
    const nodes: Node[] = [];
    for (let id = 1; id <= count; id++) {
      const home = join(root, `node-${id}`);
      mkdirSync(home, { recursive: true });
      nodes.push({
        id,
        ports: { plain: await freePorts(coreCount), login: await freePorts(coreCount), controller: await freePort() },
        dataDirectory: join(home, "data"),
        propertiesFile: join(home, "server.properties"),
        logFile: join(home, "node.log"),
        service: null,
      });
    }
    const voters = nodes.map(({ id, ports }) => `${id}@127.0.0.1:${ports.controller}`).join(",");
    for (const node of nodes)
      writeFileSync(node.propertiesFile, propertiesOf(node, voters, count, join(root, "remote"), more));
    return new ReleasedNodes(root, nodes, coreCount);
  }

  get ports(): number[] {
    return this.nodes.map(({ ports }) => ports.plain);
  }

  get bootstrapServers(): string {
    return this.nodes.map(({ ports }) => `127.0.0.1:${ports.plain}`).join(",");
  }

  get loginServers(): string {
    return this.nodes.map(({ ports }) => `127.0.0.1:${ports.login}`).join(",");
  }

  async format(build: string, clusterId = clusterIdDefault): Promise<void> {
    for (const { propertiesFile } of this.nodes)
      await blum(build, ["kafka-storage", "format", "--cluster-id", clusterId, "--config", propertiesFile]);
  }

  /** Starts these nodes, and waits until every node lists all. Default: all nodes. */
  async start(build: string, ids: readonly number[] = this.nodes.map(({ id }) => id)): Promise<void> {
    const cores = this.#coreCount > 1 ? ["--cores", `${this.#coreCount}`] : [];
    for (const node of this.nodes.filter(({ id }) => ids.includes(id))) {
      const { logFile, propertiesFile } = node;
      node.service = startService(
        process.execPath,
        [join(build, "bin", "blum"), "start", "--config", propertiesFile, "--log-level", "info", ...cores],
        { cwd: this.root, logFile },
      );
    }
    for (const { logFile, ports, service } of this.nodes) {
      if (this.#coreCount > 1) await untilReadyLine(logFile, service!);
      await waitForBroker(ports.plain, readyMsMax, () => service!.exitCode()).catch((error: Error) => {
        throw new Error(`${error.message}\n${readFileSync(logFile, "utf8").slice(-2000)}`);
      });
    }
    for (const { id, ports } of this.nodes) await this.#waitUntilAllListed(id, ports.plain);
  }

  /** A node answers before it has learned that the others run. Until then its metadata lacks them, and so would a list of the groups of all brokers. */
  async #waitUntilAllListed(id: number, port: number): Promise<void> {
    await using asker = new Asker([port]);
    const untilMs = performance.now() + readyMsMax;
    const brokerCount = this.nodes.length * this.#coreCount;
    while ((await asker.ask(port, ApiKey.Metadata, 12, { topics: [] })).brokers.length < brokerCount) {
      if (performance.now() > untilMs) throw new Error(`node ${id} did not list all nodes within ${readyMsMax} ms`);
      await new Promise((wake) => setTimeout(wake, 50));
    }
  }

  /** Stops these nodes, by SIGTERM or by SIGKILL. Default: all nodes. */
  async stop(how: Ending, ids: readonly number[] = this.nodes.map(({ id }) => id)): Promise<void> {
    const stopped = this.nodes.filter(({ id, service }) => ids.includes(id) && service !== null);
    const outcomes = await Promise.all(
      stopped.map(async (node) => {
        const service = node.service!;
        node.service = null;
        return stopProcess(service, how, `node ${node.id}`);
      }),
    );
    const wrong = outcomes.filter((text) => text !== null);
    if (wrong.length > 0) throw new Error(wrong.join("; "));
  }

  /** What the nodes logged at level error. */
  errors(): string[] {
    return this.nodes.flatMap(({ id, logFile }) => errorsIn(logFile, `node ${id}`));
  }

  /** Moves what was logged so far to other files, so that `errors` returns only what is logged from now on. */
  beginLogs(): void {
    for (const { logFile } of this.nodes) {
      if (existsSync(logFile)) copyFileSync(logFile, `${logFile}.before`);
      writeFileSync(logFile, "");
    }
  }
}

/** Searches run one at a time. Two at once would take turns, and neither would get consecutive ports. */
let lastSearch: Promise<unknown> = Promise.resolve();

/** The first of `count` free ports in a row, because each core listens one port above the core before it. */
function freePorts(count: number): Promise<number> {
  const search = lastSearch.then(() => searchPorts(count));
  lastSearch = Promise.allSettled([search]);
  return search;
}

async function searchPorts(count: number): Promise<number> {
  let first = await freePort();
  let last = first;
  while (last - first + 1 < count) {
    const port = await freePort();
    if (port !== last + 1) first = port;
    last = port;
  }
  return first;
}

/** The brokers of a killed `blum start --cores` respond on its ports for a moment longer, so a response proves nothing. */
async function untilReadyLine(logFile: string, service: Service): Promise<void> {
  const untilMs = performance.now() + readyMsMax;
  while (!readFileSync(logFile, "utf8").includes(" ready on ")) {
    if (service.exitCode() !== undefined || performance.now() > untilMs)
      throw new Error(`the node has not become ready:\n${readFileSync(logFile, "utf8").slice(-2000)}`);
    await new Promise((wake) => setTimeout(wake, 50));
  }
}

/**
 * Stops a process, by SIGTERM or by SIGKILL. Returns a complaint if it did not stop cleanly after SIGTERM, else null.
 */
export async function stopProcess(service: Service, how: Ending, name: string): Promise<string | null> {
  if (how === "by kill -9") return service.kill().then(() => null);
  const { code, killed } = await service.stop();
  return code === 0 && !killed ? null : `${name} did not stop cleanly (exit code ${code})`;
}

/** The lines of a log at level error. */
export function errorsIn(logFile: string, name: string): string[] {
  const lines = existsSync(logFile) ? readFileSync(logFile, "utf8").split("\n") : [];
  // With `--cores`, each line begins with its broker.
  return lines
    .filter((line) => /^\{("broker":\d+,)?"level":50/.test(line))
    .map((line) => `${name}: ${line.slice(0, 1000)}`);
}

/** Runs a `blum` command of the given build. */
export async function blum(build: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  return mustRun(process.execPath, [join(build, "bin", "blum"), ...args], { env });
}

function propertiesOf(
  { dataDirectory, id, ports }: Node,
  voters: string,
  count: number,
  remote: string,
  more: Properties,
): string {
  const replicas = { "replication.factor": count, "min.isr": count === 1 ? 1 : 2, "num.partitions": 4 };
  const internal = Object.entries(replicas).flatMap(([name, value]) => [
    ...(name === "min.isr" ? [] : [[`offsets.topic.${name}`, value]]),
    [`transaction.state.log.${name}`, value],
    [`share.coordinator.state.topic.${name}`, value],
  ]);
  const entries: Properties = {
    "process.roles": "broker,controller",
    "node.id": id,
    "controller.quorum.voters": voters,
    "controller.listener.names": "CONTROLLER",
    listeners: `PLAINTEXT://127.0.0.1:${ports.plain},LOGIN://127.0.0.1:${ports.login},CONTROLLER://127.0.0.1:${ports.controller}`,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS;User:keeper",
    "delegation.token.secret.key": "a secret of this check",
    "log.dirs": dataDirectory,
    "default.replication.factor": count,
    ...Object.fromEntries(internal),
    // Nothing may expire between the first and the last time that the stored data is read.
    "log.retention.ms": -1,
    "offsets.retention.minutes": 2_147_483_647,
    "transactional.id.expiration.ms": 2_147_483_647,
    "producer.id.expiration.ms": 2_147_483_647,
    "log.segment.bytes": 1_048_576,
    // The log start offset that DeleteRecords sets must soon be on disk, because a kill would otherwise undo it.
    "log.flush.offset.checkpoint.interval.ms": 500,
    "group.initial.rebalance.delay.ms": 0,
    "remote.log.storage.system.enable": true,
    "remote.log.manager.task.interval.ms": 500,
    "rsm.config.dir": remote,
    "rlmm.config.remote.log.metadata.topic.num.partitions": 2,
    "rlmm.config.remote.log.metadata.topic.replication.factor": count,
    ...more,
  };
  return Object.entries(entries)
    .filter(([, value]) => value !== null)
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");
}
