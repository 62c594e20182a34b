// Carries out a restore. The topics follow the backup until they are complete, so no producer writes into a
// half-restored topic, and the same command continues an interrupted restore where its logs end.
//
// A topic *follows* the backup while its setting `blumfeld.follows` names this restore. It is then read-only, and takes
// only *appends*: batches that keep their offsets. An append without batches asks for the log's end. A *chunk* is the
// batches of one partition in a backup file, and a *piece* is as many of them as fit into one request. A log's
// `sentOffset` is where it ends once all requests that were sent have succeeded.
import { groupBy, mebibyte, rareBranch, sleep, someOf, sum } from "@blumfeld/core/base";
import {
  ancestorsSetting,
  ancestorsText,
  batchSizeAt,
  followsSetting,
  RecordBatchView,
  restoringPrefix,
  topicPartitionKey,
} from "@blumfeld/core/model";
import { textCharsMax } from "@blumfeld/service/notices";
import { possibleReplicas } from "@blumfeld/service/topic-table";
import {
  DamagedFile,
  type Generation,
  orDamage,
  partitionKey,
  type ReadChunk,
  readAhead,
  readFile,
} from "../backup/index.ts";
import {
  aclKey,
  type Cluster,
  type CopiedSettings,
  CopyFailure,
  denialsFirst,
  describeAcls,
  describeSettings,
  fillerBatch,
  keyOf,
  type Problem,
  settingChanges,
  settingOf,
  someNames,
  throwFirst,
  timeText,
  turnIntoAbort,
} from "../base/index.ts";
import {
  type Append,
  appendAll,
  appendCopies,
  appendsOf,
  commitGroups,
  contiguousBuffers,
  type FollowingTopic,
  groupProblems,
  makeWritable,
  raiseProducerIds,
  requireBlumfeld,
} from "../copy/index.ts";
import { restoreOwner, StateWriter } from "../state/index.ts";
import type { BackupStore } from "../stores/store.ts";
import { damageFailure } from "./moment.ts";
import { damageProblem, type PlannedPartition, type PlannedTopic, type RestorePlan } from "./plan.ts";

export interface RestoreTarget extends FollowingTopic {
  readonly topic: PlannedTopic;
  /** "new": the cluster has no such topic. "begun": an interrupted restore has created it. */
  readonly state: "new" | "begun";
  /** The retention.ms that keeps the restored records as long as the source would have; null if the source's does. */
  readonly retentionMs: number | null;
  /** The value of `blumfeld.ancestors`. Null for a topic with a new name, which is another log. */
  readonly ancestors: string | null;
}

export interface RestoreOptions {
  readonly acceptsLoss: boolean;
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
}

interface RestoredLog extends Pick<Append, "topic" | "partition" | "follows">, PlannedPartition {
  /** Where the log ends once the requests that were sent have succeeded. */
  sentOffset: number;
}

/** Up to this age a restore loses only records that the source would have deleted within the hour. */
const ageMsMax = 3_600_000;
/** A broker reuses its buffers for requests up to a mebibyte, and allocates one for each larger request. */
const requestBytesMax = 960 * 1024;
/** Room for a file of the usual size. New memory for each file would keep the garbage collector busy. */
const reusedBytes = 16 * mebibyte;
const filesAhead = 2;
const pauseMs = 50;
const shownPositionsMax = 100;

/** The value of `blumfeld.follows` during a restore. It has all that is needed to make the same plan again. */
const followsOf = ({ atMs, generation, lastSequence }: RestorePlan, { topicId }: PlannedTopic): string =>
  `${restoringPrefix}${topicId}:${generation}:${lastSequence}:${atMs}`;

export interface InterruptedRestore {
  readonly atMs: number;
  readonly within: Generation;
}

/**
 * Finds the restores that have begun and not ended, by the names of their topics. Each such topic's `blumfeld.follows`
 * tells the time that is restored, and the generation and last file of the backup that the plan was made from.
 */
