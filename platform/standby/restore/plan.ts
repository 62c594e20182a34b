// Works out what a restore brings back: which topics, up to which offsets, with which transactions, groups and ACLs.
// It only reads the backup.
import type { Acl } from "@blumfeld/client";
import { counted, groupBy } from "@blumfeld/core/base";
import {
  type BackupTopic,
  Contents,
  contentsAt,
  DamagedFile,
  type Generation,
  type OnDamage,
  orDamage,
  partitionKey,
  readAhead,
  readFile,
} from "../backup/index.ts";
import { CopyFailure, type Group, matchesAny, type Problem, someNames, timeText, unmatched } from "../base/index.ts";
import { wholeBatches } from "../copy/index.ts";
import type { BackupStore } from "../stores/store.ts";
import { type History, type PlannedFile, readHistory } from "./history.ts";
import { chooseMoment, damageFailure, type RestoreRequest } from "./moment.ts";
import { MomentScan } from "./moment-scan.ts";
import { cutTransactions, type TransactionPart } from "./transaction-cut.ts";

export interface PlannedPartition {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The offsets of commit markers that become abort markers. */
  readonly abortedOffsets: ReadonlySet<number>;
}

export interface PlannedTopic extends BackupTopic {
  readonly partitions: readonly PlannedPartition[];
}

export interface RestorePlan extends Generation {
  /** The moment that is restored. */
  readonly atMs: number;
  readonly topics: readonly PlannedTopic[];
  /** The files that have records of these topics. */
  readonly files: readonly PlannedFile[];
  readonly groups: readonly Group[];
  readonly acls: readonly Acl[];
  readonly producerIdMax: number;
  readonly leaderEpochMax: number;
  /** What the restored data lacks or may lack. */
  readonly problems: readonly Problem[];
  /** What else the user should know. */
  readonly remarks: readonly string[];
}

const filesAhead = 2;

