// Works out what a restore brings back: which topics, up to which offsets, with which transactions, groups and ACLs.
// It only reads the backup.
//
// The *moment* is the point in time that is restored. A *checkpoint* is a file with which the backup had caught up with
// its source, and `before` and `after` are the cluster's state at the checkpoints on both sides of the moment. A *part*
// is what one transaction has written to one partition. A transaction is *torn* if only some of its parts are restored.
// The backup numbers its topics in the order in which it finds them, so a topic that is created again has a new number.
import type { Acl } from "@blumfeld/client";
import { counted, groupBy } from "@blumfeld/core/base";
import { keysText, parseKeys } from "@blumfeld/service/key-file";
import {
  type BackupTopic,
  Contents,
  contentsAt,
  type Generation,
  type OnDamage,
  partitionKey,
} from "../backup/index.ts";
import {
  CopyFailure,
  type Group,
  matchesAny,
  type Problem,
  positionUpTo,
  someNames,
  timeText,
  unmatched,
} from "../base/index.ts";
import { wholeBatches } from "../copy/index.ts";
import type { SavedState } from "../inventory/index.ts";
import type { BackupStore } from "../stores/store.ts";
import { catalogTopic, type SavedWarehouse } from "../warehouse/index.ts";
import { checkedFiles, type FileReading, readFiles } from "./file-check.ts";
import { type History, type PlannedFile, readHistory } from "./history.ts";
import { exactTimesOf, gapProblems, Holes, missingMoment, type Surroundings } from "./missing-moment.ts";
import { chooseMoment, damageFailure, type RestoreRequest } from "./moment.ts";
import { MomentScan } from "./moment-scan.ts";
import {
  cutTransactions,
  type ExactCheckpoint,
  exactCheckpointOf,
  forgottenProducerRemarks,
  inexactRemark,
  type TransactionPart,
} from "./transaction-cut.ts";

export interface PlannedPartition {
  readonly startOffset: number;
  readonly endOffset: number;
  /** Where the first transaction begins that the restore aborts, or else `endOffset`. */
  readonly stableEnd: number;
  /** The offsets of commit markers that become abort markers. */
  readonly abortedOffsets: ReadonlySet<number>;
}

export interface PlannedTopic extends BackupTopic {
  readonly partitions: readonly PlannedPartition[];
}

export interface RestorePlan extends Generation {
  readonly clusterId: string;
  /** The source's bootstrap and advertised addresses, as the backup last saw them. Empty for one of release 0.4. */
  readonly sourceAddresses: readonly string[];
  /** The time between the backup's checkpoints. Null after a single run, and for a backup of release 0.4. */
  readonly intervalMs: number | null;
  /** How many brokers the source had at the moment. Missing for a backup of release 0.4. */
  readonly brokerCount?: number | undefined;
  /** When the backup last reached its source, in any generation. */
  readonly newestMs: number;
  /** The moment that is restored. */
  readonly atMs: number;
  readonly topics: readonly PlannedTopic[];
  /** The files that may have records of these topics. */
  readonly files: readonly PlannedFile[];
  readonly groups: readonly Group[];
  readonly acls: readonly Acl[];
  /** Whether the whole cluster is restored. Named topics come without users, quotas and keys. */
  readonly isWhole: boolean;
  /** Null for a backup of release 0.4. */
  readonly state: SavedState | null;
  /** Null for a backup of release 0.4, and if the catalog's topic is not restored. */
  readonly warehouse: SavedWarehouse | null;
  /** What the backup lacks, for a preview. The restore itself names what the cluster still lacks at its end. */
  readonly omissions: readonly string[];
  /** The topics that the backup has at the moment, but that the user has not chosen. */
  readonly unchosenTopics: readonly string[];
  readonly producerIdMax: number;
  readonly leaderEpochMax: number;
  /** What the restored data lacks or may lack. */
  readonly problems: readonly Problem[];
  /** What else the user should know. */
  readonly remarks: readonly string[];
}

/**
 * Plans a restore. It takes everything up to the last checkpoint before the moment, and of the next checkpoint the
 * batches that are known to be before the moment. Transactions that this would tear are restored as aborted.
 */
