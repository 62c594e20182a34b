// Manages the files of a cluster whose nodes all run on this machine. Each node has a folder in the data directory with its server.properties and its data. The
// first start creates these folders, later starts use them.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { randomUuid } from "@blumfeld/core/base";
import { formatHostAndPort, formatProperties, parseHostAndPort, parseProperties } from "@blumfeld/core/model/settings";
import { FileDisk } from "@blumfeld/host/disk";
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
import { followMovedNode } from "./moved-node.ts";
import { awaitOrphans } from "./supervisor.ts";

export interface LocalNode {
  readonly nodeId: number;
  readonly propertiesFile: string;
}

export interface LocalNodes {
  /** More than were asked for, if the cluster has to shrink. */
  readonly nodes: readonly LocalNode[];
  readonly controllerCount: number;
  readonly hasGrown: boolean;
  /** Whether the cluster was created with a balancer. On an older one, nothing moves until somebody asks for it. */
  readonly isBalanced: boolean;
}

export interface LocalClusterOptions {
  readonly brokerCount: number;
  readonly dataDirectory: string;
  /** Tells the user something, such as that a cluster of an earlier version was moved into a directory of its own. */
  readonly say: (line: string) => void;
  readonly host: string;
  /** The port of the first broker. Each further broker gets the next higher port. 0: every broker gets a free port. */
  readonly port: number;
  readonly properties: Readonly<Record<string, string>>;
}

const propertiesName = "server.properties";
const balancedName = "balanced";

/** Returns the default data directory of `blum start --brokers`: `blumfeld-data-brokers`, or `blumfeld-data` if an earlier version created a cluster there. */
export function brokersDirectory(): string {
  return clusterDirectory(new FileDisk(), resolve(defaultBrokersDirectory), resolve(defaultDataDirectory), "/data");
}

/** Returns the nodes of the cluster in the data directory, and locks it. Creates those that are missing. */
export async function localNodes(options: LocalClusterOptions): Promise<LocalNodes> {
  const { brokerCount } = options;
  if (!Number.isInteger(brokerCount) || brokerCount < 1 || brokerCount > clusterBrokersMax)
    throw new CliFailure(
      `--brokers ${brokerCount} is not an integer from 1 to ${clusterBrokersMax}`,
      "one broker per core is best",
      exitCode.usage,
    );
  const root = resolve(options.dataDirectory);
  for (const line of restoreNodeFolders({ disk: new FileDisk(), random: systemRandom }, root, "/data"))
    options.say(line);
  const fileOf = (nodeId: number): string => join(root, `node-${nodeId}`, propertiesName);
  const present = Array.from({ length: clusterBrokersMax }, (_, index) => fileOf(index + 1)).filter(existsSync).length;
  if (present === 0) await create(options, root, fileOf);
  const controllerCount = configureNode({ propertiesFile: fileOf(1) }).settings.shape.quorumVoters.length;
  if (brokerCount < controllerCount)
    throw new CliFailure(
      `${root} holds a cluster of ${present} brokers, of which ${controllerCount} are its controllers and have to stay`,
      `start it with --brokers ${controllerCount} or more, or choose another directory with --data`,
      exitCode.usage,
    );
  const nodes = Array.from({ length: Math.max(present, brokerCount) }, (_, index) => ({
    nodeId: index + 1,
    propertiesFile: fileOf(index + 1),
    directory: join(dirname(fileOf(index + 1)), "data"),
  }));
  const first = dirname(fileOf(1));
  await awaitOrphans({ lockFile: join(first, "supervisor.lock"), name: root, flag: "--brokers" }, nodes, options.say);
  for (const { directory, nodeId, propertiesFile } of nodes.slice(0, present)) {
    const former = followMovedNode(new FileDisk(), propertiesFile, directory);
    if (former !== null) options.say(`node ${nodeId} was moved or copied from ${former}, and now uses ${directory}`);
  }
  const stored = pairsOf(fileOf(1));
  for (const [name, value] of Object.entries(options.properties))
    if (stored.get(name) !== value)
      options.say(`--set ${name} counts only for a new cluster; change it in each node's file, such as ${fileOf(1)}`);
  const added = present === 0 ? [] : nodes.slice(present);
  for (const { nodeId } of added) await add(options, nodeId, fileOf);
  // For a new node, this only records its path.
  for (const node of nodes.slice(present)) followMovedNode(new FileDisk(), node.propertiesFile, node.directory);
  if (present === 0) writeFileSync(join(first, balancedName), "");
  return { nodes, controllerCount, hasGrown: added.length > 0, isBalanced: existsSync(join(first, balancedName)) };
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

/** Adds a node that is only a broker, with the settings of the first and the port after that of the last. */
async function add({ port }: LocalClusterOptions, nodeId: number, fileOf: (nodeId: number) => string): Promise<void> {
  const taken = Array.from({ length: nodeId - 1 }, (_, index) => parseHostAndPort(clientAddressOf(fileOf(index + 1)))!);
  const { host, port: lastPort } = taken.at(-1)!;
  const [own] =
    port === 0
      ? await freePorts(
          new TcpNetwork(),
          host,
          1,
          taken.map((one) => one.port),
        )
      : [lastPort + 1];
  const first = configureNode({ propertiesFile: fileOf(1) }).settings;
  const { clusterId } = formatStorage(first, { clusterId: null, ignoreFormatted: true });
  const properties = {
    ...Object.fromEntries(pairsOf(fileOf(1))),
    "process.roles": "broker",
    "node.id": String(nodeId),
    listeners: `PLAINTEXT://${formatHostAndPort(host, own!)}`,
    "advertised.listeners": `PLAINTEXT://${formatHostAndPort(host, own!)}`,
    "log.dirs": join(dirname(fileOf(nodeId)), "data"),
  };
  mkdirSync(properties["log.dirs"], { recursive: true });
  formatStorage(configureNode({ properties }).settings, { clusterId, ignoreFormatted: true });
  writeFileSync(fileOf(nodeId), formatProperties(Object.entries(properties)));
}

/** For a node that is empty, stopped and unregistered. */
export function deleteNode({ propertiesFile }: LocalNode): void {
  rmSync(propertiesFile);
  rmSync(dirname(propertiesFile), { recursive: true });
}

function pairsOf(propertiesFile: string): Map<string, string> {
  return new Map(parseProperties(readFileSync(propertiesFile, "utf8")).map(({ name, value }) => [name, value]));
}

/** The address of the node's listener for clients, read from its properties file. */
export function clientAddressOf(propertiesFile: string): string {
  return /PLAINTEXT:\/\/([^,]+)/.exec(pairsOf(propertiesFile).get("listeners") ?? "")?.[1] ?? "";
}
