// Brings the connector's state into its offsets at no cost for each record. A change of the state is a mark in the
// queue. The last record of a poll, whose offset alone the worker stores, gets the state of the last mark before it.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { positionRecord } from "../position-record.ts";
import type { RecordQueue } from "../task/record-queue.ts";

interface Mark {
  readonly fields: Position;
  /** Null if the state can wait for the next record. */
  readonly onStored: (() => void) | null;
}

export class StateMarks {
  readonly #queue: RecordQueue;
  readonly #marks = new Map<SourceRecord, Mark>();
  #fields: Position;
  #polled: (() => void)[] = [];

  constructor(queue: RecordQueue, fields: Position) {
    this.#queue = queue;
    this.#fields = fields;
  }

  /** With `onStored`, the worker stores the state at once. Before the connector has an offset, that has to wait. */
  add(partition: Position, fields: Position, onStored: (() => void) | null): void {
    const mark = positionRecord({ partition }, this.#queue.lastOffset ?? noOffset);
    this.#marks.set(mark, { fields, onStored });
    this.#queue.push([mark], 0);
  }

  /** Returns the records of a poll as the worker gets them. */
  apply(taken: readonly SourceRecord[]): readonly SourceRecord[] {
    const records = this.#marks.size === 0 ? taken : taken.flatMap((record) => this.#pass(record));
    const last = records.at(-1);
    if (last === undefined || Object.keys(this.#fields).length === 0) return records;
    return records.with(-1, { ...last, sourceOffset: { ...last.sourceOffset, ...this.#fields } });
  }

  #pass(record: SourceRecord): SourceRecord[] {
    const mark = this.#marks.get(record);
    if (mark === undefined) return [record];
    this.#marks.delete(record);
    this.#fields = mark.fields;
    if (mark.onStored === null) return [];
    this.#polled.push(mark.onStored);
    return record.sourceOffset === noOffset ? [] : [{ ...record, isMilestone: true }];
  }

  /** The worker polls again only when it has stored the offset of a milestone. */
  onPolledAgain(): void {
    if (this.#polled.length > 0) for (const onStored of this.#polled.splice(0)) onStored();
  }
}

const noOffset: Position = {};
