// The brokers' dashboards in docs/grafana, and the common public ones for kafka_exporter and the JMX exporter, must query only metrics that a broker exports.
import { readdirSync, readFileSync } from "node:fs";
import { Consumer, Producer } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";

const folder = new URL("../../../docs/grafana/", import.meta.url);
let broker: RunningBroker;
let names: ReadonlySet<string>;

beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0, metrics: { host: "127.0.0.1", port: 0 } });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "orders", value: "one" });
  await using consumer = new Consumer({
    bootstrapServers: broker.bootstrap,
    groupId: "billing",
    autoOffsetReset: "earliest",
  });
  consumer.subscribe(["orders"]);
  while ((await consumer.poll(1_000)).length === 0);
  await consumer.commit();
  const text = await (await fetch(broker.metricsUrl!)).text();
  names = new Set(Array.from(text.matchAll(/^([a-z_][a-z0-9_]*)[{ ]/gim), ([, name]) => name!));
});
afterAll(() => broker?.close());

function askedIn(expression: string): string[] {
  return Array.from(expression.matchAll(/\b(?:kafka|blumfeld|process|nodejs)_[a-z0-9_]+/g), ([name]) => name);
}

// `npm run check -- compat deploy` asks a real Prometheus for the queries of all dashboards, also those of the services.
test.each(readdirSync(folder).filter((file) => !file.startsWith("service-")))("%s", (file) => {
  const text = readFileSync(new URL(file, folder), "utf8");
  const asked = askedIn(text.replaceAll(/"uid": "[^"]*"/g, ""));
  expect(asked.length).toBeGreaterThan(5);
  expect(asked.filter((name) => !names.has(name))).toEqual([]);
});

test("series that public boards ask for", () => {
  // The metrics that public dashboards query: Grafana's dashboard 7589 for kafka_exporter, and the cluster dashboard that Strimzi provides for the JMX
  // exporter.
  const asked = `
    kafka_topic_partition_current_offset kafka_topic_partitions kafka_consumergroup_lag kafka_consumergroup_current_offset kafka_brokers
    kafka_server_replicamanager_leadercount kafka_controller_kafkacontroller_activecontrollercount
    kafka_server_replicamanager_partitioncount kafka_server_replicamanager_underreplicatedpartitions
    kafka_server_replicamanager_atminisrpartitioncount kafka_server_replicamanager_underminisrpartitioncount
    kafka_controller_kafkacontroller_offlinepartitionscount kafka_server_brokertopicmetrics_bytesin_total
    kafka_server_brokertopicmetrics_bytesout_total kafka_server_brokertopicmetrics_messagesin_total kafka_log_log_size`;
  expect(askedIn(asked).filter((name) => !names.has(name))).toEqual([]);
});

test("KMinion's series, with the labels that its documentation shows", async () => {
  const documented: Readonly<Record<string, string>> = {
    broker_info: "address broker_id is_controller port rack_id",
    cluster_info: "broker_count cluster_id cluster_version controller_id",
    broker_log_dir_size_total_bytes: "address broker_id port rack_id",
    topic_log_dir_size_total_bytes: "topic_name",
    topic_info: "cleanup_policy partition_count replication_factor topic_name",
    topic_partition_low_water_mark: "partition_id topic_name",
    topic_low_water_mark_sum: "topic_name",
    topic_partition_high_water_mark: "partition_id topic_name",
    topic_high_water_mark_sum: "topic_name",
    consumer_group_info: "coordinator_id group_id protocol protocol_type state",
    consumer_group_members: "group_id",
    consumer_group_empty_members: "group_id",
    consumer_group_offset_commits_total: "group_id",
    consumer_group_topic_members: "group_id topic_name",
    consumer_group_topic_assigned_partitions: "group_id topic_name",
    consumer_group_topic_offset_sum: "group_id topic_name",
    consumer_group_topic_partition_lag: "group_id partition_id topic_name",
    consumer_group_topic_lag: "group_id topic_name",
  };
  const clients = { bootstrapServers: broker.bootstrap };
  for (const groupProtocol of ["classic", "consumer"] as const) {
    await using consumer = new Consumer({ ...clients, groupProtocol, groupId: `kminion-${groupProtocol}` });
    consumer.subscribe(["orders"], {});
    while (consumer.assignment().length === 0) await consumer.poll(100);
    await consumer.commit([{ topic: "orders", partition: 0, offset: 0 }]);
    const text = await (await fetch(`${broker.metricsUrl}/kminion`)).text();
    const found: Record<string, string> = {};
    const of = `group_id="kminion-${groupProtocol}"`;
    for (const [, name, labels] of text.matchAll(/^kminion_kafka_(\w+)\{(.*)\} /gm))
      if (!name!.startsWith("consumer_group") || labels!.includes(of))
        found[name!] = Array.from(labels!.matchAll(/(\w+)="/g), ([, label]) => label)
          .sort()
          .join(" ");
    expect(found).toEqual(documented);
    const values = (name: string): string[] =>
      text
        .split("\n")
        .filter((line) => line.startsWith(`kminion_kafka_${name}{`) && line.includes(of))
        .map((line) => line.split(" ").at(-1)!);
    expect(values("consumer_group_info")).toEqual(["1"]);
    expect(values("consumer_group_topic_assigned_partitions")).toEqual(["1"]);
    expect(values("consumer_group_topic_lag")).toEqual(["1"]);
    expect(values("consumer_group_offset_commits_total")).toEqual(["1"]);
  }
});
