// One node of a cluster under test: its folder, its ports and its current process, which is Blumfeld or Apache Kafka.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatStorage } from "@blumfeld/core/controller";
import { FileDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { projectDir } from "./cache.ts";
import { clusterId } from "./kafka.ts";
import { freePorts, type Service, type ServiceOptions, startService } from "./process.ts";
import { type Properties, propertiesText, waitForBroker } from "./properties.ts";

export const readyMsMax = 120_000;

export type Roles = "broker" | "controller" | "broker,controller";

interface NodeOptions {
  readonly roles?: Roles;
  /** How many brokers the node runs, by `--cores`. */
  readonly coreCount?: number;
  /** The data directory's path within the node's folder. */
  readonly dataPath?: string;
}

interface Ports {
  readonly plain: number;
  /** The port for a further listener of the broker, such as one that requires a login. */
  readonly second: number;
  readonly controller: number;
}

export class ClusterNode {
  readonly id: number;
  readonly roles: Roles;
  readonly coreCount: number;
  readonly ports: Ports;
  readonly home: string;
  readonly dataDirectory: string;
  readonly propertiesFile: string;
  readonly logFile: string;
  /** Null until the node is launched, and after it was stopped or killed. A process that ends by itself stays here. */
  service: Service | null = null;

  private constructor(home: string, id: number, ports: Ports, options: NodeOptions) {
    this.id = id;
    this.roles = options.roles ?? "broker,controller";
    this.coreCount = options.coreCount ?? 1;
    this.ports = ports;
    this.home = home;
    this.dataDirectory = join(home, options.dataPath ?? "data");
    this.propertiesFile = join(home, "server.properties");
    this.logFile = join(home, "node.log");
  }

  /** Gives the node free ports and a folder in `root`, which may have the data of an earlier cluster. */
  static async prepare(root: string, id: number, options: NodeOptions = {}): Promise<ClusterNode> {
    const home = join(root, `node-${id}`);
    mkdirSync(home, { recursive: true });
    // Each core listens one port above the core before it.
    const count = options.coreCount ?? 1;
    const ports = { plain: await freePorts(count), second: await freePorts(count), controller: await freePorts(1) };
    return new ClusterNode(home, id, ports, options);
  }

  get isBroker(): boolean {
    return this.roles !== "controller";
  }

  get isController(): boolean {
    return this.roles !== "broker";
  }

  get isFormatted(): boolean {
    return existsSync(join(this.dataDirectory, "meta.properties"));
  }

  /** Writes the properties file. `properties` must name the listeners and the quorum. */
  configure(properties: Properties): void {
    const own = {
      "process.roles": this.roles,
      "node.id": this.id,
      "controller.listener.names": "CONTROLLER",
      "log.dirs": this.dataDirectory,
    };
    writeFileSync(this.propertiesFile, propertiesText({ ...own, ...properties }));
  }

  format(options: Pick<Parameters<typeof formatStorage>[0], "initialVoters" | "metadataVersion"> = {}): void {
    formatStorage({
      disk: new FileDisk(),
      random: systemRandom,
      nowMs: Date.now(),
      nodeId: this.id,
      clusterId,
      logDirectories: [this.dataDirectory],
      metadataDirectory: this.dataDirectory,
      standalone: null,
      ...options,
    });
  }

  /** Starts the process. It does not wait, because voters need each other before they can respond. */
  launch(command: string, args: readonly string[], options: Omit<ServiceOptions, "logFile">): Service {
    this.service = startService(command, args, { ...options, logFile: this.logFile });
    return this.service;
  }

  /** Like `launch`, for a command line with `{props}` for the properties file. A shell runs it in the project's root. */
  launchLine(line: string): Service {
    const command = line.replaceAll("{props}", `'${this.propertiesFile}'`);
    return this.launch("bash", ["-c", `exec ${command}`], { cwd: projectDir });
  }

  async untilResponsive(): Promise<void> {
    const { ports, service } = this;
    try {
      await waitForBroker(this.isBroker ? ports.plain : ports.controller, readyMsMax, () => service?.exitCode());
    } catch (cause) {
      throw new Error(`node ${this.id}: ${(cause as Error).message}\n${this.log().slice(-4000)}`, { cause });
    }
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. Resolves with how the process ended, or undefined if there was none. */
  async stop(graceMs?: number): Promise<{ code: number; killed: boolean } | undefined> {
    const ending = await this.service?.stop(graceMs);
    this.service = null;
    return ending;
  }

  async kill(): Promise<void> {
    await this.service?.kill();
    this.service = null;
  }

  /** What all processes of this node have printed. */
  log(): string {
    return existsSync(this.logFile) ? readFileSync(this.logFile, "utf8") : "";
  }
}
