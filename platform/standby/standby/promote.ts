// Makes a standby's topics writable.
//
// A planned promotion has four steps. First the source is made read-only, or has to be quiet. Then the standby's topics
// go from the phase "cluster", in which the running standby copies, to "promoting", in which only this command may.
// Then the last records, offsets and other state are copied, and at last the topics become writable. A failure before the last
// step undoes the others. A forced promotion takes the second step, completes the standby's last cut, and takes the last
// step. An interrupted promotion can be run again.
//
// The phase is part of the topic setting `blumfeld.follows`, which keeps a topic read-only and names the log that it
// follows. Brokers take copied batches only from a sender that names the present value, so changing it *fences* the
// running standby. `appendAll(target, appendsOf(topics))` sends an empty copy request to each partition. That waits
// until every leader knows the value, and returns the logs' ends. `target` is the standby. To *freeze* the source is to
// make its topics read-only with the same setting.
import { counted, sleep, sum } from "@blumfeld/core/base";
import { ancestorsText } from "@blumfeld/core/model";
import {
  allTopics,
  type Cluster,
  CopyFailure,
  cutObstacles,
  isSelected,
  keyOf,
  type Problem,
  readGroups,
  type Selection,
  someNames,
  type TopicPartition,
  throwFirst,
  timeText,
} from "../base/index.ts";
import {
  appendAll,
  appendsOf,
  behindCountOf,
  type FollowingTopic,
  failureProblems,
  groupProblems,
  makeWritable,
  setFollows,
} from "../copy/index.ts";
import type { Promotion, StateWriter } from "../state/index.ts";
import { divergedProblem, type Follower, type FollowerParts } from "./follower.ts";
import { type Followed, followedIn, followsText, replacedBy } from "./follows.ts";
import { activeGroupsText, type Inspection, quietMs } from "./inspection.ts";
import { completeLastCut, removeJournal } from "./last-cut.ts";
import { oldClusterProblems } from "./old-cluster.ts";
import { describedTopics } from "./topic-pairs.ts";

/** A topic of the standby cluster, and what it follows. */
export interface StandbyTopic extends FollowingTopic {
  readonly id: string;
  readonly followed: Followed;
}

export interface PlannedOptions {
  readonly copiesAcls: boolean;
  /** Whether to go on although groups have members in the source. They read some records twice. */
  readonly ignoresConsumers: boolean;
  readonly onProgress?: (behindCount: number) => void;
}

export interface Promoted {
  readonly topics: readonly string[];
  /** The topics that a fail-back has deleted, because the source had. */
  readonly removedTopics: readonly string[];
  readonly groupCount: number;
  readonly isSourceReadOnly: boolean;
  readonly problems: readonly Problem[];
}

const pauseMs = 50;
const roundMsMax = 1_000;
/** A forced switch cannot ask the source how many elections it has held since the standby's last report. */
const unseenElectionsMax = 1_000;

/** Returns the selected topics that are read-only copies of another cluster's, each with what it follows. */
export async function standbyTopics(target: Cluster, selection: Selection): Promise<StandbyTopic[]> {
  await target.refresh();
  return [...(await describedTopics(target, selection))].flatMap(([{ id, name, partitions }, described]) => {
    const followed = followedIn(described?.follows ?? "");
    return followed === null
      ? []
      : { id, name, partitionCount: partitions.length, follows: followsText(followed), followed };
  });
}

/** Returns the topics with the value of `blumfeld.follows` that they have in this phase. */
const inPhase = (topics: readonly StandbyTopic[], phase: Followed["phase"]): StandbyTopic[] =>
  topics.map((topic) => ({ ...topic, follows: followsText({ ...topic.followed, phase }) }));

/** Whether this user can make the source's topics read-only. Apache Kafka does not have the setting. */
export async function canFreeze(source: Cluster, names: readonly string[], targetId: string): Promise<boolean> {
  const frozen = names.map((name) => ({ name, follows: replacedBy(targetId) }));
  const validateOnly = true;
  const results = await setFollows(source, frozen, validateOnly);
  // A switch needs Alter to ask the read-only source where its logs end.
  return results.every(({ error }) => error === null) && (await source.mayAlter());
}

