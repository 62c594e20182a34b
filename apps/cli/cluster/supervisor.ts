// `blum start --brokers N`: runs each node in a process of its own. Starts all nodes together, restarts a node that dies, and stops them one after the other,
// so that each can hand over its leadership. If the supervisor dies, the nodes stop by themselves, because their standard input ends.
import { Child, endText, ownCommand, Restarter, type Run, type RunEvents } from "@blumfeld/host/process";
import type { CliIo } from "@blumfeld/terminal/io";
import { controllerCountOf } from "blumfeld";
import type { LocalNode } from "./local-nodes.ts";
import { registryBesideVariable, supervisedVariable } from "./supervised.ts";

/** A line of a node's log is a warning if it contains this text. The log's lines are JSON. */
const warningLevel = '"level":40,';

export interface SupervisorOptions {
  readonly io: CliIo;
  readonly logLevel: string;
  /** Tells the address of the Schema Registry beside the nodes, or null until it is ready. Undefined: there is none. */
  readonly registryUrl?: (() => string | null) | undefined;
}

export class Supervisor {
  readonly #children: Node[];

  constructor(nodes: readonly LocalNode[], options: SupervisorOptions) {
    this.#children = nodes.map((node) => new Node(node, options));
  }

  /** Resolves when every node is ready. Rejects with the last log line of a node that cannot start. */
  async start(): Promise<void> {
    await Promise.all(this.#children.map((child) => child.start()));
  }

  /**
   * Stops the nodes without the controller role first, one after another. Each node hands over its leadership before the next one stops, as long as a majority
   * of the controllers runs.
   */
  async stop(): Promise<void> {
    const controllerCount = controllerCountOf(this.#children.length);
    for (const [at, child] of [...this.#children.entries()].reverse()) {
      const hasMajority = Math.min(at + 1, controllerCount) > controllerCount / 2;
      await child.stop(hasMajority);
    }
  }

  /** The cluster's id, once the nodes are ready. */
  get clusterId(): string {
    return this.#children[0]!.clusterId;
  }

  /** Call this when the Schema Registry may have a new address. */
  tellRegistry(): void {
    for (const child of this.#children) child.tellRegistry();
  }

  killAll(): void {
    for (const child of this.#children) child.kill();
  }
}

class Node {
  readonly nodeId: number;
  clusterId = "";
  readonly #node: LocalNode;
  readonly #options: SupervisorOptions;
  readonly #restarter: Restarter;
  #child: Child | null = null;
  /**
   * True once this node is being stopped at a time when too few controllers are left for a majority. The node then warns that no controller answers. These
   * warnings are expected, so they are not shown.
   */
  #isLeftAlone = false;
  #lastWords = "";

  constructor(node: LocalNode, options: SupervisorOptions) {
    this.nodeId = node.nodeId;
    this.#node = node;
    this.#options = options;
    this.#restarter = new Restarter({
      run: (events) => this.#run(events),
      onRestart: (how, delayMs) => this.#say(`ended ${how}; starts again in ${delayMs} ms`),
      onReadyAgain: () => this.#say("ready again"),
    });
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  async start(): Promise<void> {
    try {
      await this.#restarter.start();
    } catch (error) {
      throw new Error(`node ${this.nodeId}: ${(error as Error).message} before it was ready: ${this.#lastWords}`);
    }
  }

  stop(hasMajority: boolean): Promise<void> {
    this.#isLeftAlone = !hasMajority;
    return this.#restarter.stop();
  }

  kill(): void {
    this.#restarter.kill();
  }

  tellRegistry(): void {
    const url = this.#options.registryUrl?.();
    if (url != null) this.#child?.send(url);
  }

  #run(events: RunEvents): Run {
    const { args, command } = ownCommand();
    const child = new Child({
      command,
      args: [...args, "start", "--config", this.#node.propertiesFile, "--json", "--log-level", this.#options.logLevel],
      environment: {
        [supervisedVariable]: "1",
        [registryBesideVariable]: this.#options.registryUrl === undefined ? "" : "1",
      },
      onOutput: (line) => {
        if (!line.includes('"ready":true')) return this.#say(line);
        this.clusterId = (JSON.parse(line) as { clusterId: string }).clusterId;
        events.ready();
      },
      onError: (line) => {
        this.#lastWords = line;
        this.#say(line);
      },
      onExit: (code, signal) => {
        this.#child = null;
        events.ended(endText(code, signal));
      },
    });
    this.#child = child;
    this.tellRegistry();
    return child;
  }

  #say(line: string): void {
    if (this.#isLeftAlone && line.includes(warningLevel)) return;
    this.#options.io.error(`node-${this.nodeId} | ${line}\n`);
  }
}
