// Runs a node in a process of its own, and restarts it if it dies. If the supervisor dies, its nodes stop by themselves,
// because their standard input ends.

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorMessage } from "@blumfeld/core/base";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { awaitLock, FileDisk } from "@blumfeld/host/disk";
import { Child, endText, ownCommand, Restarter, type Run, type RunEvents } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { RunningBroker } from "blumfeld";
import { orphanMsMax } from "../base/stop-request.ts";
import { registryBesideVariable, supervisedVariable } from "../base/supervised.ts";
import type { Surroundings } from "../services/surroundings.ts";

/** A line of a node's log is a warning if it contains this text. The log's lines are JSON. */
const warningLevel = '"level":40,';

export interface SupervisorOptions {
  readonly io: CliIo;
  readonly logLevel: "debug" | "info" | "warn" | "error" | "silent";
  /** Tells the address of the Schema Registry beside the nodes, or null until it is ready. Undefined: there is none. */
  readonly registryUrl?: (() => string | null) | undefined;
}

export interface Started extends Surroundings {
  readonly dataDirectory: string;
  readonly metricsUrl?: string | undefined;
  /** Those of the first node. */
  readonly settings?: BrokerSettings;
}

/** The nodes of one `blum start`: a whole cluster, or the cores of a machine. */
export interface Nodes {
  readonly processes: readonly NodeProcess[];
  /** Resolves when every node is ready; with null if they were stopped before that. */
  start(): Promise<Started | null>;
  stop(): Promise<void>;
}

/** What a supervised node prints when it is ready. */
export interface ReadyNode extends Pick<RunningBroker, "bootstrap" | "clusterId" | "metricsUrl"> {
  readonly registered: ReturnType<RunningBroker["registeredBrokers"]>;
}

export interface NodeCommand {
  readonly nodeId: number;
  /** The options of `blum start`. */
  readonly args: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly restartMs?: number;
  /** The file that has the id of the node's process while it runs. */
  readonly pidFile?: string;
  /** If set, a node that somebody has stopped cleanly stays down, and the log says this. A crashed one restarts anyway. */
  readonly stoppedText?: string;
  /** Marks a line of the log as this node's. */
  label(line: string): string;
}

export class NodeProcess {
  readonly nodeId: number;
  /** Null while the node is not running or not ready. */
  ready: ReadyNode | null = null;
  readonly #node: NodeCommand;
  readonly #options: SupervisorOptions;
  readonly #restarter: Restarter;
  #child: Child | null = null;
  /**
   * True once this node is being stopped at a time when too few controllers are left for a majority. The node then warns that no controller answers. These
   * warnings are expected, so they are not shown.
   */
  #isLeftAlone = false;
  #lastWords = "";
  #stopped: Promise<void> | null = null;

  constructor(node: NodeCommand, options: SupervisorOptions) {
    this.nodeId = node.nodeId;
    this.#node = node;
    this.#options = options;
    this.#restarter = new Restarter({
      run: (events) => this.#run(events),
      delayMs: node.restartMs,
      onRestart: (how, delayMs) => this.#say(`ended ${how}; starts again in ${delayMs} ms`),
      onReadyAgain: () => this.#say("ready again"),
      onFinished: () => this.#say(node.stoppedText!),
    });
  }

  /** Null: it was stopped before it was ready. Rejects with the last log line of a node that cannot start. */
  async start(): Promise<ReadyNode | null> {
    try {
      await this.#restarter.start();
      return this.ready;
    } catch (error) {
      // The node has explained its failure itself, so a stack trace of the supervisor would only hide that.
      const how = (error as Error).message;
      throw new CliFailure(`node ${this.nodeId}: ${how} before it was ready: ${this.#lastWords.trim()}`);
    }
  }

  stop(hasMajority = true): Promise<void> {
    this.#isLeftAlone = !hasMajority;
    this.#stopped ??= this.#restarter.stop();
    return this.#stopped;
  }

  kill(): void {
    this.#restarter.kill();
  }

  /** Call this when the Schema Registry may have a new address. */
  tellRegistry(): void {
    const url = this.#options.registryUrl?.();
    if (url != null) this.#child?.send(url);
  }

  #run(events: RunEvents): Run {
    const { args, command } = ownCommand();
    const { pidFile, stoppedText } = this.#node;
    const child = new Child({
      command,
      args: [...args, "start", ...this.#node.args, "--json", "--log-level", this.#options.logLevel],
      environment: {
        ...this.#node.environment,
        [supervisedVariable]: "1",
        [registryBesideVariable]: this.#options.registryUrl === undefined ? "" : "1",
      },
      onOutput: (line) => {
        if (!line.includes('"ready":true')) return this.#say(line);
        this.ready = JSON.parse(line) as ReadyNode;
        if (pidFile !== undefined) this.#writePid(pidFile, child.pid);
        events.ready();
      },
      onError: (line) => {
        this.#lastWords = line;
        this.#say(line);
      },
      onExit: (code, signal) => {
        const staysDown = stoppedText !== undefined && code === 0 && this.ready !== null && this.#stopped === null;
        this.#child = null;
        this.ready = null;
        if (pidFile !== undefined) rmSync(pidFile, { force: true });
        if (staysDown) events.finished();
        else events.ended(endText(code, signal));
      },
    });
    this.#child = child;
    this.tellRegistry();
    return child;
  }

  /** A full disk must not stop a cluster for the sake of this file. */
  #writePid(file: string, pid: number | undefined): void {
    try {
      writeFileSync(file, `${pid}\n`);
    } catch (error) {
      this.#say(`${file} cannot be written: ${errorMessage(error)}`);
    }
  }

  #say(line: string): void {
    if (this.#isLeftAlone && line.includes(warningLevel)) return;
    this.#options.io.error(`${this.#node.label(line)}\n`);
  }
}

/**
 * Waits for the nodes of a supervisor that was killed, which are still stopping. `say` tells the user about the wait.
 * Throws CliFailure if their supervisor is alive. The lock that shows this is held until the process ends.
 */
export async function awaitOrphans(
  { flag, lockFile, name }: { readonly lockFile: string; readonly name: string; readonly flag: string },
  nodes: readonly { readonly nodeId: number; readonly directory: string }[],
  say: (line: string) => void,
): Promise<void> {
  const disk = new FileDisk();
  if (disk.lock(lockFile) === null)
    throw new CliFailure(
      `${name} is in use by another \`blum start ${flag}\` (${disk.lockHolder(lockFile) ?? "its process is unknown"})`,
      "stop that command, or choose another directory with --data",
    );
  for (const { directory, nodeId } of nodes) {
    const file = join(directory, ".lock");
    if (!existsSync(file)) continue;
    const free = disk.lock(file);
    if (free === null) say(`waiting for node ${nodeId} of the previous start to stop`);
    // If the node stays longer, the new one fails with an error that names the holder of the lock.
    (free ?? (await awaitLock(file, 2 * orphanMsMax)))?.release();
  }
}
