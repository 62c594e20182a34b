// What the episodes of the damage simulation do to a cluster, and how they judge it in between.
import { isCompactedFolder } from "../../../support/replicas/account-book.ts";
import { type DamagedFile, FileDamage, withoutIdentity } from "../../../support/replicas/file-damage.ts";
import { type DataDirectory, flawOf, logFolders, metadataFolder } from "../../../support/replicas/stored-files.ts";
import type { ClusterNode } from "../cluster/cluster-node.ts";
import type { DrivenParts } from "../cluster/cluster-sim.ts";
import { InvariantBroken, type SimWorld } from "../world.ts";
import type { Witnesses } from "./witnesses.ts";

export const scrubIntervalMs = 3_000;
const waitMsMax = 60_000;
const lookEveryMs = 250;

export const directoryOf = ({ disk, name }: ClusterNode): DataDirectory => ({ name, disk, path: "/data" });

export class Stage {
  readonly world: SimWorld;
  readonly nodes: readonly ClusterNode[];
  readonly witnesses: Witnesses;
  readonly isDynamic: boolean;
  /** The folders in which some node may report damage. */
  readonly harmedFolders = new Set<string>();
  areClientsHeld = false;
  /** A power cut tears files that are never synced, such as producer snapshots. */
  hasLostPower = false;
  readonly #parts: DrivenParts;

  constructor(parts: DrivenParts, witnesses: Witnesses, isDynamic: boolean) {
    this.isDynamic = isDynamic;
    this.#parts = parts;
    this.world = parts.world;
    this.nodes = parts.nodes;
    this.witnesses = witnesses;
  }

  shuffledNodes(): [ClusterNode, ClusterNode, ClusterNode] {
    const rest = [...this.nodes];
    const take = () => rest.splice(this.world.below(rest.length), 1)[0]!;
    return [take(), take(), take()];
  }

  done<Value>(work: Promise<Value>, what: string): Promise<Value> {
    return this.#parts.done(work, waitMsMax, `${what} takes more than ${waitMsMax / 1000} s`);
  }

  async pass(ms: number): Promise<void> {
    const { world } = this;
    for (const endMs = world.nowMs + ms; world.nowMs < endMs;) {
      if (this.areClientsHeld)
        for (const client of this.#parts.clients.processes.values())
          client.pausedUntilMs = world.nowMs + 2 * lookEveryMs;
      await world.runUntil(Math.min(endMs, world.nowMs + lookEveryMs));
      for (const { folder, text } of this.#knownDamage())
        if (!this.harmedFolders.has(folder)) throw new InvariantBroken(`a false alarm: ${text}`);
    }
  }

  /** Lets time pass until `problem` returns null. */
  async until(problem: () => string | null): Promise<void> {
    const endMs = this.world.nowMs + waitMsMax;
    for (let found = problem(); found !== null; found = problem()) {
      if (this.world.nowMs > endMs) throw new InvariantBroken(`after ${waitMsMax / 1000} s, ${found}`);
      await this.pass(lookEveryMs);
    }
  }

  /** Waits until every replica is in sync and every file is sound, which must need no operator. */
  async untilWhole(): Promise<void> {
    await this.until(() => {
      const down = this.nodes.find(({ isReady }) => !isReady);
      if (down !== undefined) return `${down.name} is not ready`;
      return this.#parts.outOfSync()[0] ?? this.#knownDamage()[0]?.text ?? this.#flaw();
    });
    this.world.trace.add("all replicas are whole");
  }

  /** Returns at a moment at which every node has all the metadata. */
  untilMetadataIsEverywhere(): Promise<void> {
    const ends = () => new Set(this.nodes.map(({ process }) => process?.metadata?.quorum.appliedOffset));
    return this.until(() => (ends().size === 1 ? null : "the nodes have different metadata"));
  }

  /** Stops or kills the nodes, all at the same moment. */
  async takeDown(nodes: readonly ClusterNode[], isClean = this.world.chance(0.5)): Promise<void> {
    const processes = nodes.map(({ process }) => process);
    for (const node of nodes) {
      this.world.trace.add(`${node.name} is ${isClean ? "stopped" : "killed"}`);
      if (!isClean || !node.stop(() => {})) node.kill();
    }
    await this.until(() => (processes.some((process) => process?.isAlive) ? "a node has not stopped" : null));
  }

  async startAll(): Promise<void> {
    for (const node of this.shuffledNodes().filter(({ process }) => process === null)) {
      await this.pass(this.world.below(500));
      node.start();
    }
  }

  wipe(node: ClusterNode): void {
    this.world.trace.add(`${node.name} gets an empty disk`);
    node.kill();
    node.replaceDisk();
  }

  /** `inflict` gets the directories of the nodes, which keep their disks, in their order. */
  damage(nodes: readonly ClusterNode[], inflict: (damage: FileDamage, directories: DataDirectory[]) => void): void {
    const directories = nodes.map(directoryOf);
    const damage = new FileDamage(directories, (bound) => this.world.below(bound));
    inflict(damage, directories);
    for (const file of damage.files) {
      this.world.trace.add(`DAMAGE ${file.text}`);
      this.harmedFolders.add(file.folder);
      this.#expectRefusal(nodes[directories.indexOf(file.directory)]!, file);
    }
    if (this.world.chance(0.5))
      this.witnesses.readOldRecords(!damage.files.some(({ field }) => field === "base offset"));
  }

  /** What the brokers tell an operator must agree with what was done to them. */
  async judgeReports(): Promise<void> {
    for (const { id, name, process } of this.nodes) {
      const report = await this.done(this.#parts.admin.describeDamage(id), "the damage report");
      for (const { detail, partition, state, topic } of report!.ranges)
        if (state !== "repaired" || !this.harmedFolders.has(`${topic}-${partition}`))
          throw new InvariantBroken(`${name} wrongly reports ${topic}-${partition} as ${state}: ${detail}`);
      const { rebuiltFileCount, shortLogs } = process!.broker!.parts.logManager.health;
      if (
        this.harmedFolders.size === 0 &&
        (this.hasLostPower ? 0 : rebuiltFileCount) + shortLogs.length + report!.strayFolders.length > 0
      )
        throw new InvariantBroken(`a false alarm: ${name} reports rebuilt files, short logs or stray folders`);
    }
  }

  /** A node may end for two kinds of damage, if it says what to do. The operator then does that. */
  #expectRefusal(node: ClusterNode, { before, directory, folder, name }: DamagedFile): void {
    const restart = () => void this.world.at(100, null, () => node.start());
    if (folder === metadataFolder) node.expectedFailures.set(/Start this node again/, restart);
    if (!withoutIdentity.test(name))
      node.expectedFailures.set(new RegExp(`${name}|belongs? to|not formatted`), () => {
        directory.disk.writeFileAtomic(`${directory.path}/${name}`, before);
        restart();
      });
  }

  #knownDamage(): { folder: string; text: string }[] {
    return this.nodes.flatMap((node) =>
      [...(node.process?.broker?.parts.partitions.all() ?? [])]
        .filter(({ log }) => log !== null && log.damage.length > 0)
        .map(({ log, name }) => ({ folder: name, text: `${node.name} has ${JSON.stringify(log!.damage)} in ${name}` })),
    );
  }

  #flaw(): string | null {
    for (const directory of this.nodes.map(directoryOf))
      for (const folder of logFolders(directory)) {
        const flaw = flawOf(directory, folder, isCompactedFolder(folder));
        if (flaw !== null) return flaw;
      }
    return null;
  }
}
