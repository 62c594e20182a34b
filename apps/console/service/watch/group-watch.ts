// What is known about all groups of a cluster: how far their offsets are from the ends of the partitions, how long they have stood still, and who reads which
// topic.

import type { Admin, ListedGroup } from "@blumfeld/client";
import { hasWaitNote, isCheckpointCommit, parseCommitMetadata, type WorkerTopics } from "@blumfeld/core/model";
import type { PartitionFacts } from "@blumfeld/operations/diagnosis/cause";
import { WaitingTimes } from "@blumfeld/operations/diagnosis/waiting-times";
import type { Cause, GroupRow, Place } from "../../contract/index.ts";
import { Cached, type CachedPorts } from "../base/cached.ts";
import { notRead } from "../base/console-error.ts";
import { CountHistory } from "../base/count-history.ts";
import { patienceMsOf, watchedCause } from "./group-cause.ts";
import { groupTypeOf, type ListedGroups, listGroups, type PlacedGroup } from "./group-list.ts";
import { MemberCounts } from "./member-counts.ts";
import type { TopicWatch } from "./topic-watch.ts";

/** The next offset that a group reads in a partition; -1: none is committed. */
export interface CommittedPlace extends Place {
  readonly offset: number;
  /** What a worker has told about itself in this commit. */
  readonly worker?: WorkerTopics;
  readonly awaitsDatabase?: boolean;
}

interface GroupFigures {
  readonly listed: ListedGroup;
  readonly offsets: readonly CommittedPlace[];
  readonly behind: number;
  readonly done: number;
  readonly lost: number;
  readonly written: number;
  readonly behindPlaces: readonly PartitionFacts[];
}

interface Still {
  readonly offset: number;
  readonly sinceMs: number;
}

/** What was found out about a group when the offsets were last read. */
export interface GroupState {
  readonly listed: ListedGroup;
  readonly offsets: readonly CommittedPlace[];
  /** The number of members; null if it is not known. */
  readonly members: number | null;
  readonly topics: number;
  readonly behind: number;
  readonly lost: number;
  readonly behindMs: number | null;
  readonly cause: Cause | null;
}

export interface Readers {
  readonly names: readonly string[];
  readonly count: number;
}

/**
 * Each time the groups are read, the console also finds out how long the next record of a group has been waiting to be read. It does this for at most this many
 * groups that are reading, those that are the most records behind.
 */
const timesPerRoundMax = 200;
/**
 * The time for a group that stands still is looked up only once, so more of these fit in a round. Such a group may have waited longest with only a few records.
 */
const stillTimesPerRoundMax = 2_000;
/** Each time the groups are read, at most this many records of one partition are looked up, because each takes a request of its own. */
const requestsOfPartitionMax = 200;
const rebalanceWindowMs = 600_000;
const shareGroupsMax = 200;
/** The offsets of at most this many groups are read at once. */
const groupsAtOnceMax = 200;
/** A group's page shows the state from a list of groups that is at most this old. */
const listedMsMax = 2_000;

export class GroupWatch {
  readonly listed: Cached<ListedGroups>;
  readonly waiting: WaitingTimes;
  readonly behind = new CountHistory({ everyMs: 60_000, momentsMax: 61 });
  readonly done = new CountHistory({ everyMs: 60_000, momentsMax: 61 });
  readonly written = new CountHistory({ everyMs: 60_000, momentsMax: 61 });
  /** How often the groups of sinks commit, as far as the console has asked their worker. */
  commitIntervalsMs: ReadonlyMap<string, number> = new Map();
  readonly #admin: Admin;
  readonly #ports: CachedPorts;
  readonly #topics: TopicWatch;
  /** For each partition where a group is behind: since when the group's committed offset has not moved. */
  #still = new Map<string, Still>();
  /** Since when each group without members has had none; null if it had none when the console first saw it. */
  readonly #emptySinceMs = new Map<string, number | null>();
  readonly #members: MemberCounts;
  readonly #rebalancedMs = new Map<string, number[]>();
  #states = new Map<string, GroupState>();
  #readers = new Map<string, Readers>();

