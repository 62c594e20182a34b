// Adds the connector's state to its offsets, without any work for each record. When the state changes, a placeholder
// record, a *mark*, is queued among the records. The worker stores only the offset of a poll's last record, so only
// that record gets the state, as of the last mark before it.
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
  /** The state as of the last mark that a poll has passed. */
  #fields: Position;
  /** The callbacks of the marks that the worker has polled. Their offsets are stored when it polls again. */
  #awaitingStore: (() => void)[] = [];

  constructor(queue: RecordQueue, fields: Position) {
    this.#queue = queue;
    this.#fields = fields;
  }

  /**
   * Queues a change of the state behind the records that are queued already. `fields` is the new state. If
   * `onStored` is given, the worker stores the state at once (provided that the connector has an offset), and
   * `onStored` is called afterwards. If it is null, the state is stored with the next record.
   */
  add(partition: Position, fields: Position, onStored: (() => void) | null): void {
    const mark = positionRecord({ partition }, this.#queue.lastOffset ?? noOffset);
    this.#marks.set(mark, { fields, onStored });
    this.#queue.push([mark], 0);
    if (onStored !== null) this.#queue.wake();
  }

  /** Returns the records of a poll as the worker gets them: marks are applied, and the last record has the state. */
  apply(taken: readonly SourceRecord[]): readonly SourceRecord[] {
    const records = this.#marks.size === 0 ? taken : taken.flatMap((record) => this.#applyIfMark(record));
    const last = records.at(-1);
    if (last === undefined || Object.keys(this.#fields).length === 0) return records;
    return records.with(-1, { ...last, sourceOffset: { ...last.sourceOffset, ...this.#fields } });
  }

  /**
   * Returns an ordinary record as it is. A mark becomes the current state, and is dropped unless somebody waits for it
   * to be stored. It is then returned as a milestone: a record whose offset the worker stores before it polls again.
   */
  #applyIfMark(record: SourceRecord): SourceRecord[] {
    const mark = this.#marks.get(record);
    if (mark === undefined) return [record];
    this.#marks.delete(record);
    this.#fields = mark.fields;
    if (mark.onStored === null) return [];
    this.#awaitingStore.push(mark.onStored);
    // A connector that has no position in the log yet has no offset that could carry the state.
    return record.sourceOffset === noOffset ? [] : [{ ...record, isMilestone: true }];
  }

  /** Tells those who wait for a state that it is stored. That is certain once the worker polls again. */
  onPolledAgain(): void {
    if (this.#awaitingStore.length > 0) for (const onStored of this.#awaitingStore.splice(0)) onStored();
  }
}

const noOffset: Position = {};
