// One table of a task, with its offsets: which records it has, and what its next commit covers.
//
// An input is a partition that the task reads, named `TOPIC/TOPIC_ID/PARTITION`. Marks are further state by topic that
// is committed with the offsets. A `FollowedTopic` applies one topic's changes to a table with keys. A notice is a
// warning that operators see until it is withdrawn.
import { assert } from "@blumfeld/core/base";
import { dayMs, hourMs } from "@blumfeld/core/java";
import {
  type Batch,
  hasLostStaged,
  type Offsets,
  recoveryProperty,
  snapshotsMaxProperty,
  undoneOffsets,
} from "@blumfeld/iceberg";
import { FollowedTopic, type TopicMarks } from "./follow/followed-topic.ts";
import { type Input, knownPartitions, otherRelatives, parseInputName, positionsIn } from "./input.ts";
import type { Context, TableSink } from "./table-sink.ts";

/** With more snapshots than this, the metadata that each commit reads and writes has several megabytes. */
const snapshotsWithoutNoticeMax = 8000;

type MarksByTopic = Readonly<Record<string, TopicMarks>>;

export class TargetTable {
  readonly sink: TableSink;
  /** The offsets that this task has last read or written in the table. */
  offsets = new Map<string, number>();
  #starts: Offsets = new Map();
  /** The results of `offsetOf`, which is called for each record. */
  readonly #nextOffsets = new Map<string, number | null>();
  /** For inputs that have lost their end: the table's offset at that time, and where the next records are. */
  readonly #truncations = new Map<string, { readonly stored: number; readonly offset: number }>();
  newestRecordMs = 0;
  /** Whether a record came since the last commit, also a refused one. */
  isTouched = false;
  /** A batch whose commit has not succeeded yet. */
  batch: Batch | null = null;
  /** No uncommitted file was begun before this time. */
  #beganMs = 0;
  #committedMs = 0;
  #hasRaisedSnapshotNotice = false;
  readonly #context: Context;
  /** For a table with keys: the topics that have had a record, or whose notices may have to go. */
  readonly #followed = new Map<string, FollowedTopic>();
  /** The marks that this task has last read or written in the table. */
  #marks: MarksByTopic = {};

  constructor(sink: TableSink, context: Context) {
    this.sink = sink;
    this.#context = context;
  }