/**
 * Switches to the standby without loss, in the steps at the top of this file. Throws if the source still gets records,
 * or something cannot be copied.
 */
export async function promotePlanned(
  parts: FollowerParts,
  inspection: Inspection,
  options: PlannedOptions,
): Promise<Promoted> {
  const { selection, source, state, target } = parts;
  const { activeGroups, follower, obstacles } = inspection;
  refuseIfAny(obstacles);
  if (activeGroups.length > 0 && !options.ignoresConsumers)
    throw new CopyFailure(
      activeGroupsText(activeGroups),
      "stop them, so that their last offsets are copied; with --ignore-consumers they read some records twice",
    );
  await follower.settleTopics();
  refuseIfAny(follower.topicProblems);
  const topics = (await standbyTopics(target, selection)).filter(({ followed }) => followed.clusterId === source.id);
  // A copy is live if the source still has its topic. The others are promoted too, but have nothing more to copy.
  const live = topics.filter(({ followed, name }) => source.topics.get(name)?.id === followed.topicId);
  const frozen = live.map(({ name, partitionCount }) => ({ name, partitionCount, follows: replacedBy(target.id) }));
  const liveNames = live.map(({ name }) => name);
  const mayFreeze = await canFreeze(source, liveNames, target.id);
  const sourceFollows = [...(await describedTopics(source, selection))].map(([{ name }, described]) => ({
    name,
    follows: described?.follows ?? "",
  }));
  // A source that is itself a standby is read-only already, and must go on following.
  const freezes = mayFreeze && sourceFollows.every(({ follows }) => followedIn(follows) === null);
  const partitions = appendsOf(live);
  const problems: Problem[] = [];
  let groupCount: number;
  try {
    if (freezes) throwFirst(await setFollows(source, frozen));
    const ends = await (freezes ? frozenEnds(source, frozen) : quietEnds(source, partitions));
    await fence(target, state, topics);
    // The last records are copied without a cut. A forced switch must know that if this command ends half-way.
    await state.write("cut", [[source.id, null]]);
    await catchUp(parts, follower, live, ends, options);
    groupCount = await copyGroups(parts, follower);
    problems.push(...(await follower.syncState(options.copiesAcls)));
    requireSameEnds(ends, await endsOf(source, partitions, "end"));
  } catch (error) {
    throw await rollBack(error, [
      () => setFollows(target, inPhase(topics, "cluster")),
      () => setFollows(source, freezes ? frozen.map(({ name }) => ({ name, follows: "" })) : []),
    ]);
  }
  // From here on the switch is not undone. Afterwards, the source is checked for records that came too late.
  const promotions = await finishPromotion(target, state, topics, follower.sourceEpochMax, { isComplete: true });
  await source.refresh();
  problems.push(...(await oldClusterProblems(source, promotions)), ...(await cleanUp(target, state, source.id)));
  const removedTopics = await follower.dropRemovedTopics();
  const names = topics.map(({ name }) => name).filter((name) => !removedTopics.includes(name));
  return { topics: names, removedTopics, groupCount, isSourceReadOnly: freezes, problems };
}

/** Makes the topics writable with what the standby has, without the source. Raises notices about what may be lost. */
export async function promoteForced(
  target: Cluster,
  state: StateWriter,
  topics: readonly StandbyTopic[],
): Promise<Promoted> {
  const sourceId = topics[0]?.followed.clusterId ?? "";
  const status = state.tables.standby.get(sourceId);
  const fenced = await fence(target, state, topics);
  const names = topics.map(({ name }) => name);
  // An earlier attempt that has stored its ends has completed the cut, and may have written abort markers since.
  const unfinished = fenced.filter((topic) => !isResumed(state, topic));
  const cut = await completeLastCut(target, state, sourceId, unfinished);
  const transactions =
    cut.obstacle === null
      ? ". Each transaction is there whole and with its offsets, or not at all"
      : `, and transactions that it committed then may be incomplete or be repeated, because ${cutObstacles[cut.obstacle].reason}`;
  const since = status?.completeMs
    ? `after ${timeText(status.completeMs)}`
    : "at any time, since the first copy was not complete,";
  const problems: Problem[] = [
    {
      subject: `forced:${names[0]}`,
      kind: "missing",
      text: `The switch of ${someNames(names)} was forced. Records that the source got ${since} may be missing${transactions}.`,
      repair: "when the old cluster is back, `blum standby reverse` saves the records that only it has",
    },
    ...cut.problems,
  ];
  const open = await withOpenTransactions(target, appendsOf(topics));
  if (open.length > 0)
    problems.push({
      subject: `aborted:${names[0]}`,
      kind: "doubtful",
      text: `Transactions were open at the forced switch in ${someNames(open)}, and were aborted. The source may have committed them.`,
    });
  for (const problem of problems) await state.raise(sourceId, problem);
  // The new leader epochs must be above the source's, which may have risen since the standby's last report.
  await finishPromotion(target, state, topics, (status?.sourceEpochMax ?? 0) + unseenElectionsMax);
  problems.push(...(await cleanUp(target, state, sourceId)));
  return { topics: names, removedTopics: [], groupCount: 0, isSourceReadOnly: false, problems };
}