  constructor(admin: Admin, ports: CachedPorts, topics: TopicWatch) {
    this.#admin = admin;
    this.#ports = ports;
    this.#topics = topics;
    this.waiting = new WaitingTimes(admin);
    this.#members = new MemberCounts(admin);
    this.listed = new Cached(ports, async () => {
      const { nodes } = await admin.describeCluster({ timeoutMs: 5_000 });
      return listGroups(
        admin,
        nodes.map(({ nodeId }) => nodeId),
      );
    });
  }

  /**
   * Finds a group in the list of all groups. The list is read only now and then. If the group is missing in it, the group may be new, so the list is read
   * again. Rejects if the group is still missing and the list could not be read from all brokers.
   */
  async find(group: string): Promise<PlacedGroup | undefined> {
    const named = (): PlacedGroup | undefined => this.listed.value?.groups.find(({ groupId }) => groupId === group);
    await this.listed.part(listedMsMax);
    // The first call of `refresh` may wait for a reading of the list that began before the group was created. If the group is still missing after that, read
    // the list once more.
    for (let attempt = 0; attempt < 2 && named() === undefined; attempt++) await this.listed.refresh();
    const failure = this.listed.error ?? this.listed.value?.failures[0];
    if (named() === undefined && failure !== undefined) throw notRead(failure);
    return named();
  }

  /** All groups by their names. Each look at the groups makes a new map. */
  get states(): ReadonlyMap<string, GroupState> {
    return this.#states;
  }

  stateOf(group: string): GroupState | undefined {
    return this.#states.get(group);
  }

  /** The groups that read a topic. Null until the groups' offsets were read for the first time. */
  readersOf(topic: string): Readers | null {
    return this.#readers.get(topic) ?? (this.#states.size === 0 && this.listed.value === null ? null : noReaders);
  }

  stillSince(group: string, topic: string, partition: number, offset: number): number | null {
    const still = this.#still.get(`${group}\n${topic}-${partition}`);
    return still?.offset === offset ? still.sinceMs : null;
  }

  /** For how long the group's offsets may stand still although it keeps up. */
  patienceMsOf(listed: ListedGroup): number {
    const { groupId } = listed;
    return patienceMsOf(listed, {
      isStreams: this.#members.isStreams(groupId),
      intervalMs: this.commitIntervalsMs.get(groupId),
    });
  }