export async function planRestore(store: BackupStore, request: RestoreRequest): Promise<RestorePlan> {
  const damages = new Set<string>();
  const onDamage: OnDamage = (damage) => {
    if (!request.acceptsLoss) throw damageFailure(damage.message);
    damages.add(damage.message);
  };
  const remarks: string[] = [];
  const { atMs, generation, latest, newest, newestMs } = await chooseMoment(store, request, remarks, onDamage);
  const isWanted = (name: string): boolean =>
    (request.topics.length === 0 || matchesAny(request.topics, name)) && !matchesAny(request.excluded ?? [], name);
  const history = await readHistory(store, generation, { atMs, isChosen: request.atMs !== null }, isWanted, onDamage);
  const { checkpoints, checkpointIndex } = history;
  /**
   * Returns the cluster's state at the checkpoint with this index. It is empty for -1, and that of the last file for an
   * index beyond the last checkpoint.
   */
  const contentsOf = (at: number): Promise<Contents> =>
    at < 0
      ? Promise.resolve(new Contents())
      : contentsAt(store, generation.generation, checkpoints[at]?.sequence ?? history.last?.sequence ?? 0, onDamage);
  if (checkpoints.length === 0 && !request.acceptsLoss)
    throw new CopyFailure(
      `the first copy in ${store.place} is not complete`,
      "let `blum backup start` finish it; --accept-loss restores what there is",
    );
  // The cluster at the checkpoints on both sides of the moment.
  const before = await contentsOf(checkpointIndex);
  const after = await contentsOf(checkpointIndex + 1);
  const candidates = candidatesOf(before, after, isWanted);
  const around = { atMs, before, after, newest, holes: new Holes(before, after) };
  const reading = { topics: new Set(candidates.map(({ number }) => number)), onDamage, onProgress: request.onProgress };
  const hasGroups = hasGroupsIn(candidates, around);
  const exact = exactCheckpointOf(checkpoints, checkpointIndex, hasGroups);
  const { scan, scanned } = await scanMoment(store, history, around, exact, reading);
  // A producer is steady at a checkpoint if it stayed in one transaction while that read the partitions' ends.
  const isSteady = (producerId: number, first: number, last: number): boolean =>
    checkpoints.slice(first, last + 1).some(({ steadyProducers }) => steadyProducers.includes(producerId));
  const cut = cutTransactions(scan.parts, isSteady, scan.exact);
  const aborted = groupBy(cut.leftOut, ({ partition }) => partition);
  const topics = candidates.flatMap((topic) => plannedTopic(topic, before, after, scan, aborted, checkpointIndex < 0));
  requireTopics(request.topics, topics, atMs);
  const momentProblems = requireMoment(request, topics, around);
  // A transaction that is left out may have committed offsets too, so the groups come from a checkpoint before it.
  const groupsCheckpoint =
    exact?.checkpointIndex ??
    cut.leftOut.reduce(
      (lowest, part) => Math.min(lowest, lastCheckpointBefore(part, checkpoints.length)),
      checkpointIndex,
    );
  // If no checkpoint is early enough, the first one has to serve, and a remark says so.
  const isEarlyEnough = groupsCheckpoint >= 0;
  const contentsForGroups =
    isEarlyEnough && groupsCheckpoint === checkpointIndex ? before : await contentsOf(Math.max(0, groupsCheckpoint));
  const groups = restorableGroups(contentsForGroups, topics);
  if (checkpointIndex < 0 && checkpoints.length > 0)
    remarks.push(
      `The backup's first checkpoint is from ${timeText(checkpoints[0]?.atMs ?? 0)}. Before it, records are chosen by their timestamps alone, and what the source had deleted or compacted by then is missing.`,
    );
  if (!isEarlyEnough && groups.length > 0)
    remarks.push("The groups get their offsets from the first checkpoint, but none beyond the restored records.");
  if (exact === null && scan.parts.length > 0 && groups.length > 0) remarks.push(inexactRemark);
  if (exact !== null && hasGroups) remarks.push(...forgottenProducerRemarks(checkpoints, exact, cut.taken));
  remarks.push(...abortRemarks(cut.leftOut, atMs), ...deletionRemarks(before, topics, isWanted));
  if (atMs > newest.atMs)
    remarks.push(
      `The backup's last file is from ${timeText(newest.atMs)}. It has nothing that the source got after its last round.`,
    );
  const warehouse = warehouseOf(topics, around);
  const files = await checkedFiles(store, { ...generation, atMs, topics, warehouse }, history, scanned, {
    ...request,
    ...reading,
  });
  const isWhole = request.topics.length === 0;
  const atMoment = checkpointIndex < 0 ? after : before;
  return {
    ...generation,
    clusterId: latest.clusterId,
    sourceAddresses: latest.sourceAddresses ?? [],
    intervalMs: latest.intervalMs ?? null,
    brokerCount: atMoment.header?.brokerCount,
    newestMs,
    atMs,
    topics,
    files,
    groups,
    acls: isWhole ? atMoment.acls : [],
    isWhole,
    warehouse,
    state: stateOf(atMoment, after),
    omissions: isWhole ? atMoment.omissions : [],
    unchosenTopics: atMoment.liveTopics.map(({ name }) => name).filter((name) => !isWanted(name)),
    producerIdMax: history.last?.producerIdMax ?? -1,
    leaderEpochMax: newest.leaderEpochMax,
    problems: [
      ...lossProblems([...damages], checkpoints.length === 0, cut.unproven),
      ...momentProblems,
      ...noticesAbout(before, topics),
    ],
    remarks,
  };
}