/** Puts the topics into the phase "promoting", and waits until each leader refuses the running standby. */
async function fence(target: Cluster, state: StateWriter, topics: readonly StandbyTopic[]): Promise<StandbyTopic[]> {
  // A topic that follows again after a reversal has the record of its last promotion, which this one must not resume.
  const outdated = topics.filter(
    ({ followed, name }) => followed.phase === "cluster" && state.tables.promotion.has(name),
  );
  await state.write(
    "promotion",
    outdated.map(({ name }) => [name, null]),
  );
  const fenced = inPhase(topics, "promoting");
  throwFirst(await setFollows(target, fenced));
  await appendAll(target, appendsOf(fenced));
  return fenced;
}

/** Whether an interrupted promotion has already stored where this topic ended. */
const isResumed = (state: StateWriter, { followed, id, name }: StandbyTopic): boolean =>
  followed.phase === "promoting" && state.tables.promotion.get(name)?.topicId === id;

/** Removes the standby's journal once no topic follows its source. */
async function cleanUp(target: Cluster, state: StateWriter, sourceId: string): Promise<Problem[]> {
  const left = await standbyTopics(target, allTopics);
  return left.some(({ followed }) => followed.clusterId === sourceId) ? [] : removeJournal(target, state, sourceId);
}

/** The names of the partitions that have an open transaction. */
export async function withOpenTransactions(cluster: Cluster, partitions: readonly TopicPartition[]): Promise<string[]> {
  const ends = await endsOf(cluster, partitions, "end");
  const stable = await endsOf(cluster, partitions, "stable");
  return [...ends].filter(([key, end]) => (stable.get(key) ?? end) < end).map(([key]) => key);
}

/**
 * The last step of both kinds of promotion. It stores where each partition ended, which a reversal needs, and then
 * makes the topics writable. Returns what it has stored, by topic.
 */
async function finishPromotion(
  target: Cluster,
  state: StateWriter,
  topics: readonly StandbyTopic[],
  sourceEpochMax: number,
  { isComplete = false } = {},
): Promise<Map<string, Promotion>> {
  const fenced = inPhase(topics, "promoting");
  const committedEnds = await appendAll(target, appendsOf(fenced));
  const ends = new Map([...committedEnds].map(([append, end]) => [keyOf(append), end]));
  const stableEnds = await endsOf(target, appendsOf(fenced), "stable");
  const promotions = new Map<string, Promotion>();
  for (const topic of topics) {
    const { followed, id, name, partitionCount } = topic;
    // A promotion that is run again keeps the ends that its first attempt has stored. The present ones may include
    // abort markers of that attempt, which the source does not have.
    const earlier = isResumed(state, topic) ? state.tables.promotion.get(name) : undefined;
    const byPartition = (offsets: ReadonlyMap<string, number>): number[] =>
      Array.from({ length: partitionCount }, (_, partition) => offsets.get(keyOf({ topic: name, partition })) ?? 0);
    const promotion = {
      sourceId: followed.clusterId,
      sourceTopicId: followed.topicId,
      topicId: id,
      atMs: target.clock.wallMs(),
      ends: byPartition(ends),
      stableEnds: byPartition(stableEnds),
      ...(isComplete && { isComplete }),
    };
    promotions.set(name, earlier ?? promotion);
  }
  await state.write("promotion", [...promotions]);
  // These notices advise deleting the copy, which is about to become the primary.
  for (const [name, { sourceId }] of promotions)
    await state.withdraw(sourceId, (subject) => subject === `older:${name}`);
  await makeWritable(target, fenced, sourceEpochMax, ancestorsAfter(target, promotions, isComplete));
  await forgetPromoted(state, topics);
  return promotions;
}