  rebalancesOf(group: string): number {
    const sinceMs = this.#ports.clock.wallMs() - rebalanceWindowMs;
    return (this.#rebalancedMs.get(group) ?? []).filter((atMs) => atMs > sinceMs).length;
  }

  emptySinceMs(group: string): number | null {
    return this.#emptySinceMs.get(group) ?? null;
  }

  /** Reads the offsets of all groups. Call this after `TopicWatch.sample`, which reads where the partitions end. */
  async sample(): Promise<void> {
    await this.listed.refresh();
    const groups = this.listed.value?.groups;
    if (groups === undefined || this.listed.error !== null) return;
    const nowMs = this.#ports.clock.wallMs();
    this.#noteStates(groups, nowMs);
    const offsetsOf = new Map<string, readonly CommittedPlace[]>();
    await this.#addReaders(groups, offsetsOf);
    await this.#addShareGroups(groups, offsetsOf);
    const still = new Map<string, Still>();
    const facts = groups.map((listed) => this.#factsOf(listed, offsetsOf.get(listed.groupId) ?? [], nowMs, still));
    this.#still = still;
    const sums = (count: (fact: GroupFigures) => number): Map<string, number> =>
      new Map(facts.map((fact) => [fact.listed.groupId, count(fact)]));
    this.behind.add(
      nowMs,
      sums(({ behind }) => behind),
    );
    this.done.add(
      nowMs,
      sums(({ done }) => done),
    );
    this.written.add(
      nowMs,
      sums(({ written }) => written),
    );
    await Promise.all([this.#readTimes(facts, nowMs), this.#members.read(groups)]);
    this.#states = new Map(facts.map((fact) => [fact.listed.groupId, this.#stateFrom(fact, nowMs)]));
    this.#readers = readersByTopic(this.#states.values());
  }

  #noteStates(groups: readonly ListedGroup[], nowMs: number): void {
    const names = new Set(groups.map(({ groupId }) => groupId));
    for (const map of [this.#emptySinceMs, this.#rebalancedMs])
      for (const name of map.keys()) if (!names.has(name)) map.delete(name);
    for (const { groupId, state } of groups) {
      if (state !== "Empty") this.#emptySinceMs.delete(groupId);
      else if (!this.#emptySinceMs.has(groupId))
        this.#emptySinceMs.set(groupId, this.#states.has(groupId) ? nowMs : null);
      if (!/Rebalanc|Assigning|Reconciling/.test(state)) continue;
      const times = this.#rebalancedMs.get(groupId) ?? [];
      this.#rebalancedMs.set(groupId, [...times.filter((atMs) => atMs > nowMs - rebalanceWindowMs), nowMs]);
    }
  }

  async #addReaders(groups: readonly ListedGroup[], offsetsOf: Map<string, readonly CommittedPlace[]>): Promise<void> {
    const names = groups.filter(({ type }) => groupTypeOf(type) !== "share").map(({ groupId }) => groupId);
    for (let at = 0; at < names.length; at += groupsAtOnceMax)
      for (const { groupId, offsets } of await this.#admin.listOffsetsOfGroups(names.slice(at, at + groupsAtOnceMax)))
        offsetsOf.set(
          groupId,
          offsets
            .filter((commit) => !isCheckpointCommit(commit))
            .map(({ metadata, offset, partition, topic }) => {
              const place = this.#placeOf(topic, partition, offset);
              const parsed = parseCommitMetadata(metadata);
              if (parsed.kind !== "worker") return place;
              const worker = { outputs: parsed.outputs, deadLetter: parsed.deadLetter };
              return { ...place, worker, ...(hasWaitNote(metadata) && { awaitsDatabase: true }) };
            }),
        );
  }

  /** Takes the topic's name from the table of topics. So thousands of groups that name the same topics share one text for each name. */
  #placeOf(topic: string, partition: number, offset: number): CommittedPlace {
    const table = this.#topics.offsets?.table;
    const row = table?.rowOf(topic);
    return { topic: row === undefined ? topic : table!.names[row]!, partition, offset };
  }

  /** Adds the offsets of share groups. Such a group has a start offset in each partition, before which it has processed all records. */
  async #addShareGroups(
    groups: readonly ListedGroup[],
    offsetsOf: Map<string, readonly CommittedPlace[]>,
  ): Promise<void> {
    const shared = groups.filter(({ type }) => groupTypeOf(type) === "share").slice(0, shareGroupsMax);
    await Promise.all(
      shared.map(async ({ groupId }) => {
        const found = await this.#admin.describeShareGroupOffsets(groupId, null, { timeoutMs: 5_000 }).catch(() => []);
        offsetsOf.set(
          groupId,
          found.map(({ partition, startOffset, topic }) => this.#placeOf(topic, partition, startOffset)),
        );
      }),
    );
  }

  #factsOf(
    listed: ListedGroup,
    offsets: readonly CommittedPlace[],
    nowMs: number,
    still: Map<string, Still>,
  ): GroupFigures {
    const behindPlaces: PartitionFacts[] = [];
    let behind = 0;
    let done = 0;
    let lost = 0;
    let written = 0;
    for (const { awaitsDatabase, offset, partition, topic } of offsets) {
      const end = this.#topics.offsets?.endOf(topic, partition);
      if (offset < 0 || end === undefined) continue;
      const first = this.#topics.offsets?.firstOf(topic, partition) ?? 0;
      done += offset;
      written += end;
      lost += Math.max(0, first - offset);
      const left = Math.max(0, end - Math.max(offset, first));
      if (left === 0 || this.waiting.next({ topic, partition, offset: Math.max(offset, first), end }) === null)
        continue;
      behind += left;
      const key = `${listed.groupId}\n${topic}-${partition}`;
      const before = this.#still.get(key);
      const now = before?.offset === offset ? before : { offset, sinceMs: nowMs };
      still.set(key, now);
      const committed = Math.max(offset, first);
      behindPlaces.push({
        topic,
        partition,
        committed,
        behind: left,
        stillSinceMs: now.sinceMs,
        transaction: null,
        awaitsDatabase,
      });
    }
    return { listed, offsets, behind, done, lost, written, behindPlaces };
  }

  /** For the groups that are behind, finds out since when their next record has been waiting. */
  async #readTimes(facts: readonly GroupFigures[], nowMs: number): Promise<void> {
    // Known times are kept, so only groups that have moved on since the last round cost a request.
    const unknown = facts
      .filter(({ behindPlaces }) => behindPlaces.length > 0)
      .sort((one, other) => other.behind - one.behind)
      .map(({ behindPlaces }) => {
        const { behind, committed, partition, stillSinceMs, topic } = largestOf(behindPlaces);
        // In the first round, no group is known to have moved.
        const isStill = stillSinceMs < nowMs || this.#states.size === 0;
        return { topic, partition, offset: committed, end: committed + behind, isStill };
      })
      .filter((place) => this.waiting.next(place) === undefined);
    const places = [
      ...unknown.filter(({ isStill }) => !isStill).slice(0, timesPerRoundMax),
      ...unknown.filter(({ isStill }) => isStill).slice(0, stillTimesPerRoundMax),
    ];
    const unique = new Map(places.map((place) => [`${place.topic}-${place.partition}@${place.offset}`, place]));
    // One request can read only one offset of each partition. So the second place in a partition is read in a second round, and so on.
    const rounds: (typeof places)[] = [];
    const countOfPartition = new Map<string, number>();
    for (const place of unique.values()) {
      const name = `${place.topic}-${place.partition}`;
      const round = countOfPartition.get(name) ?? 0;
      countOfPartition.set(name, round + 1);
      rounds[round] ??= [];
      rounds[round].push(place);
    }
    for (const round of rounds.slice(0, requestsOfPartitionMax)) await this.waiting.read(round);
  }

  #stateFrom({ behind, behindPlaces, listed, lost, offsets }: GroupFigures, nowMs: number): GroupState {
    const { groupId } = listed;
    const topics = new Set(offsets.map(({ topic }) => topic)).size;
    const members = listed.state === "Empty" ? 0 : this.#members.of(groupId);
    if (behindPlaces.length === 0) return { listed, offsets, members, topics, behind, lost, behindMs: 0, cause: null };
    const { behind: left, committed: offset, partition, topic } = largestOf(behindPlaces);
    const next = this.waiting.next({ topic, partition, offset, end: offset + left });
    const behindMs = next === undefined ? null : next === null ? 0 : Math.max(0, nowMs - next.timeMs);
    const facts = {
      nowMs,
      state: listed.state,
      emptySinceMs: this.emptySinceMs(groupId),
      rebalances: this.rebalancesOf(groupId),
      behind: behindPlaces,
      partitionCount: offsets.length,
      written: this.written.rate(groupId),
      done: this.done.rate(groupId),
    };
    const cause = watchedCause(facts, behindMs, this.patienceMsOf(listed));
    return { listed, offsets, members, topics, behind, lost, behindMs, cause };
  }
}

const noReaders: Readers = { names: [], count: 0 };

const largestOf = (places: readonly PartitionFacts[]): PartitionFacts =>
  places.reduce((most, one) => (one.behind > most.behind ? one : most));

function readersByTopic(states: Iterable<GroupState>): Map<string, Readers> {
  const readers = new Map<string, Readers>();
  for (const { listed, offsets } of states)
    for (const topic of new Set(offsets.map((offset) => offset.topic))) {
      const { count, names } = readers.get(topic) ?? noReaders;
      readers.set(topic, {
        names: names.length < 3 ? [...names, listed.groupId] : names,
        count: count + 1,
      });
    }
  return readers;
}

/** Makes a row for the list of groups. If a group's offsets were not read yet, the row has no figures. */
export function groupRow(
  listed: ListedGroup,
  state: GroupState | undefined,
  trend: readonly (number | null)[],
): GroupRow {
  return {
    id: listed.groupId,
    type: groupTypeOf(listed.type),
    protocol: listed.protocolType,
    state: listed.state,
    members: state?.members ?? null,
    topics: state?.topics ?? null,
    behind: state?.behind ?? null,
    behindMs: state?.behindMs ?? null,
    lost: state?.lost ?? null,
    trend: state === undefined ? null : trend.map((count) => count ?? 0),
    cause: state?.cause ?? null,
  };
}
