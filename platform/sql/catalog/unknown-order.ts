// Warns a new reader of the topics whose keys have changed their partition in a way that it cannot follow.
import { type Admin, Consumer, type ConsumerOptions, type Message } from "@blumfeld/client";
import { growthSetting } from "@blumfeld/core/model";
import { growthsOf } from "../connectors/kafka/growth-order.ts";
import { unknownGrowthOf } from "../connectors/kafka/unknown-growth.ts";
import { TopicSample } from "./topic-sample.ts";

const sampleMsMax = 5000;
const sampleBytes = 64 * 1024;

/** The first records of each partition, as far as they arrive in time. */
export async function oldestRecords(client: ConsumerOptions, topic: string): Promise<Message[]> {
  await using consumer = new Consumer({
    ...client,
    groupId: undefined,
    autoCommit: false,
    partitionBytesMax: sampleBytes,
  });
  return await (await TopicSample.open(consumer, topic)).oldest(AbortSignal.timeout(sampleMsMax));
}

/** A topic that does not exist gets no warning. */
export async function unknownOrderWarnings(
  admin: Admin,
  client: ConsumerOptions,
  topics: readonly string[],
): Promise<string[]> {
  const described = await admin.describeTopics([...topics], { timeoutMs: sampleMsMax });
  const divided = described.filter(({ partitions }) => partitions.length > 1);
  const growths = await growthsOf(
    admin,
    divided.map(({ name }) => ({ topic: name, partition: 1 })),
  );
  const warnings: string[] = [];
  for (const { name, partitions } of divided) {
    const records = await oldestRecords(client, name);
    const keys = records.flatMap(({ key, partition }) => (key === null ? [] : { key: key as Buffer, partition }));
    const growth = unknownGrowthOf(keys, partitions.length, growths.get(name) ?? []);
    if (growth === null) continue;
    const cure =
      growth.earlierCounts === null
        ? `To keep the order, read a copy that \`blum topic repartition\` has made.`
        : `If it had ${growth.earlierCounts.join(" and then ")} partitions before, \`blum topic alter ${name} --set ${growthSetting}=${growth.earlierCounts}\` lets readers keep the order.`;
    warnings.push(
      `Keys of ${name} have changed their partition, and the order of their records is not known: another tool has added partitions, or the new number is not a multiple of the old one. A key's last value may come from an older record. ${cure}`,
    );
  }
  return warnings;
}
