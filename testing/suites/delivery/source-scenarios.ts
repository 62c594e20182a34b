// The scenarios of every source. The verdict: a consumer that applies the topic's records gets what the server holds.
// "Snapshot" means the rows that exist when the connector starts, also for a queue, a file or an API.
import type { Config } from "@blumfeld/connect";
import { describe, expect, test } from "vitest";
import { type SourceAdapter, type SourceStore, serverPortOf } from "./adapter.ts";
import { type ConnectCluster, eventually, TopicReader, withTripwire } from "./connect-cluster.ts";
import { FaultyProxy } from "./faulty-proxy.ts";
import { type Change, idOf, latestRows, type Row, rowsBetween, withoutRepeats } from "./rows.ts";

const snapshotSize = 60;
const messageBytesMax = 100_000;
const oversizedRow: Row = { id: idOf(25), text: "large ".repeat(messageBytesMax / 5) };
const aroundOversized = [...rowsBetween(0, 25), oversizedRow, ...rowsBetween(26, snapshotSize)];

export function describeSource(cluster: ConnectCluster, adapter: SourceAdapter): void {
  describe.concurrent(adapter.connector, () => {
    const scenarios = { ...recordScenarios, ...(adapter.serverPort === null ? {} : networkScenarios) };
    for (const [title, scenario] of Object.entries(scenarios))
      test(title, async () => {
        await using run = await SourceRun.prepare(cluster, adapter);
        await scenario(run);
      });
  });
}

type Scenarios = Readonly<Record<string, (run: SourceRun) => Promise<void>>>;

const recordScenarios: Scenarios = {
  async "a dry run changes nothing"(run) {
    await run.insert(rowsBetween(0, snapshotSize));
    const traces = await run.store.traces?.();
    for (let count = 0; count < 3; count++) expect(await run.cluster.dryRun(run.name, run.config)).not.toEqual([]);
    await eventually(async () => expect(await run.store.traces?.()).toEqual(traces));
    expect(await run.arrived()).toEqual([]);
    await run.start();
    await run.expectDelivered();
    expect(await run.arrived()).toEqual(run.written);
  },

  async "a restart in the snapshot loses no row, and keeps none that was deleted meanwhile"(run) {
    await run.insert(rowsBetween(0, snapshotSize));
    await run.start(withTripwire);
    expect(await run.cluster.failure(run.name)).toContain("tripwire");
    const arrived = await run.arrived();
    expect(arrived.length).toBeGreaterThan(0);
    expect(arrived.length).toBeLessThan(snapshotSize);
    await run.writeLaterChanges();
    await run.start();
    await run.expectDelivered();
  },

  async "a clean restart after the snapshot continues in order, and repeats nothing"(run) {
    await run.insert(rowsBetween(0, snapshotSize));
    await run.start();
    await run.untilTopicIsCurrent();
    await run.cluster.stop(run.name);
    await run.writeLaterChanges();
    await run.cluster.resume(run.name);
    await run.expectDelivered();
    expect(await run.arrived()).toEqual(run.written);
  },

  async "a record that Kafka refuses fails the task, and arrives once Kafka takes it"(run) {
    await run.insert(aroundOversized);
    await run.start({ "blumfeld.task.restarts.max": "0" });
    expect(await run.cluster.failure(run.name)).toContain("MESSAGE_TOO_LARGE");
    const changes = [{ operation: "set", name: "max.message.bytes", value: String(10 * messageBytesMax) }] as const;
    await run.cluster.admin.alterConfigs([{ type: "topic", name: run.store.topic, changes }]);
    await run.start();
    await run.expectDelivered();
  },

  async "errors.tolerance=all skips only the record that Kafka refuses"(run) {
    await run.insert(aroundOversized);
    await run.start({ "errors.tolerance": "all" });
    await run.expectDelivered(oversizedRow.id);
  },
};