export async function interruptedRestores(cluster: Cluster): Promise<Map<string, InterruptedRestore>> {
  await cluster.refresh();
  const restores = new Map<string, InterruptedRestore>();
  for (const [name, described] of await describeSettings(cluster, [...cluster.topics.keys()])) {
    const follows = "follows" in described ? described.follows : "";
    const [, generation, lastSequence, atMs] = /^backup:.*:(\d+):(\d+):(\d+)$/.exec(follows) ?? [];
    if (atMs !== undefined)
      restores.set(name, {
        atMs: Number(atMs),
        within: { generation: Number(generation), lastSequence: Number(lastSequence) },
      });
  }
  return restores;
}

/**
 * Returns the topics that the plan leads to in the cluster. `nameOf` gives each its name there. Throws if one exists,
 * unless the same restore has begun it: nothing is ever overwritten.
 */
export async function restoreTargets(
  cluster: Cluster,
  plan: RestorePlan,
  nameOf: (name: string) => string,
): Promise<RestoreTarget[]> {
  await cluster.refresh();
  await requireBlumfeld(cluster);
  const existing = await describeSettings(
    cluster,
    plan.topics.map(({ name }) => nameOf(name)).filter((name) => cluster.topics.has(name)),
  );
  const ageMs = cluster.clock.wallMs() - plan.atMs;
  const knowsAncestors = await hasAncestorsSetting(cluster, plan);
  const taken: string[] = [];
  const targets = plan.topics.map((topic): RestoreTarget => {
    const name = nameOf(topic.name);
    const follows = followsOf(plan, topic);
    const found = existing.get(name);
    const isBegun = found !== undefined && "follows" in found && found.follows === follows;
    if (found !== undefined && !isBegun) taken.push(name);
    const retentionMs = extendedRetentionMs(topic, ageMs);
    return {
      name,
      follows,
      partitionCount: topic.partitionCount,
      topic,
      state: found === undefined ? "new" : "begun",
      retentionMs,
      ancestors: name === topic.name && knowsAncestors ? ancestorsOf(topic) : null,
    };
  });
  if (taken.length === 0) return targets;
  throw new CopyFailure(
    `the cluster already has ${someNames(taken)}, and a restore never overwrites a topic`,
    "restore one topic under another name with --topics NAME --as NEW_NAME, leave these out with --exclude, or delete them first",
  );
}

/** Whether the brokers have `blumfeld.ancestors`. Those of release 0.4 refuse a topic with it. */
async function hasAncestorsSetting({ admin }: Cluster, { topics }: RestorePlan): Promise<boolean> {
  const configs = { [ancestorsSetting]: "" };
  const trial = { name: `restore-${topics[0]?.topicId}`, partitions: 1, replicationFactor: 1, configs };
  const [result] = await admin.createTopics([trial], { validateOnly: true });
  return result?.error?.code !== "INVALID_CONFIG";
}

function ancestorsOf({ ancestors = [], partitions, topicId }: PlannedTopic): string {
  const ends = partitions.map(({ endOffset }) => endOffset);
  const stableEnds = partitions.map(({ stableEnd }) => stableEnd);
  return ancestorsText(topicId, ends, ancestors, stableEnds);
}

/**
 * Restored records keep their timestamps, so the source's retention could delete them at once. Returns a retention that
 * is longer by the age of the restored moment, or null if the records do not expire or that age is negligible.
 */
function extendedRetentionMs({ settings }: PlannedTopic, ageMs: number): number | null {
  const keptMs = Number(settingOf(settings, "retention.ms") ?? -1);
  // A retention of 2^50 ms is over 35,000 years, and means forever, as -1 does. Adding to it could lose digits.
  const expires = keptMs >= 0 && keptMs < 2 ** 50 && settingOf(settings, "cleanup.policy") !== "compact";
  // The age is negligible if it is at most an hour, and at most a tenth of the retention.
  return expires && ageMs > Math.min(ageMsMax, keptMs / 10) ? keptMs + ageMs : null;
}

