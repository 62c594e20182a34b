// One step of each thing that a standby copies: topics and their settings, records, groups' offsets and the rest. The
// running standby repeats these steps, and a promotion takes them for the last time.
//
// `target` is the standby cluster. A *pair* is a topic of the source with its copy. A copy *follows* while it is
// read-only and takes the source's batches. Its *phase* says who may copy: `cluster` for the running standby,
// `promoting` for the promotion that makes it writable, and null if it does not follow yet. A *cursor* tracks the copy
// of one partition. A *notice* is a stored warning about a loss.
import type { KafkaError } from "@blumfeld/client";
import { assert, readAhead, sleep } from "@blumfeld/core/base";
import type { Finding } from "@blumfeld/core/base/findings";
import { followsSetting } from "@blumfeld/core/model";
import { divergedSubject } from "@blumfeld/service/notices";
import {
  allTopics,
  type Cluster,
  CopyFailure,
  describeSettings,
  type Group,
  keyOf,
  mayBeCompacted,
  type Problem,
  positionUpTo,
  type Selection,
  settingChanges,
} from "../base/index.ts";
import {
  Cursor,
  commitGroups,
  gapProblem,
  isPurgedAfterUse,
  LogCopier,
  raiseProducerIds,
  setFollows,
  takeTombstoneProblem,
} from "../copy/index.ts";
import {
  compareState,
  protectTransitTopics,
  requireKeyFile,
  type SecretsKeyFiles,
  type SyncParts,
  syncState,
} from "../inventory/index.ts";
import type { StateWriter } from "../state/index.ts";
import { catalogTopic, WarehouseCopy } from "../warehouse/index.ts";
import { deleteTopics, endFailBack, removedTopics, shapesOfCopies } from "./fail-back.ts";
import { followedIn, followsText, type Phase } from "./follows.ts";
import { formerSourcesOf, moveNotices, noteFormerSources, retireFormerSources } from "./former-sources.ts";
import { olderRecordsProblem } from "./new-primary.ts";
import { StandbySink } from "./standby-sink.ts";
import { type Comparison, compareTopics, settingsOf, type TopicPair } from "./topic-pairs.ts";

export interface FollowerParts {
  readonly source: Cluster;
  readonly target: Cluster;
  readonly state: StateWriter;
  readonly selection: Selection;
  readonly keyFiles?: SecretsKeyFiles | undefined;
}

export interface FollowedTopic {
  pair: TopicPair;
  readonly cursors: Cursor[];
}

const settlingAttemptsMax = 30;
/** A running standby copies files only for this long at a time, so that ACLs and users do not wait for them. */
const warehouseMsMax = 2_000;
const settlingPauseMs = 100;

/**
 * Whether a notice is about the copy of this topic, and so ends when the topic is copied again. Such subjects are
 * `tombstones:TOPIC`, `older:TOPIC`, `diverged:TOPIC-PARTITION` and `gap:TOPIC-PARTITION`.
 */
const isAboutCopyOf = (subject: string, topic: string): boolean =>
  subject === `tombstones:${topic}` ||
  subject === `older:${topic}` ||
  /^(?:diverged|gap):(.*)-\d+$/.exec(subject)?.[1] === topic;

export class Follower {
  readonly topics = new Map<string, FollowedTopic>();
  readonly copier: LogCopier;
  /** Only topics in this phase are copied. */
  phase: Phase = "cluster";
  comparison: Comparison = { pairs: [], orphans: [], promoted: new Map(), problems: [] };
  /** What the standby has refused to create or change. */
  topicProblems: readonly Problem[] = [];
  /** The lake tables whose files the last `syncState` could not copy. */
  warehouseRemarks: readonly Problem[] = [];
  readonly #warehouse: WarehouseCopy;
  readonly #parts: FollowerParts;
  readonly sink: StandbySink;
  /** The ids of the topics that this process has created, and has not begun to copy. */
  readonly #created = new Set<string>();
  /** Up to when the copies were complete that have just changed to a new primary, by the ids of its topics. */
  readonly #continued = new Map<string, number | null>();
  /** The standby cluster's lowest producer id, as far as this process knows. */
  #producerIdMin = 0;

  constructor(parts: FollowerParts) {
    const { source, state, target } = parts;
    if (source.id === target.id)
      throw new CopyFailure(
        `${source.address} and ${target.address} have the same cluster id ${source.id}`,
        "name the standby with --bootstrap and its source with --from; a standby needs a cluster id of its own",
      );
    requireKeyFile(parts.keyFiles?.source);
    this.#parts = parts;
    this.#warehouse = new WarehouseCopy(source, target);
    this.sink = new StandbySink(
      target,
      ({ topicId }) => this.followsOf(topicId),
      async (cursor) => {
        if (isPurgedAfterUse(cursor.topic, this.topics.get(cursor.topic)?.pair.settings)) return;
        await state.raise(source.id, gapProblem(cursor, state.noticesOf(source.id)));
      },
    );
    this.copier = new LogCopier(source, this.sink);
  }

