// Creates the Kafka topics that store MQTT messages, if they are missing. Their names come from the rules that map MQTT topic names to Kafka topics.
import type { Admin, TopicDescription } from "@blumfeld/client";
import { ReplicaRepair } from "@blumfeld/core/balance";
import { possibleReplicas, type ServiceContext } from "@blumfeld/service";
import type { mqttSettings } from "./settings.ts";

/** Returns the repairs that add missing replicas later. The caller closes them. */
export async function createMessageTopics(
  { admin, logger, settings, timers }: ServiceContext<typeof mqttSettings>,
  names: readonly string[],
): Promise<ReplicaRepair[]> {
  const described = await admin.describeTopics(names);
  const missing = described.filter(({ error }) => error?.code === "UNKNOWN_TOPIC_OR_PARTITION").map(({ name }) => name);
  const replicationFactor = settings.get("blumfeld.topic.replication.factor");
  if (missing.length > 0) {
    const size = {
      partitions: settings.get("blumfeld.topic.partitions"),
      replicationFactor: await possibleReplicas(admin, replicationFactor),
    };
    for (const { error, name } of await admin.createTopics(missing.map((name) => ({ name, ...size })))) {
      // Another gateway may have created the topic at the same time.
      if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
      logger.info({ topic: name }, "created a topic for messages");
    }
  }
  const repaired: string[] = [];
  for (const topic of described) {
    const isOwn = missing.includes(topic.name) || topic.name === settings.get("blumfeld.topic.default");
    if (isOwn || (await lacksSpareReplica(admin, topic))) repaired.push(topic.name);
  }
  return repaired.map((topic) => new ReplicaRepair({ admin, logger, timers, topic, replicationFactor }));
}

/**
 * A rule may name a large topic to which its owner gave few replicas on purpose. So such a topic only gets more if it
 * asks for several in-sync replicas and has none beyond them.
 */
async function lacksSpareReplica(admin: Admin, { name, partitions }: TopicDescription): Promise<boolean> {
  const [described] = await admin.describeConfigs([{ type: "topic", name }], { keys: ["min.insync.replicas"] });
  const inSyncMin = Number(described!.entries[0]?.value ?? 1);
  return inSyncMin > 1 && partitions.some(({ replicas }) => replicas.length <= inSyncMin);
}
