// Adds partitions to a topic so that its groups skip no record, and says beforehand what the change endangers.

import { type Admin, KafkaError } from "@blumfeld/client";
import { growthSetting, growthsText, parseGrowths } from "@blumfeld/core/model";
import { throwRefused } from "../base/refused-items.ts";
import { queryGrowthWarning } from "./ksql-groups.ts";
import { type Reader, readersOf } from "./readers.ts";
import { topicOffsets } from "./topic-offsets.ts";

/** Sentences for a plan. There are none for a topic without records and groups. */
export async function growthWarnings(admin: Admin, topic: string, count: number): Promise<string[]> {
  try {
    return await findDangers(admin, topic, count);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return [`Keys of ${topic} move to other partitions. What this endangers is unknown: ${error.message}`];
  }
}

async function findDangers(admin: Admin, topic: string, count: number): Promise<string[]> {
  const counts = new Map((await admin.listTopics()).map(({ name, partitions }) => [name, partitions]));
  const before = counts.get(topic);
  if (before === undefined || count <= before) return [];
  const readers = await readersOf(admin, topic);
  const ends = await topicOffsets(admin, { name: topic, count: before }, "latest");
  const hasRecords = ends.some((end) => end > 0);
  if (!hasRecords && readers.length === 0) return [];
  const warnings = [
    `Keys of ${topic} move to other partitions, so ${count % before === 0 ? "a new group of another client than Blumfeld's" : "a new group, job or lake table"} may read a key's records out of order. ` +
      "`blum topic repartition` keeps the order for every client.",
  ];
  const ordered = readers.filter(({ kind }) => kind !== "share").map(({ groupId }) => groupId);
  if (ordered.length > 0) {
    const condition =
      count % before === 0
        ? "unless they subscribe with Blumfeld's client, and commit automatically or in a transactional run"
        : `with any client, because ${count} is not a multiple of ${before}`;
    warnings.push(`These groups may handle a key out of order, ${condition}: ${ordered.join(", ")}.`);
    if (count % before !== 0)
      warnings.push(
        `To keep the order, choose ${Math.ceil(count / before) * before} partitions, or stop the producers until these groups have no lag and the change is made.`,
      );
  }
  for (const { groupId, kind, otherTopics } of readers) {
    const partners = otherTopics
      .filter((name) => counts.get(name) === before && !name.endsWith("-repartition"))
      .join(", ");
    if (partners !== "")
      warnings.push(
        `If ${groupId} joins ${topic} with ${partners}, the join breaks: equal keys no longer share a partition.`,
      );
    if (kind === "streams")
      warnings.push(
        queryGrowthWarning(groupId) ??
          `The state of ${groupId} is divided by partition, and has to be rebuilt: see \`blum streams reset\`.`,
      );
    if (kind === "share")
      warnings.push(`The share group ${groupId} may start the new partitions where share.auto.offset.reset says.`);
  }
  const [config] = await admin.describeConfigs([{ type: "topic", name: topic }]);
  const policy = config!.entries.find(({ name }) => name === "cleanup.policy")?.value;
  if (config!.error !== null) warnings.push(`Whether ${topic} is compacted is unknown: ${config!.error.message}`);
  if (hasRecords && policy?.includes("compact"))
    warnings.push(
      `${topic} is compacted. A key that moves keeps its old value in its old partition, where no update or tombstone removes it.`,
    );
  return warnings;
}

/** Throws if the partitions are refused. Returns a warning for each group that could not be given its offsets. */
export async function addPartitions(admin: Admin, topic: string, count: number, nowMs = Date.now()): Promise<string[]> {
  const warnings: string[] = [];
  const warn = (who: string, error: unknown): [] => {
    if (!(error instanceof KafkaError)) throw error;
    warnings.push(
      `${who} got no offsets in the new partitions of ${topic}, and may skip their first records: ${error.message}. ` +
        "Set those offsets to 0 with `blum group reset`.",
    );
    return [];
  };
  const [described] = await admin.describeTopics([topic]);
  const countBefore = described!.partitions.length;
  // The groups are found first, so that they have their offsets before their members notice the partitions.
  const readers: Reader[] = await readersOf(admin, topic).catch((error) => warn("The groups", error));
  throwRefused(await admin.createPartitions([{ name: topic, count }], { validateOnly: true }));
  // The note comes first, so that whoever sees the partitions finds it. Without them, it has no effect.
  warnings.push(...(await noteGrowth(admin, topic, countBefore, nowMs)));
  throwRefused(await admin.createPartitions([{ name: topic, count }]));
  await Promise.all(
    readers
      .filter((reader) => readsAll(reader, countBefore))
      .map(({ groupId }) =>
        admin
          .startAddedPartitions(groupId, { topic, countBefore, count })
          .catch((error) => warn(`The group ${groupId}`, error)),
      ),
  );
  return warnings;
}

/** Stores the growth in the topic's settings, for later readers. Returns a warning if that is refused. */
async function noteGrowth(admin: Admin, name: string, parentCount: number, timeMs: number): Promise<string[]> {
  const resource = { type: "topic", name } as const;
  const { entries } = (await admin.describeConfigs([resource], { keys: [growthSetting] }))[0]!;
  const earlier = parseGrowths(entries.find((entry) => entry.name === growthSetting)?.value ?? "") ?? [];
  const value = growthsText([...earlier.filter((each) => each.parentCount < parentCount), { parentCount, timeMs }]);
  const changes = [{ name: growthSetting, operation: "set", value } as const];
  const { error } = (await admin.alterConfigs([{ ...resource, changes }]))[0]!;
  // Apache Kafka does not have the setting.
  if (error === null || error.code === "INVALID_CONFIG") return [];
  return [
    `Later readers of ${name} will not know of its growth, and may read a key's records out of order: ${error.message}. ` +
      `Let somebody with the permission alter-configs run \`blum topic alter ${name} --set ${growthSetting}=${value}\`.`,
  ];
}

/** A program that assigns itself some of the partitions would show a lag forever in the others. */
function readsAll({ kind, offsets }: Reader, count: number): boolean {
  return kind === "assigned" ? offsets.length === count : kind !== "share";
}
