// What `blum start --cores` stores: a directory for each core beside the node's own, with that broker's id and replicas.
import { basename } from "node:path";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";

/** The balancer drains the last broker, so the other kinds of data have their replicas on the first two. */
export const brokerIds = [1, 1001, 2001] as const;
const [first, second] = brokerIds;

const topic = "by-core";
const replicas = [[first], [second], [second]];
const recordsOf = (round: number) =>
  replicas.flatMap((_, partition) => [1, 2, 3].map((at) => ({ topic, partition, value: `${round}.${at}` })));

async function read(site: Site): Promise<string[]> {
  const directories = await site.admin.describeLogDirs();
  return directories.map(({ brokerId, path, replicas: held }) => {
    const partitions = held.filter((one) => one.topic === topic).map(({ partition }) => partition);
    return `broker ${brokerId} has ${basename(path)} with the partitions ${partitions.sort()}`;
  });
}

export const storedCores: Stored = {
  name: "the cores' directories",
  async fill(site) {
    await site.placeTopic(topic, replicas);
    await site.producer.send(recordsOf(0));
    return read(site);
  },
  async resume(site, before) {
    const wrong = differencesOf(before, await read(site));
    await site.producer.send(recordsOf(1));
    const lineOf = ({ partition, value }: { partition: number; value: string | null }) =>
      `record ${partition} ${value}`;
    const right = [...recordsOf(0), ...recordsOf(1)].map(lineOf);
    return [...wrong, ...differencesOf(right, (await site.recordsOf(topic)).map(lineOf))];
  },
  async damage(site) {
    await site.admin.deleteRecords([{ topic, partition: 1, beforeOffset: 1 }]);
    return [/before: record 1 0\.1/];
  },
};
