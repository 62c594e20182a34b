// A sink with a topic for each table: what a commit stores and loads, and that each record still arrives once.
import { readPluginSettings } from "@blumfeld/connect/plugins/plugin-settings.ts";
import { progressOf, recoveryProperty } from "@blumfeld/iceberg";
import { expect, test } from "vitest";
import { sinkSettings } from "./settings.ts";
import { isRoutedByTopic } from "./table-inputs.ts";
import { intervalMs, SinkLab } from "./test-support/sink-lab.ts";

const byField = { "iceberg.tables": "", "iceberg.tables.dynamic-enabled": "true", "iceberg.tables.route-field": "to" };
const byTopic = {
  ...byField,
  transforms: "name, field",
  "transforms.name.type": "org.apache.kafka.connect.transforms.RegexRouter",
  "transforms.field.type": "InsertField$Value",
  "transforms.field.topic.field": "to",
};

/** The partition N belongs to the topic tN, whose table is a.tN. */
class TopicsLab extends SinkLab {
  override topicOf = (partition: number): string => `t${partition}`;

  send(partition: number, id: number, to = `a.t${partition}`): void {
    this.produce({ id, to }, { partition });
  }

  offsets(table: string) {
    return Object.fromEntries(progressOf(this.metadata(table), "main", "sink").offsets);
  }

  async run(config: Record<string, string>, commitsGroup = true): Promise<void> {
    const worker = await this.start(config, [0, 1]);
    await worker.catchUp();
    if (commitsGroup) await worker.commitGroup();
    await worker.stop();
  }

  async setBack(table: string, updates = {}): Promise<void> {
    const id = this.metadata(table).snapshots[0]!["snapshot-id"];
    const ref = { action: "set-snapshot-ref", "ref-name": "main", type: "branch", "snapshot-id": id } as const;
    await this.lake
      .catalog()
      .commit(table, { requirements: [], updates: [ref, { action: "set-properties", updates }] });
  }
}

test.each([
  [{}, true],
  [{ "iceberg.tables.dynamic-enabled": "false" }, false],
  [{ "iceberg.tables.route-field": "other" }, false],
  [{ "iceberg.tables.route-field": "_cdc.target", transforms: "" }, true],
  [{ transforms: "name" }, false],
  [{ "transforms.name.type": "TimestampRouter" }, false],
  [{ "transforms.name.predicate": "some" }, false],
  [{ "transforms.field.type": "InsertField$Key" }, false],
])("with %o, the topic decides the table: %s", (more, expected) => {
  const config = { ...byTopic, ...more };
  expect(isRoutedByTopic({ config, settings: readPluginSettings(sinkSettings, config) })).toBe(expected);
});

test.each([true, false])(
  "a table has only its own offsets through restarts and a restore (group: %s)",
  async (group) => {
    const lab = new TopicsLab();
    for (const id of [1, 2, 3]) {
      for (const partition of [0, 1]) lab.send(partition, id);
      await lab.run(byTopic, group);
    }
    await lab.setBack("a.t1", { [recoveryProperty]: "earlier" });
    await lab.run(byTopic);
    expect([...(await lab.ids("a.t0")), ...(await lab.ids("a.t1"))]).toEqual([1, 2, 3, 1, 2, 3]);
    expect([lab.offsets("a.t0"), lab.offsets("a.t1")]).toEqual([{ "t0/id/0": 3 }, { "t1/id/1": 3 }]);
  },
);

test.each([
  [{ "blumfeld-staged-sink/any": "" }, [1, 2]],
  [{ "blumfeld-staged-other/any": "" }, [1]],
])("after an exact recovery that has left the properties %o, the table gets the rows %o", async (left, ids) => {
  const lab = new TopicsLab();
  for (const id of [1, 2]) {
    lab.send(0, id);
    await lab.run(byTopic);
  }
  // Unlike a rollback, the loss of a staging branch leaves no later offsets in the table's own properties.
  const offsets = { "blumfeld.offsets.sink": '{"t0/id":{"0":1}}' };
  await lab.setBack("a.t0", { [recoveryProperty]: "exact", ...offsets, ...left });
  await lab.run(byTopic);
  expect(await lab.ids("a.t0")).toEqual(ids);
});

async function rolledBack(config: Record<string, string>): Promise<TopicsLab> {
  const lab = new TopicsLab();
  for (const id of [1, 2, 3]) {
    for (const partition of [0, 1]) lab.send(partition, id);
    await lab.run(config);
  }
  await lab.setBack("a.t1");
  return lab;
}