  get cursors(): Cursor[] {
    return [...this.topics.values()].flatMap(({ cursors }) => cursors);
  }

  /** The highest leader epoch of the copied partitions in the source. A promotion must raise the epochs above it. */
  get sourceEpochMax(): number {
    return this.cursors.reduce(
      (highest, cursor) => Math.max(highest, this.#parts.source.leaderOf(cursor).leaderEpoch),
      -1,
    );
  }

  /** Returns the value of `blumfeld.follows` for the copy of the source's topic with this id. */
  followsOf(topicId: string, phase = this.phase): string {
    return followsText({ phase, clusterId: this.#parts.source.id, topicId });
  }

  /** Reads the topics of both clusters again, and compares them. */
  async compare(): Promise<Comparison> {
    const { selection, source, state, target } = this.#parts;
    await Promise.all([source.refresh(), target.refresh(), state.read()]);
    this.comparison = await compareTopics(source, target, selection, state);
    return this.comparison;
  }

  /**
   * Creates the missing copies, gives the others their sources' settings and partitions, and tracks those that follow.
   * Refused changes go into `topicProblems`. Returns whether it has changed anything, in which case it should be called
   * again, because a new copy is tracked only once the brokers show it.
   */
  async syncTopics(): Promise<boolean> {
    const { formerSourceIds = [], pairs } = await this.compare();
    await noteFormerSources(this.#parts, formerSourceIds);
    const failures = new Map<string, KafkaError>();
    const following = pairs.filter(({ phase }) => phase === this.phase);
    const created = await this.#startFollowing(pairs.filter(({ phase }) => phase === null));
    const changed = await this.#alignWithSources(following);
    let changeCount = 0;
    for (const results of [created, changed]) {
      for (const { error, name } of results)
        if (error?.retriable === false && error.code !== "TOPIC_ALREADY_EXISTS") failures.set(name, error);
      changeCount += results.filter(({ name }) => !failures.has(name)).length;
    }
    this.topicProblems = [...failures].map(([name, error]) => ({
      subject: `refused:${name}`,
      kind: "missing",
      text: `The standby cannot create or change the topic ${name}: ${error.message}`,
    }));
    this.track(following);
    await retireFormerSources(this.#parts);
    return changeCount > 0;
  }

  /** Repeats `syncTopics` until the brokers show all of its changes, or for some seconds. */
  async settleTopics(): Promise<void> {
    for (let attempt = 0; attempt < settlingAttemptsMax; attempt++) {
      const hasChanged = await this.syncTopics();
      if (!hasChanged) return;
      await sleep(this.#parts.target.timers, settlingPauseMs);
    }
  }

  /**
   * Makes exactly these topics the ones that are copied. Each partition that both clusters have gets a cursor, which
   * takes over what an earlier process has stored about it.
   */
  track(pairs: readonly TopicPair[]): void {
    const { source, state } = this.#parts;
    const names = new Set(pairs.map((pair) => pair.source.name));
    for (const name of this.topics.keys()) if (!names.has(name)) this.topics.delete(name);
    const noticed = new Set(state.noticesOf(source.id).map(({ subject }) => subject));
    for (const pair of pairs) {
      const { id, name, partitions } = pair.source;
      const tracked = this.topics.get(name);
      const isSameCopy = tracked?.pair.source.id === id && tracked.pair.copy?.id === pair.copy?.id;
      const topic = isSameCopy ? tracked : { pair, cursors: [] };
      // In a copy that this process has just created, records that the source has already deleted are not a loss.
      const isNew = this.#created.delete(id);
      topic.pair = pair;
      while (topic.cursors.length < Math.min(partitions.length, pair.copy?.partitions.length ?? 0)) {
        const cursor = new Cursor(name, id, topic.cursors.length);
        cursor.isNew = isNew;
        const continuedMs = this.#continued.get(id);
        if (!isNew)
          cursor.completeMs = continuedMs === undefined ? this.#storedCompleteMs(source.id, name) : continuedMs;
        // A stored notice that the source has lost copied records keeps the partition stopped across restarts.
        if (noticed.has(divergedSubject(cursor))) cursor.diverge();
        topic.cursors.push(cursor);
      }
      for (const cursor of topic.cursors) cursor.mayBeCompacted = mayBeCompacted(settingsOf(pair));
      this.topics.set(name, topic);
      this.#continued.delete(id);
    }
  }

  /**
   * Copies up to the source's present ends, for about `budgetMs` at most, and deletes in the copies what the source has
   * deleted. `withStarts` says to read all log start offsets again for that. It raises notices about missed tombstones,
   * and about partitions that have diverged, which means that the source has lost records that were copied.
   */
  async copy(budgetMs: number, withStarts: boolean): Promise<void> {
    const { source, state, target } = this.#parts;
    const { cursors } = this;
    await this.sink.locate(cursors);
    const reached = await this.copier.readEnds(cursors, withStarts);
    await this.#noticeTombstones();
    await this.copier.copy(reached, source.clock.monotonicMs() + budgetMs);
    await this.#noticeTombstones();
    await this.sink.followStarts(reached);
    for (const cursor of cursors.filter(({ hasDiverged }) => hasDiverged))
      if (this.topics.get(cursor.topic)?.cursors.includes(cursor))
        await state.raise(source.id, divergedProblem(cursor));
    // Producers keep their ids in a switch, so the standby must give out only higher ones.
    this.#producerIdMin = await raiseProducerIds(target, this.#producerIdMin, this.copier.producerIdMax);
  }

  /** Reads the ends of both clusters, and copies nothing. */
  async inspect(): Promise<void> {
    const { cursors } = this;
    await this.sink.locate(cursors);
    const withStarts = true;
    await this.copier.readEnds(cursors, withStarts);
  }

  /**
   * Returns the groups with the offsets that can be committed in the standby, each limited to the end of its copy.
   * Partitions that are not copied, are stopped, or have an unknown end (-1) are omitted.
   */
  copyable(groups: readonly Group[]): Group[] {
    return groups.flatMap((group) => {
      const positions = group.positions.flatMap((position) => {
        const cursor = this.topics.get(position.topic)?.cursors[position.partition];
        if (cursor === undefined || cursor.endOffset < 0 || cursor.isStopped) return [];
        return positionUpTo(position, cursor.endOffset);
      });
      return positions.length === 0 ? [] : { ...group, positions };
    });
  }

  /** Commits the groups' offsets in the standby, and returns the errors by group. */
  commit(groups: readonly Group[], waitMsMax: number): Promise<Map<string, KafkaError>> {
    const followsOf = (topic: string): string => this.followsOf(this.topics.get(topic)?.pair.source.id ?? "");
    return commitGroups(this.#parts.target, groups, followsOf, waitMsMax);
  }

  /** Copies the inventory's state that is not in topics, and returns what the standby has refused. */
  async syncState(copiesAcls: boolean): Promise<Problem[]> {
    const parts = await this.#syncParts(copiesAcls);
    const problems = await syncState(parts);
    const msMax = this.phase === "promoting" ? Number.POSITIVE_INFINITY : warehouseMsMax;
    if (await this.#followsCatalog(parts)) this.warehouseRemarks = await this.#warehouse.sync(msMax);
    return problems;
  }

  async compareState(copiesAcls: boolean): Promise<Finding[]> {
    const parts = await this.#syncParts(copiesAcls);
    const findings = await compareState(parts);
    return (await this.#followsCatalog(parts)) ? [...findings, ...(await this.#warehouse.compare())] : findings;
  }

  /** At the end of a planned fail-back, deletes the topics that were deleted meanwhile. Returns their names. */
  async dropRemovedTopics(): Promise<string[]> {
    const removed = await removedTopics(this.#parts, this.comparison.orphans);
    for (const { id, name } of removed)
      assert(id !== this.#parts.source.topics.get(name)?.id, "a fail-back deletes only copies");
    await deleteTopics(
      this.#parts.target,
      removed.map(({ id }) => id),
    );
    await endFailBack(this.#parts);
    return removed.map(({ name }) => name);
  }

  /** The stored status lists only the topics that are furthest behind. The others get the standby's overall time. */
  #storedCompleteMs(sourceId: string, name: string): number | null {
    const status = this.#parts.state.tables.standby.get(sourceId);
    return (status?.topics.find((one) => one.name === name) ?? status)?.completeMs ?? null;
  }

  /** Once a promotion has begun, only that may send the lake's files. */
  async #followsCatalog({ target, topics }: SyncParts): Promise<boolean> {
    if (!topics.has(catalogTopic)) return false;
    const described = (await describeSettings(target, [catalogTopic])).get(catalogTopic)!;
    return "follows" in described && (this.phase === "promoting" || followedIn(described.follows)?.phase === "cluster");
  }

  async #syncParts(copiesAcls: boolean): Promise<SyncParts> {
    const { source, state, target } = this.#parts;
    // Another process may have promoted the topics since they were last compared.
    const hasPromotions = (await state.read()).tables.promotion.size > 0;
    const isTargetInUse = hasPromotions && (await compareTopics(source, target, allTopics, state)).promoted.size > 0;
    return { ...this.#parts, copiesAcls, topics: new Set(this.topics.keys()), isTargetInUse };
  }

  /** Raises a notice for each compacted topic whose copy was behind for so long that it may have missed tombstones. */
  async #noticeTombstones(): Promise<void> {
    const { source, state } = this.#parts;
    for (const { cursors, pair } of this.topics.values()) {
      const problem = takeTombstoneProblem(cursors, settingsOf(pair), source.clock.wallMs());
      if (problem !== null) await state.raise(source.id, problem);
    }
  }

  /**
   * Makes these topics follow: creates the missing ones, and makes the empty ones read-only. Notices about earlier
   * copies of them are withdrawn. The copy of an ancestor continues, and so keeps its notices.
   */
  async #startFollowing(pairs: readonly TopicPair[]): Promise<{ name: string; error: KafkaError | null }[]> {
    if (pairs.length === 0) return [];
    const { source, state, target } = this.#parts;
    const names: string[] = [];
    const look = async (pair: TopicPair) => {
      const formerId = followedIn(pair.copy?.follows ?? "")?.clusterId;
      const older =
        formerId === undefined ? null : await olderRecordsProblem(source, target, pair.copy!, pair.settings);
      return { formerId, older, pair };
    };
    for await (const { formerId, older, pair } of readAhead(pairs, look)) {
      const { id, name } = pair.source;
      if (formerId === undefined) {
        names.push(name);
        this.#created.add(id);
      } else await this.#prepareToContinue(pair, formerId, older);
    }
    for (const owner of [source.id, ...formerSourcesOf(this.#parts)])
      await state.withdraw(owner, (subject) => names.some((name) => isAboutCopyOf(subject, name)));
    // This precedes the first record. `syncState` repeats it, and reports a refusal.
    await protectTransitTopics(target);
    const shapeOf = await shapesOfCopies(this.#parts);
    const missing = pairs
      .filter(({ copy }) => copy === null)
      .map((pair) => {
        const { id, name, partitions } = pair.source;
        const { configs, replicationFactor } = shapeOf(pair);
        configs[followsSetting] = this.followsOf(id);
        return { name, partitions: partitions.length, replicationFactor, configs };
      });
    const present = pairs
      .filter(({ copy }) => copy !== null)
      .map(({ source: { id, name } }) => ({ name, follows: this.followsOf(id) }));
    return [
      ...(missing.length > 0 ? await target.admin.createTopics(missing) : []),
      ...(await setFollows(target, present)),
    ];
  }

  async #prepareToContinue(
    { source: { id, name } }: TopicPair,
    formerId: string,
    older: Problem | null,
  ): Promise<void> {
    const { source, state } = this.#parts;
    this.#continued.set(id, this.#storedCompleteMs(formerId, name));
    await moveNotices(this.#parts, formerId, (subject) => isAboutCopyOf(subject, name));
    if (older !== null) await state.raise(source.id, older);
    // A forced promotion must not complete a cut of the former history.
    if (state.tables.cut.has(source.id)) await state.write("cut", [[source.id, null]]);
  }

  /** Gives the copies the settings and the number of partitions that their sources have. */
  async #alignWithSources(pairs: readonly TopicPair[]): Promise<{ name: string; error: KafkaError | null }[]> {
    const { admin } = this.#parts.target;
    const alterations = pairs.flatMap((pair) => {
      const changes = pair.copy === null ? [] : settingChanges(settingsOf(pair), pair.copy);
      return changes.length === 0 ? [] : ({ type: "topic", name: pair.source.name, changes } as const);
    });
    const grown = pairs
      .filter(({ copy, source }) => source.partitions.length > (copy?.partitions.length ?? 0))
      .map(({ source }) => ({ name: source.name, count: source.partitions.length }));
    return [
      ...(alterations.length > 0 ? await admin.alterConfigs(alterations) : []),
      ...(grown.length > 0 ? await admin.createPartitions(grown) : []),
    ];
  }
}

export const divergedProblem = (cursor: Cursor): Problem => ({
  subject: divergedSubject(cursor),
  kind: "missing",
  text: `The source has lost records of ${keyOf(cursor)} that the standby has, as after an unclean election. The standby keeps them, and has stopped copying this partition.`,
  repair: `save what you need from it, and run \`blum topic delete ${cursor.topic} -b STANDBY\` in the standby, which then copies the topic again`,
});
