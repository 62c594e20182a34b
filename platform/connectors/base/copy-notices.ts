// The notices of a sink whose copy of a table differs from the table, or may. They never quote a row.
import type { NoticeBoard, NoticeInit, TopicPartition } from "@blumfeld/connect";
import { shellWord } from "@blumfeld/core/base";
import { gapsBefore } from "@blumfeld/service/notices";

export type CopyFault = "truncate" | "deletes" | "refused" | "order" | "columns" | "key" | "emptied" | "reading";

/** The settings cause these, so they are about a whole topic. */
const ofTopics: readonly CopyFault[] = ["truncate", "deletes"];
const doubtful: readonly CopyFault[] = ["order", "columns", "key"];

/** What a notice is about: a partition, and the table in the source's database. */
export interface FaultPlace extends TopicPartition {
  readonly table: string;
}

/** Most notices belong to a partition, because each partition meets the reading that repairs them at its own time. */
export const subjectOf = (fault: CopyFault, { partition, topic }: TopicPartition): string =>
  ofTopics.includes(fault) ? `copy-${fault}:${topic}` : `copy-${fault}:${topic}-${partition}`;

export class CopyNotices {
  readonly #board: NoticeBoard | undefined;
  /** When this task has last found each fault. */
  readonly #foundMs = new Map<string, number>();
  readonly #unsent = new Map<string, NoticeInit>();

  constructor(board: NoticeBoard | undefined) {
    this.#board = board;
  }

  /** Notes a fault for `store`. One that every record shows is raised once in a run, so that it can be dismissed. */
  add(fault: CopyFault, place: FaultPlace, text: () => string): void {
    const subject = subjectOf(fault, place);
    const isLasting = fault === "deletes" || fault === "key" || fault === "order";
    const isKnown = this.#foundMs.has(subject) && (isLasting || this.#unsent.has(subject));
    this.#foundMs.set(subject, Date.now());
    if (isKnown) return;
    const { table, topic } = place;
    // The topic stands in for a table that no record has named.
    const isNamed = table !== topic;
    this.#unsent.set(subject, {
      subject,
      kind: doubtful.includes(fault) ? "doubtful" : "missing",
      table,
      text: text(),
      repair: `blum resync SOURCE_CONNECTOR ${isNamed ? shellWord(table) : "TABLE"}`,
      resync: isNamed ? { topic, table } : { topic },
    });
  }

  get hasUnsent(): boolean {
    return this.#unsent.size > 0;
  }

  doubtOrder(place: FaultPlace): void {
    this.add(
      "order",
      place,
      () =>
        `Keys of ${place.topic} have changed their partition, as when partitions are added. So the copy of ${place.table} may have older values, and rows that were deleted.`,
    );
  }

  /** `names`: the fields of the records' keys, of which the copy uses only `ownCount`. */
  doubtKey(place: FaultPlace, names: readonly string[], ownCount: number): void {
    this.add(
      "key",
      place,
      () =>
        `The key of ${place.table} is (${names.join(", ")}), but its copy uses only ${ownCount} of these fields, so rows may replace and delete each other. Give the copy the whole key.`,
    );
  }

  awaitReading(place: FaultPlace): void {
    this.add(
      "reading",
      place,
      () =>
        `The copy of ${place.table} keeps its former rows until a resync has ended. If that has failed, start another.`,
    );
  }

  missLaterRows(place: FaultPlace): void {
    const { partition, table, topic } = place;
    this.add(
      "emptied",
      place,
      () =>
        `A truncate of ${table} has removed later rows from its copy, which ${topic}-${partition} had delivered before it.`,
    );
  }

  /** When this task has last found the fault; −Infinity if it has not. */
  foundMs(fault: CopyFault, place: TopicPartition): number {
    return this.#foundMs.get(subjectOf(fault, place)) ?? Number.NEGATIVE_INFINITY;
  }

  /** Await this before offsets pass the faults. A notice that stands keeps the text of its first fault. */
  async store(): Promise<void> {
    for (const [subject, notice] of this.#unsent) {
      if (this.#board?.list().some((each) => each.subject === subject) === false) await this.#board.raise(notice);
      this.#unsent.delete(subject);
    }
  }

  /** Also ends the notices of the partitions that the topic had before it was created again. No reading reaches them. */
  async withdraw(
    faults: readonly CopyFault[],
    place: TopicPartition,
    partitionCount = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    const isOfFormerPartition = (subject: string): boolean => {
      const partition = Number(subject.slice(subject.lastIndexOf("-") + 1));
      return (
        partition >= partitionCount && faults.some((fault) => subjectOf(fault, { ...place, partition }) === subject)
      );
    };
    const former = this.#board?.list().flatMap(({ subject }) => (isOfFormerPartition(subject) ? subject : [])) ?? [];
    for (const subject of [...faults.map((fault) => subjectOf(fault, place)), ...former]) {
      this.#foundMs.delete(subject);
      this.#unsent.delete(subject);
      await this.#board?.withdraw(subject);
    }
  }

  /** Call this when the copy has followed the truncate of a new reading, before it takes further batches. */
  async withdrawGaps(place: TopicPartition, partitionCount: number): Promise<void> {
    const board = this.#board;
    if (board === undefined) return;
    for (const { subject } of gapsBefore(board, place, partitionCount)) await board.withdraw(subject);
  }
}
