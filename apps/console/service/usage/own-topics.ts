// The topics in which the platform's services store their state. Their usual names are known without asking the services.
import { aclOperations } from "@blumfeld/client";
import { readAhead } from "@blumfeld/core/base";
import type { ClusterView } from "../watch/cluster-view.ts";
import type { KnownTopic } from "../watch/topic-table.ts";
import { type Told, type User, userOf } from "./user.ts";

const service = (name: string, about: User["about"] = null): User =>
  userOf({ id: `service ${name}`, kind: "service", role: "service", name, about });

const registry = service("Schema Registry", { kind: "list", name: "schemas" });
export const connectService: User = {
  ...service("Kafka Connect", { kind: "list", name: "connectors" }),
  id: "service connect",
};
const usualNames: readonly (readonly [pattern: RegExp, owner: User])[] = [
  [/^(_schemas|_dek_registry_keys)$/, registry],
  [/^_?(docker-)?connect-(cluster-)?(configs|offsets|status|statuses)$/, connectService],
  [/^_confluent-ksql-|ksql_processing_log$/, service("ksqlDB", { kind: "list", name: "sql" })],
  [/^_mqtt_(sessions|retained)$/, service("MQTT gateway")],
  [/^_catalog$/, service("Iceberg catalog", { kind: "cluster", name: "" })],
  [/^_balancer$/, service("Balancer", { kind: "cluster", name: "" })],
  [/^_standby$/, service("Standby and backup", { kind: "cluster", name: "" })],
  [/^mm2-.*\.internal$|\.checkpoints\.internal$/, service("MirrorMaker")],
  [/^__(consumer_offsets|transaction_state|share_group_state)$/, service("Kafka", { kind: "cluster", name: "" })],
];

export const usualOwnerOf = (topic: string): User | undefined => usualNames.find(([name]) => name.test(topic))?.[1];

/** So many topics are looked into for the registry's. */
const candidatesMax = 50;

export const mayRead = ({ operations }: KnownTopic): boolean =>
  operations === null || (operations & (1 << aclOperations.read)) !== 0;

/** No registry tells the name of its topic. If that is not `_schemas`, it is a compacted one with one partition whose keys have a `keytype`. */
export async function registryUsers({ admin, topics }: ClusterView): Promise<Told> {
  const table = topics.described.value?.topics;
  if (table === undefined || table.has("_schemas")) return { users: [], isWhole: true };
  await topics.settings.freshen(600_000);
  const places = table.names
    .filter((name, row) => table.partitionsOf(row) === 1 && topics.settingsOf(name)?.isCompacted === true)
    .filter((name) => mayRead(table.get(name)!))
    .sort((one, other) => Number(/schema/i.test(other)) - Number(/schema/i.test(one)))
    .slice(0, candidatesMax)
    .map((topic) => ({ topic, partition: 0, offset: topics.offsets?.firstOf(topic, 0) ?? 0, bytesMax: 1 }));
  const keeps: string[] = [];
  // A broker returns a batch above `bytesMax` only for the first partition of a request.
  const read = async (place: (typeof places)[number]) => ({
    place,
    parts: await admin.readLogs([place], { timeoutMs: 5_000 }),
  });
  for await (const { parts, place } of readAhead(places, read)) {
    const cursor = parts[0]!.batches[0]?.cursor();
    if (cursor?.next() && /^\{.*"keytype":"/.test(cursor.key?.toString("utf8", 0, 512) ?? "")) keeps.push(place.topic);
  }
  return { users: [{ ...registry, keeps }], isWhole: true };
}
