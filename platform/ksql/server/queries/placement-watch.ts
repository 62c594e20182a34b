// Notices keys that are not in the partition where a query needs them. librdkafka, for one, places keys by CRC-32, and
// Java's clients by murmur2. A join of their topics then finds only the partners that meet by chance.
import { partitionOfKey } from "@blumfeld/core/protocol";
import type { Placement } from "../../plan/index.ts";

/** All records of a topic are inspected up to this count, and then every `sampleStep`th. */
const fullCount = 10_000;
const sampleStep = 17;
const knownKeysMax = 2000;
const keyBytesMax = 200;
/**
 * This many distinct keys in the partitions of Java's hash show that a topic's producers use that hash. With two or
 * more partitions, another hash would put them all there by chance at most once in 65,536 cases.
 */
const proofCount = 16;

interface WatchedTopic {
  readonly name: string;
  readonly partitionCount: number;
  count: number;
  /** Up to `proofCount` keys that were in the partition of Java's hash. */
  readonly javaPlacedKeys: Set<string>;
  /** Whether a key was in another partition than that. */
  hasNonJavaPlacement: boolean;
}

/** Topics whose equal keys must be in partitions with the same number. */
interface CopartitionGroup {
  readonly topics: readonly WatchedTopic[];
  readonly needsHash: boolean;
  /** Where some of the keys were seen first. */
  readonly partitions: Map<string, number>;
  isReported: boolean;
}

export interface PlacedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: Buffer | null;
}

export class PlacementWatch {
  readonly #groups: readonly CopartitionGroup[];
  readonly #onMisplaced: (topic: string, record: PlacedRecord) => void;

  /** `onMisplaced` is called at most once for a placement, with the topic at fault and the record that has shown it. */
  constructor(
    placements: readonly Placement[],
    partitionCountOf: (topic: string) => number,
    onMisplaced: (topic: string, record: PlacedRecord) => void,
  ) {
    const watched = (name: string): WatchedTopic => {
      return {
        name,
        partitionCount: partitionCountOf(name),
        count: 0,
        javaPlacedKeys: new Set(),
        hasNonJavaPlacement: false,
      };
    };
    this.#onMisplaced = onMisplaced;
    this.#groups = placements
      .map(({ needsHash, topics }) => ({
        topics: topics.map(watched),
        needsHash,
        partitions: new Map(),
        isReported: false,
      }))
      .filter(({ topics }) => topics.some(({ partitionCount }) => partitionCount > 1));
  }

  get isNeeded(): boolean {
    return this.#groups.length > 0;
  }

  /** A consumer's interceptor, which inspects the first `fullCount` records of each topic, and a sample after that. */
  readonly onMessage = (record: PlacedRecord): undefined => {
    for (const group of this.#groups)
      for (const topic of group.topics) {
        if (topic.name !== record.topic) continue;
        topic.count++;
        if (topic.count <= fullCount || topic.count % sampleStep === 0) this.#inspect(group, topic, record);
      }
  };

  /**
   * Notes the partition of one record's key, and calls `#onMisplaced`, once for each group of co-partitioned topics, if
   * that shows that equal keys do not meet. A topic whose keys are not placed by Java's hash (murmur2) is harmless in
   * itself, because all topics of the group may use the same other hash.
   */
  #inspect(group: CopartitionGroup, topic: WatchedTopic, record: PlacedRecord): void {
    const { key, partition } = record;
    if (group.isReported || key === null || key.length === 0) return;
    const text = key.toString("latin1", 0, keyBytesMax);
    if (partitionOfKey(key, topic.partitionCount) !== partition) topic.hasNonJavaPlacement = true;
    else if (topic.javaPlacedKeys.size < proofCount) topic.javaPlacedKeys.add(text);
    if (key.length <= keyBytesMax && group.partitions.size < knownKeysMax && !group.partitions.has(text))
      group.partitions.set(text, partition);
    const atFault = group.topics.find(({ hasNonJavaPlacement }) => hasNonJavaPlacement);
    if (atFault === undefined) return;
    const isKeyInTwoPartitions = key.length <= keyBytesMax && (group.partitions.get(text) ?? partition) !== partition;
    const followsJavaHash = ({ hasNonJavaPlacement, javaPlacedKeys }: WatchedTopic) =>
      !hasNonJavaPlacement && javaPlacedKeys.size === proofCount;
    const isHarmful = isKeyInTwoPartitions || group.needsHash || group.topics.some(followsJavaHash);
    if (!isHarmful) return;
    group.isReported = true;
    this.#onMisplaced(atFault.name, record);
  }
}
