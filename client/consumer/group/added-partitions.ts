// Keeps each key's order when a topic gets more partitions: a record of an added partition is fetched only when the group
// is done with what the earlier partitions, its parents, had before it. docs/internals/design/partitions.md has the reasons.

import { groupByTopic, sleep, type Uuid } from "@blumfeld/core/base";
import {
  commitMetadataText,
  type GrowthMark,
  growthOf,
  parseCommitMetadata,
  producerSwitchMsMax,
  splitCountNote,
} from "@blumfeld/core/model";
import { KafkaError } from "../../base/errors.ts";
import { lookUpOffsets, offsetSpecs } from "../../base/offset-lookup.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import type { PartitionOffset, PartitionSet } from "../partition-set.ts";
import { type CommittedOffset, fetchCommitted } from "./group-offsets.ts";
import { fetchGrowths } from "./recorded-growths.ts";

const checkIntervalMs = 250;
const checksBeforeProbe = 40;
const checksBeforeWarning = 240;

export interface AddedPartitionsContext {
  readonly cluster: ClusterClient;
  readonly groupId: string;
  readonly partitions: PartitionSet;
  /** How the members commit. "manual": they may never do it, so a partition waits only for the parents of its own member. */
  commits(): "automatic" | "transactional" | "manual";
  isRunning(): boolean;
}

interface TopicHistory {
  readonly id: Uuid;
  count: number;
  /** The lowest number of partitions with which the group is known to have read the topic. */
  firstCount: number;
  /** The growths that have happened since the group began to read the topic. */
  readonly marks: GrowthMark[];
  /** Those in the topic's settings, which may be older than the group. Undefined until they are needed. */
  recorded?: readonly GrowthMark[];
}

function noteFirstCount(history: TopicHistory, metadata: string | null | undefined): void {
  history.firstCount = Math.min(history.firstCount, splitCountNote(metadata).count ?? history.firstCount);
}

export class AddedPartitions {
  readonly #context: AddedPartitionsContext;
  readonly #topics = new Map<string, TopicHistory>();

  constructor(context: AddedPartitionsContext) {
    this.#context = context;
  }

  /** Notes how many partitions these subscribed topics have now. */
  observe(topics: readonly string[]): void {
    const { metadata } = this.#context.cluster;
    for (const topic of topics) {
      const info = metadata.topic(topic);
      if (info === undefined || info.partitions.length === 0) continue;
      const count = info.partitions.length;
      const history = this.#topics.get(topic);
      if (history?.id === info.id) this.#grow(history, count);
      else this.#topics.set(topic, { id: info.id, count, firstCount: count, marks: [] });
    }
  }

