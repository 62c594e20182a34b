// `blum start --apply`: applies a project to the cluster that has just started, and runs its workers. With `--watch`,
// it does both again after each save.
import { dirname, resolve } from "node:path";
import { sleep } from "@blumfeld/core/base";
import { systemTimers, UserProgram } from "@blumfeld/host/process";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { connectionTo, type Surroundings } from "../services/surroundings.ts";
import { testVariables } from "../temporary/fixture-environment.ts";
import { stampOf } from "./file-stamps.ts";
import { failureText } from "./obstacle.ts";
import { inputsOf, type Project, readProject, servicesOf } from "./project.ts";
import { applyProject } from "./project-plan.ts";

const lookEveryMs = 200;
const stopMsMax = 5_000;
const schemaName = /\.(avsc|json|proto)$/i;
/** Other files do not count, because a worker that writes one would restart itself forever. */
const sourceName = /\.([cm]?[jt]sx?|py|go|java|kt|rb|rs|cs)$/;
/** Otherwise a group waits three seconds for more members whenever its only worker has restarted. */
const watchSettings = ["group.initial.rebalance.delay.ms=0", "group.streams.initial.rebalance.delay.ms=0"];

interface Flags {
  readonly json?: boolean;
  readonly set: readonly string[];
  readonly watch?: boolean;
  readonly with?: string;
}

export class RunningProject {
  readonly #io: CliIo;
  readonly #isWatching: boolean;
  readonly #workers = new Map<string, UserProgram>();
  #project: Project;
  #variables: Record<string, string | undefined> = {};
  #dataFolders: readonly string[] = [];
  #isStopped = false;

  constructor(io: CliIo, path: string, flags: Flags) {
    // With --json, standard output has only the ready lines.
    this.#io = flags.json === true ? { ...io, out: (text) => io.error(text) } : io;
    this.#isWatching = flags.watch === true;
    this.#project = readProject(path);
  }

  /** Adds the services that the project needs. A watched one may come to need any, and unused ones stay dormant. */
  startFlags<Given extends Flags>(flags: Given): Given {
    const needed = this.#isWatching ? Object.keys(calledServices) : ["registry", ...servicesOf(this.#project)];
    return {
      ...flags,
      with: [...needed, flags.with ?? []].flat().join(),
      set: [...(this.#isWatching ? watchSettings : []), ...flags.set],
    };
  }

  /** `services`: the URL of each service, by its name. */
  async start(surroundings: Surroundings, services: Readonly<Record<string, string>>): Promise<void> {
    this.#variables = variablesFor(this.#io, surroundings, services);
    this.#dataFolders = surroundings.dataDirectory === null ? [] : [resolve(surroundings.dataDirectory)];
    if (this.#isWatching) {
      this.#watch().catch((error) => this.#report(error, "The files are no longer watched."));
      return;
    }
    await this.#apply();
    await this.#restartWorkers();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#stopWorkers();
  }

  kill(): void {
    for (const worker of this.#workers.values()) worker.kill();
  }

  async #watch(): Promise<void> {
    this.#io.out(`watching ${this.#folder}\n`);
    let applied: string | null = null;
    let seen: string | null = null;
    for (; !this.#isStopped; await sleep(systemTimers, lookEveryMs)) {
      const named = [...this.#project.workers.values()].flat().filter((word) => sourceName.test(word));
      const sourcePaths = [this.#folder, ...named.map((word) => resolve(this.#folder, word))];
      // The stamps are taken first, so a save during a slow apply leads to another round.
      const inputs = await stampOf(inputsOf(this.#project), schemaName, this.#dataFolders);
      const sources = await stampOf(sourcePaths, sourceName, this.#dataFolders);
      if (seen === inputs + sources) continue;
      seen = inputs + sources;
      try {
        if (inputs !== applied) await this.#apply();
        applied = inputs;
        await this.#restartWorkers();
      } catch (error) {
        applied = null;
        this.#report(error, "Save a file to try again.");
      }
    }
  }

  get #folder(): string {
    return resolve(dirname(this.#project.file));
  }

  async #apply(): Promise<void> {
    this.#project = readProject(this.#project.file);
    const io = { ...this.#io, environment: { ...this.#io.environment, ...this.#variables } };
    try {
      await applyProject({ io, flags: { yes: this.#isWatching }, project: this.#project });
    } catch (error) {
      // A stop interrupts the requests to the services.
      if (!this.#isStopped) throw error;
    }
  }

  async #restartWorkers(): Promise<void> {
    await this.#stopWorkers();
    if (this.#isStopped) return;
    for (const [name, [command, ...args]] of this.#project.workers) {
      const worker = new UserProgram({
        command: command!,
        args,
        folder: this.#folder,
        environment: this.#variables,
        onOutput: (text) => this.#io.out(text),
        onError: (text) => this.#io.error(text),
      });
      this.#workers.set(name, worker);
      this.#io.out(`started the worker ${name}\n`);
      void worker.ended.then((end) => {
        if (end !== 0 && !this.#isStopped) this.#io.error(`the worker ${name} ${endText(end)}\n`);
      });
    }
  }

  async #stopWorkers(): Promise<void> {
    await Promise.all([...this.#workers.values()].map((worker) => worker.stop(stopMsMax)));
    this.#workers.clear();
  }

  #report(error: unknown, consequence: string): void {
    this.#io.error(`${plainText(failureText(error), { lines: true })}\n${consequence}\n`);
  }
}

function endText(end: Awaited<UserProgram["ended"]>): string {
  if (end instanceof Error) return `could not start: ${end.message}`;
  if (typeof end === "number") return `has ended with the exit code ${end}`;
  return `was ended by ${end}. Unless it closes its consumers at SIGTERM, their groups wait for the session timeout`;
}

/** The variables that lead to this cluster, whatever profile or login the shell has. Undefined removes one. */
function variablesFor({ environment }: CliIo, surroundings: Surroundings, services: Readonly<Record<string, string>>) {
  const logins = Object.values(calledServices).flatMap(({ variable }) =>
    ["USER", "TOKEN", "CA"].map((part) => [`${variable}_${part}`, undefined]),
  );
  const addresses = Object.entries(testVariables({ ...surroundings, services }, environment));
  const { commandConfig } = connectionTo(surroundings);
  return {
    ...Object.fromEntries([...logins, ...addresses.map(([name, value]) => [name, value ?? undefined])]),
    BLUM_COMMAND_CONFIG: commandConfig && resolve(commandConfig),
  };
}