/**
 * Restores the topics and makes them writable. A notice says that they are incomplete until then. Returns what the
 * restored data lacks or may lack, which the cluster also keeps as notices.
 */
export async function restore(
  store: BackupStore,
  cluster: Cluster,
  plan: RestorePlan,
  targets: readonly RestoreTarget[],
  options: RestoreOptions,
): Promise<Problem[]> {
  const state = new StateWriter(cluster);
  const names = targets.map(({ name }) => name);
  const subject = `unfinished:${names[0]}:${plan.atMs}`;
  try {
    await state.read();
    await state.raise(restoreOwner, {
      subject,
      kind: "missing",
      text: `The restore of ${someNames(names)} has not finished, so consumers see only a part of the records.`,
      repair: "if that command has ended, run it again",
    });
    const problems = await restoreData(store, cluster, plan, targets, options);
    for (const problem of problems)
      await state.raise(restoreOwner, {
        ...problem,
        subject: `${problem.subject}:${names[0]}`,
        text: `${someNames(names)} was restored as of ${timeText(plan.atMs)}. ${problem.text}`,
      });
    // The topics have all records now. The notice is withdrawn before they become writable: after that the command
    // cannot be run again, so a crash in between would leave the notice forever.
    await state.withdraw(restoreOwner, (one) => one === subject);
    await makeWritable(cluster, targets, plan.leaderEpochMax);
    return problems;
  } finally {
    await state.close();
  }
}

/** Restores ACLs, topics, records and groups, in this order. Each log continues where it ends. Returns the problems. */
async function restoreData(
  store: BackupStore,
  cluster: Cluster,
  plan: RestorePlan,
  targets: readonly RestoreTarget[],
  options: RestoreOptions,
): Promise<Problem[]> {
  // Records must not be readable before the ACLs that protect them are there.
  const problems = [...plan.problems, ...(await restoreAcls(cluster, plan))];
  await createTopics(cluster, targets);
  const logs = new Map<string, RestoredLog>();
  const byName = new Map(targets.map((one) => [one.name, one.topic]));
  for (const [append, sentOffset] of await appendAll(cluster, appendsOf(targets))) {
    const topic = byName.get(append.topic);
    const planned = topic?.partitions[append.partition];
    if (topic !== undefined && planned !== undefined)
      logs.set(partitionKey(topic.number, append.partition), { ...append, ...planned, sentOffset });
  }
  const damages = await copyRecords(store, cluster, plan, logs, options);
  if (damages.length > 0) problems.push(damageProblem(damages));
  await finishLogs(cluster, [...logs.values()]);
  // New producers must not get the ids of those that wrote the restored records.
  await raiseProducerIds(cluster, 0, plan.producerIdMax);
  return [...problems, ...(await restoreGroups(cluster, plan, targets))];
}

/** Creates the ACLs that the cluster lacks. Returns a problem if it has no authorizer. */
async function restoreAcls(cluster: Cluster, { acls }: RestorePlan): Promise<Problem[]> {
  if (acls.length === 0) return [];
  const present = await describeAcls(cluster);
  if (present === null)
    return [
      {
        subject: "acls",
        kind: "doubtful",
        text: "The backup has ACLs, but this cluster has no authorizer. Everybody who reaches it can read the topics.",
      },
    ];
  const keys = new Set(present.map(aclKey));
  const missing = acls.filter((acl) => !keys.has(aclKey(acl)));
  if (missing.length > 0) throwFirst(await cluster.admin.createAcls(denialsFirst(missing)));
  return [];
}

/**
 * Returns the settings for a restored topic, which are the source's. If `retentionMs` is set, it replaces
 * `retention.ms`, so that old records are not deleted right after the restore.
 */
function wantedSettings({ ancestors, retentionMs, topic: { settings } }: RestoreTarget): CopiedSettings {
  const own = { ...settings.own };
  if (retentionMs !== null) own["retention.ms"] = String(retentionMs);
  if (ancestors === null) delete own[ancestorsSetting];
  else own[ancestorsSetting] = ancestors;
  return { ...settings, own };
}

