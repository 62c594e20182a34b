// Copies a topic to one with another number of partitions, exactly once and in each key's order, and moves its groups.
// docs/internals/design/partitions.md explains the steps.
import { Admin, type ClientOptions, Producer, type TopicDescription } from "@blumfeld/client";
import { sleep, sum, type Timers } from "@blumfeld/core/base";
import type { PartitionerName } from "@blumfeld/core/protocol";
import { OperationFailure } from "../base/failure.ts";
import { throwRefused } from "../base/refused-items.ts";
import { Copier, startOverStep } from "./copier.ts";
import { cutAtStoppedGroups, type GroupMove, moveGroups } from "./group-moves.ts";
import { type Entries, journalName, type Progress, readJournal } from "./journal.ts";
import { type QuerySwitch, querySwitchOf } from "./ksql-groups.ts";
import { recordIn } from "./ranges.ts";
import { readersOf } from "./readers.ts";
import { aheadBoundChanges, sampleSource, targetSettings } from "./target-topic.ts";
import { type Offsets, type SizedTopic, topicOffsets } from "./topic-offsets.ts";

/** The target's max.message.bytes decides how large a record may be, so the producer allows what a broker does. */
const requestBytesMax = 100 * 1024 * 1024;
const visibleCheckMs = 100;
const visibleChecksMax = 100;

export interface RepartitionOptions {
  readonly client: ClientOptions;
  readonly timers: Timers;
  wallMs(): number;
  readonly source: string;
  readonly target: SizedTopic;
  /** Default: the one that has written the source. */
  readonly partitioner?: PartitionerName | undefined;
  /** Set when the producers are stopped. `quietMs`: how long the source must not change. */
  readonly finish?: { readonly quietMs: number; readonly copiesLate: boolean } | undefined;
  onProgress?(progress: { readonly recordCount: number; readonly recordsLeft: number }): void;
}

export interface Repartitioned {
  readonly partitioner: PartitionerName;
  /** Of all runs together. */
  readonly recordCount: number;
  readonly misplacedCount: number;
  /** Whether producers may write to the target. */
  readonly isFinished: boolean;
  readonly groups: readonly GroupMove[];
  /** The ksqlDB queries that read the source. */
  readonly queries: readonly QuerySwitch[];
  /** Where the target ended at the switch. Null before it. */
  readonly switchOffsets: Offsets | null;
}

export async function repartition(options: RepartitionOptions): Promise<Repartitioned> {
  const { client, finish, target } = options;
  if (options.source === target.name)
    throw new OperationFailure("the target is the topic itself", "give the copy a new name", { isInvalidInput: true });
  await using admin = new Admin(client);
  const [described, journal] = await admin.describeTopics([options.source, journalName(target.name)]);
  throwRefused([described!]);
  const source = { name: options.source, count: described!.partitions.length };
  const transactionalId = journalName(target.name);
  // The open transaction of a killed run would block the journal until its timeout.
  if (journal!.error === null) await admin.fenceProducer(transactionalId);
  const stored = journal!.error === null ? await readJournal(admin, client, target.name) : {};
  const first = stored.setup === undefined ? await begin(admin, options, described!) : stored;
  await using producer = new Producer({
    ...client,
    transactionalId,
    compression: first.setup!.compression,
    allowAutoTopicCreation: false,
    requestBytesMax,
    bufferBytes: requestBytesMax,
  });
  await producer.initTransactions();
  // Only now is it certain that no other run changes the journal.
  const entries = await readJournal(admin, client, target.name);
  const startedMs = options.wallMs();
  const ends = await topicOffsets(admin, source, "stable");
  const copier = new Copier({
    admin,
    client,
    producer,
    source,
    target,
    entries,
    acceptsMisplaced: options.partitioner !== undefined,
    onCommit: (progress) =>
      options.onProgress?.({
        recordCount: progress.recordCount,
        recordsLeft: estimateLeft(first.progress!, progress, ends),
      }),
  });
  if (entries.setup === undefined) await copier.store(first);
  await checkUnchanged(copier, options);
  if (entries.finished === undefined) {
    await cutAtStoppedGroups(copier, ends);
    await copier.copyTo(ends);
    await checkTombstones(copier, options.wallMs());
    await copier.store({ caughtUp: { timeMs: startedMs, gapCount: gapCountOf(copier.progress) } });
    if (finish !== undefined) await seal(copier, options);
  } else await copyLateRecords(copier, options, ends);
  return {
    partitioner: entries.setup!.layout.partitioner,
    recordCount: copier.progress.recordCount,
    misplacedCount: copier.progress.misplacedCount,
    isFinished: entries.finished !== undefined,
    groups: entries.finished === undefined ? [] : await moveGroups(copier),
    queries: (await readersOf(admin, source.name)).flatMap(({ groupId }) => querySwitchOf(groupId, target.name) ?? []),
    switchOffsets: entries.finished?.target ?? null,
  };
}

