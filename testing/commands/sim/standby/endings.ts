// The three endings of the standby's simulation, each with what must hold after it: a planned switch, a forced one, and
// a source that loses records.
import { Producer } from "@blumfeld/client";
import { allTopics } from "@blumfeld/standby/base";
import {
  type FollowerParts,
  inspect,
  onlyInOld,
  planReversal,
  promoteForced,
  promotePlanned,
  reverse,
  standbyTopics,
} from "@blumfeld/standby/standby";
import { StateWriter } from "@blumfeld/standby/state";
import type { ClusterProcess } from "../cluster/cluster-node.ts";
import type { SimWorld } from "../world.ts";
import { type Copiers, clicks, selection, topics } from "./copiers.ts";
import { judgeInvoices } from "./invoices.ts";
import { judgeBackup, restoreAs } from "./restores.ts";
import { orders, payments, type Shop } from "./shop.ts";
import type { Daemon, LoggedRecord, Site, Sites } from "./sites.ts";
import {
  firstStranger,
  groupOffsets,
  lineOf,
  must,
  offsetsOf,
  requireEqual,
  requirePrefix,
  requireSeamless,
  requireWhole,
  unequalOffsets,
} from "./verdicts.ts";

export class Endings {
  readonly #world: SimWorld;
  readonly #sites: Sites;
  readonly #copiers: Copiers;

  constructor(sites: Sites, copiers: Copiers) {
    this.#world = sites.world;
    this.#sites = sites;
    this.#copiers = copiers;
  }