/** Creates the topics that do not exist yet as read-only ones, waits for their leaders, and adjusts their settings. */
async function createTopics(cluster: Cluster, targets: readonly RestoreTarget[]): Promise<void> {
  const replicasMax = await possibleReplicas(cluster.admin);
  const topics = targets
    .filter(({ state }) => state === "new")
    .map((one) => ({
      name: one.name,
      partitions: one.partitionCount,
      replicationFactor: Math.min(replicasMax, one.topic.replicationFactor),
      configs: { ...wantedSettings(one).own, [followsSetting]: one.follows },
    }));
  // TOPIC_ALREADY_EXISTS is ignored, because the client repeats a request whose response was lost. If the topic really
  // is somebody else's, it will refuse the copies.
  const created = topics.length === 0 ? [] : await cluster.admin.createTopics(topics);
  throwFirst(created.filter(({ error }) => error?.code !== "TOPIC_ALREADY_EXISTS"));
  // Empty appends are repeated until every partition has a leader that accepts them.
  await appendAll(cluster, appendsOf(targets));
  await adjustSettings(cluster, targets);
}

/**
 * Sets what differs from the source's topics because the brokers have other defaults. A broker that is asked may not
 * know a new topic yet, so this asks again for those.
 */
async function adjustSettings(cluster: Cluster, targets: readonly RestoreTarget[]): Promise<void> {
  let left = targets;
  while (left.length > 0) {
    const names = left.map(({ name }) => name);
    const described = await describeSettings(cluster, names);
    const alterations = left.flatMap((target) => {
      const settingsOrError = described.get(target.name);
      if (settingsOrError === undefined) return [];
      if ("own" in settingsOrError)
        return {
          type: "topic",
          name: target.name,
          changes: settingChanges(wantedSettings(target), settingsOrError),
        } as const;
      if (settingsOrError.code === "UNKNOWN_TOPIC_OR_PARTITION") return [];
      throw settingsOrError;
    });
    const changed = alterations.filter(({ changes }) => changes.length > 0);
    if (changed.length > 0) throwFirst(await cluster.admin.alterConfigs(changed));
    left = left.filter(({ name }) => !alterations.some((alteration) => alteration.name === name));
    if (left.length > 0) await sleep(cluster.timers, pauseMs);
  }
}

/**
 * Reads the plan's files in their order, and appends their batches to the logs. A file's memory is reused once its
 * requests have ended. Returns the damages that were skipped.
 */
async function copyRecords(
  store: BackupStore,
  cluster: Cluster,
  { files, generation, topics }: RestorePlan,
  logs: ReadonlyMap<string, RestoredLog>,
  { acceptsLoss, onProgress }: RestoreOptions,
): Promise<string[]> {
  const numbers = new Set(topics.map(({ number }) => number));
  const totalBytes = sum(files, ({ bytes }) => bytes);
  const damages: string[] = [];
  const onDamage = ({ message }: DamagedFile): void => {
    if (!acceptsLoss) throw damageFailure(message);
    damages.push(message);
  };
  const spareMemory: Buffer[] = [];
  const read = async ({ bytes, sequence }: RestorePlan["files"][number]) => {
    const memory = spareMemory.pop() ?? Buffer.allocUnsafeSlow(reusedBytes);
    const file = await orDamage(readFile(store, { generation, sequence }, (topic) => numbers.has(topic), memory));
    return { bytes, file, memory };
  };
  let doneBytes = 0;
  // While the brokers write one file's batches, the next file's are already on their way.
  let sending: Promise<void> = Promise.resolve();
  let previousFileMemory: Buffer | undefined;
  try {
    for await (const { bytes, file, memory } of readAhead(files, filesAhead, read)) {
      const previousFileSent = sending;
      if (file instanceof DamagedFile) onDamage(file);
      else {
        const wanted = file.chunks.filter((chunk) => isNeeded(chunk, logs));
        if (wanted.some(({ batches }) => batches === null))
          onDamage(new DamagedFile(store, file.header, "has damaged records"));
        for (const pieces of requestsOf(takePieces(wanted, logs))) {
          sending = send(cluster, pieces, sending);
          // Its failure is thrown when the next request waits for it.
          sending.catch(() => {});
        }
      }
      await previousFileSent;
      // The previous file's requests have ended now, so the next read may overwrite its memory.
      if (previousFileMemory !== undefined) spareMemory.push(previousFileMemory);
      previousFileMemory = memory;
      doneBytes += bytes;
      onProgress?.(doneBytes, totalBytes);
    }
    await sending;
  } finally {
    await Promise.allSettled([sending]);
  }
  return damages;
}

