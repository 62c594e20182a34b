// The partitions of a fetch session, by topic and index. A request names many partitions of few topics, so a topic is
// looked up only once, and no key is built for a partition.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import type { FetchItem } from "./fetch-item.ts";

const keyOf = ({ topic, topicId }: TopicName): string => (topicId === uuidZero ? topic : topicId);

/** A topic's id, or its name if the id is zero. */
interface TopicName {
  readonly topic: string;
  readonly topicId: Uuid;
}

export class SessionItems {
  size = 0;
  private readonly byTopic = new Map<string, Map<number, FetchItem>>();

  /** Of two items for the same partition, the later one is kept. */
  constructor(items: readonly FetchItem[]) {
    for (const item of items) this.set(item);
  }

  ofTopic(name: TopicName): ReadonlyMap<number, FetchItem> | undefined {
    return this.byTopic.get(keyOf(name));
  }

  set(item: FetchItem): void {
    const items = this.byTopic.get(keyOf(item)) ?? new Map<number, FetchItem>();
    if (!items.has(item.index)) this.size++;
    this.byTopic.set(keyOf(item), items.set(item.index, item));
  }

  delete(item: FetchItem): void {
    const items = this.byTopic.get(keyOf(item));
    if (items?.delete(item.index) !== true) return;
    this.size--;
    if (items.size === 0) this.byTopic.delete(keyOf(item));
  }

  *values(): Generator<FetchItem> {
    for (const items of this.byTopic.values()) yield* items.values();
  }
}