type Copied = Pick<Progress, "recordCount" | "source">;

/** Transactions and compaction leave offsets without records. The rest is taken to be as dense as what this run has read. */
export function estimateLeft(start: Copied, now: Copied, ends: Offsets): number {
  const distance = (from: Offsets, to: Offsets): number =>
    sum([...to.entries()], ([partition, end]) => Math.max(0, end - from[partition]!));
  const copiedCount = now.recordCount - start.recordCount;
  const density = copiedCount === 0 ? 1 : copiedCount / distance(start.source, now.source);
  return Math.round(density * distance(now.source, ends));
}

/** Creates the topics, and returns the first entries of the journal. */
async function begin(admin: Admin, options: RepartitionOptions, described: TopicDescription): Promise<Entries> {
  const { client, partitioner, target } = options;
  const source = { name: described.name, count: described.partitions.length };
  // With one partition, all partitioners agree.
  const sample = await sampleSource(admin, client, source, partitioner ?? (target.count === 1 ? "murmur2" : undefined));
  const { during } = await targetSettings(admin, source, target.count);
  const replicationFactor = described.partitions[0]!.replicas.length;
  const create = async ({ count, name }: SizedTopic, configs: Record<string, string>): Promise<TopicDescription> => {
    const created = await admin.createTopics([{ name, partitions: count, replicationFactor, configs }]);
    throwRefused(created.filter(({ error }) => error?.code !== "TOPIC_ALREADY_EXISTS"));
    return whenVisible(admin, options.timers, name);
  };
  const { id, partitions } = await create(target, during);
  const targetEnds = await topicOffsets(admin, { name: target.name, count: partitions.length }, "latest");
  if (partitions.length !== target.count || targetEnds.some((end) => end > 0))
    throw new OperationFailure(
      `the topic ${target.name} exists, and is not an empty topic with ${target.count} partitions`,
      "choose another name for the copy",
    );
  const unfit = Object.keys((await targetSettings(admin, target, target.count)).after);
  if (unfit.length > 0)
    throw new OperationFailure(
      `${unfit.join(" and ")} of the topic ${target.name} could change, refuse or delete copied records`,
      "delete that empty topic, so that this command creates it",
    );
  await create({ name: journalName(target.name), count: 1 }, { "cleanup.policy": "compact" });
  const starts = await topicOffsets(admin, source, "earliest");
  const progress = { source: starts, target: targetEnds, recordCount: 0, misplacedCount: 0 };
  return {
    setup: { sourceId: described.id, targetId: id, ...sample },
    progress,
    caughtUp: { timeMs: options.wallMs(), gapCount: gapCountOf(progress) },
  };
}

/** Brokers learn of a topic a moment after the controller has created it. */
async function whenVisible(admin: Admin, timers: Timers, name: string): Promise<TopicDescription> {
  for (let checkCount = 1; ; checkCount++) {
    const [topic] = await admin.describeTopics([name]);
    if (topic!.error === null) return topic!;
    if (!topic!.error.retriable || checkCount === visibleChecksMax) throw topic!.error;
    await sleep(timers, visibleCheckMs);
  }
}

