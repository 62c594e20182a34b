// Runs the commands against a distant cluster with many topics and groups, and checks their results.
import { deepStrictEqual } from "node:assert";
import { Producer } from "@blumfeld/client";
import { sideBySide } from "@blumfeld/core/base";
import { type DistantCluster, startDistantCluster } from "./distant-cluster.ts";

export type RoundTrips = Awaited<ReturnType<typeof runCommands>>;

const hourMs = 3_600_000;

export async function runCommands(size: number, roundTripMs: number) {
  await using cluster = await startDistantCluster(roundTripMs);
  const names = Array.from({ length: size }, (_, at) => `item-${String(at).padStart(4, "0")}`);
  await fill(cluster, names);
  const groups = ["kafka-consumer-groups", "--all-groups"];
  const last = names.at(-1)!;
  return {
    doctor: await cluster.roundTripsOf(["doctor"], "no group is behind"),
    describe: await cluster.roundTripsOf([...groups, "--describe"], last),
    reset: await cluster.roundTripsOf(
      [...groups, "--reset-offsets", "--all-topics", "--to-earliest", "--execute"],
      last,
    ),
    ...(await changeTopics(cluster, names)),
    access: await changeAccess(cluster, names),
  };
}

/** Each topic gets two records, and a group of its name that has read one of them. */
async function fill({ admin, client }: DistantCluster, names: readonly string[]): Promise<void> {
  await admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
  await using producer = new Producer(client);
  // The doctor would watch a group whose records have waited for some seconds, as they might on a busy machine.
  const timestamp = Date.now() + hourMs / 2;
  await Promise.all([...names, ...names].map((topic) => producer.send({ topic, value: "a", timestamp })));
  await sideBySide(names, (topic) => admin.alterGroupOffsets(topic, [{ topic, partition: 0, offset: 1 }]));
}

/** The kinds of changes alternate in the file, so that no two neighbours fit into the same request. */
async function changeTopics({ admin, roundTripsOf, writeProject }: DistantCluster, names: readonly string[]) {
  const configs = { "retention.ms": 24 * hourMs };
  const entries = names.map((name, at) => {
    const kinds = [
      [name, { configs }],
      [name, { partitions: 2, configs }],
      [name, "absent"],
      [`new-${name}`, { configs }],
    ] as const;
    return kinds[at % kinds.length]!;
  });
  const file = writeProject({ topics: Object.fromEntries(entries) });
  const plan = await roundTripsOf(["plan", file], `${names.length} changes needed`);
  const apply = await roundTripsOf(["apply", file, "--yes"], `${names.length} changes made`);
  await roundTripsOf(["plan", file], "the cluster matches the file");
  const [added] = await admin.listGroupOffsets(names[1]!, [{ topic: names[1]!, partition: 1 }]);
  deepStrictEqual(added?.offset, 0, "a group has an offset in an added partition");
  return { plan, apply };
}

async function changeAccess({ roundTripsOf, writeProject }: DistantCluster, names: readonly string[]): Promise<number> {
  const each = (value: object) => Object.fromEntries(names.map((name) => [name, value]));
  const file = writeProject({
    groups: each({ "consumer.session.timeout.ms": 50_000 }),
    users: each({ passwordVariable: "PASSWORD" }),
    acls: names.map((name) => `allow User:${name} read topic:${name}`),
    quotas: names.map((user) => ({ user, producer_byte_rate: 1_000_000 })),
  });
  const roundTrips = await roundTripsOf(["apply", file, "--yes"], `${4 * names.length} changes made`);
  await roundTripsOf(["plan", file], "the cluster matches the file");
  return roundTrips;
}
