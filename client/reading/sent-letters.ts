// Remembers which dead letters were sent back. A group's committed offset can only say "all before this one", but the
// brokers may refuse one letter and accept those behind it. These are listed in the offset's metadata.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Admin } from "../admin/admin.ts";
import { KafkaError } from "../base/errors.ts";

/** Where a dead letter is in its topic. */
export interface LetterPlace {
  readonly partition: number;
  readonly offset: number;
}

interface Progress {
  /** All letters before this offset are done. */
  readonly reached: number;
  /** The offsets of later letters that were sent. */
  readonly ahead: Set<number>;
}

const metadataPrefix = "sent:";

/** The distances between the offsets, compressed, because brokers accept only 4 KiB of metadata by default. */
export function metadataOf({ ahead, reached }: Progress): string {
  const offsets = [...ahead].filter((offset) => offset >= reached).sort((one, other) => one - other);
  if (offsets.length === 0) return "";
  const distances = offsets.map((offset, at) => offset - (offsets[at - 1] ?? reached));
  return metadataPrefix + deflateRawSync(distances.join(",")).toString("base64");
}

export function progressOf(reached: number, metadata: string | null): Progress {
  const ahead = new Set<number>();
  if (metadata?.startsWith(metadataPrefix)) {
    const distances = inflateRawSync(Buffer.from(metadata.slice(metadataPrefix.length), "base64"));
    let offset = reached;
    for (const distance of distances.toString().split(",")) {
      offset += Number(distance);
      ahead.add(offset);
    }
  }
  return { reached, ahead };
}

type ProgressByPartition = Map<number, Progress>;

/** The progress of so many other replays is kept in memory. */
const othersMax = 1000;

function includes(partitions: ProgressByPartition, { offset, partition }: LetterPlace): boolean {
  const progress = partitions.get(partition);
  return progress !== undefined && (offset < progress.reached || progress.ahead.has(offset));
}

/**
 * The progress of the replays of a dead-letter topic. A replay for one failed group has a position of its own, so that
 * the other groups' letters keep waiting. A letter is done if that position or the common one has passed it.
 */
export class SentLetters {
  /** The dead-letter topic. */
  readonly topic: string;
  readonly #admin: Admin;
  readonly #groupId: string;
  readonly #failedGroup: string | null;
  readonly #others = new Map<string | null, ProgressByPartition>();
  #own: ProgressByPartition = new Map();

  /** Use `SentLetters.read`. */
  constructor(admin: Admin, topic: string, groupId: string, failedGroup: string | null) {
    this.topic = topic;
    this.#admin = admin;
    this.#groupId = groupId;
    this.#failedGroup = failedGroup;
  }

  /** Reads the progress of the replay that has these options. */
  static async read(
    admin: Admin,
    options: { readonly deadLetter: string; readonly groupId?: string; readonly failedGroup?: string },
  ): Promise<SentLetters> {
    const { deadLetter, failedGroup = null, groupId = `${deadLetter}.replay` } = options;
    const sent = new SentLetters(admin, deadLetter, groupId, failedGroup);
    const { error } = (await admin.describeTopics([deadLetter]))[0]!;
    if (error !== null) throw error;
    sent.#own = await sent.#fetch(failedGroup);
    return sent;
  }

  /** The offset at which a replay of the partition continues. */
  reached(partition: number): number {
    return this.#own.get(partition)?.reached ?? 0;
  }

  /** The number of sent letters that lie behind one that is still missing. */
  get aheadCount(): number {
    return [...this.#own.values()].reduce((sum, { ahead }) => sum + ahead.size, 0);
  }

  /** Whether this replay has passed the letter. */
  has(place: LetterPlace): boolean {
    return includes(this.#own, place);
  }

  /** Whether this replay still has to send a letter of this failed group. */
  async isWaiting(place: LetterPlace, group: string | null): Promise<boolean> {
    if (this.has(place)) return false;
    if (this.#failedGroup !== null) return group === this.#failedGroup && !includes(await this.#other(null), place);
    return group === null || !includes(await this.#other(group), place);
  }

  /** Stores that all letters before `reached` are done, and also those at the offsets `sent`. */
  async store(partition: number, reached: number, sent: readonly number[]): Promise<void> {
    const known = [...(this.#own.get(partition)?.ahead ?? []), ...sent];
    const progress = { reached, ahead: new Set(known.filter((offset) => offset >= reached)) };
    const committed = { topic: this.topic, partition, offset: reached, metadata: metadataOf(progress) };
    const { error } = (await this.#admin.alterGroupOffsets(this.#groupOf(this.#failedGroup), [committed]))[0]!;
    if (error !== null) throw error;
    this.#own.set(partition, progress);
  }

  #groupOf(failedGroup: string | null): string {
    return failedGroup === null ? this.#groupId : `${this.#groupId}.of.${failedGroup}`;
  }

  async #fetch(failedGroup: string | null): Promise<ProgressByPartition> {
    const all = await this.#admin.listGroupOffsets(this.#groupOf(failedGroup));
    const stored = all.filter(({ offset, topic }) => topic === this.topic && offset >= 0);
    return new Map(stored.map(({ metadata, offset, partition }) => [partition, progressOf(offset, metadata)]));
  }

  async #other(failedGroup: string | null): Promise<ProgressByPartition> {
    const known = this.#others.get(failedGroup);
    if (known !== undefined) return known;
    const fetched = await this.#fetch(failedGroup).catch((error: unknown): ProgressByPartition => {
      // A replay of all letters needs a permission only for its own group.
      if (failedGroup !== null && error instanceof KafkaError && error.code === "GROUP_AUTHORIZATION_FAILED")
        return new Map();
      throw error;
    });
    if (this.#others.size === othersMax) this.#others.clear();
    this.#others.set(failedGroup, fetched);
    return fetched;
  }
}