function hasGroupsIn(topics: readonly BackupTopic[], { after, before }: Surroundings): boolean {
  const names = new Set(topics.map(({ name }) => name));
  const groups = [...before.groups.values(), ...after.groups.values()];
  return groups.some(({ positions }) => positions.some(({ topic }) => names.has(topic)));
}

/** Between two checkpoints, the catalog may name files that only the later one has, or a table that it has dropped. */
function warehouseOf(topics: readonly PlannedTopic[], { after, atMs, before }: Surroundings): SavedWarehouse | null {
  if (!topics.some(({ name }) => name === catalogTopic)) return null;
  if (before.header?.atMs === atMs || after.warehouse === undefined) return before.warehouse ?? null;
  const tables = [...(before.warehouse?.tables ?? []), ...after.warehouse.tables];
  return { ...after.warehouse, tables: [...new Map(tables.map((table) => [table.metadataFile, table])).values()] };
}

/** A secret from just before the moment may have a key that only the next checkpoint has saved. */
function stateOf({ inventory }: Contents, after: Contents): SavedState | null {
  if (inventory === undefined) return null;
  const { state } = inventory;
  const keys = [state, after.inventory?.state].flatMap((one) => parseKeys(one?.files["secrets.key"] ?? ""));
  if (keys.length === 0) return state;
  const distinct = [...new Map(keys.map((key) => [key.id, key])).values()];
  return { ...state, files: { ...state.files, "secrets.key": keysText(distinct) } };
}

/** Throws if the user has named a moment that the backup does not have. Otherwise returns what the moment lacks. */
function requireMoment(request: RestoreRequest, topics: readonly PlannedTopic[], around: Surroundings): Problem[] {
  const gaps = gapProblems(topics, around);
  const reason = missingMoment(topics, around);
  if (reason === null) return gaps;
  if (request.atMs === null || request.acceptsLoss || request.within !== undefined)
    return [...gaps, { subject: "moment", kind: "doubtful", text: `The backup does not have that moment: ${reason}.` }];
  throw new CopyFailure(
    `the backup does not have the moment ${timeText(around.atMs)}: ${reason}`,
    `restore an exact time with --at ${exactTimesOf(around).join(" or ")}, or what there is with --accept-loss; \`blum backup list\` shows more times`,
  );
}