test.each([byTopic, byField])("a rollback while the sink is stopped is found at its start (%#)", async (config) => {
  const lab = await rolledBack(config);
  await lab.run(config);
  expect([...(await lab.ids("a.t0")), ...(await lab.ids("a.t1"))]).toEqual([1, 2, 3, 1, 2, 3]);
  expect(lab.metadata("a.t1").properties["blumfeld.undone.sink"]).toBeUndefined();
});

test.each([byTopic, byField])("in another catalog, the table's next record finds it (%#)", async (config) => {
  const lab = await rolledBack(config);
  lab.listsTables = false;
  for (const partition of [0, 1]) lab.send(partition, 4);
  await lab.run(config);
  expect([...(await lab.ids("a.t0")), ...(await lab.ids("a.t1"))]).toEqual([1, 2, 3, 4, 1, 2, 3, 4]);
});

test("a task that takes over a partition finds the rollback of its table", async () => {
  const lab = await rolledBack(byTopic);
  const worker = await lab.start(byTopic, [0]);
  await worker.assign(1);
  await worker.catchUp();
  expect(await lab.ids("a.t1")).toEqual([1, 2, 3]);
});

test("a rollback is still found after a crash in the middle of catching up", async () => {
  const lab = await rolledBack(byTopic);
  await (await lab.start(byTopic, [0, 1])).commit([1], 1);
  expect(await lab.ids("a.t1")).toEqual([1, 2]);
  await lab.run(byTopic);
  expect(await lab.ids("a.t1")).toEqual([1, 2, 3]);
  expect(lab.metadata("a.t1").properties["blumfeld.undone.sink"]).toBe("{}");
});

test("of two tasks that bring a table its second topic, one is fenced", async () => {
  const lab = new TopicsLab();
  lab.send(0, 1);
  await lab.run(byTopic);
  lab.send(1, 2, "a.t0");
  const workers = [await lab.start(byTopic, [0, 1]), await lab.start(byTopic, [0, 1])];
  for (const worker of workers) await worker.put();
  for (const worker of workers) await worker.catchUp();
  expect(await lab.ids("a.t0")).toEqual([1, 2]);
});

test("a table that has the offsets of all topics, as earlier releases stored them, keeps them current", async () => {
  const lab = new TopicsLab();
  for (const [id, config] of [byField, byTopic].entries()) {
    for (const partition of [0, 1]) lab.send(partition, id);
    await lab.run(config, false);
  }
  expect([await lab.ids("a.t0"), lab.offsets("a.t0")]).toEqual([[0, 1], { "t0/id/0": 2, "t1/id/1": 2 }]);
});

test("quiet tables take turns, each at least once a minute, and a rollback is still found", async () => {
  const lab = new TopicsLab();
  const partitions = Array.from({ length: 12 }, (_, at) => at);
  const worker = await lab.start({ ...byTopic, "iceberg.control.commit.interval-ms": "1000" }, partitions);
  const loadsAfter = (ms: number) => {
    lab.elapsedMs += ms;
    return lab.requestsOf(() => worker.put(), /^load/);
  };
  for (const id of [1, 2]) {
    for (const partition of partitions) lab.send(partition, id);
    await loadsAfter(1000);
  }
  expect(await lab.ids("a.t11")).toEqual([1, 2]);
  // The first look at a quiet table also checks its files.
  await loadsAfter(60_000);
  expect([(await loadsAfter(1000)).length, (await loadsAfter(60_000)).length]).toEqual([8, 12]);
  await lab.setBack("a.t11");
  for (let step = 0; step < 4; step++) await loadsAfter(1000);
  expect(await lab.ids("a.t11")).toEqual([1, 2]);
});

test("after a slow commit, the task takes records for half an interval", async () => {
  const lab = new SinkLab();
  const worker = await lab.start();
  lab.produceIds([1]);
  lab.before(/^commit/, () => {
    lab.elapsedMs += intervalMs;
  });
  await worker.commit();
  lab.produceIds([2]);
  lab.elapsedMs += intervalMs / 2 - 1;
  await worker.put();
  expect(await lab.ids()).toEqual([1]);
  lab.elapsedMs++;
  await worker.put();
  expect(await lab.ids()).toEqual([1, 2]);
});

test("a rollback is found at a takeover also if the partitions are not in the order of their numbers", async () => {
  const lab = await rolledBack(byTopic);
  const worker = await lab.start(byTopic, [0, 2]);
  await worker.assign(1);
  await worker.catchUp();
  expect(await lab.ids("a.t1")).toEqual([1, 2, 3]);
});

test("a sink that now names its table writes nothing to a rolled back table of its former routes", async () => {
  const lab = await rolledBack(byField);
  await lab.run({ "iceberg.tables": "a.t0" });
  expect(await lab.ids("a.t1")).toEqual([1]);
});
