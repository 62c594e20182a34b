// Moves a standby from one *cut* of its source to the next, so that it always has whole transactions with their offsets.
//
// Commit markers are withheld as they are fetched. A cut goes through these states:
//
//   fetching → stored: all batches up to its ends have come, are in the journal, and have been appended
//   stored → (none): the standby has taken its groups' offsets, and reads the next cut
//
// If there is an *obstacle*, the records matter more than the cut. The keeper notes the obstacle in `_standby`, and then
// lets all batches pass. Offsets then only wait for the records that were written before them, so none are skipped.
import { KafkaError } from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import {
  asKafkaError,
  type ClusterTopic,
  type CutObstacle,
  type Group,
  isSelected,
  isTransient,
  partitionsOf,
  readGroups,
  type TopicPartition,
} from "../base/index.ts";
import { type Cursor, CutReader, completeMsOf, type Slice, transientMsMax } from "../copy/index.ts";
import { CutJournal, type JournalEntry } from "./cut-journal.ts";
import type { Follower, FollowerParts } from "./follower.ts";
import type { SliceGate } from "./standby-sink.ts";
import { WithheldSlices } from "./withheld-slices.ts";

interface CutEnd extends TopicPartition {
  readonly topicId: string;
  readonly offset: number;
}

export interface Cut {
  state: "fetching" | "stored";
  readonly readMs: number;
  /** Once the cut is stored, only those offsets that the standby can take. */
  groups: readonly Group[];
  readonly failures: ReadonlyMap<string, KafkaError>;
  readonly ends: readonly CutEnd[];
  /** The source's log start offsets before the cut. */
  readonly starts: ReadonlyMap<Cursor, number>;
}

const withheldBytesUsual = 64 * mebibyte;
const journalRetryMs = 60_000;

export class CutKeeper implements SliceGate {
  /** The cut that the standby works on. */
  cut: Cut | null = null;
  /** The source's topics before the follower last decided which of them it copies. */
  settledTopics: ReadonlyMap<string, ClusterTopic> = new Map();
  readonly #parts: FollowerParts;
  readonly #follower: Follower;
  readonly #reader: CutReader;
  readonly #journal: CutJournal;
  readonly #withheld = new WithheldSlices();
  readonly #withheldBytesMax: number;
  /** Null while commit markers are withheld. */
  #obstacle: CutObstacle | null = null;
  #hasSeenCommits = false;
  /** These three times are monotonic. */
  #withheldSinceMs: number | null = null;
  #unsettledSinceMs: number | null = null;
  #journalRefusedMs = Number.NEGATIVE_INFINITY;
  /** Those of the last stored cut. */
  #starts: Cut["starts"] = new Map();
  /** This process's last entry in the journal. */
  #entry: { readonly atMs: number; readonly readMs: number; readonly offset: number; readonly text: string } | null =
    null;

  constructor(parts: FollowerParts, follower: Follower, withheldBytesMax = withheldBytesUsual) {
    this.#parts = parts;
    this.#follower = follower;
    this.#reader = new CutReader(parts.source);
    this.#journal = new CutJournal(parts.target, parts.source.id);
    this.#withheldBytesMax = withheldBytesMax;
    follower.sink.gate = this;
  }

