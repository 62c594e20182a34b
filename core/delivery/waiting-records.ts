// Tracks a partition's waiting records, which consumers must not see before their delivery time. All state comes from the partition's log, which is read in
// order, so every leader has the same state. Keeps only where a record is, not its bytes, so each waiting record takes only some hundred bytes of memory.
import { BinaryHeap } from "../base/index.ts";
import { originalProducerId, parseControlKey, type RecordBatchView, RecordCursor } from "../model/index.ts";
import { type DeliveryRecord, deliveryRecordAt, heldRecordBytesMax } from "./held-record.ts";

export interface WaitingRecord {
  /** The offset in the log that the record got when its producer sent it. It identifies the record while it waits. */
  readonly offset: number;
  readonly dueMs: number;
  readonly sizeBytes: number;
  /** The offset of the control record in which delayed delivery has stored this record's key, value and headers. */
  position: number;
  /** The producer of the transaction that the record belongs to, while that transaction is open; otherwise -1. */
  producerId: number;
  /** True while the record is being delivered: `takeDue` has returned it, but the log does not have the control record yet that says that it was delivered. */
  isTaken: boolean;
}

/**
 * Before some batches, a leader writes a control record of the type "held" or "delivered", which announces the batch. After a crash or a change of leaders, the
 * log may have the control record without the batch. The control record is then ignored; the producer got no response for that batch.
 *
 * This function tells whether the log has the announced batch. "awaited": this is not known yet. `position`: the offset of the
 * control record. `offset`: an offset in the announced batch.
 */
export type Partner = (position: number, offset: number) => "here" | "missing" | "awaited";

export class WaitingRecords {
  private readonly byOffset = new Map<number, WaitingRecord>();
  private readonly byProducer = new Map<number, Set<WaitingRecord>>();
  private readonly due = new BinaryHeap<WaitingRecord>(isDueBefore);
  private readonly cursor = new RecordCursor();
  /** About how many bytes the waiting records take in the log. */
  sizeBytes = 0;
  /** How many control records of delayed delivery were ignored because the batch that each belongs to is missing from the log. */
  voidCount = 0;

  get size(): number {
    return this.byOffset.size;
  }

  /** Whether any waiting record belongs to an open transaction. */
  get hasOpenTransactions(): boolean {
    return this.byProducer.size > 0;
  }

  /** The time when the next record is due; null if no record can be delivered. */
  get nextDueMs(): number | null {
    this.dropStale();
    return this.due.first?.dueMs ?? null;
  }

  /**
   * Delayed delivery stores each delayed record in a control record of the log. Returns the offset of the first control record whose delayed record has not
   * been delivered yet; `end` if no record waits.
   */
  floor(end: number): number {
    return firstPosition(this.byOffset.values(), end);
  }

  /**
   * The offset of the first control record that contains a movable record; `end` if there is none. A waiting record is movable if it can be written again at
   * the log's end. This is not possible while the record is being delivered, or while its transaction is open.
   */
  movableFloor(end: number): number {
    return firstPosition(this.before(end), end);
  }

  /**
   * Reads the next batch of the log, and updates which records wait for their delivery time. Some control records belong to a batch that comes later, and count
   * only if the log has that batch. If this is not known yet, returns false and changes nothing.
   */
  read(batch: RecordBatchView, partner: Partner): boolean {
    if (!batch.isControl) return true;
    if (batch.producerId >= 0) {
      this.endTransaction(batch);
      return true;
    }
    const entries: { position: number; note: DeliveryRecord; isHere: boolean }[] = [];
    const cursor = this.cursor.openRecords(batch, batch.recordsBytes);
    while (cursor.next()) {
      const note = deliveryRecordAt(cursor);
      if (note === null) continue;
      const position = cursor.offset;
      const partnerOffset = note.type === "held" ? note.record.offset : note.type === "delivered" ? position + 1 : null;
      const found = partnerOffset === null ? "here" : partner(position, partnerOffset);
      if (found === "awaited") return false;
      entries.push({ position, note, isHere: found === "here" });
    }
    for (const { isHere, note, position } of entries) {
      if (isHere) this.apply(note, position);
      else this.voidCount++;
    }
    return true;
  }

