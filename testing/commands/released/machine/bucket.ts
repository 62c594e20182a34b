// Topics that replicate through a bucket: a `--diskless` one, whose first records are only in the bucket, and a compacted
// one. Their settings must stay, and their followers must continue to read from the bucket.
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";
import { brokerIds } from "./cores.ts";

const replicas = [brokerIds.slice(0, 2)];
const throughBucket = { "blumfeld.replication.via": "bucket", "min.insync.replicas": "2" };
const topics = {
  // These are the settings of `--diskless`, with the smallest segments and no time on the disk.
  diskless: {
    ...throughBucket,
    "remote.storage.enable": "true",
    "local.retention.ms": "1",
    "segment.bytes": "1048576",
  },
  accounts: { ...throughBucket, "cleanup.policy": "compact" },
};

/** Two such values do not fit into a segment. They shrink to almost nothing in an archive. */
const padding = ".".repeat(600_000);
const keysOf = (round: number): string[] => [1, 2].map((at) => `${round}.${at}`);
const contentOf = (topic: string, key: string | null): string => `${key}${topic === "diskless" ? padding : ""}`;

/** Writes a round. Returns a complaint for each topic whose follower has not read it from the bucket. */
async function write(site: Site, round: number): Promise<string[]> {
  const wrong: string[] = [];
  for (const topic of Object.keys(topics)) {
    await site.until(`${topic} has two replicas in sync`, async () => {
      const [described] = await site.admin.describeTopics([topic]);
      return described!.partitions[0]?.isr.length === 2;
    });
    const known = new Set(site.bucket.objects.keys());
    for (const key of keysOf(round)) await site.producer.send({ topic, key, value: contentOf(topic, key) });
    const isRead = [...site.bucket.readKeys].some((key) => key.startsWith("transit/") && !known.has(key));
    if (!isRead) wrong.push(`${topic}: the follower has read nothing from the bucket`);
  }
  return wrong;
}

async function read(site: Site): Promise<string[]> {
  const described = await site.admin.describeConfigs(Object.keys(topics).map((name) => ({ type: "topic", name })));
  return described.flatMap(({ entries, name: topic }) =>
    entries.filter(({ source }) => source.startsWith("dynamic")).map(({ name, value }) => `${topic} ${name}=${value}`),
  );
}

/** Waits until the leader has deleted its own copy of the records before this offset. */
async function tiered(site: Site, offset: number): Promise<void> {
  await site.until(`the records before ${offset} are only in the bucket`, async () => {
    const [local] = await site.admin.listOffsets([{ topic: "diskless", partition: 0, spec: "earliest-local" }]);
    return local!.offset >= offset;
  });
}

export const storedBucketTopics: Stored = {
  name: "bucket topics",
  async fill(site) {
    for (const [topic, configs] of Object.entries(topics)) await site.placeTopic(topic, replicas, configs);
    const wrong = await write(site, 0);
    if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
    await tiered(site, 1);
    return read(site);
  },
  async resume(site, before) {
    const wrong = [...differencesOf(before, await read(site)), ...(await write(site, 1))];
    await tiered(site, 3);
    for (const topic of Object.keys(topics)) {
      const records = await site.recordsOf(topic);
      const keys = records.map(({ key, value }) => (value === contentOf(topic, key) ? `${key}` : `${key}, changed`));
      wrong.push(...differencesOf([...keysOf(0), ...keysOf(1)], keys).map((text) => `${topic}: ${text}`));
    }
    return wrong;
  },
  async damage(site) {
    const changes = [{ name: "blumfeld.replication.via", operation: "set", value: "direct" }] as const;
    await site.admin.alterConfigs([{ type: "topic", name: "accounts", changes }]);
    await site.admin.deleteRecords([{ topic: "diskless", partition: 0, beforeOffset: 1 }]);
    return [/accounts: the follower has read nothing/, /diskless: before: 0\.1/];
  },
};