/** The values of `blumfeld.ancestors` for promoted topics. Brokers that show no ancestors do not have the setting. */
function ancestorsAfter(
  target: Cluster,
  promotions: ReadonlyMap<string, Promotion>,
  isComplete: boolean,
): Map<string, string> {
  const texts = new Map<string, string>();
  for (const [name, { ends, sourceTopicId, stableEnds }] of promotions) {
    const older = target.topics.get(name)?.ancestors;
    if (older !== undefined) texts.set(name, ancestorsText(sourceTopicId, ends, older, stableEnds, isComplete));
  }
  return texts;
}

/**
 * Takes the promoted topics out of the status that the standby process has last stored. If that process does not run
 * any more, the status would otherwise show these topics as lagging forever.
 */
async function forgetPromoted(state: StateWriter, topics: readonly StandbyTopic[]): Promise<void> {
  const sourceId = topics[0]?.followed.clusterId ?? "";
  const status = (await state.read()).tables.standby.get(sourceId);
  if (status === undefined) return;
  const left = status.topics.filter(({ name }) => !topics.some((topic) => topic.name === name));
  // The status lists only the topics that are furthest behind, so the number of those that remain is an estimate: the
  // former count minus the promoted ones, but at least those that are still listed.
  const areAllPromoted = left.length === 0 && status.topics.length === status.topicCount;
  const topicCount = areAllPromoted ? 0 : Math.max(left.length, status.topicCount - topics.length);
  const behindCount = sum(left, (topic) => topic.behindCount);
  await state.write("standby", [[sourceId, { ...status, topics: left, topicCount, behindCount }]]);
}

/** Refuses the switch if there is any problem, and names the first one. */
function refuseIfAny([problem]: readonly Problem[]): void {
  if (problem === undefined) return;
  throw new CopyFailure(
    `a switch would lose data. ${problem.text}`,
    `${problem.repair ?? "repair that"}; --force switches with what the standby has`,
  );
}

/**
 * Runs the steps that undo a failed switch. Returns the error for the user, which says if one of them has failed too.
 */
async function rollBack(error: unknown, steps: readonly (() => ReturnType<typeof setFollows>)[]): Promise<unknown> {
  const outcomes = await Promise.allSettled(steps.map(async (step) => throwFirst(await step())));
  if (outcomes.every(({ status }) => status === "fulfilled")) return error;
  return new CopyFailure(
    `the switch has failed half-way, and the topics may be read-only in both clusters: ${(error as Error).message}`,
    "run `blum standby promote` again, with --force if the source is gone",
    { cause: error },
  );
}

/** Returns the high watermarks or the last stable offsets, by the partitions' names. */
async function endsOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  spec: "end" | "stable",
): Promise<Map<string, number>> {
  return new Map([...(await cluster.allOffsets(partitions, spec))].map(([item, offset]) => [keyOf(item), offset]));
}

/**
 * Returns the final ends of read-only topics. Transactions that have begun there may still end, so it waits for them,
 * and throws at the timeout.
 */
export async function frozenEnds(source: Cluster, topics: readonly FollowingTopic[]): Promise<Map<string, number>> {
  const appends = appendsOf(topics);
  const untilMs = source.clock.monotonicMs() + source.timeoutMs;
  for (;;) {
    const ends = [...(await appendAll(source, appends))].map(([append, end]) => [keyOf(append), end] as const);
    const stable = await endsOf(source, appends, "stable");
    const open = ends.filter(([key, end]) => stable.get(key) !== end).map(([key]) => key);
    if (open.length === 0) return new Map(ends);
    if (source.clock.monotonicMs() >= untilMs) throw openFailure(source, open);
    await sleep(source.timers, pauseMs);
  }
}

/**
 * Returns the ends of a source that cannot be made read-only. Throws if they move within `quietMs`, or transactions are
 * open.
 */