/** Whether a chunk may have batches that its log still lacks. */
function isNeeded({ endOffset, partition, topic }: ReadChunk, logs: ReadonlyMap<string, RestoredLog>): boolean {
  const log = logs.get(partitionKey(topic, partition));
  return log !== undefined && log.sentOffset < log.endOffset && endOffset > Math.max(log.sentOffset, log.startOffset);
}

/** Batches of one log that fit into one request. `nextOffset` is where the log ends after them. */
interface Piece extends Append {
  readonly views: readonly RecordBatchView[];
  readonly nextOffset: number;
}

/**
 * Divides the batches that the logs still lack into pieces, and advances each log's `sentOffset` to the end of its last
 * piece. The commit markers that the plan names are changed into abort markers.
 */
function takePieces(chunks: readonly ReadChunk[], logs: ReadonlyMap<string, RestoredLog>): Piece[] {
  const pieces: Piece[] = [];
  for (const [key, ofLog] of groupBy(chunks, ({ partition, topic }) => partitionKey(topic, partition))) {
    const log = logs.get(key);
    if (log === undefined) continue;
    const views = ofLog
      .flatMap(({ batches }) => (batches === null ? [] : viewsOf(batches)))
      .filter(
        ({ baseOffset, nextOffset }) =>
          baseOffset >= log.sentOffset && nextOffset > log.startOffset && baseOffset < log.endOffset,
      );
    for (const marker of views.filter(({ baseOffset }) => log.abortedOffsets.has(baseOffset))) {
      rareBranch("sim-standby", "a restore aborts a committed transaction");
      turnIntoAbort(marker);
    }
    for (const run of runsOf(views, ({ sizeBytes }) => sizeBytes)) {
      const { follows, partition, sentOffset, topic } = log;
      const nextOffset = run.at(-1)?.nextOffset ?? sentOffset;
      pieces.push({
        topic,
        partition,
        follows,
        endOffset: sentOffset,
        batches: contiguousBuffers(run),
        views: run,
        nextOffset,
      });
      log.sentOffset = nextOffset;
    }
  }
  return pieces;
}

/**
 * Packs pieces into requests. A request must not have a partition twice, and none does: a partition's batches are split
 * only where they do not fit into one request.
 */
const requestsOf = (pieces: readonly Piece[]): Piece[][] =>
  runsOf(pieces, ({ views }) => sum(views, ({ sizeBytes }) => sizeBytes));

/** Divides the items into runs that fit into one request. An item that is larger has a run of its own. */
function runsOf<Item>(items: readonly Item[], bytesOf: (item: Item) => number): Item[][] {
  const runs: Item[][] = [];
  // Infinity makes the first item begin a run.
  let bytes = Number.POSITIVE_INFINITY;
  for (const item of items) {
    bytes += bytesOf(item);
    if (bytes <= requestBytesMax) runs.at(-1)?.push(item);
    else {
      runs.push([item]);
      bytes = bytesOf(item);
    }
  }
  return runs;
}

/**
 * Returns the batches of a chunk without checking them. The chunk's checksum has shown that these are the ones that
 * were checked when they were copied.
 */
