// Remembers which dead letters were sent back. A group's committed offset can only say "all before this one", but the
// brokers may refuse one letter and accept those behind it. These are listed in the offset's metadata.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import type { Logger } from "@blumfeld/core/base";
import { commitMetadataText, parseCommitMetadata, type ReplayNote } from "@blumfeld/core/model";
import type { Admin } from "../admin/admin.ts";
import { throwItem } from "../admin/calls.ts";
import { clientError, KafkaError } from "../base/errors.ts";
import type { ClientOptions } from "../connection/options.ts";
import type { CommittedOffset } from "../consumer/group/group-offsets.ts";
import { PositionCopies } from "./position-copies.ts";

/** Where a dead letter is in its topic. */
export interface LetterPlace {
  readonly partition: number;
  readonly offset: number;
}

interface Progress extends Omit<ReplayNote, "sent"> {
  /** All letters before this offset are done. */
  readonly reached: number;
  /** The offsets of later letters that were sent. */
  readonly ahead: Set<number>;
}

export function metadataOf(progress: Progress): string {
  const { hasGroups, sending } = progress;
  return commitMetadataText({ kind: "replay", sent: aheadText(progress), sending, hasGroups });
}

/** The distances between the offsets, compressed, because brokers accept only 4 KiB of metadata by default. */
function aheadText({ ahead, reached }: Progress): string {
  const offsets = [...ahead].filter((offset) => offset >= reached).sort((one, other) => one - other);
  if (offsets.length === 0) return "";
  const distances = offsets.map((offset, at) => offset - (offsets[at - 1] ?? reached));
  return deflateRawSync(distances.join(",")).toString("base64");
}

