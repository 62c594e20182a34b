// Tests delayed delivery with three real brokers, whose leader is killed, stopped and replaced while records wait. Each record must be seen once, and none
// before its time.
import { startCluster, type TestCluster, type TestTopic } from "@blumfeld/testkit";
import { expect, test } from "vitest";

const spreadMs = 60_000;
const batchCount = 30;

class Reminders {
  readonly dueMsOf = new Map<string, number>();
  private readonly cluster: TestCluster;
  private readonly topic: TestTopic;

  constructor(cluster: TestCluster, topic: TestTopic) {
    this.cluster = cluster;
    this.topic = topic;
  }

  /** Sends a batch in which every third record is due at once and the others at some time within the next minute. */
  async send(): Promise<void> {
    const nowMs = this.cluster.clock.now();
    const records = Array.from({ length: batchCount }, (_unused, index) => {
      const value = `${this.dueMsOf.size}`;
      const dueMs = index % 3 === 0 ? 0 : nowMs + Math.floor((index * spreadMs) / batchCount);
      this.dueMsOf.set(value, dueMs);
      return { value, headers: dueMs === 0 ? [] : ([["deliver-at", `${dueMs}`]] as const) };
    });
    await this.cluster.clock.until(this.topic.send(records));
  }

  /** Reads the topic and checks that no record has come twice or before its delivery time. Returns how many records have come. */
  async check(): Promise<number> {
    const records = await this.cluster.clock.until(this.topic.records());
    const values = records.map((record) => record.valueText()!);
    expect(new Set(values).size, "records that came twice").toBe(values.length);
    const nowMs = this.cluster.clock.now();
    for (const value of values) expect(this.dueMsOf.get(value), `record ${value}`).toBeLessThanOrEqual(nowMs);
    return values.length;
  }

  async leader(): Promise<number> {
    const [described] = await this.cluster.clock.until(this.cluster.admin().describeTopics([this.topic.name]));
    return described!.partitions[0]!.leader!;
  }
}

test("what waits is delivered by whoever leads when it is due", { timeout: 60_000 }, async () => {
  await using cluster = await startCluster({ brokers: 3 });
  const { clock } = cluster;
  const topic = await cluster.createTopic("reminders", {
    replicationFactor: 3,
    configs: { "blumfeld.delivery.delay.enable": "true", "min.insync.replicas": "2" },
  });
  const reminders = new Reminders(cluster, topic);
  await reminders.send();
  await cluster.moveLeader(topic);
  await reminders.send();
  await clock.advance(spreadMs / 4);

  const killed = await reminders.leader();
  await cluster.killBroker(killed);
  await reminders.send();
  expect(await reminders.leader()).not.toBe(killed);
  const early = await reminders.check();
  expect(early).toBeGreaterThan(batchCount);
  expect(early).toBeLessThan(reminders.dueMsOf.size);

  await clock.advance(spreadMs / 4);
  await cluster.startBroker(killed);
  await clock.advance(spreadMs / 4);
  const stopped = await reminders.leader();
  await cluster.stopBroker(stopped);
  await clock.advance(2 * spreadMs);
  expect(await reminders.check()).toBe(reminders.dueMsOf.size);
  await cluster.startBroker(stopped);
});

test("switching delayed delivery off delivers the records that wait", { timeout: 60_000 }, async () => {
  await using cluster = await startCluster({ brokers: 1 });
  const { clock } = cluster;
  const setting = "blumfeld.delivery.delay.enable";
  const topic = await cluster.createTopic("reminders", { configs: { [setting]: "true" } });
  const headers = [["deliver-at", `${clock.now() + 86_400_000}`]] as const;
  await clock.until(topic.send(["tea", "cake"].map((value) => ({ value, headers }))));
  await clock.advance(30_000);
  expect(await clock.until(topic.records())).toEqual([]);
  await clock.until(
    cluster
      .admin()
      .alterConfigs([
        { type: "topic", name: topic.name, changes: [{ name: setting, operation: "set", value: "false" }] },
      ]),
  );
  await clock.advance(30_000);
  expect((await clock.until(topic.records())).map((record) => record.valueText())).toEqual(["tea", "cake"]);
});
