// One or three nodes on a directory of their own. Any build can start them, one after another, on the same ports.
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { poll } from "../../support/waiting.ts";
import { ClusterNode, readyMsMax } from "../compat/runner/cluster-node.ts";
import { NodeCluster } from "../compat/runner/node-cluster.ts";
import { mustRun, type Service } from "../compat/runner/process.ts";
import type { Properties } from "../compat/runner/properties.ts";

const clusterIdDefault = "cmVsZWFzZWQtYnktdXMtMQ";

export type Ending = "cleanly" | "by kill -9";
export type { Properties };

export class ReleasedNodes extends NodeCluster {
  readonly root: string;

  private constructor(root: string) {
    super([]);
    this.root = root;
  }

  static async prepare(root: string, count: number, more: Properties = {}, coreCount = 1): Promise<ReleasedNodes> {
    const cluster = new ReleasedNodes(root);
    for (let id = 1; id <= count; id++) cluster.nodes.push(await ClusterNode.prepare(root, id, { coreCount }));
    for (const node of cluster.nodes) node.configure({ ...propertiesOf(node, cluster), ...more });
    return cluster;
  }

  get ports(): number[] {
    return this.nodes.map(({ ports }) => ports.plain);
  }

  async format(build: string, clusterId = clusterIdDefault): Promise<void> {
    for (const { propertiesFile } of this.nodes)
      await blum(build, ["kafka-storage", "format", "--cluster-id", clusterId, "--config", propertiesFile]);
  }

  /** Starts these nodes, and waits until every node lists all. Default: all nodes. */
  async start(build: string, ids: readonly number[] = this.nodes.map(({ id }) => id)): Promise<void> {
    for (const node of ids.map((id) => this.node(id))) {
      const cores = node.coreCount > 1 ? ["--cores", `${node.coreCount}`] : [];
      const args = ["start", "--config", node.propertiesFile, "--log-level", "info", ...cores];
      node.launch(process.execPath, [join(build, "bin", "blum"), ...args], { cwd: this.root });
    }
    for (const node of this.nodes) if (node.coreCount > 1) await untilReadyLine(node);
    await this.untilRegistered();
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

/** The brokers of a killed `blum start --cores` respond on its ports for a moment longer, so a response proves nothing. */
async function untilReadyLine(node: ClusterNode): Promise<void> {
  const isReady = (): boolean => node.log().includes(" ready on ");
  const isFinal = (ready: boolean): boolean => ready || node.service?.exitCode() !== undefined;
  if (!(await poll(isReady, isFinal, { timeout: readyMsMax, interval: 50 })))
    throw new Error(`the node has not become ready:\n${node.log().slice(-2000)}`);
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

function propertiesOf({ ports }: ClusterNode, { nodes, root, voters }: ReleasedNodes): Properties {
  const count = nodes.length;
  const replicas = { "replication.factor": count, "min.isr": count === 1 ? 1 : 2, "num.partitions": 4 };
  const internal = Object.entries(replicas).flatMap(([name, value]) => [
    ...(name === "min.isr" ? [] : [[`offsets.topic.${name}`, value]]),
    [`transaction.state.log.${name}`, value],
    [`share.coordinator.state.topic.${name}`, value],
  ]);
  return {
    "controller.quorum.voters": voters,
    listeners: `PLAINTEXT://127.0.0.1:${ports.plain},LOGIN://127.0.0.1:${ports.second},CONTROLLER://127.0.0.1:${ports.controller}`,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS;User:keeper",
    "delegation.token.secret.key": "a secret of this check",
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
    "rsm.config.dir": join(root, "remote"),
    "rlmm.config.remote.log.metadata.topic.num.partitions": 2,
    "rlmm.config.remote.log.metadata.topic.replication.factor": count,
  };
}