async function quietEnds(source: Cluster, partitions: readonly TopicPartition[]): Promise<Map<string, number>> {
  const ends = await endsOf(source, partitions, "end");
  await sleep(source.timers, quietMs);
  requireSameEnds(ends, await endsOf(source, partitions, "end"));
  const open = await withOpenTransactions(source, partitions);
  if (open.length > 0) throw openFailure(source, open);
  return ends;
}

const openFailure = (source: Cluster, partitions: readonly string[]): CopyFailure =>
  new CopyFailure(
    `transactions are open at ${source.address} in ${someNames(partitions)}`,
    "let their producers end them, or wait for their timeout; `blum transaction list` shows them",
  );

/** Throws if the end of any partition has moved. */
function requireSameEnds(before: ReadonlyMap<string, number>, after: ReadonlyMap<string, number>): void {
  const written = [...after].filter(([key, end]) => before.get(key) !== end).map(([key]) => key);
  if (written.length === 0) return;
  throw new CopyFailure(
    `producers still write to ${someNames(written)} in the source`,
    "stop them, and run the command again; nothing was switched",
  );
}

/**
 * Copies until each partition agrees with the source and has reached its end in `ends`. Throws if a partition cannot be
 * copied, the source gets new ones, or nothing is copied for the client's timeout.
 */
async function catchUp(
  { source, target }: FollowerParts,
  follower: Follower,
  topics: readonly StandbyTopic[],
  ends: ReadonlyMap<string, number>,
  { onProgress }: PlannedOptions,
): Promise<void> {
  follower.phase = "promoting";
  // When the copied bytes last grew. -1 marks the first round.
  let progress = { bytes: -1, atMs: 0 };
  for (;;) {
    const isFirstRound = progress.bytes < 0;
    if (isFirstRound || follower.topics.size !== topics.length) await follower.settleTopics();
    for (const cluster of [source, target]) if (cluster.isStale) await cluster.refresh();
    // The running standby may have appended records until it was fenced.
    if (isFirstRound) for (const cursor of follower.cursors) cursor.forgetEnd();
    const withStarts = true;
    await follower.copy(roundMsMax, withStarts);
    const { cursors } = follower;
    onProgress?.(behindCountOf(cursors));
    const diverged = cursors.filter(({ hasDiverged }) => hasDiverged);
    const stopped = cursors.filter(({ isStopped }) => isStopped);
    refuseIfAny([...diverged.map(divergedProblem), ...failureProblems(stopped, 0)]);
    if (cursors.length > ends.size)
      throw new CopyFailure("the source has got new topics or partitions during the switch", "run the command again");
    const left = cursors.filter(
      (cursor) => cursor.state !== "agreed" || cursor.endOffset < (ends.get(keyOf(cursor)) ?? 0),
    );
    if (left.length === 0 && cursors.length === ends.size) return;
    const nowMs = target.clock.monotonicMs();
    if (follower.copier.copiedBytes > progress.bytes) progress = { bytes: follower.copier.copiedBytes, atMs: nowMs };
    else if (nowMs - progress.atMs < target.timeoutMs) await sleep(target.timers, pauseMs);
    else {
      const reason = left.find(({ failure }) => failure !== null)?.failure?.error.message ?? "";
      throw new CopyFailure(
        `${counted(left.length, "partition")} could not be copied to the end. ${reason}`,
        "check both clusters with `blum doctor`",
      );
    }
  }
}

/** Copies the groups' offsets for the last time, and returns the number of groups. Throws if any cannot be copied. */
async function copyGroups({ selection, source, target }: FollowerParts, follower: Follower): Promise<number> {
  const untilMs = source.clock.monotonicMs() + source.timeoutMs;
  for (;;) {
    const { failures, groups } = await readGroups(source, (topic) => isSelected(selection, topic));
    if ([...failures.values()].some(({ retriable }) => retriable) && source.clock.monotonicMs() < untilMs) {
      await sleep(source.timers, pauseMs);
      continue;
    }
    refuseIfAny(groupProblems(failures));
    const copied = follower.copyable(groups);
    refuseIfAny(groupProblems(await follower.commit(copied, target.timeoutMs)));
    return copied.length;
  }
}
