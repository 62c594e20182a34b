// What `blum standby` stores in its cluster: read-only topics, its status, a promotion and its notice. The current build
// must continue the copy, leave the promoted topic alone, and switch without loss.
import { Admin, KafkaError, Producer } from "@blumfeld/client";
import { differencesOf } from "../differences.ts";
import { copyNotices } from "../platform/gaps.ts";
import type { Site, Stored } from "../platform/site.ts";
import { createCopiedTopic, topicLines, writeRound } from "./copied-topic.ts";

const followed = "copied-followed";
const promoted = "copied-promoted";

async function follow(site: Site, standby: string, topics: readonly string[]): Promise<void> {
  const source = site.nodes.bootstrapServers;
  site.startCommand("standby", "start", "--from", source, "-b", standby, "--topics", "copied-*");
  for (const topic of topics) {
    const expected = await topicLines(source, topic);
    const isEqual = async () => differencesOf(expected, await topicLines(standby, topic)).length === 0;
    await site.until(`the standby has all of ${topic}`, isEqual);
  }
}

/** The offset that a new record gets, or the error with which it is refused. */
async function write(bootstrapServers: string, topic: string): Promise<string> {
  await using producer = new Producer({ bootstrapServers });
  try {
    return `offset ${(await producer.send({ topic, partition: 0, value: "of the standby" })).offset}`;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return `refused with ${error.code}`;
  }
}

const read = async (site: Site, standby: string): Promise<string[]> => [
  ...(await topicLines(standby, followed)),
  ...(await topicLines(standby, promoted)),
  ...(await copyNotices(site, "standby", standby)),
  await write(standby, followed),
];

export const storedStandby: Stored = {
  name: "standby",
  async fill(site) {
    const standby = await site.startCluster("standby");
    await Promise.all([followed, promoted].map((topic) => createCopiedTopic(site, topic)));
    await follow(site, standby, [followed, promoted]);
    await site.blum("standby", "promote", "-b", standby, "--topics", promoted, "--force", "--yes");
    await write(standby, promoted);
    return read(site, standby);
  },
  async resume(site, before) {
    const standby = await site.startCluster("standby");
    const wrong = differencesOf(before, await read(site, standby));
    if (wrong.length > 0) return wrong;
    const ofPromoted = await topicLines(standby, promoted);
    for (const topic of [promoted, followed]) await writeRound(site, topic, 2);
    await follow(site, standby, [followed]);
    await site.blum("standby", "promote", "-b", standby, "--topics", followed, "--yes");
    const [end] = await site.admin.listOffsets([{ topic: followed, partition: 0, spec: "latest" }]);
    const found = [await write(standby, followed), ...(await topicLines(standby, promoted))];
    return differencesOf([`offset ${end!.offset}`, ...ofPromoted], found);
  },
  async damage(site) {
    const bootstrapServers = await site.startCluster("standby");
    await using admin = new Admin({ bootstrapServers });
    await admin.deleteTopic(promoted);
    await site.blum("standby", "dismiss", "--all", "-b", bootstrapServers);
    return [/before: record .* of the standby/, /before: notice /];
  },
};
