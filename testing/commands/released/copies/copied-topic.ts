// A topic with all that a copy must keep: transactions, a setting, a group's offset and an access control entry.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import type { Site } from "../platform/site.ts";

const setting = "max.message.bytes";

export async function createCopiedTopic(site: Site, topic: string): Promise<void> {
  await site.admin.createTopic({ name: topic, partitions: 2, configs: { [setting]: "123456" } });
  await site.blum("acl", "add", "allow", "User:reader", "read", `topic:${topic}`);
  await writeRound(site, topic, 1);
}

/** Writes an aborted and a committed transaction and a tombstone, and moves the topic's group to the offset `round`. */
export async function writeRound(site: Site, topic: string, round: number): Promise<void> {
  const { bootstrapServers } = site.nodes;
  await using producer = new Producer({ bootstrapServers, transactionalId: topic, compression: "gzip" });
  await producer.initTransactions();
  for (const value of ["aborted", "committed"]) {
    const transaction = producer.beginTransaction();
    await transaction.send([0, 1].map((partition) => ({ topic, partition, key: `round-${round}`, value })));
    await (value === "aborted" ? transaction.abort() : transaction.commit());
  }
  await site.producer.send({ topic, partition: 0, key: `gone-${round}`, value: null });
  await site.admin.alterGroupOffsets(`${topic}-readers`, [{ topic, partition: 0, offset: round }]);
  await site.until(`the transactions of ${topic} have ended`, async () => {
    const records = await site.recordsOf(topic);
    return records.filter(({ key }) => key === `round-${round}`).length === 2;
  });
}

export async function recordLines(bootstrapServers: string, topic: string): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const lines: string[] = [];
  for await (const one of consumer.messages({ until: "end" }))
    lines.push(`record ${one.partition}@${one.offset} ${one.timestamp} ${one.keyText()} ${one.valueText()}`);
  return lines;
}

/** Describes the topic in a cluster. Empty if it is not there. */
export async function topicLines(bootstrapServers: string, topic: string): Promise<string[]> {
  await using admin = new Admin({ bootstrapServers });
  if (!(await admin.listTopics()).some(({ name }) => name === topic)) return [];
  const [described] = await admin.describeConfigs([{ type: "topic", name: topic }]);
  const offsets = await admin.listGroupOffsets(`${topic}-readers`);
  const entries = (await admin.describeAcls()).filter(({ resourceName }) => resourceName === topic);
  return [
    ...(await recordLines(bootstrapServers, topic)),
    `setting ${described!.entries.find(({ name }) => name === setting)?.value}`,
    ...offsets.map(({ offset, partition }) => `group ${partition}@${offset}`),
    ...entries.map(({ operation, principal }) => `entry ${principal} ${operation}`),
  ];
}