export async function planRestore(store: BackupStore, request: RestoreRequest): Promise<RestorePlan> {
  const damages = new Set<string>();
  const onDamage: OnDamage = (damage) => {
    if (!request.acceptsLoss) throw damageFailure(damage.message);
    damages.add(damage.message);
  };
  const remarks: string[] = [];
  const { atMs, generation, newest } = await chooseMoment(store, request, remarks);
  const isWanted = (name: string): boolean =>
    (request.topics.length === 0 || matchesAny(request.topics, name)) && !matchesAny(request.excluded ?? [], name);
  const history = await readHistory(store, generation, { atMs, isChosen: request.atMs !== null }, isWanted, onDamage);
  const { checkpoints, point } = history;
  const contentsOf = (at: number): Promise<Contents> =>
    at < 0
      ? Promise.resolve(new Contents())
      : contentsAt(store, generation.generation, checkpoints[at]?.sequence ?? history.last?.sequence ?? 0, onDamage);
  if (checkpoints.length === 0 && !request.acceptsLoss)
    throw new CopyFailure(
      `the first copy in ${store.place} is not complete`,
      "let `blum backup start` finish it; --accept-loss restores what there is",
    );
  const before = await contentsOf(point);
  const after = await contentsOf(point + 1);
  const candidates = candidatesOf(before, after, isWanted);
  const scan = await scanMoment(store, generation.generation, history, atMs, candidates, {
    onDamage,
    onProgress: request.onProgress,
  });
  const isSteady = (producerId: number, first: number, last: number): boolean =>
    checkpoints.slice(first, last + 1).some(({ steadyProducers }) => steadyProducers.includes(producerId));
  const cut = cutTransactions(scan.parts, isSteady);
  const aborted = groupBy(
    cut.leftOut.filter(({ commit }) => commit !== null),
    ({ partition }) => partition,
  );
  const topics = candidates.flatMap((topic) => plannedTopic(topic, before, after, scan, aborted, point < 0));
  const lacking = unmatched(
    request.topics,
    topics.map(({ name }) => name),
  );
  if (lacking.length > 0 || topics.length === 0)
    throw new CopyFailure(
      `the backup has no topic ${someNames(lacking)} as of ${timeText(atMs)}`.replace("  ", " "),
      "`blum backup list` shows its topics and times; name a deleted topic with --topics",
    );
  const groupsPoint = cut.leftOut.reduce(
    (lowest, part) => Math.min(lowest, lastPointBefore(part, checkpoints.length)),
    point,
  );
  const ofGroups = groupsPoint === point ? before : await contentsOf(groupsPoint);
  const isEarly = groupsPoint < 0;
  const groups = restorableGroups(isEarly ? await contentsOf(0) : ofGroups, topics);
  if (point < 0 && checkpoints.length > 0)
    remarks.push(
      `The backup's first checkpoint is from ${timeText(checkpoints[0]?.atMs ?? 0)}. Before it, records are chosen by their timestamps alone, and what the source had deleted or compacted by then is missing.`,
    );
  if (isEarly && groups.length > 0)
    remarks.push("The groups get their offsets from the first checkpoint, but none beyond the restored records.");
  const movedMs = cut.leftOut.reduce(
    (earliest, { commit }) => (commit?.isDue ? Math.min(earliest, commit.atMs) : earliest),
    atMs,
  );
  if (movedMs < atMs)
    remarks.push(
      `So that no transaction is torn, some that were committed since ${timeText(movedMs)} are restored as aborted.`,
    );
  const restored = new Set(topics.map(({ name }) => name));
  const deleted = new Set(
    [...before.topics.values()].map(({ name }) => name).filter((name) => isWanted(name) && !restored.has(name)),
  );
  if (deleted.size > 0)
    remarks.push(
      `These topics had been deleted by then, and come back only if --topics names each: ${someNames([...deleted])}.`,
    );
  if (atMs > newest.atMs)
    remarks.push(
      `The backup's last file is from ${timeText(newest.atMs)}. It has nothing that the source got after its last round.`,
    );
  return {
    ...generation,
    atMs,
    topics,
    files: history.files.filter((file) => file.point <= point + Number(checkpoints[point]?.atMs !== atMs)),
    groups,
    acls: request.topics.length > 0 ? [] : (point < 0 ? after : before).acls,
    producerIdMax: history.last?.producerIdMax ?? -1,
    leaderEpochMax: newest.leaderEpochMax,
    problems: [...lossProblems([...damages], checkpoints.length === 0, cut.unproven), ...noticesAbout(before, topics)],
    remarks,
  };
}

/** The topics of the last checkpoint, and those that the next one has under other names. */
function candidatesOf(before: Contents, after: Contents, isWanted: (name: string) => boolean): BackupTopic[] {
  const byName = new Map<string, BackupTopic>();
  const highest = [...before.topics.keys()].reduce((most, number) => Math.max(most, number), -1);
  for (const topic of [...before.liveTopics, ...[...after.topics.values()].filter(({ number }) => number > highest)])
    if (isWanted(topic.name) && !byName.has(topic.name)) byName.set(topic.name, topic);
  return [...byName.values()];
}

async function scanMoment(
  store: BackupStore,
  generation: number,
  { checkpoints, files, point }: History,
  atMs: number,
  topics: readonly BackupTopic[],
  { onDamage, onProgress }: { readonly onDamage: OnDamage; readonly onProgress: RestoreRequest["onProgress"] },
): Promise<MomentScan> {
  const scan = new MomentScan({ atMs, point, checkpointsMs: checkpoints.map((checkpoint) => checkpoint.atMs) });
  const numbers = new Set(topics.map(({ number }) => number));
  const isExact = checkpoints[point]?.atMs === atMs;
  const needed = files.filter((file) => file.hasTransactions || (file.point === point + 1 && !isExact));
  const read = async (file: PlannedFile) => ({
    file,
    content: await orDamage(readFile(store, { generation, sequence: file.sequence }, (topic) => numbers.has(topic))),
  });
  let doneCount = 0;
  for await (const { content, file } of readAhead(needed, filesAhead, read)) {
    onProgress?.(++doneCount, needed.length);
    if (content instanceof DamagedFile) {
      onDamage(content);
      continue;
    }
    for (const { batches, partition, topic } of content.chunks) {
      if (batches === null) onDamage(new DamagedFile(store, content.header, "has damaged records"));
      else
        for (const batch of wholeBatches(batches).batches) scan.read(partitionKey(topic, partition), file.point, batch);
    }
  }
  return scan;
}

