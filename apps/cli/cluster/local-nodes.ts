// Manages the files of a cluster whose nodes all run on this machine. Each node has a folder in the data directory with its server.properties and its data. The
// first start creates these folders, later starts use them.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { randomUuid } from "@blumfeld/core/base";
import { formatProperties, parseProperties } from "@blumfeld/core/model/settings";
import { awaitLock, FileDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { TcpNetwork } from "@blumfeld/host/transport";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import {
  clusterBrokersMax,
  clusterDirectory,
  configureNode,
  controllerCountOf,
  defaultBrokersDirectory,
  defaultDataDirectory,
  formatStorage,
  freePorts,
  planCluster,
  restoreNodeFolders,
} from "blumfeld";
import { orphanMsMax } from "./stop-request.ts";

export interface LocalNode {
  readonly nodeId: number;
  readonly propertiesFile: string;
}

export interface LocalClusterOptions {
  readonly brokerCount: number;
  readonly dataDirectory: string;
  /**
   * Called for each cluster that is moved out of the data directory into a directory of its own. This happens if an earlier version has created several
   * clusters in the data directory. `line` tells the user about the move.
   */
  readonly onMoved: (line: string) => void;
  readonly host: string;
  /** The port of the first broker. Each further broker gets the next higher port. 0: every broker gets a free port. */
  readonly port: number;
  readonly properties: Readonly<Record<string, string>>;
}

const propertiesName = "server.properties";

/** Returns the default data directory of `blum start --brokers`: `blumfeld-data-brokers`, or `blumfeld-data` if an earlier version created a cluster there. */
export function brokersDirectory(): string {
  return clusterDirectory(new FileDisk(), resolve(defaultBrokersDirectory), resolve(defaultDataDirectory), "/data");
}

/**
 * Returns the nodes of the cluster in the data directory. Creates them if there are none. Throws CliFailure if the directory holds a cluster with another
 * number of brokers.
 */
export async function localNodes(options: LocalClusterOptions): Promise<readonly LocalNode[]> {
  const { brokerCount } = options;
  if (!Number.isInteger(brokerCount) || brokerCount < 1 || brokerCount > clusterBrokersMax)
    throw new CliFailure(
      `--brokers ${brokerCount} is not an integer from 1 to ${clusterBrokersMax}`,
      "one broker per core is best",
      exitCode.usage,
    );
  const root = resolve(options.dataDirectory);
  for (const line of restoreNodeFolders({ disk: new FileDisk(), random: systemRandom }, root, "/data"))
    options.onMoved(line);
  const fileOf = (nodeId: number): string => join(root, `node-${nodeId}`, propertiesName);
  const present = Array.from({ length: clusterBrokersMax }, (_, index) => fileOf(index + 1)).filter(existsSync).length;
  if (present > 0 && present !== brokerCount)
    throw new CliFailure(
      `${root} holds a cluster of ${present} brokers, not of ${brokerCount}`,
      `start it with --brokers ${present}, or choose another directory with --data`,
      exitCode.usage,
    );
  if (present === 0) await create(options, root, fileOf);
  return Array.from({ length: brokerCount }, (_, index) => ({ nodeId: index + 1, propertiesFile: fileOf(index + 1) }));
}

async function create(options: LocalClusterOptions, root: string, fileOf: (nodeId: number) => string): Promise<void> {
  const { brokerCount, host, port, properties } = options;
  for (let nodeId = 1; nodeId <= brokerCount; nodeId++) {
    const folder = dirname(fileOf(nodeId));
    const other = existsSync(folder) ? readdirSync(folder).find((name) => name !== "data") : undefined;
    if (other !== undefined)
      throw new CliFailure(
        `${folder} is not a broker's directory: it contains ${other}`,
        "choose another directory for the brokers with --data",
      );
  }
  const network = new TcpNetwork();
  const clientPorts =
    port === 0
      ? await freePorts(network, host, brokerCount)
      : Array.from({ length: brokerCount }, (_, index) => port + index);
  const controllerPorts = await freePorts(network, host, controllerCountOf(brokerCount), clientPorts);
  const directoryOf = (nodeId: number): string => join(root, `node-${nodeId}`, "data");
  const clusterId = randomUuid(systemRandom);
  for (const node of planCluster({ host, clientPorts, controllerPorts, directoryOf, properties })) {
    mkdirSync(node.directory, { recursive: true });
    const { settings } = configureNode({ properties: node.properties });
    formatStorage(settings, { clusterId, ignoreFormatted: false });
    // Write server.properties last, because a node counts as created once this file exists.
    writeFileSync(fileOf(node.nodeId), formatProperties(Object.entries(node.properties)));
  }
}

/**
 * Waits for the nodes of a supervisor that was killed, which are still stopping. `say` tells the user about the wait.
 * Throws CliFailure if their supervisor is alive. The lock that shows this is held until the process ends.
 */
export async function awaitOrphans(nodes: readonly LocalNode[], say: (line: string) => void): Promise<void> {
  const disk = new FileDisk();
  const first = dirname(nodes[0]!.propertiesFile);
  const own = join(first, "supervisor.lock");
  if (disk.lock(own) === null)
    throw new CliFailure(
      `${dirname(first)} is in use by another \`blum start --brokers\` (${disk.lockHolder(own) ?? "its process is unknown"})`,
      "stop that command, or choose another directory with --data",
    );
  for (const { nodeId, propertiesFile } of nodes) {
    const file = join(dirname(propertiesFile), "data", ".lock");
    if (!existsSync(file)) continue;
    const free = disk.lock(file);
    if (free === null) say(`waiting for node ${nodeId} of the previous start to stop`);
    // If the node stays longer, the new one fails with an error that names the holder of the lock.
    (free ?? (await awaitLock(file, 2 * orphanMsMax)))?.release();
  }
}

/** The address of the node's listener for clients, read from its properties file. */
export function clientAddressOf(propertiesFile: string): string {
  const pairs = new Map(parseProperties(readFileSync(propertiesFile, "utf8")).map(({ name, value }) => [name, value]));
  return /PLAINTEXT:\/\/([^,]+)/.exec(pairs.get("listeners") ?? "")?.[1] ?? "";
}
