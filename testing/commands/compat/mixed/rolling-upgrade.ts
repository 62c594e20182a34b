// npm run check -- compat rolling-upgrade: three nodes of the last release are upgraded one at a time, as
// docs/run/upgrading.md says, while clients write and read. Nodes of both releases are killed while the cluster is mixed.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin } from "@blumfeld/client";
import { moveLeader } from "@blumfeld/testkit/cluster/leaders.ts";
import { type Ending, ReleasedNodes } from "../../released/nodes.ts";
import { lastReleasedCommit, releasedBuild, releasedCommits } from "../../released/release.ts";
import { Checklist } from "../members/cluster.ts";
import { until } from "../members/member.ts";
import { projectDir } from "../runner/cache.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { Coordinators, movedTopics, transactionTopic } from "./coordinators.ts";
import { judgeRead, NumberingLoad, partitionCount, topic } from "./load.ts";
import { unequalReplicas } from "./replicas.ts";
import { TableLoad, tableConfigs, tableTopic } from "./table-load.ts";

const rollingUpgradeRun = "rolling-upgrade";
/**
 * Two earlier releases have runs too. The nodes of 0.4 neither compare histories nor repair themselves, and those of 0.3
 * follow Apache Kafka's rules for elections and tombstones.
 */
export const rollingUpgrades = [
  { client: rollingUpgradeRun, commit: lastReleasedCommit },
  { client: `${rollingUpgradeRun}-0.4`, commit: releasedCommits[4] },
  { client: `${rollingUpgradeRun}-0.3`, commit: releasedCommits[3] },
];

interface Restart {
  readonly id: number;
  readonly how: Ending;
  readonly as: "release" | "current";
}

const restarts: readonly Restart[] = [
  { id: 1, how: "cleanly", as: "current" },
  { id: 3, how: "by kill -9", as: "release" },
  // The operator may go back as long as no feature level was raised.
  { id: 1, how: "cleanly", as: "release" },
  { id: 1, how: "cleanly", as: "current" },
  { id: 2, how: "cleanly", as: "current" },
  { id: 1, how: "by kill -9", as: "current" },
  { id: 3, how: "cleanly", as: "current" },
];

const ids = [1, 2, 3];
const partitions = Array.from({ length: partitionCount }, (_, partition) => partition);
const properties = {
  "min.insync.replicas": 2,
  "auto.create.topics.enable": false,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
  "log.cleaner.backoff.ms": 500,
  "log.initial.task.delay.ms": 500,
};
/** The segments also stay on the disks, so that the replicas can be compared. */
const tieredConfigs = { "remote.storage.enable": "true", "segment.ms": "3000" };
const waitMsMax = 60_000;
/** How many more records must be confirmed in each state of the cluster. */
const recordsPerState = 200;

class RollingUpgrade {
  readonly #nodes: ReleasedNodes;
  readonly #list: Checklist;
  readonly #say: (line: string) => void;
  readonly #admin: Admin;
  readonly #numbers: NumberingLoad;
  readonly #table: TableLoad;
  readonly #coordinators: Coordinators;

  constructor(nodes: ReleasedNodes, list: Checklist, say: (line: string) => void) {
    const { bootstrapServers } = nodes;
    this.#nodes = nodes;
    this.#list = list;
    this.#say = say;
    this.#admin = new Admin({ bootstrapServers, apiTimeoutMs: 30_000, requestTimeoutMs: 5_000 });
    this.#numbers = new NumberingLoad(bootstrapServers);
    this.#table = new TableLoad(bootstrapServers);
    this.#coordinators = new Coordinators(bootstrapServers, this.#admin, partitionCount);
  }

