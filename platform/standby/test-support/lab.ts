// Two simulated clusters and a backup's store in memory, for quick tests. Time is virtual, and nothing needs closing.
import { Producer } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { type SiteProperties, Sites } from "@blumfeld/testing/commands/sim/standby/sites.ts";
import { SimWorld } from "@blumfeld/testing/commands/sim/world.ts";
import { Backup, type BackupOptions } from "../backup/index.ts";
import { allTopics, type Cluster, type Problem } from "../base/index.ts";
import { planRestore, type RestorePlan, restore, restoreTargets } from "../restore/index.ts";
import type { RestoreRequest } from "../restore/moment.ts";
import {
  type FollowerParts,
  inspect,
  type PlannedOptions,
  type Promoted,
  promoteForced,
  promotePlanned,
  Standby,
  type StandbyOptions,
  standbyTopics,
} from "../standby/index.ts";
import { StateWriter } from "../state/index.ts";
import type { BackupStore } from "../stores/index.ts";

export interface LabOptions {
  /** The number of brokers. Default: 1. */
  readonly sourceCount?: number;
  readonly targetCount?: number;
  /** Further settings of the brokers. */
  readonly source?: SiteProperties["east"];
  readonly target?: SiteProperties["west"];
}

const testMsMax = 1_800_000;

/** Runs a test in a simulated world. It must not wait for real timers, files or the thread pool. */
export async function inLab(work: (lab: Lab) => Promise<void>, options: LabOptions = {}): Promise<void> {
  const { source = {}, sourceCount = 1, target = {}, targetCount = 1 } = options;
  const world = new SimWorld(1, { keepsTrace: false });
  const sites = new Sites(world, sourceCount, targetCount, { east: source, west: target });
  let isDone = false;
  const run = async (): Promise<void> => {
    try {
      for (const node of sites.nodes) node.format();
      await sites.startAll();
      await work(new Lab(sites, await sites.connect(sites.east), await sites.connect(sites.west)));
    } finally {
      isDone = true;
    }
  };
  const passTime = async (): Promise<void> => {
    await world.runUntil(testMsMax, () => isDone);
    if (!isDone) throw new Error(`the test has not ended after ${testMsMax} simulated ms`);
  };
  await Promise.all([run(), passTime()]);
}

export class Lab {
  /** The machines: `east` is the source, and `west` the target. It has `sleep`, `until`, `links` and the store's `files`. */
  readonly sites: Sites;
  readonly source: Cluster;
  readonly target: Cluster;
  readonly store: BackupStore;

  constructor(sites: Sites, source: Cluster, target: Cluster) {
    this.sites = sites;
    this.source = source;
    this.target = target;
    this.store = sites.storeOf(sites.judge);
  }

  /** Writes a batch for each value to partition 0. The topic is created if it is missing. */
  async produce(topic: string, values: readonly string[], cluster = this.source): Promise<void> {
    const producer = new Producer(cluster.options);
    for (const value of values) await producer.send({ topic, partition: 0, key: value, value });
    await producer.close();
  }

  /** The committed values, by partition and offset. */
  async values(topic: string, cluster = this.target): Promise<string[]> {
    const { east, west } = this.sites;
    const records = await this.sites.read(cluster === this.source ? east : west, topic, "read_committed");
    return records.map(({ value }) => value);
  }

  async parts(source = this.source, target = this.target): Promise<FollowerParts> {
    await Promise.all([source.refresh(), target.refresh()]);
    return { source, target, state: await new StateWriter(target).read(), selection: allTopics };
  }

  startStandby(options: Partial<StandbyOptions> = {}): Promise<Standby> {
    const { source, target } = this;
    return Standby.start({ source: source.options, target: target.options, logger: silentLogger, ...options });
  }

  /** Waits until the standby has the records and offsets that the source has now. */
  async caughtUp(standby: Standby): Promise<void> {
    const nowMs = this.sites.wallMs;
    await this.sites.until(30_000, () => {
      const { completeMs, groupsMs } = standby.status;
      return Math.min(completeMs ?? 0, groupsMs ?? 0) > nowMs ? null : "the standby has not caught up";
    });
  }

  /** Runs a standby until it has caught up. */
  async follow(options: Partial<StandbyOptions> = {}): Promise<void> {
    const standby = await this.startStandby(options);
    await this.caughtUp(standby);
    await standby.close();
  }

  async promote(options: Partial<PlannedOptions> = {}, source = this.source, target = this.target): Promise<Promoted> {
    const parts = await this.parts(source, target);
    return promotePlanned(parts, await inspect(parts), { copiesAcls: true, ignoresConsumers: false, ...options });
  }

  async promoteByForce(): Promise<Promoted> {
    const { target } = this;
    return promoteForced(target, await new StateWriter(target).read(), await standbyTopics(target, allTopics));
  }

  openBackup(options: Partial<BackupOptions> = {}): Promise<Backup> {
    const times = { intervalMs: 1_000, retentionMs: Number.POSITIVE_INFINITY };
    return Backup.open({ source: this.source.options, store: this.store, logger: silentLogger, ...times, ...options });
  }

  async backUpOnce(options: Partial<BackupOptions> = {}): Promise<void> {
    await (await this.openBackup(options)).runOnce();
  }

  plan(request: Partial<RestoreRequest> = {}): Promise<RestorePlan> {
    return planRestore(this.store, { topics: [], atMs: null, acceptsLoss: false, ...request });
  }

  /** Restores into the target, with a suffix on the topics' names. */
  async restore(request: Partial<RestoreRequest> = {}, suffix = ""): Promise<Problem[]> {
    const plan = await this.plan(request);
    const targets = await restoreTargets(this.target, plan, (name) => name + suffix);
    return restore(this.store, this.target, plan, targets, { acceptsLoss: request.acceptsLoss ?? false });
  }
}