/** Throws if there is nothing to restore, or if one of the user's patterns names no topic. */
function requireTopics(patterns: readonly string[], topics: readonly PlannedTopic[], atMs: number): void {
  const names = topics.map(({ name }) => name);
  const lacking = unmatched(patterns, names);
  if (lacking.length === 0 && topics.length > 0) return;
  throw new CopyFailure(
    `the backup has no topic ${someNames(lacking)} as of ${timeText(atMs)}`.replace("  ", " "),
    "`blum backup list` shows its topics and times; name a deleted topic with --topics",
  );
}

/**
 * Returns a remark for the user if transactions that were committed before the moment are not restored. `leftOut` has
 * the parts that are restored as aborted, and `isDue` marks those whose own commit came early enough.
 */
function abortRemarks(leftOut: readonly TransactionPart[], atMs: number): string[] {
  const earliestMs = leftOut.reduce(
    (earliest, { commit }) => (commit?.isDue ? Math.min(earliest, commit.atMs) : earliest),
    atMs,
  );
  if (earliestMs >= atMs) return [];
  return [
    `So that no transaction is torn, some that were committed since ${timeText(earliestMs)} are restored as aborted.`,
  ];
}

/** Tells the user of wanted topics that the backup has, but that had been deleted before the moment. */
function deletionRemarks(
  before: Contents,
  topics: readonly PlannedTopic[],
  isWanted: (name: string) => boolean,
): string[] {
  const restored = new Set(topics.map(({ name }) => name));
  const backedUp = new Set([...before.topics.values()].map(({ name }) => name));
  const deleted = [...backedUp].filter((name) => isWanted(name) && !restored.has(name));
  if (deleted.length === 0) return [];
  return [`These topics had been deleted by then, and come back only if --topics names each: ${someNames(deleted)}.`];
}

/**
 * Returns the wanted topics that may have existed at the moment: those of the last checkpoint, and those that the next
 * one has added under other names.
 */
function candidatesOf(before: Contents, after: Contents, isWanted: (name: string) => boolean): BackupTopic[] {
  const byName = new Map<string, BackupTopic>();
  // Topics are numbered in the order of their appearance, so a higher number than any in `before` is a new topic.
  const highest = [...before.topics.keys()].reduce((most, number) => Math.max(most, number), -1);
  const added = [...after.topics.values()].filter(({ number }) => number > highest);
  for (const topic of [...before.liveTopics, ...added])
    if (isWanted(topic.name) && !byName.has(topic.name)) byName.set(topic.name, topic);
  return [...byName.values()];
}

/**
 * Reads the batches that decide where the restore ends: those in files with transactions, and those of the checkpoint
 * after the moment.
 */
async function scanMoment(
  store: BackupStore,
  { checkpoints, files, checkpointIndex }: History,
  { after, atMs, before, holes, newest }: Surroundings,
  exact: ExactCheckpoint | null,
  reading: Omit<FileReading, "isNeeded">,
): Promise<{ scan: MomentScan; scanned: Set<PlannedFile> }> {
  // SQL jobs keep their positions in these topics, and not in groups.
  const positionLogs = [...after.topics.values()]
    .filter(({ name }) => name.startsWith("_sql_"))
    .flatMap(({ number, partitionCount }) =>
      Array.from({ length: partitionCount }, (_, at) => partitionKey(number, at)),
    );
  const scan = new MomentScan({
    atMs,
    checkpointIndex,
    exact,
    positionLogs: new Set(positionLogs),
    starts: before.partitions,
    checkpointsMs: checkpoints.map((checkpoint) => checkpoint.atMs),
  });
  const isExact = checkpoints[checkpointIndex]?.atMs === atMs;
  const needed = files.filter(
    (file) => file.hasTransactions || (file.checkpointIndex === checkpointIndex + 1 && !isExact),
  );
  await readFiles(store, newest.generation, needed, {
    ...reading,
    isNeeded: () => true,
    onBatches(file, { partition, topic }, batches) {
      const key = partitionKey(topic, partition);
      for (const batch of wholeBatches(batches).batches) {
        scan.read(key, file.checkpointIndex, batch);
        if (file.checkpointIndex === checkpointIndex + 1) holes.read(key, batch);
      }
    },
  });
  return { scan, scanned: new Set(needed) };
}

