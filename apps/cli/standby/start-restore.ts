// `blum start --restore`: fills a new cluster from a backup before its services start, and then shows what runs again.
import { Cluster, timeText } from "@blumfeld/standby/base";
import { interruptedRestores, type RestorePlan } from "@blumfeld/standby/restore";
import { planRole, roleOf, serviceTopicsOf, setRole } from "@blumfeld/standby/role";
import type { BackupStore } from "@blumfeld/standby/stores";
import { clientOptionsOf } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { adminName } from "../secure/how-to-connect.ts";
import type { ServiceProcesses } from "../services/service-processes.ts";
import { serviceTable } from "../services/service-table.ts";
import type { Surroundings } from "../services/surroundings.ts";
import { storeAt } from "./flags.ts";
import { carryOut, planFor, type RestoreFlags, roleRequestOf, runRestore } from "./restore-command.ts";
import { showRestoredWork } from "./restored-work.ts";

export class StartRestore {
  readonly plan: RestorePlan;
  readonly #io: CliIo;
  readonly #store: BackupStore;
  readonly #flags: RestoreFlags;
  readonly #stop = new AbortController();
  #hasRestored = false;

  private constructor(io: CliIo, store: BackupStore, flags: RestoreFlags, plan: RestorePlan) {
    this.#io = io;
    this.#store = store;
    this.#flags = flags;
    this.plan = plan;
  }

  /** Writes nothing. Throws for a wrong passphrase, a damaged backup, or a moment that the backup does not have. */
  static async open(given: CliIo, place: string, flags: RestoreFlags): Promise<StartRestore> {
    // With --json, `blum start` prints one document on each line.
    const io =
      flags.json === true
        ? { ...given, out: (text: string) => given.out(`${JSON.stringify(JSON.parse(text))}\n`) }
        : given;
    const store = storeAt(io, place, flags);
    try {
      return new StartRestore(io, store, { ...flags, yes: true }, await planFor(io, store, flags));
    } catch (error) {
      store.close();
      throw error;
    }
  }

  /** The same command can be run again: it continues an interrupted restore, and skips a finished one. */
  async into(surroundings: Surroundings): Promise<void> {
    const target = new Cluster(await clientOptionsOf(this.#io, connectionTo(surroundings)));
    try {
      if ((await interruptedRestores(target)).size > 0) await runRestore(this.#io, this.#store, target, this.#flags);
      else if (this.#isIn(target)) return await this.#skip(target);
      else await carryOut(this.#io, this.#store, target, this.#flags, this.plan);
      this.#hasRestored = true;
    } finally {
      this.#store.close();
      await target.close();
    }
  }

  /** Call this when the services have started. */
  async showWork(surroundings: Surroundings, services: ServiceProcesses | null): Promise<void> {
    if (!this.#hasRestored) return;
    const addresses = serviceTable.map(({ name, variable }) => [variable, services?.addressOf(name)?.() ?? undefined]);
    const environment = { ...this.#io.environment, ...Object.fromEntries(addresses.filter(([variable]) => variable)) };
    const flags = { ...connectionTo(surroundings), json: this.#flags.json === true };
    const started = serviceTable.map(({ name }) => name).filter((name) => services?.addressOf(name) !== undefined);
    await showRestoredWork({ ...this.#io, environment }, flags, {
      plan: this.plan,
      started,
      signal: this.#stop.signal,
    });
  }

  stop(): void {
    this.#stop.abort();
  }

  #isIn({ id, topics }: Cluster): boolean {
    const isCopy = this.plan.topics.some(({ name, topicId }) =>
      topics.get(name)?.ancestors?.some((ancestor) => ancestor.id === topicId && ancestor.ends !== null),
    );
    return isCopy || id === this.plan.clusterId;
  }

  async #skip(target: Cluster): Promise<void> {
    const { plan } = this;
    const isAtMoment = plan.topics.every(({ name, partitions, topicId }) => {
      const ends = target.topics.get(name)?.ancestors?.find(({ id }) => id === topicId)?.ends;
      return ends == null || partitions.every(({ endOffset }, partition) => ends[partition] === endOffset);
    });
    if (target.id === plan.clusterId || (this.#flags.at !== undefined && !isAtMoment))
      throw new CliFailure(
        `the data directory already has this cluster, but not as of ${timeText(plan.atMs)}, and a restore never overwrites`,
        "choose an empty directory with --data, or omit --restore to start with the present data",
      );
    this.#io.error("The data directory was restored before, so the cluster starts with its present data.\n");
    // An earlier run may have ended just before its last step. A cluster that was replaced since must keep waiting.
    const request = roleRequestOf(this.#flags, plan);
    const isDue = request.wanted !== null || (await roleOf(target)) === "standby";
    if (isDue && (await serviceTopicsOf(target)).readOnly.length === 0)
      await setRole(target, (await planRole(target, plan, this.#store, request)).role ?? "primary");
  }
}

const connectionTo = ({ bootstrap, secureDirectory }: Surroundings) => ({
  bootstrap,
  ...(secureDirectory !== null && { commandConfig: `${secureDirectory}/${adminName}.properties` }),
});
