// `blum start --restore`: fills a new cluster from a backup before its services start, and then shows what runs again.
import { areRelatives } from "@blumfeld/core/model";
import { type Cluster, timeText } from "@blumfeld/standby/base";
import { interruptedRestores, type RestorePlan } from "@blumfeld/standby/restore";
import { planRole, roleOf, serviceTopicsOf, setRole } from "@blumfeld/standby/role";
import { type BackupStore, rememberingStore } from "@blumfeld/standby/stores";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { ServiceProcesses } from "../services/service-processes.ts";
import { serviceTable } from "../services/service-table.ts";
import { connectionTo, type Surroundings } from "../services/surroundings.ts";
import { storeAt } from "./flags.ts";
import { carryOut, planFor, type RestoreFlags, roleRequestOf, runRestore } from "./restore-command.ts";
import { showRestoredWork } from "./restored-work.ts";
import { roleText } from "./run-role.ts";
import { withState } from "./stored-status.ts";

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
    const store = rememberingStore(storeAt(io, place, flags));
    try {
      return new StartRestore(io, store, { ...flags, yes: true }, await planFor(io, store, flags));
    } catch (error) {
      store.close();
      throw error;
    }
  }

  /** The same command can be run again: it continues an interrupted restore, and skips a finished one. */
  async into(surroundings: Surroundings): Promise<void> {
    const restoring = withState(this.#io, connectionTo(surroundings), async (target, state) => {
      const { atMs, clusterId } = this.plan;
      const { restored } = state.tables;
      const interrupted = await interruptedRestores(target);
      // The restored cluster, or a later primary, may have continued the backup since.
      const isRelated = this.plan.topics.some(({ name, topicId }) => {
        const own = target.topics.get(name);
        return own !== undefined && !interrupted.has(name) && areRelatives(own.id, topicId);
      });
      const [first] = clusterId === target.id || isRelated ? restored.values() : [];
      const earlier = restored.get(clusterId) ?? first;
      if (earlier !== undefined) return await this.#skip(target, earlier.atMs);
      if (interrupted.size > 0) await runRestore(this.#io, this.#store, target, this.#flags);
      else if (this.#isIn(target)) await this.#finish(target);
      else await carryOut(this.#io, this.#store, target, this.#flags, this.plan);
      await state.write("restored", [[clusterId, { atMs }]]);
      this.#hasRestored = true;
    });
    await restoring.finally(() => this.#store.close());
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

  /** Whether the cluster has all topics of the plan, as of the plan's moment. */
  #isIn({ topics }: Cluster): boolean {
    return (
      this.plan.topics.length > 0 &&
      this.plan.topics.every(({ name, partitions, topicId }) => {
        const ends = topics.get(name)?.ancestors?.find(({ id }) => id === topicId)?.ends;
        return partitions.every(({ endOffset }, partition) => ends?.[partition] === endOffset);
      })
    );
  }

  /** Takes the last step of a restore that was interrupted after its topics had become writable. */
  async #finish(target: Cluster): Promise<void> {
    // A cluster that was replaced since must keep waiting.
    if ((await serviceTopicsOf(target)).readOnly.length > 0) return;
    const { role } = await planRole(target, this.plan, this.#store, roleRequestOf(this.#flags, this.plan));
    if (role !== null) await setRole(target, role);
  }

  /** The role may have been changed on purpose since the restore, so a restart never changes it. */
  async #skip(target: Cluster, restoredMs: number): Promise<void> {
    const past = `the data directory was already restored as of ${timeText(restoredMs)}`;
    const role = await roleOf(target);
    const isOtherMoment = this.#flags.at !== undefined && restoredMs !== this.plan.atMs;
    if (isOtherMoment || (this.#flags.rehearsal === true && role === "primary"))
      throw new CliFailure(
        `${past} and is a ${role}, and a restore never overwrites`,
        "choose an empty directory with --data, or omit --restore and its options to start with the present data",
      );
    this.#io.error(`Nothing is restored, because ${past}. ${roleText(role)}\n`);
  }
}
