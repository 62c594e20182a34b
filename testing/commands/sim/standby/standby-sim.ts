// Two clusters, a standby and a backup in a simulated world. Clients write to the east under faults. Then the seed decides
// what happens: a planned switch, a forced one, or a source that loses records. Every run ends with restores.
import { Producer } from "@blumfeld/client";
import type { Cluster } from "@blumfeld/standby/base";
import { InvariantBroken, SimWorld } from "../world.ts";
import { Copiers, clicks } from "./copiers.ts";
import { Endings } from "./endings.ts";
import { invoicePartitions, invoices } from "./invoices.ts";
import { orders, payments, Shop } from "./shop.ts";
import { type Daemon, Sites } from "./sites.ts";

const endings = ["planned", "forced", "truncated"] as const;
const runMsMax = 900_000;

export async function runStandbySeed(seed: number, keepsTrace = false) {
  const world = new SimWorld(seed, { keepsTrace });
  const sim = new StandbySim(world, endings[seed % endings.length] ?? "planned");
  let failure: string | null = "the run has not ended";
  let isDone = false;
  const fail = (error: unknown): void => {
    failure = error instanceof InvariantBroken ? error.message : ((error as Error).stack ?? String(error));
  };
  world.at(0, null, () => {
    const succeed = (): void => {
      failure = null;
    };
    void sim
      .run()
      .then(succeed, fail)
      .finally(() => {
        isDone = true;
      });
  });
  await world.runUntil(runMsMax, () => isDone).catch(fail);
  return { failure: failure as string | null, trace: world.trace.text, hash: world.trace.hash };
}

class StandbySim {
  readonly #world: SimWorld;
  readonly #ending: (typeof endings)[number];
  readonly #sites: Sites;
  readonly #copiers: Copiers;

  constructor(world: SimWorld, ending: (typeof endings)[number]) {
    this.#world = world;
    this.#ending = ending;
    this.#sites = new Sites(world, ending === "truncated" ? 1 : (world.pick([1, 3, 3]) ?? 3), world.pick([1, 3]) ?? 3);
    this.#copiers = new Copiers(this.#sites);
  }

  async run(): Promise<void> {
    const world = this.#world;
    const sites = this.#sites;
    for (const node of sites.nodes) node.format();
    await sites.startAll();
    const east = await sites.connect(sites.east);
    const hasOldTransactions = world.chance(0.6);
    if (hasOldTransactions)
      await east.admin.updateFeatures([{ feature: "transaction.version", level: 1, upgradeType: "safe-downgrade" }]);
    world.trace.add(
      `${this.#ending}, ${sites.east.nodes.length} and ${sites.west.nodes.length} nodes, old transactions: ${hasOldTransactions}`,
    );
    await east.admin.createTopics([
      { name: orders, partitions: 2 },
      { name: payments, partitions: 3 },
      { name: invoices, partitions: invoicePartitions.length },
    ]);
    // The first producers of both clusters have the same id. The eastern one writes so little that the western one's
    // first orders would look like repetitions of its batches.
    const twin = new Producer(sites.optionsOf(sites.east));
    for (const partition of [0, 1]) await twin.send({ topic: orders, partition, value: `first order ${partition}` });
    await twin.close();
    const native = new Producer(sites.optionsOf(sites.west));
    await native.send({ topic: "native", value: "first" });
    const shop = new Shop(sites, world.chance(0.5));
    await sites.sleep(world.between(0, 2_000));
    const standbys = Array.from({ length: world.chance(0.2) ? 2 : 1 }, (_, index) =>
      this.#copiers.startStandby(`standby${index}`, sites.east, sites.west),
    );
    const backup = this.#copiers.startBackup();
    await this.#changeTopics(east);
    await this.#causeFaults([...standbys, backup, ...shop.daemons]);
    const ending = new Endings(sites, this.#copiers);
    if (this.#ending === "forced") await ending.switchByForce(shop, backup, native);
    else if (this.#ending === "planned") await ending.switchByPlan(shop, backup, native);
    else await ending.loseRecords(shop, backup);
    for (const { bug } of [...this.#copiers.daemons, ...shop.daemons]) if (bug !== null) throw bug;
  }

  async #changeTopics(east: Cluster): Promise<void> {
    const sites = this.#sites;
    await sites.sleep(this.#world.between(500, 3_000));
    await east.admin.createTopic({ name: clicks, partitions: 1 });
    const producer = new Producer(sites.optionsOf(sites.east));
    await Promise.all(
      Array.from({ length: 10 }, (_, index) => producer.send({ topic: clicks, partition: 0, value: `click ${index}` })),
    );
    await sites.sleep(this.#world.between(0, 3_000));
    await east.admin.createPartitions([{ name: clicks, count: 2 }]);
    // The log then begins in the middle of a batch.
    await east.admin.deleteRecords([{ topic: clicks, partition: 0, beforeOffset: this.#world.between(1, 9) }]);
    await producer.close();
  }

  async #causeFaults(daemons: readonly Daemon[]): Promise<void> {
    const world = this.#world;
    const sites = this.#sites;
    sites.storeFailureRate = world.pick([0, 0.2]) ?? 0;
    for (
      const untilMs = world.nowMs + world.between(8_000, 20_000);
      world.nowMs < untilMs;
      await sites.sleep(world.between(200, 1_500))
    ) {
      const completeMs = this.#copiers.backupCompleteMs;
      if (completeMs !== null) this.#copiers.claims.push({ atMs: sites.wallMs, completeMs });
      const daemon = world.pick(daemons);
      const { nodes } = world.chance(0.5) ? sites.east : sites.west;
      const node = world.pick(nodes);
      const fault = world.pick(["kills", "pauses", "cuts off", "kills a node", "spares"] as const);
      world.trace.add(`the world ${fault} ${fault === "kills a node" ? node?.name : daemon?.process?.name}`);
      if (node === undefined || !daemon?.process) continue;
      if (fault === "kills") daemon.kill(world.between(50, 2_000));
      else if (fault === "pauses") daemon.process.pausedUntilMs = world.nowMs + world.between(100, 4_000);
      else if (fault === "cuts off") {
        sites.links.cutLink(node.name, daemon.process.name);
        world.at(world.between(500, 4_000), null, () => sites.links.heal());
      } else if (fault === "kills a node" && nodes.every(({ isReady }) => isReady)) {
        node.kill();
        world.at(world.between(100, 3_000), null, () => node.start());
      }
    }
    sites.storeFailureRate = 0;
    await sites.sleep(3_000);
    await sites.startAll();
  }
}