  async switchByPlan(shop: Shop, backup: Daemon, native: Producer): Promise<void> {
    const sites = this.#sites;
    await shop.finish();
    const source = await this.#readSource();
    await sites.runCommand("promote", async (process) => {
      const parts = await this.#partsOf(sites.east, sites.west, process);
      if ((await standbyTopics(parts.target, allTopics)).length === 0) return;
      await promotePlanned(parts, await inspect(parts), { copiesAcls: true, ignoresConsumers: false });
    });
    await requireEqual(sites, topics);
    const stale = new Producer(sites.optionsOf(sites.east));
    const refusal = await stale.send({ topic: orders, value: "too late" }).then(
      () => "nothing",
      (error: { code: string }) => error.code,
    );
    must(refusal === "POLICY_VIOLATION", `a producer of the old cluster was told ${refusal}`);
    await judgeBackup(sites, this.#copiers, shop, backup, source);
    const ends = await offsetsOf(sites, sites.west, orders, "end");
    const written = await this.#writeInWest(native);
    const east = await sites.connect(sites.east);
    for (const leaderEpoch of new Set([0, east.leaderOf({ topic: orders, partition: 0 }).leaderEpoch]))
      await requireSeamless(sites, ends, leaderEpoch, written);
    must((await this.#reverse()).length === 0, "the old cluster had more after a planned switch");
  }

  async switchByForce(shop: Shop, backup: Daemon, native: Producer): Promise<void> {
    const sites = this.#sites;
    const world = this.#world;
    await sites.sleep(world.between(3_000, 5_000));
    // Either the standbys die in the middle of their work, or the link between the sites fails, or they go on copying.
    const disaster = world.pick(["kills", "cuts off", "spares"] as const);
    world.trace.add(`the disaster ${disaster} the standbys`);
    for (const standby of ["standby0", "standby1"]) {
      if (disaster === "cuts off") for (const { name } of sites.east.nodes) sites.links.cutLink(name, standby);
      // Only some of the west's partitions get the markers of the last cut.
      if (disaster === "kills") sites.links.cutLink(world.pick(sites.west.nodes)!.name, standby);
    }
    await sites.sleep(world.between(0, 1_500));
    if (disaster === "kills") for (const daemon of this.#copiers.daemons) if (daemon !== backup) daemon.end();
    await sites.runCommand("promote --force", async (process) => {
      const target = await sites.connect(sites.west, process);
      const following = await standbyTopics(target, allTopics);
      if (following.length > 0) await promoteForced(target, await new StateWriter(target).read(), following);
    });
    sites.links.heal();
    await shop.finish();
    const source = await this.#readSource();
    const copies = new Map<string, LoggedRecord[]>();
    for (const topic of topics) {
      requirePrefix(
        topic,
        await sites.read(sites.west, topic, "read_uncommitted"),
        await sites.read(sites.east, topic, "read_uncommitted"),
      );
      const ends = await offsetsOf(sites, sites.west, topic, "end");
      const stable = await offsetsOf(sites, sites.west, topic, "stable");
      must(String([...ends]) === String([...stable]), `a transaction is still open in ${topic}`);
      copies.set(topic, await sites.read(sites.west, topic, "read_committed"));
    }
    const uncommitted = firstStranger(copies.get(payments) ?? [], source.get(payments) ?? []);
    must(uncommitted === undefined, `the standby shows ${uncommitted}, which the source has not committed`);
    const { notices } = await new StateWriter(await sites.connect(sites.west)).read();
    const texts = notices.owners.flatMap((owner) => notices.of(owner).map(({ text }) => text));
    // Long faults make a standby copy without cuts, which the switch must then have said.
    if (!texts.some((text) => text.includes("may be incomplete"))) {
      requireWhole(copies.get(payments) ?? [], "the standby");
      const difference = await judgeInvoices(sites, sites.west, orders);
      must(difference === null, `after the forced switch, ${difference}`);
    }
    const ends = [...(await offsetsOf(sites, sites.west, orders, "end")).values()];
    for (const [partition, offset] of await groupOffsets(sites, sites.west))
      must(offset <= (ends[partition] ?? 0), "the group would skip records");
    await judgeBackup(sites, this.#copiers, shop, backup, source);
    await this.#writeInWest(native);
    const kept = new Set((await this.#reverse()).map(lineOf));
    for (const topic of [orders, payments]) {
      const copied = new Set(copies.get(topic)?.map(lineOf));
      const lost = source
        .get(topic)
        ?.map(lineOf)
        .find((line) => !copied.has(line) && !kept.has(line));
      must(lost === undefined, `${lost} is neither in the new cluster nor saved by the reversal`);
    }
  }

  /** The east's only disk loses what was not synced. The standby must stop where it differs, and the backup must go on. */
  async loseRecords(shop: Shop, backup: Daemon): Promise<void> {
    const sites = this.#sites;
    await sites.sleep(2_000);
    for (const daemon of this.#copiers.daemons) daemon.kill(this.#world.between(0, 15_000));
    for (const node of sites.east.nodes) node.kill({ writes: "all", names: "none" });
    await sites.startAll();
    await sites.sleep(this.#world.between(0, 15_000));
    await shop.finish();
    await sites.sleep(50_000);
    const west = await sites.connect(sites.west);
    const stopped = new Set(
      await new StateWriter(west)
        .read()
        .then(({ notices }) => notices.owners.flatMap((owner) => notices.of(owner).map(({ subject }) => subject))),
    );
    for (const topic of [orders, payments]) {
      const follows = ({ partition }: LoggedRecord): boolean => !stopped.has(`diverged:${topic}-${partition}`);
      const source = (await sites.read(sites.east, topic, "read_uncommitted")).filter(follows);
      const copy = (await sites.read(sites.west, topic, "read_uncommitted")).filter(follows);
      const stranger = firstStranger(source, copy) ?? firstStranger(copy, source);
      must(stranger === undefined, `the clusters differ at ${stranger} in ${topic}, and no notice says so`);
    }
    backup.end();
    await restoreAs(sites, "-last", null);
    const restored = await sites.read(sites.west, `${orders}-last`, "read_uncommitted");
    const source = await sites.read(sites.east, orders, "read_uncommitted");
    must(
      (firstStranger(source, restored) ?? firstStranger(restored, source)) === undefined,
      "the backup differs from a source that has lost records",
    );
  }

  async #readSource(): Promise<Map<string, LoggedRecord[]>> {
    const sites = this.#sites;
    const isOpen = async () =>
      String([...(await offsetsOf(sites, sites.east, payments, "end"))]) !==
      String([...(await offsetsOf(sites, sites.east, payments, "stable"))]);
    await sites.until(30_000, async () => ((await isOpen()) ? "a transaction is open in the source" : null));
    const source = new Map<string, LoggedRecord[]>();
    for (const topic of topics) source.set(topic, await sites.read(sites.east, topic, "read_committed"));
    return source;
  }

  async #partsOf(source: Site, target: Site, process: ClusterProcess): Promise<FollowerParts> {
    const from = await this.#sites.connect(source, process);
    const to = await this.#sites.connect(target, process);
    return { source: from, target: to, state: await new StateWriter(to).read(), selection };
  }

  /** Returns how many orders were acknowledged, all of which must be there. */
  async #writeInWest(native: Producer): Promise<number> {
    const sites = this.#sites;
    const values = Array.from({ length: 8 }, (_, index) => `western order ${index}`);
    for (const [index, value] of values.entries()) await native.send({ topic: orders, partition: index % 2, value });
    const payer = new Producer({ ...sites.optionsOf(sites.west), transactionalId: "pay1" });
    await payer.initTransactions();
    const transaction = payer.beginTransaction();
    for (const partition of [0, 1, 2]) await transaction.send({ topic: payments, partition, value: "western payment" });
    await transaction.commit();
    await payer.close();
    await sites.sleep(500);
    const found = [
      ...(await sites.read(sites.west, orders, "read_committed")),
      ...(await sites.read(sites.west, payments, "read_committed")),
    ];
    const count = found.filter(({ value }) => value.startsWith("western")).length;
    must(count === values.length + 3, `the new cluster has ${count} of ${values.length + 3} acknowledged records`);
    return values.length;
  }

  /** Returns the records that the reversal has saved. */
  async #reverse(): Promise<LoggedRecord[]> {
    const sites = this.#sites;
    const kept: LoggedRecord[] = [];
    await sites.runCommand("reverse", async (process) => {
      const parts = await this.#partsOf(sites.west, sites.east, process);
      const planned = await planReversal(parts);
      if (planned.length === 0) return;
      await reverse(parts, planned, async ({ ranges }) => {
        for await (const messages of onlyInOld(parts, ranges))
          kept.push(
            ...messages.map(({ offset, partition, timestamp, value }) => ({
              partition,
              offset,
              timestamp,
              value: String(value),
            })),
          );
      });
    });
    await this.#deleteShortCopies();
    this.#copiers.startStandby("reversed", sites.west, sites.east);
    await sites.until(60_000, () => unequalOffsets(sites, topics));
    await requireEqual(sites, topics);
    return kept;
  }

  /** Follows the advice of the notices about records that only the old cluster has deleted. */
  async #deleteShortCopies(): Promise<void> {
    const east = await this.#sites.connect(this.#sites.east);
    const { notices } = await new StateWriter(east).read();
    const subjects = notices.owners.flatMap((owner) => notices.of(owner).map(({ subject }) => subject));
    for (const topic of topics.filter((name) => subjects.includes(`older:${name}`))) {
      must(topic === clicks, `a notice says that the old cluster has deleted records of ${topic}`);
      await east.admin.deleteTopic(topic);
    }
  }
}