export function progressOf(reached: number, metadata: string | null): Progress {
  const parsed = parseCommitMetadata(metadata);
  const { hasGroups = false, sending, sent }: ReplayNote = parsed.kind === "replay" ? parsed : {};
  const distances = sent === undefined ? [] : inflateRawSync(Buffer.from(sent, "base64")).toString().split(",");
  const ahead = new Set<number>();
  let offset = reached;
  for (const distance of distances) {
    offset += Number(distance);
    ahead.add(offset);
  }
  return { reached, ahead, sending, hasGroups };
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
  /** The group that stores the common position. */
  readonly groupId: string;
  readonly #admin: Admin;
  readonly #failedGroup: string | null;
  readonly #others = new Map<string | null, ProgressByPartition>();
  /** The partitions in which this replay has set `hasGroups`. */
  readonly #announced = new Set<number>();
  #own: ProgressByPartition = new Map();
  #copies: PositionCopies | null = null;
  #commitAsMember: ((offset: CommittedOffset) => Promise<void>) | null = null;

  /** Use `SentLetters.read`. */
  constructor(admin: Admin, topic: string, groupId: string, failedGroup: string | null) {
    this.topic = topic;
    this.#admin = admin;
    this.groupId = groupId;
    this.#failedGroup = failedGroup;
  }

  /** Reads the progress of the replay that has these options. Without `client`, a position that has expired is missing. */
  static async read(
    admin: Admin,
    options: {
      readonly deadLetter: string;
      readonly groupId?: string;
      readonly failedGroup?: string;
      readonly client?: ClientOptions;
      readonly signal?: AbortSignal;
    },
  ): Promise<SentLetters> {
    const { client, deadLetter, failedGroup = null, groupId = `${deadLetter}.replay`, signal } = options;
    const sent = new SentLetters(admin, deadLetter, groupId, failedGroup);
    const letters = (await admin.describeTopics([deadLetter]))[0]!;
    if (letters.error !== null) throw letters.error;
    if (client !== undefined) sent.#copies = new PositionCopies(admin, client, letters, groupId, signal);
    await sent.#copies?.read();
    sent.#own = await sent.#fetch(failedGroup);
    return sent;
  }

  /** Call this after joining `groupId`. It reads the progress again, which the previous member may have changed. */
  async takeOver(commitAsMember: (offset: CommittedOffset) => Promise<void>): Promise<void> {
    this.#commitAsMember = commitAsMember;
    await this.#copies?.read();
    this.#own = await this.#fetch(this.#failedGroup);
  }

  /** Call this after `takeOver`. From now on, each position is also copied, until the result is disposed. */
  async keepCopies(logger: Logger): Promise<AsyncDisposable | null> {
    const copies = this.#copies;
    if (copies === null) return null;
    await copies.prepare(logger);
    const group = this.#groupOf(this.#failedGroup);
    try {
      for (const [partition, progress] of this.#own) {
        const position = { partition, offset: progress.reached, metadata: metadataOf(progress) };
        if (!copies.has(group, position)) await copies.write(group, position);
      }
    } catch (error) {
      await copies[Symbol.asyncDispose]();
      throw error;
    }
    return copies;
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

  /** The timestamps with which interrupted replays may have sent this letter. */
  async interruptedAt({ offset, partition }: LetterPlace, group: string | null): Promise<number[]> {
    const positions = [this.#own];
    if (group !== null) positions.push(await this.#other(this.#failedGroup === null ? group : null));
    return positions.flatMap((partitions) => {
      const sending = partitions.get(partition)?.sending;
      return sending !== undefined && offset < sending.end ? sending.timestamp : [];
    });
  }

  /**
   * Stores that all letters before `reached` are done, and also those at the offsets `sent`. `sending`: the others
   * before its `end` are about to be sent with its timestamp.
   */
  async store(
    partition: number,
    reached: number,
    sent: readonly number[],
    sending?: { readonly end: number; readonly timestamp: number },
  ): Promise<void> {
    await this.#announce(partition);
    const before = this.#own.get(partition);
    const ahead = new Set([...(before?.ahead ?? []), ...sent].filter((offset) => offset >= reached));
    const progress = { reached, ahead, sending, hasGroups: before?.hasGroups };
    await this.#commit(this.#failedGroup, partition, progress);
    this.#own.set(partition, progress);
  }

  /** Tells those who may read only the common position that it is not the whole progress. */
  async #announce(partition: number): Promise<void> {
    if (this.#failedGroup === null || this.#announced.has(partition)) return;
    const [start] = await this.#admin.listOffsets([{ topic: this.topic, partition, spec: "earliest" }]);
    const common = (await this.#fetch(null)).get(partition) ?? progressOf(start!.offset, null);
    await this.#commit(null, partition, { ...common, hasGroups: true });
    this.#announced.add(partition);
  }

  async #commit(failedGroup: string | null, partition: number, progress: Progress): Promise<void> {
    const committed = { topic: this.topic, partition, offset: progress.reached, metadata: metadataOf(progress) };
    const group = this.#groupOf(failedGroup);
    if (failedGroup === null && this.#commitAsMember !== null) await this.#commitAsMember(committed);
    else throwItem((await this.#admin.alterGroupOffsets(group, [committed]))[0]!);
    await this.#copies?.write(group, committed);
  }

  #groupOf(failedGroup: string | null): string {
    return failedGroup === null ? this.groupId : `${this.groupId}.of.${failedGroup}`;
  }

  async #fetch(failedGroup: string | null): Promise<ProgressByPartition> {
    const group = this.#groupOf(failedGroup);
    const all = await this.#admin.listGroupOffsets(group);
    const committed = all.filter(({ offset, topic }) => topic === this.topic && offset >= 0);
    const stored = [...committed, ...((await this.#copies?.expired(group, committed)) ?? [])];
    return new Map(stored.map(({ metadata, offset, partition }) => [partition, progressOf(offset, metadata)]));
  }

  async #other(failedGroup: string | null): Promise<ProgressByPartition> {
    const known = this.#others.get(failedGroup);
    if (known !== undefined) return known;
    const fetched = await this.#fetch(failedGroup).catch((error: unknown): ProgressByPartition => {
      const isDenied = error instanceof KafkaError && error.code === "GROUP_AUTHORIZATION_FAILED";
      if (failedGroup === null || !isDenied) throw error;
      // Until somebody replays a single group's letters, the permission for the common position is enough.
      if (![...this.#own.values()].some(({ hasGroups }) => hasGroups)) return new Map();
      const problem = `the letters of group ${failedGroup} may have been replayed already`;
      const advice = `get the permission Describe on the group ${this.#groupOf(failedGroup)}, or use --group`;
      throw clientError("GROUP_AUTHORIZATION_FAILED", `${problem}; ${advice}`, error);
    });
    if (this.#others.size === othersMax) this.#others.clear();
    this.#others.set(failedGroup, fetched);
    return fetched;
  }
}