  /**
   * The state with which this table follows the input's topic. It is made at the first call. `inputs` returns all
   * partitions that the task reads.
   */
  followed(input: Input, inputs: () => readonly Input[]): FollowedTopic {
    const { partitionCount, topic } = input;
    let followed = this.#followed.get(topic);
    if (followed !== undefined) return followed;
    const own = new Set(inputs().flatMap((other) => (other.topic === topic ? other.partition : [])));
    // Offsets for partitions of this topic that this task does not read show that another task writes the table too.
    const isShared = knownPartitions(input, this.offsets.keys()).some((partition) => !own.has(partition));
    const isOnlyTopic = () => this.#topics.every((other) => other === topic);
    const marks = Object.hasOwn(this.#marks, topic) ? this.#marks[topic]! : {};
    const hasAllRows = () => this.#topics.every((other) => other === topic || this.#isEmptied(other));
    const assignment = { partitionCount, isShared, isOnlyTopic, hasAllRows };
    followed = new FollowedTopic(this.#context, this.sink, topic, marks, assignment);
    this.#followed.set(topic, followed);
    return followed;
  }

  get #topics(): string[] {
    return [...Object.keys(this.#marks), ...this.#followed.keys()];
  }

  /** Whether a topic has brought no row since its last truncate, and has announced none. */
  #isEmptied(topic: string): boolean {
    const { own } = this.#followed.get(topic)?.marks ?? this.#marks[topic]!;
    return own?.empty !== undefined && own.reading === undefined;
  }

  /** The offset from which on the table lacks an input's records. Tells the worker if the table is ahead of a copy. */
  offsetOf(input: Pick<Input, "ancestors" | "name" | "partition" | "topic">): number | null {
    const { name, partition, topic } = input;
    let offset = this.#nextOffsets.get(name);
    if (offset !== undefined) return offset;
    const [position] = positionsIn(this.offsets, input);
    if (position?.divergence) this.#context.worker?.onDiverged?.({ topic, partition, ...position.divergence });
    offset = position?.nextOffset ?? null;
    const truncation = this.#truncations.get(name);
    if (truncation?.stored === offset) offset = truncation.offset;
    this.#nextOffsets.set(name, offset);
    return offset;
  }

  /** Lets the table take the records that have got the offsets of lost ones. Its next commit lowers its offset. */
  onTruncated({ name }: Input, offset: number): void {
    const stored = this.offsets.get(name) ?? 0;
    if (stored > offset) this.#truncations.set(name, { stored, offset });
    this.#nextOffsets.delete(name);
  }

  /** The offset at which the table once began to read an input or its ancestors. A rollback may go back to there. */
  startOf(input: Pick<Input, "ancestors" | "name">): number | null {
    return positionsIn(this.#starts, input).at(-1)?.nextOffset ?? null;
  }

  /**
   * Whether the group's offsets of these partitions hold for the table. They may not if a rollback or a recovery has set
   * it back. With dynamic routing, no further record may ever name such a table, so the task has to open it by itself.
   */
  isLevelWith(partitions: readonly Pick<Input, "topic">[]): boolean {
    const topics = new Set([...this.offsets.keys()].map((name) => parseInputName(name).topic));
    if (!partitions.some(({ topic }) => topics.has(topic))) return true;
    // Only a table that exists has offsets. A recovery drops a staging branch that has expired or lacks a file.
    const { metadata, use } = this.sink.writer!.table.view;
    if (undoneOffsets(metadata, use.branch, use.writer, this.offsets).size > 0) return false;
    return (metadata.properties[recoveryProperty] ?? "exact") === "exact" && !hasLostStaged(metadata, use);
  }

  /** Whether the table has had records of the input's topic. */
  follows({ topic }: Pick<Input, "topic">): boolean {
    return this.#followed.has(topic) || Object.hasOwn(this.#marks, topic);
  }

  /** The fingerprints of the topic's gaps that are repaired in the table. Call it after `settle`. */
  repairedGaps(topic: string): readonly string[] {
    return this.#followed.get(topic)?.problems.repairedGaps ?? [];
  }

  /** Raises the notices that have come up. Await this before committing the offsets of the records that caused them. */
  async announce(): Promise<void> {
    for (const { problems } of this.#followed.values()) await problems.announce();
  }

  /**
   * Makes the notices agree with the table. Call it when all that the task has taken is committed. Topics with
   * stored marks get their `FollowedTopic` first, so that their outdated notices go even if no record has come.
   */
  async settle(inputs: readonly Input[]): Promise<void> {
    for (const input of inputs) if (Object.hasOwn(this.#marks, input.topic)) this.followed(input, () => inputs);
    if (this.sink.writer === null) return;
    for (const { problems } of this.#followed.values()) await problems.settle();
  }

  /** Raises a notice if the table has many snapshots and no limit on them, and withdraws it when that is over. */
  async watchSnapshots(): Promise<void> {
    const { connector, notices } = this.#context;
    const { name: table, writer } = this.sink;
    if (writer === null || notices === undefined) return;
    const { metadata, properties } = writer.table.view;
    const subject = `snapshots ${table}`;
    const isMany = metadata.snapshots.length > snapshotsWithoutNoticeMax && !(snapshotsMaxProperty in properties);
    const text = `The table ${table} has more than ${snapshotsWithoutNoticeMax} snapshots, so its commits get slow and will fail at last. Give the connector ${connector} the option iceberg.tables.write-props.${snapshotsMaxProperty}=1000, which expires all but that many.`;
    if (isMany && !this.#hasRaisedSnapshotNotice) await notices.raise({ subject, kind: "doubtful", text, table });
    if (!isMany && notices.list().some((one) => one.subject === subject)) await notices.withdraw(subject);
    this.#hasRaisedSnapshotNotice = isMany;
  }

  /** Drops the rows and the batch that are not committed. */
  async drop(): Promise<void> {
    const { batch } = this;
    this.batch = null;
    this.isTouched = false;
    await this.sink.writer?.abort(batch);
  }

  /**
   * Drops what is not committed, and reads the table's offsets and marks again. Each `FollowedTopic` is dropped too,
   * and is made again from its marks when it is needed. `wasMissing` says that the table did not exist until now.
   */
  async reset(nowMs: number, { wasMissing = false } = {}): Promise<void> {
    await this.drop();
    await this.sink.reset();
    this.#beganMs = nowMs;
    this.#committedMs = nowMs;
    // A new table keeps those without marks, because they know the records that were refused before it existed.
    if (!wasMissing) this.#followed.clear();
    if (this.sink.writer === null) return;
    const { marks, offsets, starts } = this.#progress();
    this.offsets = new Map(offsets);
    this.#starts = starts;
    this.#nextOffsets.clear();
    this.#marks = marks as MarksByTopic;
    for (const topic of Object.keys(marks)) this.#followed.delete(topic);
  }

  /**
   * Finishes the files of the rows so far as `batch`, for `commit`, if a commit is due or `isForced`. None is due
   * unless the offsets have advanced. If they have advanced only by records for the task's other tables, one is due
   * just once an hour, so that an idle table does not collect empty snapshots.
   */
  async seal(inputs: readonly Input[], nowMs: number, { isForced = false, isOnlyTable = false }): Promise<void> {
    // An input is omitted if the table has no offset for it yet and nothing was read from it.
    const ranges = this.#offsetRanges(inputs).filter(({ end, expected, start }) => expected !== null || end > start);
    const isAhead = ranges.some(({ end, input }) => end !== this.#nextOffsets.get(input));
    // Until the table has an offset of the copy, each restart would report its divergence and stop the sink again.
    const leavesDivergence = (input: Input): boolean => {
      const divergence = positionsIn(this.offsets, input)[0]?.divergence ?? null;
      return divergence !== null && (input.position ?? 0) > divergence.nextOffset;
    };
    const isOld = nowMs - this.#committedMs >= hourMs;
    const isDue = isAhead && (this.isTouched || isOnlyTable || isOld || inputs.some(leavesDivergence));
    await this.announce();
    if (this.sink.writer !== null && !this.sink.isHalted && (isDue || isForced)) {
      const marks = Object.fromEntries([...this.#followed].map(([topic, followed]) => [topic, followed.marks]));
      const batch = await this.sink.writer.seal(ranges, this.newestRecordMs, marks);
      // Readers keep the former rows until a resync has brought all new ones.
      const isStaged = Object.values({ ...this.#marks, ...marks }).some(({ own }) => own?.reading !== undefined);
      this.batch = { ...batch, isStaged };
    }
    this.isTouched = false;
  }

  /**
   * Commits the batch of finished files that `seal` has made. Without one, it only checks that the table has the
   * expected offsets. Resolves with false if the task has to begin again at the table's offsets.
   */
  async commit(inputs: readonly Input[], nowMs: number): Promise<boolean> {
    const { batch, sink } = this;
    if (batch === null) {
      // A table that is whole again needs the records that it has not taken.
      if (sink.isHalted && (await sink.recover())) return false;
      if (sink.writer !== null && (await sink.damage.checkIdle(sink.writer.table, nowMs))) return false;
      await sink.load();
      // Somebody has rolled the table back to before its columns were rewritten, so the current schema cannot read its
      // files. Beginning again restores the former schema.
      if (sink.writer?.table.view.isBeforeReshape) return false;
      // The table's offsets differ from those that this task expects after a rollback or another task's commit.
      const hasOtherOffsets =
        sink.writer !== null && !sink.writer.continues(this.#progress().offsets, this.#offsetRanges(inputs));
      if (hasOtherOffsets) return false;
    } else {
      // Maintenance deletes uncommitted files as orphans after three days. To stay well clear of that, a batch that was
      // begun more than a day ago is given up.
      if (nowMs - this.#beganMs > dayMs) return false;
      assert(sink.writer !== null, "only a table that exists has a batch");
      const isCommitted = await sink.writer.commit(batch, (marks) => this.#knows(marks as MarksByTopic));
      if (!isCommitted) return false;
      this.#marks = { ...this.#marks, ...(batch.marks as MarksByTopic | undefined) };
      await sink.damage.end();
      // The batch's `stretches` are the ranges of offsets that it covers.
      for (const { end, input, replaced = [] } of batch.stretches) {
        for (const name of replaced) this.offsets.delete(name);
        this.offsets.set(input, end);
        this.#nextOffsets.set(input, end);
        this.#truncations.delete(input);
      }
      this.batch = null;
      this.#committedMs = nowMs;
    }
    this.#beganMs = nowMs;
    return true;
  }

  /**
   * Whether no other task has changed the stored marks of this task's topics. Offsets do not show that if the other task
   * has only read partitions that this one lacks. Tasks that share a topic change its order with every commit, so they
   * only must not erase each other's problems.
   */
  #knows(stored: MarksByTopic): boolean {
    return [...this.#followed].every(([topic, { isShared }]) => {
      const textIn = (marks: MarksByTopic) => JSON.stringify(isShared ? marks[topic]?.state?.problems : marks[topic]);
      return textIn(stored) === textIn(this.#marks);
    });
  }

  /**
   * Whether the task with these inputs runs the table's maintenance. So that not all tasks do, it must read the lowest
   * partition for which the table has an offset, in at least one topic.
   */
  isMaintainedBy(inputs: readonly Input[]): boolean {
    if (this.sink.writer === null || this.sink.isHalted) return false;
    const { offsets } = this.#progress();
    const isLowestPartition = ({ name, partition }: Input): boolean => {
      for (let lower = 0; lower < partition; lower++)
        if (offsets.has(name.replace(/\d+$/, String(lower)))) return false;
      return offsets.has(name);
    };
    return inputs.some(isLowestPartition);
  }

  /**
   * For each input: the offset that the table should have now, and the offsets that the next commit covers. A commit is
   * refused unless the table has `expected`, where null means no offset yet. The range runs from what all tables have
   * stored to what the task has taken, and never ends before `expected`.
   */
  #offsetRanges(inputs: readonly Input[]) {
    return inputs.map((input) => {
      const { name, position, stored } = input;
      const expected = this.offsets.get(name) ?? null;
      const start = (expected === null ? this.startOf(input) : null) ?? stored ?? 0;
      const end = Math.max(this.offsetOf(input) ?? 0, position ?? 0);
      return { input: name, expected, start, end, replaced: otherRelatives(this.offsets, input) };
    });
  }

  #progress() {
    assert(this.sink.writer !== null, "only a table that exists has offsets");
    return this.sink.writer.table.view.progress;
  }
}
