// Containers of the image, which the machine's Docker runs.
import { expect } from "vitest";
import type { CommandResult } from "../runner/process.ts";
import { machineShell, mustOnMachine, onMachine, onMachineNow, until } from "./machine/inside.ts";

export interface ContainerSpec {
  /** The host name, by which other containers find this one. */
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Replaces the image's entry point. */
  readonly entrypoint?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly user?: string | undefined;
  /** Folders and files of the machine, or named volumes, by their paths in the container. */
  readonly volumes?: Readonly<Record<string, string>>;
  readonly isReadOnly?: boolean;
  /** The container runs only when `start` is called. */
  readonly startsLater?: boolean;
  /** Further options of `docker create`. */
  readonly options?: readonly string[];
}

const docker = (...args: readonly string[]): string => onMachineNow("docker", ...args).trim();
const network = "tests";
let hasNetwork = false;
const newest = new Map<string, Container>();

/** The address of the newest container with this name. The tests can reach it, but cannot resolve its name. */
export const addressOf = (name: string): string =>
  newest.get(name)!.inspect(`{{(index .NetworkSettings.Networks "${network}").IPAddress}}`);

/** The address at which containers reach the tests. */
export const gatewayAddress = (): string =>
  docker("network", "inspect", "-f", "{{(index .IPAM.Config 0).Gateway}}", network);

function createArguments(spec: ContainerSpec): string[] {
  const {
    aliases = [],
    command = [],
    entrypoint = [],
    environment = {},
    name,
    options = [],
    user,
    volumes = {},
  } = spec;
  return [
    ...["--network", network, "--hostname", name],
    ...[name, ...aliases].flatMap((alias) => ["--network-alias", alias]),
    ...Object.entries(environment).flatMap((pair) => ["--env", pair.join("=")]),
    ...Object.entries(volumes).flatMap(([inside, folder]) => ["--volume", `${folder}:${inside}`]),
    ...(user === undefined ? [] : ["--user", user]),
    ...(spec.isReadOnly === true ? ["--read-only", "--tmpfs", "/tmp:exec"] : []),
    ...entrypoint.slice(0, 1).flatMap((program) => ["--entrypoint", program]),
    ...options,
    "blumfeld",
    ...entrypoint.slice(1),
    ...command,
  ];
}

export class Container {
  readonly spec: ContainerSpec;
  readonly id: string;

  constructor(spec: ContainerSpec) {
    if (!hasNetwork) docker("network", "create", network);
    hasNetwork = true;
    this.spec = spec;
    this.id = docker(...(spec.startsLater === true ? ["create"] : ["run", "--detach"]), ...createArguments(spec));
    newest.set(spec.name, this);
  }

  inspect(format: string): string {
    return docker("inspect", "--format", format, this.id);
  }

  /** Undefined while the container runs. */
  get exitCode(): number | undefined {
    const [isRunning, code] = this.inspect("{{.State.Running}} {{.State.ExitCode}}").split(" ");
    return isRunning === "true" ? undefined : Number(code);
  }

  start(): void {
    docker("start", this.id);
  }

  log(): string {
    return onMachineNow("sh", "-c", 'docker logs "$0" 2>&1', this.id);
  }

  exec(...words: readonly string[]): Promise<CommandResult> {
    return onMachine("docker", "exec", this.id, ...words);
  }

  /** Runs a shell command in the container, which must succeed, and returns its output. */
  shell(script: string): Promise<string> {
    return mustOnMachine("docker", "exec", this.id, "bash", "-eo", "pipefail", "-c", script);
  }

  /** Waits until a health check succeeds; by default the image's. Fails at once if the container ends. */
  async healthy(check: readonly string[] = ["blumfeld-health"]): Promise<this> {
    await until(async () => {
      const { code, output } = await this.exec(...check);
      if (code !== 0 && this.exitCode === undefined) throw new Error(`${output}\n${this.log()}`);
    });
    if (this.exitCode !== undefined) expect.fail(`${this.spec.name} has ended:\n${this.log()}`);
    return this;
  }

  async ended(): Promise<number> {
    return Number(await mustOnMachine("docker", "wait", this.id));
  }

  async stop(): Promise<number> {
    await mustOnMachine("docker", "stop", "--time", "120", this.id);
    return this.ended();
  }

  async kill(): Promise<void> {
    await mustOnMachine("docker", "kill", this.id);
    await this.ended();
  }
}

/** Removes all of the machine's containers, with their volumes and networks. */
export async function removeContainers(): Promise<void> {
  await machineShell("docker ps -aq | xargs -r docker rm -fv; docker volume prune -af; docker network prune -f");
  hasNetwork = false;
  newest.clear();
}