function viewsOf(batches: Buffer): RecordBatchView[] {
  const views: RecordBatchView[] = [];
  for (let at = 0; at < batches.length; at += batchSizeAt(batches, at)) views.push(new RecordBatchView(batches, at));
  return views;
}

/**
 * Sends the pieces without waiting for `earlier`, the previous request, so that several are in flight. A piece fails if
 * it overtakes the one before it, or after an error. So once `earlier` is done, this asks where the logs end, and sends
 * what they still lack until they have everything.
 */
async function send(cluster: Cluster, pieces: readonly Piece[], earlier: Promise<void>): Promise<void> {
  const results = await appendCopies(cluster, pieces);
  await earlier;
  let left = pieces.filter((piece) => results.get(piece) !== piece.nextOffset);
  while (left.length > 0) {
    // An append without batches asks where the log really ends.
    const ends = await appendAll(
      cluster,
      left.map((piece) => ({ topic: piece.topic, partition: piece.partition, follows: piece.follows, piece })),
    );
    left = [...ends].flatMap(([{ piece }, endOffset]) => remainderOf(piece, endOffset) ?? []);
    const again = await appendAll(cluster, left);
    left = left.filter((piece) => again.get(piece) !== piece.nextOffset);
  }
}

/**
 * Returns the part of a piece that a log with this end still lacks, or null if it has all. Throws if the log ends
 * before the piece.
 */
function remainderOf(piece: Piece, endOffset: number): Piece | null {
  if (endOffset >= piece.nextOffset) return null;
  if (endOffset < (piece.endOffset ?? 0))
    throw new CopyFailure(
      `${topicPartitionKey(piece.topic, piece.partition)} has lost restored records in an election`,
      "run the command again, which continues there",
    );
  const views = piece.views.filter(({ baseOffset }) => baseOffset >= endOffset);
  return { ...piece, endOffset, views, batches: contiguousBuffers(views) };
}

/**
 * Moves each log's end and start to those of the source, also where it had no records. An empty filler batch stands for
 * the offsets after the last restored record.
 */
async function finishLogs(cluster: Cluster, logs: readonly RestoredLog[]): Promise<void> {
  const appends = logs.map(({ endOffset, follows, partition, sentOffset, startOffset, topic }) => ({
    topic,
    partition,
    follows,
    endOffset: sentOffset,
    batches: sentOffset < endOffset ? [fillerBatch(endOffset)] : [],
    logStartOffset: startOffset,
  }));
  await appendAll(cluster, appends);
}

/**
 * Commits the groups' offsets under the topics' new names. Returns a problem with the offsets that could not be
 * committed.
 */
async function restoreGroups(
  cluster: Cluster,
  { groups }: RestorePlan,
  targets: readonly RestoreTarget[],
): Promise<Problem[]> {
  const byFormerName = new Map(targets.map((one) => [one.topic.name, one]));
  const follows = new Map(targets.map((one) => [one.name, one.follows]));
  const renamed = groups.map((group) => ({
    ...group,
    positions: group.positions.map((position) => ({
      ...position,
      topic: byFormerName.get(position.topic)?.name ?? position.topic,
    })),
  }));
  const failures = await commitGroups(cluster, renamed, (topic) => follows.get(topic) ?? "", cluster.timeoutMs);
  const lacking = renamed
    .filter(({ id }) => failures.has(id))
    .flatMap(({ id, positions }) =>
      positions.map((position) => `${id} at offset ${position.offset} of ${keyOf(position)}`),
    );
  const repairWith = (count: number) =>
    `stop their members, and set the offsets with \`blum group reset\`: ${someOf(lacking, count)}`;
  // A notice does not keep a repair that is too long.
  let count = shownPositionsMax;
  while (count > 1 && repairWith(count).length > textCharsMax) count--;
  const repair = repairWith(count);
  return groupProblems(failures).map((problem) => ({ ...problem, repair }));
}
