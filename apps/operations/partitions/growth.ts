// Adds partitions to a topic so that its groups skip no record, and says beforehand what the change endangers.

import { type Admin, type DescribedConfigs, type ItemResult, KafkaError, type TopicGrowth } from "@blumfeld/client";
import { groupBy, pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { growthSetting, growthsText, parseGrowths } from "@blumfeld/core/model";
import { lookUpEnds } from "../groups/offsets.ts";
import { queryGrowthWarning } from "./ksql-groups.ts";
import { lookUpReaders, type Reader } from "./readers.ts";
import type { SizedTopic } from "./topic-offsets.ts";

const resourcesOf = (topics: readonly SizedTopic[]) => topics.map(({ name }) => ({ type: "topic" as const, name }));

function asKafkaError(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  throw error;
}

/** Sentences for a plan. There are none for a topic without records and groups. */
export async function growthWarnings(admin: Admin, topic: string, count: number): Promise<string[]> {
  return (await warningsOfGrowths(admin, [{ name: topic, count }])).get(topic)!;
}

/** The `growthWarnings` of many topics, by their names. */
export async function warningsOfGrowths(admin: Admin, growths: readonly SizedTopic[]): Promise<Map<string, string[]>> {
  if (growths.length === 0) return new Map();
  const known = Promise.all([
    lookUpContents(admin, growths),
    lookUpReaders(admin),
    admin.describeConfigs(resourcesOf(growths), { keys: ["cleanup.policy"] }),
  ]);
  const warningsOf = async ([at, { count, name: topic }]: [number, SizedTopic]): Promise<[string, string[]]> => {
    try {
      const [{ counts, hasRecords }, readersOf, configs] = await known;
      if (count <= (counts.get(topic) ?? count)) return [topic, []];
      const facts = { counts, config: configs[at]!, hasRecords: await hasRecords(topic), readers: readersOf(topic) };
      return [topic, dangersOf(topic, count, facts)];
    } catch (error) {
      const { message } = asKafkaError(error);
      return [topic, [`Keys of ${topic} move to other partitions. What this endangers is unknown: ${message}`]];
    }
  };
  return new Map(await sideBySide(growths.entries(), warningsOf, pipelinedCalls));
}

async function lookUpContents(admin: Admin, topics: readonly SizedTopic[]) {
  const counts = new Map((await admin.listTopics()).map(({ name, partitions }) => [name, partitions]));
  const placesOf = (topic: string) =>
    Array.from({ length: counts.get(topic) ?? 0 }, (_, partition) => ({ topic, partition }));
  const endsOf = await lookUpEnds(
    admin,
    topics.flatMap(({ name }) => placesOf(name)),
  );
  return { counts, hasRecords: async (topic: string) => (await endsOf(placesOf(topic))).some((end) => end > 0) };
}

interface TopicFacts {
  /** The present number of partitions of each topic in the cluster. */
  readonly counts: ReadonlyMap<string, number>;
  readonly config: DescribedConfigs;
  readonly hasRecords: boolean;
  readonly readers: readonly Reader[];
}

function dangersOf(topic: string, count: number, { config, counts, hasRecords, readers }: TopicFacts): string[] {
  const before = counts.get(topic)!;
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
  const policy = config.entries.find(({ name }) => name === "cleanup.policy")?.value;
  if (config.error !== null) warnings.push(`Whether ${topic} is compacted is unknown: ${config.error.message}`);
  if (hasRecords && policy?.includes("compact"))
    warnings.push(
      `${topic} is compacted. A key that moves keeps its old value in its old partition, where no update or tombstone removes it.`,
    );
  return warnings;
}

/** Throws if the partitions are refused. Returns a warning for each group that could not be given its offsets. */
export async function addPartitions(admin: Admin, topic: string, count: number, nowMs = Date.now()): Promise<string[]> {
  const { error, warnings } = (await growTopics(admin, [{ name: topic, count }], nowMs))[0]!;
  if (error !== null) throw error;
  return warnings;
}

interface GrownTopic extends TopicGrowth, ItemResult {
  readonly name: string;
  error: KafkaError | null;
  readonly warnings: string[];
}

/** `addPartitions` for many topics. Each result has its topic's refusal and warnings. */
export async function growTopics(
  admin: Admin,
  wanted: readonly SizedTopic[],
  nowMs = Date.now(),
): Promise<GrownTopic[]> {
  if (wanted.length === 0) return [];
  // The groups are found first, so that they have their offsets before their members notice the partitions.
  // The note comes first too, so that whoever sees the partitions finds it. Without them, it has no effect.
  const [readersOf, topics] = await Promise.all([
    lookUpReaders(admin).catch(asKafkaError),
    noteGrowths(admin, wanted, nowMs),
  ]);
  const accepted = () => topics.filter(({ error }) => error === null);
  if (accepted().length > 0) noteRefusals(topics, await admin.createPartitions(accepted()));
  const warn = (who: string, grown: readonly GrownTopic[], { message }: KafkaError): void => {
    for (const { name, warnings } of grown)
      warnings.push(
        `${who} got no offsets in the new partitions of ${name}, and may skip their first records: ${message}. ` +
          "Set those offsets to 0 with `blum group reset`.",
      );
  };
  if (readersOf instanceof KafkaError) {
    warn("The groups", accepted(), readersOf);
    return topics;
  }
  const starts = accepted().flatMap((topic) =>
    readersOf(topic.name)
      .filter((reader) => readsAll(reader, topic.countBefore))
      .map(({ groupId }) => ({ groupId, topic })),
  );
  // A group gets one call for all its topics, because its calls would share a transactional id and fence each other.
  const start = async ([groupId, own]: [string, typeof starts]): Promise<void> => {
    const grown = own.map(({ topic }) => topic);
    await admin
      .startAddedPartitions(groupId, grown)
      .catch((error) => warn(`The group ${groupId}`, grown, asKafkaError(error)));
  };
  await sideBySide(
    groupBy(starts, ({ groupId }) => groupId),
    start,
    pipelinedCalls,
  );
  return topics;
}

function noteRefusals(
  topics: readonly GrownTopic[],
  results: readonly (ItemResult & { readonly name: string })[],
): void {
  const errors = new Map(results.map(({ error, name }) => [name, error]));
  for (const topic of topics) topic.error ??= errors.get(topic.name) ?? null;
}

/** Stores each growth that the cluster would accept in its topic's settings, for later readers. Warns if that is refused. */
export async function noteGrowths(admin: Admin, wanted: readonly SizedTopic[], timeMs: number): Promise<GrownTopic[]> {
  const [described, tried, configs] = await Promise.all([
    admin.describeTopics(wanted.map(({ name }) => name)),
    admin.createPartitions(wanted, { validateOnly: true }),
    admin.describeConfigs(resourcesOf(wanted), { keys: [growthSetting] }),
  ]);
  const topics = wanted.map(({ count, name }, at): GrownTopic => {
    return { name, topic: name, count, countBefore: described[at]!.partitions.length, error: null, warnings: [] };
  });
  noteRefusals(topics, tried);
  const notes = topics.flatMap(({ countBefore: parentCount, error, name, warnings }, at) => {
    if (error !== null) return [];
    const earlier = parseGrowths(configs[at]!.entries.find((entry) => entry.name === growthSetting)?.value ?? "") ?? [];
    const value = growthsText([...earlier.filter((each) => each.parentCount < parentCount), { parentCount, timeMs }]);
    return { type: "topic", name, changes: [{ name: growthSetting, operation: "set", value }], warnings } as const;
  });
  for (const { error, name } of notes.length === 0 ? [] : await admin.alterConfigs(notes)) {
    // Apache Kafka does not have the setting.
    if (error === null || error.code === "INVALID_CONFIG") continue;
    const { changes, warnings } = notes.find((note) => note.name === name)!;
    warnings.push(
      `Later readers of ${name} will not know of its growth, and may read a key's records out of order: ${error.message}. ` +
        `Let somebody with the permission alter-configs run \`blum topic alter ${name} --set ${growthSetting}=${changes[0].value}\`.`,
    );
  }
  return topics;
}

/** A program that assigns itself some of the partitions would show a lag forever in the others. */
function readsAll({ kind, offsets }: Reader, count: number): boolean {
  return kind === "assigned" ? offsets.length === count : kind !== "share";
}
