// The truncates of resyncs whose rows are still arriving. The new rows overwrite their documents one by one, and the
// documents that are left over are deleted at the end, so that a search never lacks a row. Does no I/O of its own.
//
// No offset is committed past such a truncate. So a task that takes over reads the resync from its beginning, and
// deleting is correct at any time: a deletion that comes too early only hides rows until they arrive.
import type { TopicPartition } from "@blumfeld/connect";
import { groupBy } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { subjectOf } from "../base/copy-notices.ts";
import type { CopyContext, TableChange } from "../base/copy-watch.ts";
import { resyncRowCountOf } from "../base/resync-end.ts";

interface Deferred {
  readonly truncate: TableChange;
  /** Whether the partition has delivered a record that no row of the resync can follow. */
  isPassed: boolean;
  lastRowMs: number;
}

/** The other tasks get this long after the latest row to raise their notices, before a missing one means the end. */
export const quietMsMin = 10_000;

const keyOf = ({ partition, topic }: TopicPartition): string => topicPartitionKey(topic, partition);

export class DeferredTruncates {
  readonly #context: CopyContext;
  readonly #nowMs: () => number;
  readonly #deferred = new Map<string, Deferred>();
  /** By topic, the id of the latest resync whose last row has come. */
  readonly #endedIds = new Map<string, string | null>();

  constructor(context: CopyContext, nowMs: () => number) {
    this.#context = context;
    this.#nowMs = nowMs;
  }

  add(truncate: TableChange): void {
    this.#deferred.set(keyOf(truncate), { truncate, isPassed: false, lastRowMs: this.#nowMs() });
  }

  remove(place: TopicPartition): void {
    this.#deferred.delete(keyOf(place));
  }

  /** Notes a change, and returns the id of the resync that its partition is in, if any. */
  onChange(change: TableChange): string | null {
    const deferred = this.#deferred.size === 0 ? undefined : this.#deferred.get(keyOf(change));
    const isLastRow = change.resyncId !== null && resyncRowCountOf(change.whole) !== null;
    if (isLastRow) this.#endedIds.set(change.topic, change.resyncId);
    if (deferred === undefined) return null;
    deferred.isPassed = isLastRow || change.resyncId === null;
    if (change.resyncId !== null) deferred.lastRowMs = this.#nowMs();
    return deferred.truncate.resyncId;
  }

  /** The truncates of the resyncs of which this task has all its rows. */
  async due(partitionCountOf: (topic: string) => number): Promise<TableChange[]> {
    const { assignment, worker } = this.#context;
    const due: TableChange[] = [];
    for (const [id, all] of groupBy([...this.#deferred.values()], ({ truncate }) => truncate.resyncId)) {
      const { topic } = all[0]!.truncate;
      const own = assignment?.().filter((one) => one.topic === topic) ?? [];
      const isQuiet = all.every(({ lastRowMs }) => this.#nowMs() - lastRowMs >= quietMsMin);
      const hasEnded =
        this.#endedIds.get(topic) === id || (isQuiet && this.#hasEndedElsewhere(topic, own, partitionCountOf(topic)));
      if (!hasEnded) continue;
      const open = own.filter(({ partition }) =>
        all.some((one) => one.truncate.partition === partition && !one.isPassed),
      );
      const hasMoreRows = open.length > 0 && (await worker?.hasUnread?.(open))?.includes(true);
      if (!hasMoreRows) due.push(...all.map(({ truncate }) => truncate));
    }
    return due;
  }

  /**
   * Only one task gets the last row, and the tasks share nothing but their notices. That task withdraws those of its
   * partitions, whereas after a failed resync every partition keeps its notice.
   */
  #hasEndedElsewhere(topic: string, own: readonly TopicPartition[], partitionCount: number): boolean {
    const subjects = new Set(this.#context.notices?.list().map(({ subject }) => subject));
    for (let partition = 0; partition < partitionCount; partition++) {
      const isOwn = own.some((one) => one.partition === partition);
      if (!isOwn && !subjects.has(subjectOf("reading", { topic, partition }))) return true;
    }
    return false;
  }

  /** Lowers the offsets that are to be committed to those of the truncates. */
  safe(wanted: ReadonlyMap<TopicPartition, number>): Map<TopicPartition, number> {
    const limitOf = (place: TopicPartition) => this.#deferred.get(keyOf(place))?.truncate.record.original.offset;
    return new Map([...wanted].map(([place, offset]) => [place, Math.min(offset, limitOf(place) ?? offset)]));
  }
}