// These sources tolerate errors, so one that takes a network error for a bad record loses that record.
const networkScenarios: Scenarios = {
  async "an outage in the snapshot loses no row"(run) {
    await run.insert(rowsBetween(0, snapshotSize));
    run.proxy.failAt("response", idOf(45));
    await run.start({ "errors.tolerance": "all" });
    await run.untilReconnectFails();
    await run.writeLaterChanges();
    run.proxy.restore();
    await run.expectDelivered();
  },

  async "changes that the server has sent and that are never acknowledged come again"(run) {
    await run.insert(rowsBetween(0, snapshotSize));
    await run.start({ "errors.tolerance": "all" });
    await run.untilTopicIsCurrent();
    run.proxy.failAt("response", idOf(snapshotSize + 5));
    await run.writeLaterChanges();
    await run.untilReconnectFails();
    run.proxy.restore();
    await run.expectDelivered();
    expect(withoutRepeats(await run.arrived())).toEqual(run.written);
  },

  async "changes during an outage arrive, also if the task is restarted in it"(run) {
    await run.insert(rowsBetween(0, snapshotSize));
    await run.start({ "errors.tolerance": "all" });
    await run.untilTopicIsCurrent();
    run.proxy.fail();
    await run.writeLaterChanges();
    await run.untilReconnectFails();
    await run.cluster.stop(run.name);
    const { refusedCount } = run.proxy;
    await run.cluster.resume(run.name);
    await run.untilReconnectFails(refusedCount);
    run.proxy.restore();
    await run.expectDelivered();
    expect(withoutRepeats(await run.arrived())).toEqual(run.written);
  },
};

/** One connector with its own store, topic and proxy. */
class SourceRun implements AsyncDisposable {
  readonly cluster: ConnectCluster;
  readonly adapter: SourceAdapter;
  readonly name: string;
  readonly proxy: FaultyProxy;
  readonly store: SourceStore;
  /** All changes that the server has accepted, in their order. */
  readonly written: Change[] = [];
  readonly #reader: TopicReader;
  #isStarted = false;

  private constructor(parts: Pick<SourceRun, "cluster" | "adapter" | "name" | "proxy" | "store">) {
    this.cluster = parts.cluster;
    this.adapter = parts.adapter;
    this.name = parts.name;
    this.proxy = parts.proxy;
    this.store = parts.store;
    this.#reader = new TopicReader(parts.cluster, parts.store.topic);
  }

  static async prepare(cluster: ConnectCluster, adapter: SourceAdapter): Promise<SourceRun> {
    const name = cluster.nextName();
    const proxy = await FaultyProxy.start(() => serverPortOf(adapter, name));
    const store = await adapter.create({ name, port: proxy.port });
    const configs = { "max.message.bytes": String(messageBytesMax) };
    await cluster.admin.createTopic({ name: store.topic, partitions: 1, configs });
    return new SourceRun({ cluster, adapter, name, proxy, store });
  }

  get config(): Config {
    return { "connector.class": this.adapter.connector, ...this.store.config };
  }

  async start(more: Config = {}): Promise<void> {
    await this.cluster.configure(this.name, { ...this.config, ...more });
    this.#isStarted = true;
  }

  async insert(rows: readonly Row[]): Promise<void> {
    await this.store.insert(rows);
    this.written.push(...rows);
  }

  /** Updates and deletes rows at both ends of the snapshot, where the store can, and then inserts a batch. */
  async writeLaterChanges(): Promise<void> {
    const changes: Change[] = [
      { id: idOf(1), text: null },
      { id: idOf(2), text: "changed" },
      { id: idOf(snapshotSize - 2), text: null },
      { id: idOf(snapshotSize - 1), text: "changed" },
    ];
    for (const change of this.store.change === undefined ? [] : changes) {
      await this.store.change?.(change);
      this.written.push(change);
    }
    await this.insert(rowsBetween(snapshotSize, snapshotSize + 10));
  }

  /** The changes that the topic has now. */
  async arrived(): Promise<Change[]> {
    return (await this.#reader.messages()).flatMap((message) => this.adapter.changeOf(message) ?? []);
  }

  untilReconnectFails(refusedCountBefore = 0): Promise<void> {
    return this.cluster.until(this.name, () => expect(this.proxy.refusedCount).toBeGreaterThan(refusedCountBefore));
  }

  untilTopicIsCurrent(skippedId?: string): Promise<void> {
    return this.cluster.until(this.name, () => this.#expectTopicIsCurrent(skippedId));
  }

  /** Stops the connector once the topic is current, so that a wrong record that follows counts too. */
  async expectDelivered(skippedId?: string): Promise<void> {
    await this.untilTopicIsCurrent(skippedId);
    await this.cluster.stop(this.name);
    await this.#expectTopicIsCurrent(skippedId);
    expect((await this.store.backlog?.()) ?? 0).toBe(0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isStarted) await this.cluster.remove(this.name);
    await this.#reader[Symbol.asyncDispose]();
    this.proxy[Symbol.dispose]();
  }

  async #expectTopicIsCurrent(skippedId?: string): Promise<void> {
    const arrived = latestRows(await this.arrived());
    const held = latestRows((await this.store.rows?.()) ?? this.written);
    expect(arrived).toEqual(held.filter(({ id }) => id !== skippedId));
  }
}
