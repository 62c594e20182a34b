// A repartitioning that the release has begun: its copy, and its journal with the place of a stopped group. The current
// build must finish it with each record once and in its key's order, and move the group with its lag.
import { Consumer } from "@blumfeld/client";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";

const source = "orders";
const target = "orders-v2";
const groupId = "lagging";
const command = ["topic", "repartition", source, target, "--partitions", "3"];
const keys = Array.from({ length: 40 }, (_, at) => `key-${at}`);

const write = (site: Site, round: number) =>
  site.producer.send(keys.map((key) => ({ topic: source, key, value: `${round}` })));

/** Describes the values of each key in the target, from these offsets on. */
async function read(site: Site, starts: readonly { partition: number; offset: number }[] = []): Promise<string[]> {
  await using consumer = new Consumer({
    bootstrapServers: site.nodes.bootstrapServers,
    isolationLevel: "read_committed",
  });
  await consumer.assignTopics([target], "beginning");
  // A key that is in two partitions gets two lines.
  const lines = new Map<string, string>();
  for await (const message of consumer.messages({ until: "end" })) {
    if (starts.some(({ offset, partition }) => partition === message.partition && offset > message.offset)) continue;
    const place = `${message.partition} ${message.keyText()}`;
    lines.set(place, `${lines.get(place) ?? `${message.keyText()}:`} ${message.valueText()}`);
  }
  return [...lines.values()];
}

export const storedRepartitioning: Stored = {
  name: "repartitioning",
  async fill(site) {
    await site.createTopics([source], 2);
    await write(site, 0);
    const ends = await site.admin.listOffsets(
      [0, 1].map((partition) => ({ topic: source, partition, spec: "latest" })),
    );
    await site.admin.alterGroupOffsets(
      groupId,
      ends.map(({ offset, partition, topic }) => ({ topic, partition, offset })),
    );
    await write(site, 1);
    await site.blum(...command);
    await write(site, 2);
    return read(site);
  },
  async resume(site, before) {
    const wrong = differencesOf(before, await read(site));
    await site.blum(...command, "--finish", "--quiet-seconds", "0");
    const moved = (await site.admin.listGroupOffsets(groupId)).filter(({ topic }) => topic === target);
    const withValues = (values: string): string[] => keys.map((key) => `${key}: ${values}`);
    return [
      ...wrong,
      ...differencesOf(withValues("0 1 2"), await read(site)),
      ...differencesOf(withValues("1 2"), await read(site, moved)).map((text) => `the group's lag: ${text}`),
    ];
  },
  async damage(site) {
    await site.admin.deleteRecords([{ topic: target, partition: 0, beforeOffset: 1 }]);
    await site.admin.deleteGroups([groupId]);
    return [/before: key-\d+: 0 1 2/, /the group's lag: now: +key-\d+: 0 1 2/];
  },
};