  /** A program such as Streams deletes the input that it has committed, which an earlier cut still needs. */
  startOf(cursor: Cursor): number {
    if (this.#obstacle !== null || cursor.isNew) return cursor.sourceStart;
    return Math.min(cursor.sourceStart, this.#starts.get(cursor) ?? -1);
  }

  async pass(slices: readonly Slice[]): Promise<readonly Slice[]> {
    const mustWait = ({ cursor, hasCommits }: Slice): boolean => hasCommits || cursor.withheldCount > 0;
    const waiting = slices.filter(mustWait);
    if (waiting.length === 0) return slices;
    this.#hasSeenCommits = true;
    if (this.#obstacle !== null) {
      await this.#release(waiting.map(({ cursor }) => cursor));
      return slices.filter(({ cursor }) => cursor.state !== "unlocated");
    }
    const passing = slices.filter((slice) => !mustWait(slice));
    for (const slice of waiting) this.#withheld.add(slice);
    const nowMs = this.#parts.target.clock.monotonicMs();
    this.#withheldSinceMs ??= nowMs;
    if (this.#withheld.bytes > this.#withheldBytesMax || nowMs - this.#withheldSinceMs > transientMsMax)
      this.#obstacle = "behind";
    return passing;
  }

  /** Reads the next cut. There is none afterwards if the source is to be spared, or has failed for a short time. */
  async read(): Promise<void> {
    const { selection, source } = this.#parts;
    const { clock } = source;
    this.cut = null;
    if (this.#reader.restMs > 0) return;
    const isWanted = (topic: string): boolean => isSelected(selection, topic);
    const starts = new Map(this.#follower.cursors.map((cursor) => [cursor, cursor.sourceStart]));
    const isIdle = starts.size === 0;
    if (!isIdle && clock.monotonicMs() - this.#journalRefusedMs >= journalRetryMs) {
      const ends: CutEnd[] = [];
      let readMs = 0;
      const { groups, obstacle } = await this.#reader.read(isWanted, () => {
        // No commit is under way now, so all markers that have passed so far are within this cut.
        this.#obstacle = null;
        readMs = clock.wallMs();
        return this.#readEnds(isWanted, ends);
      });
      if (obstacle === null && groups !== null) {
        this.#unsettledSinceMs = null;
        this.cut = { state: "fetching", readMs, groups: groups.groups, failures: groups.failures, ends, starts };
        return;
      }
      if (obstacle === "unsettled" && !(await this.#staysUnsettled())) return;
      this.#obstacle = obstacle;
    }
    const { failures, groups } = await readGroups(source, (topic) => !isIdle && isWanted(topic));
    this.cut = { state: isIdle ? "stored" : "fetching", readMs: clock.wallMs(), groups, failures, ends: [], starts };
  }

  /** Stores the cut if its records have come. Call this between two rounds of copying. */
  async store(): Promise<void> {
    const follower = this.#follower;
    const { cut } = this;
    this.#withheld.prune((cursor) => this.#cursorOf(cursor) === cursor);
    if (this.#obstacle !== null && follower.topics.size > 0) await this.#release(this.#withheld.cursors);
    if (cut?.state !== "fetching") return;
    const groups = follower.copyable(cut.groups);
    if (this.#obstacle === null && follower.topics.size > 0) {
      if (!cut.ends.every((end) => this.#isFetched(end, cut)) || !(await this.#storeExactly(cut, groups))) return;
    } else {
      const running = follower.cursors.filter(({ isStopped }) => !isStopped);
      if ((completeMsOf(running, this.#parts.target.clock.wallMs()) ?? 0) <= cut.readMs) return;
    }
    cut.groups = groups;
    cut.state = "stored";
  }

  close(): Promise<void> {
    return this.#journal.close();
  }

  /** Adds the ends of the wanted partitions to `ends`. Returns false if a leader is missing. */
  async #readEnds(isWanted: (topic: string) => boolean, ends: CutEnd[]): Promise<boolean> {
    const { source } = this.#parts;
    const partitions = [...source.topics.values()]
      .filter(({ name }) => isWanted(name))
      .flatMap((topic) =>
        partitionsOf(topic).map(({ partition }) => ({ topic: topic.name, topicId: topic.id, partition })),
      );
    for (const [{ partition, topic, topicId }, offset] of await source.offsets(partitions, "end")) {
      if (!(offset instanceof KafkaError)) ends.push({ topic, topicId, partition, offset });
      else if (offset.retriable) return false;
    }
    return true;
  }

  /** Whether the source has given no cut for a long time, although it responds. Throws if it is gone. */
  async #staysUnsettled(): Promise<boolean> {
    const { source } = this.#parts;
    const sinceMs = this.#unsettledSinceMs;
    // A source that is gone must not make the standby leave its last cut, which a forced switch will need.
    this.#unsettledSinceMs = null;
    await source.refresh();
    this.#unsettledSinceMs = sinceMs ?? source.clock.monotonicMs();
    return source.clock.monotonicMs() - this.#unsettledSinceMs >= transientMsMax;
  }

  #cursorOf({ partition, topic, topicId }: Omit<CutEnd, "offset">): Cursor | undefined {
    const cursor = this.#follower.topics.get(topic)?.cursors[partition];
    return cursor?.topicId === topicId ? cursor : undefined;
  }

  /** Whether a partition's batches up to the cut have come, or never will. */
  #isFetched(end: CutEnd, { readMs }: Cut): boolean {
    const cursor = this.#cursorOf(end);
    if (cursor === undefined) return end.offset === 0 || this.#isLeftOut(end);
    // The source may have lost records since the cut.
    const offset = cursor.sourceEndMs > readMs ? Math.min(end.offset, cursor.sourceEnd) : end.offset;
    return cursor.isStopped || (cursor.state === "agreed" && cursor.endOffset >= offset);
  }

  /** Whether a topic without a cursor stays so. Otherwise it is new, or a promotion still needs the last entry. */
  #isLeftOut({ topic, topicId }: CutEnd): boolean {
    const { comparison, topicProblems } = this.#follower;
    if (this.#parts.source.topics.get(topic)?.id !== topicId) return true;
    if (topicProblems.some(({ subject }) => subject === `refused:${topic}`)) return true;
    return (
      this.settledTopics.get(topic)?.id === topicId && !comparison.pairs.some(({ source }) => source.name === topic)
    );
  }

  /** Writes the cut to the journal, and appends its withheld batches. Returns whether all of them are stored. */
  async #storeExactly(cut: Cut, groups: readonly Group[]): Promise<boolean> {
    const ends = new Map(cut.ends.map((end) => [this.#cursorOf(end), end.offset]));
    // A stopped partition gets nothing more, so the standby keeps all that was fetched.
    const endOf = (cursor: Cursor): number => (cursor.isStopped ? cursor.endOffset : (ends.get(cursor) ?? 0));
    const due = new Map(this.#withheld.cursors.map((cursor) => [cursor, this.#withheld.of(cursor, endOf(cursor))]));
    const slices = [...due].flatMap(([{ partition, topic }, list]) =>
      list.map((one) => ({ topic, partition, ...one })),
    );
    try {
      if (this.#hasSeenCommits || this.#journal.exists) await this.#writeEntry(cut, groups, slices);
    } catch (error) {
      if (isTransient(asKafkaError(error))) throw error;
      this.#obstacle = "journal";
      this.#journalRefusedMs = this.#parts.target.clock.monotonicMs();
      return false;
    }
    await this.#note(null);
    if (!(await this.#follower.sink.appendWithheld(due))) return false;
    this.#starts = cut.starts;
    this.#withheldSinceMs = null;
    return true;
  }

  async #writeEntry({ readMs }: Cut, groups: readonly Group[], slices: JournalEntry["slices"]): Promise<void> {
    const topicIds = [...this.#follower.topics.values()].flatMap(({ pair }) => pair.copy?.id ?? []);
    const text = JSON.stringify([topicIds, groups]);
    const last = this.#entry;
    if (slices.length === 0 && last?.text === text) return;
    // The entries' times must not go back, even if the clock does.
    const atMs = Math.max(readMs, last?.atMs ?? 0);
    this.#entry = { atMs, readMs, text, offset: await this.#journal.write({ atMs, topicIds, groups, slices }) };
    // What was written before this cut was read is superseded. Later entries of a second process may have newer cuts.
    if (last !== null && last.readMs !== readMs) await this.#journal.deleteBefore(last.offset);
  }

  /** Appends what is withheld for these partitions, without a cut. */
  async #release(cursors: readonly Cursor[]): Promise<void> {
    await this.#note(this.#obstacle);
    await this.#follower.sink.appendWithheld(new Map(cursors.map((cursor) => [cursor, this.#withheld.of(cursor)])));
    this.#withheldSinceMs = null;
  }

  async #note(obstacle: CutObstacle | null): Promise<void> {
    const { source, state } = this.#parts;
    const stored = state.tables.cut.get(source.id);
    const hasJournal = this.#journal.exists;
    if (stored?.obstacle !== obstacle || (hasJournal && !stored.hasJournal))
      await state.write("cut", [[source.id, { obstacle, hasJournal }]]);
  }
}
