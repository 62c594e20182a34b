// The scenarios of every sink. The verdict is what the server holds once the sink has committed its offsets.
import type { Config } from "@blumfeld/connect";
import { describe, expect, test } from "vitest";
import { type SentRecord, type SinkAdapter, type SinkStore, serverPortOf } from "./adapter.ts";
import { type ConnectCluster, TopicReader } from "./connect-cluster.ts";
import { FaultyProxy } from "./faulty-proxy.ts";
import { type Change, idOf, latestRows, rowsBetween, withoutRepeats } from "./rows.ts";

/** Faults hit this row, which lies in the middle of the third batch. */
const middleId = idOf(25);

export function describeSink(cluster: ConnectCluster, adapter: SinkAdapter): void {
  describe.concurrent(adapter.connector, () => {
    const scenarios = { ...recordScenarios, ...(adapter.serverPort === null ? {} : networkScenarios) };
    for (const [title, scenario] of Object.entries(scenarios))
      test(title, async () => {
        await using run = await SinkRun.prepare(cluster, adapter);
        await scenario(run);
      });
  });
}

type Scenarios = Readonly<Record<string, (run: SinkRun) => Promise<void>>>;

const recordScenarios: Scenarios = {
  async "a dry run changes nothing"(run) {
    await run.send(rowsBetween(0, 30));
    expect(await run.cluster.dryRun(run.name, run.config)).toHaveLength(10);
    expect(await run.store.rows()).toEqual([]);
    expect(await run.cluster.committedOffset(run.name)).toBe(0);
    await run.start();
    await run.expectDelivered();
    await run.expectNoRepeats();
  },

  async "a restart continues at the committed offset"(run) {
    await run.send(rowsBetween(0, 30));
    await run.start();
    await run.expectDelivered();
    await run.cluster.stop(run.name);
    await run.sendLaterChanges(30);
    await run.cluster.resume(run.name);
    await run.expectDelivered();
    await run.expectNoRepeats();
  },

  async "a refused record fails the task, and no offset passes it"(run) {
    await run.sendWithRefused();
    await run.start();
    await run.cluster.failure(run.name);
    await run.cluster.stop(run.name);
    await run.expectCommittedAreWritten();
    // The user's way out is to tolerate the record.
    await run.start(run.deadLetterConfig);
    await run.cluster.resume(run.name);
    await run.expectDelivered();
    await run.expectDeadLetters();
  },

  async "refused records go to the dead letter topic, and the rest of their batch is written"(run) {
    await run.sendWithRefused();
    await run.start(run.deadLetterConfig);
    await run.expectDelivered();
    await run.expectDeadLetters();
    await run.expectNoRepeats();
  },

  async "errors.tolerance=all without a dead letter topic skips only the refused records"(run) {
    const { needsReport = false, tolerantConfig } = run.adapter;
    const config = { ...tolerantConfig, "errors.tolerance": "all" };
    await run.sendWithRefused();
    await run.start(config);
    if (needsReport) {
      await run.cluster.failure(run.name);
      await run.expectCommittedAreWritten();
      await run.start({ ...config, "errors.log.enable": "true" });
    }
    await run.expectDelivered();
  },
};

// These sinks tolerate errors, so one that takes a network error for a bad record loses that record.
const networkScenarios: Scenarios = {
  async "a write whose acknowledgement is lost is neither lost nor refused"(run) {
    const { commitStatement, writeMarker = middleId } = run.adapter;
    await run.send(rowsBetween(0, 30));
    await run.sendLaterChanges(30);
    run.proxy.muteAfter(commitStatement === undefined ? [writeMarker] : [writeMarker, commitStatement]);
    await run.start(run.deadLetterConfig);
    await run.cluster.until(run.name, async () => {
      expect((await run.store.rows()).map(({ id }) => id)).toContain(middleId);
    });
    expect(run.proxy.hasFired).toBe(true);
    run.proxy.disconnect();
    await run.expectDelivered();
    await run.expectDeadLetters();
  },

  async "an outage in the middle of a batch delays its records"(run) {
    await run.startIntoOutage();
    await run.sendLaterChanges(40);
    run.proxy.restore();
    await run.expectDelivered();
    await run.expectDeadLetters();
  },

  async "a task that is restarted during an outage commits nothing that is unwritten"(run) {
    await run.startIntoOutage();
    await run.cluster.stop(run.name);
    await run.expectCommittedAreWritten();
    await run.cluster.resume(run.name);
    await run.untilReconnectsFail();
    run.proxy.restore();
    await run.expectDelivered();
    await run.expectDeadLetters();
  },
};

/** One connector with its own topic, store and proxy. */
class SinkRun implements AsyncDisposable {
  readonly cluster: ConnectCluster;
  readonly adapter: SinkAdapter;
  readonly name: string;
  readonly proxy: FaultyProxy;
  readonly store: SinkStore;
  /** What the topic has at each offset; null for a refused record. */
  readonly #sent: (Change | null)[] = [];
  readonly #refused: SentRecord[] = [];
  #isStarted = false;

  private constructor(parts: Pick<SinkRun, "cluster" | "adapter" | "name" | "proxy" | "store">) {
    this.cluster = parts.cluster;
    this.adapter = parts.adapter;
    this.name = parts.name;
    this.proxy = parts.proxy;
    this.store = parts.store;
  }