async function checkUnchanged({ context, progress }: Copier, { partitioner }: RepartitionOptions): Promise<void> {
  const { admin, entries, source, target } = context;
  const { layout, sourceId, targetId } = entries.setup!;
  const refuse = (message: string): never => {
    const nextStep = entries.finished === undefined ? startOverStep(target.name) : "check the arguments";
    throw new OperationFailure(message, nextStep);
  };
  const [from, to] = await admin.describeTopics([source.name, target.name]);
  if (from!.id !== sourceId || to!.id !== targetId)
    refuse(`${journalName(target.name)} belongs to a copy between other topics, or one of them was deleted`);
  const begun = `${progress.source.length} to ${progress.target.length}`;
  for (const count of [target.count, to!.partitions.length]) {
    const present = `${from!.partitions.length} to ${count}`;
    if (present !== begun) refuse(`the copy was begun from ${begun} partitions, not from ${present}`);
  }
  if ((partitioner ?? layout.partitioner) !== layout.partitioner)
    refuse(`the copy was begun with the partitioner ${layout.partitioner}, not with ${partitioner}`);
  const starts = await topicOffsets(admin, source, "earliest");
  const lost = starts.findIndex((start, partition) => start > progress.source[partition]!);
  if (lost >= 0)
    refuse(
      `offsets ${progress.source[lost]} to ${starts[lost]! - 1} of partition ${lost} of ${source.name} were deleted before they were copied`,
    );
}

function gapCountOf({ recordCount, source }: Progress): number {
  return sum(source, (offset) => offset) - recordCount;
}

/** If compaction has removed a tombstone that was not copied yet, the deleted key would stay in the target. */
async function checkTombstones({ context, progress }: Copier, nowMs: number): Promise<void> {
  const { admin, entries, source, target } = context;
  const { gapCount, timeMs } = entries.caughtUp!;
  if (gapCountOf(progress) === gapCount) return;
  const described = await admin.describeConfigs([{ type: "topic", name: source.name }]);
  throwRefused(described);
  const settings = new Map(described[0]!.entries.map(({ name, value }) => [name, value]));
  const keptMs = Number(settings.get("delete.retention.ms"));
  if (settings.get("cleanup.policy")?.includes("compact") && nowMs - timeMs > keptMs)
    throw new OperationFailure(
      `the copy was behind for longer than delete.retention.ms=${keptMs} of ${source.name}, and may lack tombstones`,
      `raise that setting; then ${startOverStep(target.name)}`,
    );
}

/** Declares the copy finished, if nobody writes to either topic. */
async function seal(copier: Copier, options: RepartitionOptions): Promise<void> {
  const { admin, source, target } = copier.context;
  await copier.copyTo(await topicOffsets(admin, source, "stable"));
  await sleep(options.timers, options.finish!.quietMs);
  const ends = await topicOffsets(admin, source, "latest");
  const busy = ends.findIndex((end, partition) => end !== copier.progress.source[partition]);
  if (busy >= 0)
    throw new OperationFailure(
      `partition ${busy} of ${source.name} is still being written, or has an open transaction`,
      `stop its producers, and run this command again; do not start them on ${target.name} yet`,
    );
  await checkUnchanged(copier, options);
  copier.refuseForeign(await copier.foreignRecord());
  const { after } = await targetSettings(admin, source, target.count);
  const changes = [
    ...Object.entries(after).map(([name, value]) => ({ name, value, operation: "set" as const })),
    ...(await aheadBoundChanges(admin, source.name, target.name)),
  ];
  if (changes.length > 0) throwRefused(await admin.alterConfigs([{ type: "topic", name: target.name, changes }]));
  await copier.store({ finished: { source: ends, target: copier.progress.target } });
}

/** Deals with the records of a producer that has missed the switch. */
async function copyLateRecords(copier: Copier, { finish }: RepartitionOptions, ends: Offsets): Promise<void> {
  const { client, source, target } = copier.context;
  const late = await recordIn(client, { topic: source.name, from: copier.progress.source, to: ends });
  if (late === null) return;
  if (finish?.copiesLate !== true)
    throw new OperationFailure(
      `${late} was written after the switch, and is not in ${target.name}`,
      "switch that producer; --finish --copy-late then appends its records, perhaps behind newer ones of their keys",
    );
  await copier.copyTo(ends, true);
}