/**
 * Returns a list of one topic, with the range of offsets to restore in each partition. The list is empty if the topic
 * is not known to have existed at the moment. `scan` tells where each partition ends between the two checkpoints (-1 if
 * it got nothing there), and `aborted` has, by partition, the parts that are restored as aborted.
 */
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
      const atLastCheckpoint = before.partitions.get(key);
      const startOffset = (atLastCheckpoint ?? after.partitions.get(key))?.startOffset ?? 0;
      const endOffset = Math.max(atLastCheckpoint?.endOffset ?? startOffset, scan.endOf(key));
      const parts = aborted.get(key) ?? [];
      return {
        startOffset,
        endOffset,
        stableEnd: parts.reduce((lowest, { firstOffset }) => Math.min(lowest, firstOffset), endOffset),
        abortedOffsets: new Set(parts.flatMap(({ commit }) => commit?.offset ?? [])),
      };
    },
  );
  const writtenCount = partitions.findLastIndex((_, partition) => scan.endOf(partitionKey(number, partition)) >= 0) + 1;
  // A topic that the earlier checkpoint lacks may be younger than the moment, unless it has records from before that.
  // If there is no earlier checkpoint, that cannot be told, and the topic is restored.
  if (!before.topics.has(number) && writtenCount === 0 && !isBeforeFirstCheckpoint) return [];
  // The topic may have grown between the checkpoints. A record in an added partition shows that it had by the moment.
  const hadGrown = writtenCount > topic.partitionCount;
  const partitionCount = hadGrown ? partitions.length : topic.partitionCount;
  // The topic may have followed another between the checkpoints, whose id the restored positions then name.
  const ancestors = after.topics.get(number)?.ancestors;
  return [
    { ...topic, ...(ancestors && { ancestors }), partitionCount, partitions: partitions.slice(0, partitionCount) },
  ];
}

/**
 * Returns the index of the last checkpoint whose group offsets cannot include any that this part's transaction has
 * committed. If the transaction is not restored, the groups must get their offsets from there, or they would skip
 * input.
 */
function lastCheckpointBefore({ commit, firstCheckpoint }: TransactionPart, checkpointCount: number): number {
  // A transaction commits no offsets before it has written its first record.
  const beforeFirstRecord = firstCheckpoint - 1;
  // Its offsets count from its marker in the group's partition on. That marker may be one checkpoint earlier than this
  // part's, so the safe checkpoint is two earlier. An open part's marker would come after the last checkpoint.
  const beforeAnyMarker = (commit?.checkpointIndex ?? checkpointCount) - 2;
  // Both are safe, so the later one is taken.
  return Math.max(beforeFirstRecord, beforeAnyMarker);
}

/** Returns the groups with their offsets in the restored topics, and none beyond the restored records. */
function restorableGroups(contents: Contents, topics: readonly PlannedTopic[]): Group[] {
  // Groups name topics only by name. So only topics that were live in `contents` count, or the offsets could be those
  // of an earlier topic with the same name.
  const liveByName = new Map(
    topics.filter(({ number }) => contents.topics.get(number)?.goneMs === null).map((topic) => [topic.name, topic]),
  );
  return [...contents.groups.values()].flatMap((group) => {
    const positions = group.positions.flatMap((position) => {
      const partition = liveByName.get(position.topic)?.partitions[position.partition];
      return partition === undefined ? [] : positionUpTo(position, partition.endOffset);
    });
    return positions.length === 0 ? [] : { ...group, positions };
  });
}

/**
 * Returns the warnings about what the restored data may lack. `isUnfinished` says that the backup has no checkpoint.
 * `unproven` has the producers for which the restore had to guess where one transaction ends and the next begins.
 */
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

/**
 * Returns the backup's notices about missed tombstones in these topics. Gaps do not count: the source has deleted the
 * records before a gap too, so a restore omits them anyway.
 */
function noticesAbout({ notices }: Contents, topics: readonly PlannedTopic[]): Problem[] {
  return topics.flatMap(({ name }) => notices.get(`tombstones:${name}`) ?? []);
}