  static async prepare(cluster: ConnectCluster, adapter: SinkAdapter): Promise<SinkRun> {
    const name = cluster.nextName();
    await cluster.admin.createTopics([name, `${name}-dead`].map((topic) => ({ name: topic, partitions: 1 })));
    const proxy = await FaultyProxy.start(() => serverPortOf(adapter, name));
    const store = await adapter.create({ name, port: proxy.port });
    return new SinkRun({ cluster, adapter, name, proxy, store });
  }

  get deadLetterConfig(): Config {
    return {
      ...this.adapter.tolerantConfig,
      "errors.tolerance": "all",
      "errors.deadletterqueue.topic.name": `${this.name}-dead`,
    };
  }

  get config(): Config {
    return { "connector.class": this.adapter.connector, topics: this.name, ...this.store.config };
  }

  async start(more: Config = {}): Promise<void> {
    await this.cluster.configure(this.name, { ...this.config, ...more });
    this.#isStarted = true;
  }

  /** Returns when the sink has written some records, has lost a request, and has tried twice to reconnect. */
  async startIntoOutage(): Promise<void> {
    await this.send(rowsBetween(0, 20));
    await this.start(this.deadLetterConfig);
    await this.expectDelivered();
    this.proxy.failAt("request", this.adapter.writeMarker ?? middleId);
    await this.send(rowsBetween(20, 40));
    await this.untilReconnectsFail();
    await this.expectCommittedAreWritten();
  }

  /** Waits for two more refused connections: the second shows that the sink has handled the failure of the first. */
  untilReconnectsFail(): Promise<void> {
    const refusedCount = this.proxy.refusedCount + 2;
    return this.cluster.until(this.name, () => expect(this.proxy.refusedCount).toBeGreaterThanOrEqual(refusedCount));
  }

  async send(changes: readonly Change[]): Promise<void> {
    const records = changes.map(({ id, text }) => ({
      topic: this.name,
      key: this.adapter.keyOf?.(id) ?? id,
      value: text === null ? null : JSON.stringify({ id, text }),
    }));
    this.#sent.push(...changes);
    await this.cluster.producer.send(records);
  }

  /** Sends a batch of new rows. A table also gets changes that end differently if they are applied out of order. */
  async sendLaterChanges(first: number): Promise<void> {
    const changes: Change[] = [
      { id: idOf(1), text: null },
      { id: idOf(23), text: "changed" },
      { id: idOf(24), text: null },
      { id: idOf(26), text: null },
      { id: idOf(26), text: "back again" },
      { id: idOf(27), text: "changed" },
      { id: idOf(27), text: "changed twice" },
    ];
    await this.send([...(this.adapter.keeps === "table" ? changes : []), ...rowsBetween(first, first + 10)]);
  }

  /** Sends 40 rows. Two refused records follow each other in a batch, and a third comes later in the same batch. */
  async sendWithRefused(): Promise<void> {
    await this.send(rowsBetween(0, 12));
    await this.#sendRefused("bad-1");
    await this.#sendRefused("bad-2");
    await this.send(rowsBetween(12, 15));
    await this.#sendRefused("bad-3");
    await this.send(rowsBetween(15, 40));
  }

  /** Waits for the commit of the last offset. From then on the server must hold everything. */
  async expectDelivered(): Promise<void> {
    await this.cluster.until(this.name, async () => {
      expect(await this.cluster.committedOffset(this.name)).toBe(this.#sent.length);
    });
    const changes = this.#sent.filter((change) => change !== null);
    const rows = await this.store.rows();
    if (this.adapter.keeps === "table") {
      expect(latestRows(rows)).toEqual(latestRows(changes));
      expect(rows).toHaveLength(latestRows(changes).length);
    } else expect(this.adapter.keeps === "log" ? withoutRepeats(rows) : rows).toEqual(changes);
  }

  /** Only for runs that have sent no update and no delete. */
  async expectCommittedAreWritten(): Promise<void> {
    const committed = this.#sent.slice(0, await this.cluster.committedOffset(this.name));
    expect(committed.length).toBeLessThan(this.#sent.length);
    expect(await this.store.rows()).toEqual(expect.arrayContaining(committed));
  }

  async expectNoRepeats(): Promise<void> {
    const rows = await this.store.rows();
    expect(rows).toHaveLength(withoutRepeats(rows).length);
  }

  async expectDeadLetters(): Promise<void> {
    await using reader = new TopicReader(this.cluster, `${this.name}-dead`);
    const letters = (await reader.messages()).map((letter) => ({ key: letter.keyText(), value: letter.valueText() }));
    // Dead letters are written at least once, too.
    expect(new Set(letters.map((letter) => JSON.stringify(letter)))).toEqual(
      new Set(this.#refused.map(({ key, value }) => JSON.stringify({ key, value }))),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isStarted) await this.cluster.remove(this.name);
    this.proxy[Symbol.dispose]();
  }

  async #sendRefused(id: string): Promise<void> {
    const record = this.adapter.refusedRecord(id);
    this.#sent.push(null);
    this.#refused.push(record);
    await this.cluster.producer.send({ topic: this.name, ...record });
  }
}
