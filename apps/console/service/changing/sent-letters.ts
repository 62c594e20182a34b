// Remembers which dead letters were sent back. A group's committed offset can only say "all before this one", but the
// brokers may refuse one letter and accept those behind it. These are listed in the offset's metadata.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Admin } from "@blumfeld/client";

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

export class SentLetters {
  readonly #admin: Admin;
  readonly #groupId: string;
  readonly #topic: string;
  readonly #partitions: Map<number, Progress>;

  constructor(admin: Admin, groupId: string, topic: string, partitions: Map<number, Progress>) {
    this.#admin = admin;
    this.#groupId = groupId;
    this.#topic = topic;
    this.#partitions = partitions;
  }

  static async read(admin: Admin, groupId: string, topic: string): Promise<SentLetters> {
    const stored = (await admin.listGroupOffsets(groupId)).filter((one) => one.topic === topic && one.offset >= 0);
    const partitions = stored.map((one) => [one.partition, progressOf(one.offset, one.metadata)] as const);
    return new SentLetters(admin, groupId, topic, new Map(partitions));
  }

  /** The offset at which a replay of the partition continues. */
  reached(partition: number): number {
    return this.#partitions.get(partition)?.reached ?? 0;
  }

  /** The number of sent letters that lie behind one that is still missing. */
  get aheadCount(): number {
    return [...this.#partitions.values()].reduce((sum, { ahead }) => sum + ahead.size, 0);
  }

  has({ offset, partition }: LetterPlace): boolean {
    return offset < this.reached(partition) || this.#partitions.get(partition)?.ahead.has(offset) === true;
  }

  /** Notes the acknowledged letters of a batch that was not committed. `first`: the first letter that was tried. */
  add(first: LetterPlace, acknowledged: readonly LetterPlace[]): void {
    const ahead = new Set(this.#partitions.get(first.partition)?.ahead);
    for (const { offset } of acknowledged) ahead.add(offset);
    let reached = first.offset;
    while (ahead.has(reached)) reached++;
    this.#partitions.set(first.partition, { reached, ahead });
  }

  /** Call it after a replay, whose commits erase the metadata also of the partitions that it has not come to. */
  async store(): Promise<void> {
    const topic = this.#topic;
    const committed = await SentLetters.read(this.#admin, this.#groupId, topic);
    const offsets = [...this.#partitions].flatMap(([partition, progress]) => {
      const offset = Math.max(progress.reached, committed.reached(partition));
      const metadata = metadataOf({ ...progress, reached: offset });
      const isStored = metadata === "" && offset === committed.reached(partition);
      return isStored ? [] : [{ topic, partition, offset, metadata }];
    });
    if (offsets.length === 0) return;
    for (const { error } of await this.#admin.alterGroupOffsets(this.#groupId, offsets))
      if (error !== null) throw error;
  }
}