/** Empty for a topic that is not known to have existed at the moment. */
function plannedTopic(
  topic: BackupTopic,
  before: Contents,
  after: Contents,
  scan: MomentScan,
  aborted: ReadonlyMap<string, readonly TransactionPart[]>,
  isBeforeFirstCheckpoint: boolean,
): PlannedTopic[] {
  const { number } = topic;
  const partitions = Array.from(
    { length: after.topics.get(number)?.partitionCount ?? topic.partitionCount },
    (_, partition) => {
      const key = partitionKey(number, partition);
      const known = before.partitions.get(key);
      const startOffset = (known ?? after.partitions.get(key))?.startOffset ?? 0;
      const endOffset = Math.max(known?.endOffset ?? startOffset, scan.endOf(key));
      return {
        startOffset,
        endOffset,
        abortedOffsets: new Set(aborted.get(key)?.map(({ commit }) => commit?.offset ?? -1)),
      };
    },
  );
  const writtenCount = partitions.findLastIndex((_, partition) => scan.endOf(partitionKey(number, partition)) >= 0) + 1;
  if (!before.topics.has(number) && writtenCount === 0 && !isBeforeFirstCheckpoint) return [];
  const partitionCount = writtenCount > topic.partitionCount ? partitions.length : topic.partitionCount;
  return [{ ...topic, partitionCount, partitions: partitions.slice(0, partitionCount) }];
}

/** The last checkpoint whose groups cannot have offsets that this part's transaction has committed. */
function lastPointBefore({ commit, firstPoint }: TransactionPart, checkpointCount: number): number {
  // The marker in the group's partition may be written just before a checkpoint, and the others just after it.
  return Math.max(firstPoint - 1, (commit?.point ?? checkpointCount) - 2);
}

function restorableGroups(contents: Contents, topics: readonly PlannedTopic[]): Group[] {
  // Offsets under the same name may be those of an earlier topic.
  const known = new Map(
    topics.filter(({ number }) => contents.topics.get(number)?.goneMs === null).map((topic) => [topic.name, topic]),
  );
  return [...contents.groups.values()].flatMap((group) => {
    const positions = group.positions.flatMap((position) => {
      const partition = known.get(position.topic)?.partitions[position.partition];
      return partition === undefined ? [] : { ...position, offset: Math.min(position.offset, partition.endOffset) };
    });
    return positions.length === 0 ? [] : { ...group, positions };
  });
}

function lossProblems(damages: readonly string[], isUnfinished: boolean, unproven: readonly number[]): Problem[] {
  const problems: Problem[] = [];
  if (damages.length > 0) problems.push(damageProblem(damages));
  if (isUnfinished)
    problems.push({
      subject: "unfinished",
      kind: "missing",
      text: "The backup's first copy was not complete, so records are missing, and transactions may be torn.",
    });
  if (unproven.length > 0)
    problems.push({
      subject: "transactions",
      kind: "doubtful",
      text: `The backup does not show where the last transaction of the producers ${someNames(unproven.map(String))} ends. The restore has cut at a pause between their markers.`,
      repair: "allow the backup's user Describe on the transactional ids",
    });
  return problems;
}

export const damageProblem = (damages: readonly string[]): Problem => ({
  subject: "damaged",
  kind: "missing",
  text: `Records are missing, and transactions may be torn, because the backup is damaged in ${counted(damages.length, "place")}: ${damages[0]}.`,
});

/** A gap is of no concern once the source has deleted the records before it too, which a restore then leaves out. */
function noticesAbout({ notices }: Contents, topics: readonly PlannedTopic[]): Problem[] {
  return topics.flatMap(({ name }) => notices.get(`tombstones:${name}`) ?? []);
}