  /** Forgets the topics to which the member no longer subscribes. */
  keepOnly(topics: readonly string[]): void {
    const kept = new Set(topics);
    for (const topic of this.#topics.keys()) if (!kept.has(topic)) this.#topics.delete(topic);
  }

  /** Whether the coordinator has assigned a partition that the metadata does not have yet. */
  isUnknown({ partition, topic }: AssignedPartition): boolean {
    return partition >= (this.#topics.get(topic)?.count ?? Number.POSITIVE_INFINITY);
  }

  /** Learns from the group's other offsets whether these partitions, which have none, were added while it was stopped. */
  async recall(uncommitted: readonly AssignedPartition[]): Promise<void> {
    const { cluster, groupId, partitions } = this.#context;
    for (const [topic, children] of groupByTopic(uncommitted)) {
      const history = this.#topics.get(topic);
      if (history === undefined || partitions.fetcher.resetTarget(topic) !== "latest") continue;
      const highest = children.reduce((most, { partition }) => Math.max(most, partition), 0);
      if (children.length > highest) continue;
      const lower = Array.from({ length: highest }, (_, partition) => ({ topic, partition }));
      const found = (await fetchCommitted(cluster, groupId, lower)).filter((offset) => offset !== null);
      for (const { metadata } of found) noteFirstCount(history, metadata);
      const isCountUnknown = found.every(({ metadata }) => splitCountNote(metadata).count === null);
      for (const child of children) {
        const { partition } = child;
        child.mayBeAdded = isCountUnknown && found.some((one) => one.partition < partition);
        if (partition < history.firstCount || history.marks.some((mark) => mark.parentCount <= partition)) continue;
        // The topic may have grown before, and those partitions are parents too.
        const parents = found.filter((one) => one.partition < partition && growthMarkIn(one.metadata) === null);
        const parentCount = Math.max(history.firstCount, (parents.at(-1)?.partition ?? 0) + 1);
        history.marks.unshift({ parentCount, timeMs: cluster.context.clock.wallMs() });
      }
    }
  }

  /** Asks the cluster whether these partitions, of which the group has read nothing, were added to their topics. */
  async lookUp(unread: readonly AssignedPartition[]): Promise<void> {
    const isUnasked = (topic: string) => this.#topics.has(topic) && this.#topics.get(topic)!.recorded === undefined;
    const topics = [
      ...new Set(unread.flatMap(({ partition, topic }) => (partition > 0 && isUnasked(topic) ? topic : []))),
    ];
    if (topics.length === 0) return;
    const growths = await fetchGrowths(this.#context.cluster, topics);
    for (const topic of topics) {
      const history = this.#topics.get(topic);
      if (history !== undefined) history.recorded = growths.get(topic) ?? [];
    }
  }

  /** The recorded growth for which a partition has to wait. Null if there is none. */
  #recordedGrowthOf({ partition, topic }: AssignedPartition, committed: CommittedOffset | null): GrowthMark | null {
    const growth = growthOf(this.#topics.get(topic)?.recorded ?? [], partition);
    if (growth === undefined) return null;
    const readsOldRecords =
      committed === null ? this.#context.partitions.fetcher.resetTarget(topic) !== "latest" : committed.offset === 0;
    return readsOldRecords || !this.#haveProducersSwitched(growth) ? growth : null;
  }

  /** Call this before the partition gets its position. */
  onStart(child: AssignedPartition, committed: CommittedOffset | null): void {
    const history = this.#topics.get(child.topic);
    if (history !== undefined && this.isUnknown(child)) this.#grow(history, child.partition + 1);
    if (history !== undefined && this.#context.partitions.fetcher.resetTarget(child.topic) === "latest") {
      noteFirstCount(history, committed?.metadata);
      child.firstCount = history.firstCount;
    }
    const seen = history?.marks.findLast(({ parentCount }) => parentCount <= child.partition);
    child.isAdded = seen !== undefined;
    const isOpen = seen !== undefined && (committed === null || !this.#haveProducersSwitched(seen));
    const mark = growthMarkIn(committed?.metadata) ?? (isOpen ? seen : this.#recordedGrowthOf(child, committed));
    if (mark === null || mark.parentCount > child.partition) return;
    if (child.growthMark !== null) return;
    child.growthMark = commitMetadataText({ kind: "added", ...mark });
    child.fetchLimit = 0;
    void this.#follow(child, mark);
  }

  #grow(history: TopicHistory, count: number): void {
    if (count <= history.count) return;
    history.marks.push({ parentCount: history.count, timeMs: this.#context.cluster.context.clock.wallMs() });
    history.count = count;
    history.recorded = undefined;
  }

  #haveProducersSwitched({ timeMs }: GrowthMark): boolean {
    return this.#context.cluster.context.clock.wallMs() >= timeMs + producerSwitchMsMax;
  }

  #isGone(child: AssignedPartition): boolean {
    return child.isRevoked || this.#context.cluster.isClosed;
  }

  async #follow(child: AssignedPartition, mark: GrowthMark): Promise<void> {
    const { cluster, partitions } = this.#context;
    while (child.growthMark !== null && !this.#isGone(child)) {
      try {
        await this.#raiseLimit(child, mark);
      } catch (error) {
        if (this.#isGone(child)) return;
        if (error instanceof KafkaError && error.retriable)
          cluster.context.logger.warn({ error: error.message }, "the progress of the earlier partitions is unknown");
        else partitions.notify(error);
      }
      if (!this.#isGone(child)) await sleep(cluster.context.deadlines, checkIntervalMs);
    }
  }

  async #raiseLimit(child: AssignedPartition, mark: GrowthMark): Promise<void> {
    const isLast = this.#haveProducersSwitched(mark);
    const [end] = await this.#ends(child.topic, [child.partition]);
    if (!isLast && end!.offset <= child.fetchLimit) return;
    // These are looked up second, so that they include the predecessors of every record below the child's end.
    const parentEnds = await this.#ends(child.topic, [...new Array(mark.parentCount).keys()]);
    for (const parentEnd of parentEnds) await this.#waitFor(parentEnd, child);
    child.fetchLimit = isLast ? Number.POSITIVE_INFINITY : end!.offset;
    if (isLast) child.growthMark = null;
    this.#context.partitions.fetcher.schedule();
  }

  #ends(topic: string, partitions: readonly number[]): Promise<PartitionOffset[]> {
    const questions = partitions.map((partition) => ({ topic, partition, timestamp: offsetSpecs.latest }));
    return lookUpOffsets(this.#context.cluster, questions, { isReadCommitted: false });
  }

  async #waitFor(end: PartitionOffset, child: AssignedPartition): Promise<void> {
    const { cluster, commits, groupId, isRunning, partitions } = this.#context;
    let previous: number | null = null;
    let nextMessageOffset = -1;
    for (let checkCount = 1; end.offset > 0 && !this.#isGone(child); checkCount++) {
      const own = partitions.find(end);
      if (commits() === "manual") {
        // A program that has paused only the parent may itself be waiting for the child.
        const isSetAside = own?.isPaused === true && !child.isPaused;
        if (own === undefined || isSetAside || own.position >= end.offset || own.position === own.loopEnd) return;
      } else if (own !== undefined) {
        // A loop gets its messages one after the other, so it is enough that the parent's were handed out.
        const done = isRunning() ? own.tracker.committable : own.position;
        if (done >= end.offset || (!isRunning() && done === own.loopEnd)) return;
      } else {
        const done = await this.#committed(end);
        if (done >= end.offset) return;
        // Transactions and some other clients commit the offset after a message, and never pass the markers behind it.
        const mayBeAtMarker = commits() === "transactional" || checkCount > checksBeforeProbe;
        if (mayBeAtMarker && done === previous && done > nextMessageOffset)
          nextMessageOffset = await this.#nextMessageOffset(end, done);
        if (nextMessageOffset >= end.offset) return;
        previous = done;
      }
      if (checkCount === checksBeforeWarning)
        cluster.context.programLogger.warn(
          { groupId },
          `${child.key} was added, and is not read until the group has reached offset ${end.offset} of partition ${end.partition}`,
        );
      await cluster.context.deadlines.sleep(checkIntervalMs);
    }
  }

  async #committed(end: PartitionOffset): Promise<number> {
    const { cluster, commits, groupId, partitions } = this.#context;
    const [committed] = await fetchCommitted(cluster, groupId, [end]);
    if (committed != null) return committed.offset;
    // Such a member commits its start before its first message, and nothing at all in a quiet partition.
    return commits() === "transactional" && partitions.fetcher.resetTarget(end.topic) !== "earliest" ? end.offset : 0;
  }

  /** The offset of the first message at or after `from`, or the end if there is none before it. */
  async #nextMessageOffset(end: PartitionOffset, from: number): Promise<number> {
    const probe = this.#context.partitions.newProbe();
    try {
      const partition = probe.add(end);
      probe.startAt(partition, from);
      probe.fetcher.schedule();
      while (partition.position < end.offset) {
        await this.#context.cluster.context.deadlines.sleep(checkIntervalMs);
        const message = probe.take((ready, options) => ready.takeMessage(options));
        if (message !== null) return message.offset;
      }
      return end.offset;
    } finally {
      await probe.close();
    }
  }
}

function growthMarkIn(metadata: string | null | undefined): GrowthMark | null {
  const parsed = parseCommitMetadata(metadata);
  return parsed.kind === "added" ? parsed : null;
}
