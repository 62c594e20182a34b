// The offsets of shared subscriptions. A group's offsets expire while no member is connected, but the members' sessions
// last. So the topic of sessions has a copy of them.
import type { Admin, Consumer, PartitionOffset, TopicPartitionInput } from "@blumfeld/client";
import { continuedOffset, type LogIdentity, type OffsetCopy, topicPartitionKey } from "@blumfeld/core/model";

type Copies = Readonly<Record<string, OffsetCopy>>;
/** Writes a record to the topic of sessions, and resolves when `apply` has got it. */
type WriteRecord = (key: string, value: string | null) => Promise<void>;

/** A partition with the group's offset, which is -1 if there is none. */
interface GroupPartition extends PartitionOffset {
  readonly name: string;
  readonly topicId: string;
  readonly ancestors: LogIdentity["ancestors"];
}

const keyPrefix = "share:";
/** Errors of a commit from outside the group which mean that the group has members. Another gateway has then prepared it already. */
const hasMembers: ReadonlySet<string> = new Set(["UNKNOWN_MEMBER_ID", "REBALANCE_IN_PROGRESS"]);

export class ShareOffsets {
  readonly #admin: Admin;
  readonly #write: WriteRecord;
  /** For each group, the copies by names such as `orders-0`. */
  readonly #copies = new Map<string, Copies>();

  constructor(admin: Admin, write: WriteRecord) {
    this.#admin = admin;
    this.#write = write;
  }

  /** Applies a record of the topic of sessions. Returns false if it is of another kind. */
  apply(key: string, value: string | null): boolean {
    if (!key.startsWith(keyPrefix)) return false;
    const group = key.slice(keyPrefix.length);
    if (value === null) this.#copies.delete(group);
    else this.#copies.set(group, JSON.parse(value) as Copies);
    return true;
  }

  /**
   * Commits the copy for each partition in which the group has no offset. A new subscription (`mayBeNew`, and no copies)
   * begins at the ends. Any other partition has appeared since, and is read from its beginning.
   */
  async restore(group: string, topics: readonly string[], mayBeNew: boolean): Promise<void> {
    const missing = (await this.#partitionsOf(group, topics)).filter(({ offset }) => offset < 0);
    let starts = this.#copiesFor(group, missing);
    if (!this.#copies.has(group) && mayBeNew && missing.length > 0) {
      const ends = await this.#admin.listOffsets(missing.map((place) => ({ ...place, spec: "latest" as const })));
      starts = ends.map(({ offset, partition, topic }) => ({ topic, partition, offset }));
    }
    if (starts.length === 0) return;
    const altered = await this.#admin.alterGroupOffsets(group, starts);
    // Without its offset, a partition would be read from its beginning.
    for (const { error } of altered) if (error !== null && !hasMembers.has(error.code)) throw error;
  }

  /**
   * Commits the copies for a member's new partitions in which the group has no offset. The offsets can expire while a
   * running gateway is cut off or frozen, and once it has joined again, only the member itself may commit.
   */
  async restoreAssigned(group: string, member: Consumer, assigned: readonly TopicPartitionInput[]): Promise<void> {
    const names = new Set(assigned.map(({ partition, topic }) => topicPartitionKey(topic, partition)));
    const partitions = await this.#partitionsOf(group, [...new Set(assigned.map(({ topic }) => topic))]);
    const missing = partitions.filter(({ name, offset }) => offset < 0 && names.has(name));
    await member.commit(this.#copiesFor(group, missing));
  }

  /** Copies the group's offsets, if they have changed. */
  async save(group: string, topics: readonly string[]): Promise<void> {
    const partitions = await this.#partitionsOf(group, topics);
    const before = this.#copies.get(group) ?? {};
    const copies = { ...before };
    for (const { name, offset, topicId } of partitions) if (offset >= 0) copies[name] = { topicId, offset };
    const value = JSON.stringify(copies);
    if (value !== JSON.stringify(before)) await this.#write(keyPrefix + group, value);
  }

  forget(group: string): Promise<void> {
    return this.#write(keyPrefix + group, null);
  }

  #copiesFor(group: string, partitions: readonly GroupPartition[]): PartitionOffset[] {
    return partitions.flatMap(({ ancestors, name, partition, topic, topicId }) => {
      const copy = this.#copies.get(group)?.[name];
      const offset = copy === undefined ? null : continuedOffset({ ...copy, partition }, { id: topicId, ancestors });
      return offset === null ? [] : { topic, partition, offset };
    });
  }

  async #partitionsOf(group: string, topics: readonly string[]): Promise<GroupPartition[]> {
    const described = await this.#admin.describeTopics([...topics]);
    const known = await this.#admin.listGroupOffsets(group);
    const offsets = new Map(known.map(({ offset, partition, topic }) => [topicPartitionKey(topic, partition), offset]));
    return described.flatMap(({ ancestors, id: topicId, name: topic, partitions }) =>
      partitions.map(({ partition }) => {
        const name = topicPartitionKey(topic, partition);
        return { name, topic, partition, topicId, ancestors, offset: offsets.get(name) ?? -1 };
      }),
    );
  }
}