  /**
   * Takes records that are due, sorted by delivery time and then by offset: at most `bytesMax` bytes, but at least one record. They count as waiting until the
   * log says that they were delivered.
   */
  takeDue(nowMs: number, bytesMax: number): WaitingRecord[] {
    const taken: WaitingRecord[] = [];
    let left = bytesMax;
    for (;;) {
      this.dropStale();
      const { first } = this.due;
      if (first === undefined || first.dueMs > nowMs || (first.sizeBytes > left && taken.length > 0)) return taken;
      this.due.pop();
      first.isTaken = true;
      left -= first.sizeBytes;
      taken.push(first);
    }
  }

  /** Call this when the records that `takeDue` returned could not be delivered. They wait again, and `takeDue` returns them later. */
  putBack(records: readonly WaitingRecord[]): void {
    for (const record of records) {
      if (!record.isTaken || this.byOffset.get(record.offset) !== record) continue;
      record.isTaken = false;
      this.due.push(record);
    }
  }

  /**
   * Delayed delivery stores each waiting record in a control record of the log. Returns the waiting records that are stored before `offset` and can be written
   * again at the log's end. This excludes records that are being delivered, and those of open transactions, which may still be aborted.
   */
  before(offset: number): WaitingRecord[] {
    return [...this.byOffset.values()].filter(
      ({ isTaken, position, producerId }) => position < offset && !isTaken && producerId < 0,
    );
  }

  private apply(note: DeliveryRecord, position: number): void {
    if (note.type === "delivered") for (const offset of note.offsets) this.remove(offset);
    if (note.type !== "held" && note.type !== "carried") return;
    const { dueMs, offset, producerId } = note.record;
    const known = this.byOffset.get(offset);
    if (known !== undefined) {
      known.position = position;
      return;
    }
    const sizeBytes = heldRecordBytesMax(note.record);
    const record: WaitingRecord = { offset, dueMs, sizeBytes, position, producerId, isTaken: false };
    this.byOffset.set(offset, record);
    this.sizeBytes += sizeBytes;
    if (producerId < 0) {
      this.due.push(record);
      return;
    }
    const ofProducer = this.byProducer.get(originalProducerId(producerId)) ?? new Set();
    this.byProducer.set(originalProducerId(producerId), ofProducer.add(record));
  }

  private endTransaction(batch: RecordBatchView): void {
    // In a copied log the marker has another id than the one that the control records name.
    const producerId = originalProducerId(batch.producerId);
    const records = this.byProducer.get(producerId);
    if (records === undefined || !this.cursor.openRecords(batch, batch.recordsBytes).next()) return;
    const type = this.cursor.key === null ? null : parseControlKey(this.cursor.key)?.type;
    if (type !== "commit" && type !== "abort") return;
    this.byProducer.delete(producerId);
    for (const record of records) {
      record.producerId = -1;
      if (type === "commit") this.due.push(record);
      else this.remove(record.offset);
    }
  }

  private remove(offset: number): void {
    const record = this.byOffset.get(offset);
    if (record === undefined) return;
    this.byOffset.delete(offset);
    this.sizeBytes -= record.sizeBytes;
  }

  private dropStale(): void {
    const { byOffset, due } = this;
    while (due.first !== undefined && byOffset.get(due.first.offset) !== due.first) due.pop();
  }
}

function firstPosition(records: Iterable<WaitingRecord>, end: number): number {
  let first = end;
  for (const { position } of records) if (position < first) first = position;
  return first;
}

function isDueBefore(one: WaitingRecord, other: WaitingRecord): boolean {
  return one.dueMs < other.dueMs || (one.dueMs === other.dueMs && one.offset < other.offset);
}