  async run(release: string): Promise<void> {
    await this.#step("the release runs under load", () => this.#begin(release));
    for (const [at, restart] of restarts.entries()) {
      const { as, how, id } = restart;
      const name = `${at + 1}. node ${id} is stopped ${how}, and starts as the ${as} build`;
      await this.#step(name, () => this.#restart(restart, as === "release" ? release : projectDir));
    }
    await this.#step("every upgraded node uploads to the bucket", () => this.#awaitUploads());
    await this.#step("the upgraded nodes remove tombstones", () => this.#awaitRemoval());
    await this.#judgeLeaders();
    await this.#judgeFiles();
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#numbers.close(), this.#table.close(), this.#coordinators.close()]);
    await this.#admin.close();
  }

  async #step(name: string, work: () => Promise<void>): Promise<void> {
    const startedMs = performance.now();
    await work().catch((cause: unknown) => {
      throw new Error(`${name}: ${String(cause)}`, { cause });
    });
    this.#list.note(name, "");
    this.#say(`${rollingUpgradeRun}: ${name}: ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
  }

  async #begin(release: string): Promise<void> {
    await this.#nodes.format(release);
    await this.#nodes.start(release);
    const created = await this.#admin.createTopics([
      { name: topic, partitions: partitionCount, replicationFactor: ids.length, configs: tieredConfigs },
      { name: tableTopic, assignments: [ids], configs: tableConfigs },
      { name: transactionTopic, assignments: [ids] },
    ]);
    for (const { error } of created) if (error) throw error;
    this.#numbers.start();
    this.#table.start();
    await this.#coordinators.start();
    await this.#awaitUploads();
  }

  /** The node leads the coordinators and the table when it ends, and a transaction stays open until it is back. */
  async #restart({ how, id }: Restart, build: string): Promise<void> {
    const lead = () => this.#lead(id, [...movedTopics, tableTopic]);
    await this.#coordinators.turn(id, async () => {
      await lead();
      await this.#awaitWrites();
      await this.#nodes.stop(how, [id]);
      await this.#awaitWrites();
      await this.#nodes.start(build, [id]);
      await this.#awaitSync();
      await lead();
    });
  }

  async #lead(id: number, topics: readonly string[]): Promise<void> {
    const places = topics.flatMap((name) =>
      (name === topic ? partitions : [0]).map((partition) => ({ topic: name, partition, to: id })),
    );
    await Promise.all(places.map((place) => moveLeader(this.#admin, { sleep }, place)));
  }

  async #awaitWrites(): Promise<void> {
    const numbers = this.#numbers;
    const table = this.#table;
    const goals = { numbers: numbers.confirmed + recordsPerState, table: table.confirmed + recordsPerState / 10 };
    const isReached = (): boolean => numbers.confirmed >= goals.numbers && table.confirmed >= goals.table;
    await until("records are confirmed", waitMsMax, isReached, () => this.#failures());
  }

  #failures(): string {
    return [...this.#numbers.failures, ...this.#table.failures].join("; ");
  }

  /** The condition on which the manual lets the operator continue: no partition is under-replicated. */
  async #awaitSync(): Promise<void> {
    let behind: string[] = [];
    const isInSync = async (): Promise<boolean> => {
      behind = [];
      for await (const page of this.#admin.describeAllTopics())
        for (const { name, partitions: found } of page)
          for (const { isr, partition } of found) if (isr.length < ids.length) behind.push(`${name}-${partition}`);
      return behind.length === 0;
    };
    await until("all replicas are in sync", waitMsMax, isInSync, () => behind.join(", "));
  }

  /** Each node leads a partition, and must upload the records that this has now. */
  async #awaitUploads(): Promise<void> {
    for (const partition of partitions)
      await moveLeader(this.#admin, { sleep }, { topic, partition, to: ids[partition]! });
    const goals = [...this.#numbers.sent];
    const requests = partitions.map((partition) => ({ topic, partition, spec: "latest-tiered" as const }));
    let tiered: number[] = [];
    const areUploaded = async (): Promise<boolean> => {
      tiered = (await this.#admin.listOffsets(requests)).map(({ offset }) => offset);
      return goals.every((goal, partition) => tiered[partition]! >= goal);
    };
    await until("segments are uploaded", waitMsMax, areUploaded, () => `${tiered.join()} of ${goals.join()}`);
  }

  /**
   * Until now the tombstones have stayed, because release 0.3 would lose them to a node that is away. A node that still
   * waited for another as it was before the upgrade would keep them for good.
   */
  async #awaitRemoval(): Promise<void> {
    const changes = [{ name: "delete.retention.ms", operation: "set" as const, value: "100" }];
    for (const { error } of await this.#admin.alterConfigs([{ type: "topic", name: tableTopic, changes }]))
      if (error) throw error;
    await this.#awaitWrites();
    const key = "last";
    for (const value of ["soon deleted", null]) await this.#table.write({ key, value });
    for (const id of ids) {
      await this.#lead(id, [tableTopic]);
      const isGone = async (): Promise<boolean> => (await this.#table.read()).every((record) => record.key !== key);
      await until(`node ${id} removes a deleted key`, waitMsMax, isGone);
    }
  }

  async #judgeLeaders(): Promise<void> {
    const list = this.#list;
    await Promise.all([this.#numbers.stop(), this.#table.stop()]);
    list.note("every record is confirmed", this.#failures());
    this.#say(`${rollingUpgradeRun}: ${this.#numbers.confirmed + this.#table.confirmed} records confirmed`);
    await this.#awaitSync();
    for (const id of ids) {
      await this.#lead(id, [topic, tableTopic]);
      const wrong = await judgeRead(this.#nodes.bootstrapServers, this.#numbers.sent);
      list.note(`node ${id} has every record once and in order`, wrong);
      list.note(`node ${id} has the table that was written`, await this.#table.judge());
    }
    for (const [name, wrong] of await this.#coordinators.judge(this.#numbers.sent)) list.note(name, wrong);
  }

  /** The compacted topic is left out, because each replica compacts by itself. */
  async #judgeFiles(): Promise<void> {
    const list = this.#list;
    const { highWatermark } = await this.#admin.describeQuorum();
    await this.#awaitSync();
    await this.#nodes.stop("cleanly");
    const directories = this.#nodes.nodes.map(({ dataDirectory }) => dataDirectory);
    const folders = [...partitions.map((index) => `${topic}-${index}`), ...movedTopics.map((name) => `${name}-0`)];
    for (const folder of folders) list.note(`replicas of ${folder} are equal`, unequalReplicas(directories, folder));
    list.note("the metadata logs are equal", unequalReplicas(directories, "__cluster_metadata-0", highWatermark));
    list.note("no node has logged an error", this.#nodes.errors().slice(0, 3).join("; "));
  }
}

export async function runRollingUpgrade(
  { client, commit }: (typeof rollingUpgrades)[number],
  options: { keep: boolean; say: (line: string) => void },
) {
  const { keep, say } = options;
  const release = await releasedBuild(commit);
  const startedMs = performance.now();
  const list = new Checklist(client);
  const root = mkdtempSync(join(tmpdir(), "blumfeld-rolling-upgrade-"));
  const nodes = await ReleasedNodes.prepare(root, ids.length, properties);
  const upgrade = new RollingUpgrade(nodes, list, say);
  try {
    await upgrade.run(release);
  } catch (error) {
    list.note("run", String(error).replaceAll("\n", " ").slice(0, 1000));
  } finally {
    await upgrade.close();
    await nodes.stop("by kill -9");
  }
  const failed = list.checks.filter(({ ok }) => !ok);
  for (const { name, why } of failed) say(`FAIL ${name}: ${why}`);
  if (keep || failed.length > 0) say(`the data and the logs are in ${root}`);
  else rmSync(root, { recursive: true, force: true });
  const seconds = (performance.now() - startedMs) / 1000;
  return { client, outcomes: judge(list.checks, []), seconds } satisfies ClientReport;
}
