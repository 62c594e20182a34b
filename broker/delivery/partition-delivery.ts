// Delivers the delayed records of one partition, as long as this broker leads it in the same leader epoch. Finds delayed records in the committed log, and
// appends each one again when it is due. If a log segment is to be deleted, the delayed records in it that are not due yet are first written again at the log's
// end: they are "moved". All of this happens in `work`, one step at a time. A step is started when the high watermark has moved, a record is due, or a deletion
// waits. Nothing has to be stored elsewhere: a new leader finds everything in the log.
import { type Clock, DiskError, type Logger, mebibyte, type TimerHandle, type Timers } from "@blumfeld/core/base";
import {
  checkpointBatch,
  type DelayRules,
  deliveryBatches,
  deliveryRecordAt,
  divideBatch,
  groupsWithin,
  type HeldRecord,
  heldBatch,
  type Partner,
  type WaitingRecord,
  WaitingRecords,
} from "@blumfeld/core/delivery";
import { type BatchDivider, decompressedRecordsBytesMax, type PartitionLog } from "@blumfeld/core/log";
import { iterateBatches, offsetOf, type RecordBatchView, RecordCursor } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import type { Partition } from "../partition/partition.ts";
import { readSlice, walkLog } from "./log-walk.ts";

/** Limits how much a new leader has to read to find all delayed records. */
export interface DeliveryBounds {
  /** After this many appended bytes the leader writes a checkpoint: a record with the offset below which no delayed record waits. */
  readonly checkpointBytes: number;
  /**
   * How many bytes of the log may come after a delayed record that still waits. If there are more, the leader writes the waiting records again at the log's
   * end.
   */
  readonly walkBytesMax: number;
}

const deliveryBoundsDefault: DeliveryBounds = {
  checkpointBytes: 16 * mebibyte,
  walkBytesMax: 256 * mebibyte,
};
/** The pause before a failed or refused step of delayed delivery is tried again. */
export const retryMs = 1000;
/** The longest time between two checks for due records. No timer runs longer, because somebody may change the wall clock meanwhile. */
const sleepMsMax = 60_000;
const heldSliceBytes = 64 * 1024;

export interface DeliveryPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly onDelivered: (count: number) => void;
  readonly bounds?: DeliveryBounds;
}

export class PartitionDelivery {
  readonly partition: Partition;
  readonly waiting = new WaitingRecords();
  private readonly ports: DeliveryPorts;
  private readonly bounds: DeliveryBounds;
  private readonly log: PartitionLog;
  private readonly leaderEpoch: number;
  /** The offset up to which this leader has searched the log for records that wait for their delivery time; -1 until it knows where to start. */
  private offset = -1;
  /**
   * The batches that this leader has appended for delayed delivery, and has not read back from the log yet. It reads each of them when it is committed.
   * `heldCount`: how many newly delayed records the batch contains; 0 for batches that the leader has created itself, for example to deliver records that are
   * due.
   */
  private written: { readonly offset: number; readonly heldCount: number }[] = [];
  private unreadHeldCount = 0;
  /**
   * Where the log ended when this leader last moved delayed records, that is, wrote them again at the log's end. Until the leader has read the log up to this
   * offset, it does not know the new places of these records. It moves no records in that time, because it would move the same ones again.
   */
  private carriedEnd = 0;
  private bytesAtCheckpoint = 0;
  private roomWaits: { readonly offset: number; readonly onRoom: () => void }[] = [];
  private timer: TimerHandle | null = null;
  /**
   * The number of void control records that the last checkpoint covers. A control record of delayed delivery announces a batch, and it is void if the log does
   * not have that batch. New leaders start to read at the checkpoint's offset, so they do not have to read the void control records before it. Once the log has
   * more void control records than this number, a new checkpoint is needed.
   */
  private settledVoidCount = 0;
  /** True if the last append was refused, or could not be made because too few replicas are in sync. It is tried again after `retryMs`. */
  private isHeldUp = false;
  private isWorking = false;
  /** The error that was logged last. Damage gives the same one until it is repaired. */
  private failure: string | null = null;
  private isWoken = false;
  private isClosed = false;

  constructor(partition: Partition, ports: DeliveryPorts) {
    this.partition = partition;
    this.ports = ports;
    this.bounds = ports.bounds ?? deliveryBoundsDefault;
    this.log = partition.leaderLog;
    this.leaderEpoch = partition.leaderEpoch;
  }

  /** Whether this broker still leads the partition in the leader epoch for which this object was created, and the partition still has the same log. */
  get isCurrent(): boolean {
    const { log, partition } = this;
    if (this.isClosed || log.config.follows !== "") return false;
    return partition.isLeader && partition.leaderEpoch === this.leaderEpoch && partition.log === log;
  }

  /** Whether this broker has read everything that earlier leaders wrote to the partition, and so knows all delayed records. */
  get isLoaded(): boolean {
    return this.offset >= this.partition.leaderEpochStartOffset;
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.log.waitingFloor.offset = 0;
    for (const { onRoom } of this.roomWaits.splice(0)) onRoom();
  }

  /** Splits a client's batch into records that are delivered now and delayed ones. */
  readonly divide: BatchDivider = (batch, firstOffset, decompressed) => {
    const { config } = this.log;
    const { delayMsMax, recordsMax } = config.delayedDelivery!;
    const rules: DelayRules = {
      nowMs: this.ports.clock.wallMs(),
      delayMsMax,
      roomCount: recordsMax - this.waiting.size - this.unreadHeldCount,
      batchBytesMax: config.messageBytesMax,
      decompressedBytesMax: decompressedRecordsBytesMax(config),
    };
    const division = divideBatch(batch, firstOffset, decompressed, rules);
    if (division?.kind === "divided") this.noteWritten(firstOffset, division.aheadCount);
    return division;
  };

  /**
   * Calls `onRoom` when no delayed record is below `offset` any more, so that `offset` can become the log start offset. If this broker stops leading the
   * partition before that, `onRoom` is called then.
   */
  makeRoom(offset: number, onRoom: () => void): void {
    this.roomWaits.push({ offset, onRoom });
    this.wake();
  }

  onHighWatermark(): void {
    if (this.written.length > 0 || this.waiting.hasOpenTransactions || !this.isLoaded || this.roomWaits.length > 0)
      this.wake();
  }

  wake(): void {
    this.isWoken = true;
    if (this.isWorking || !this.isCurrent) return;
    this.isWorking = true;
    void this.workOff().finally(() => {
      this.isWorking = false;
      if (this.isWoken) this.wake();
    });
  }

  private async workOff(): Promise<void> {
    try {
      while (this.isWoken && this.isCurrent) {
        this.isWoken = false;
        this.isHeldUp = false;
        await this.work();
      }
      this.failure = null;
      this.sleep();
    } catch (error) {
      if (!this.isCurrent) return;
      const { logger } = this.ports;
      const code = error instanceof DiskError ? error.code : null;
      if (this.failure !== String(error))
        logger.error(
          { partition: this.partition.name, code, err: error },
          `delayed delivery cannot continue: ${error}`,
        );
      this.failure = String(error);
      this.sleepFor(retryMs);
    }
  }

  private async work(): Promise<void> {
    await this.readOn();
    if (!this.isLoaded || !this.isCurrent) return;
    while (await this.deliver());
    if (this.isCurrent) await this.keepUp();
  }

  // --- reading the log -------------------------------------------------------------------------

  private async readOn(): Promise<void> {
    const { log } = this;
    if (this.offset < 0) {
      const { bytes, floor } = await findFloor(log);
      this.offset = floor;
      this.bytesAtCheckpoint = log.sizeBytes - bytes;
    }
    while (this.isCurrent) {
      const end = log.highWatermark;
      // Once this leader has read everything that earlier leaders wrote (`isLoaded`), only the batches that it has itself written for delayed delivery matter.
      // `written` lists them, so skip to the first of these. While a transaction is open, skip nothing, because `written` does not list transaction markers.
      if (this.isLoaded && !this.waiting.hasOpenTransactions)
        this.offset = Math.max(this.offset, Math.min(this.written[0]?.offset ?? end, end));
      const before = this.offset;
      if (before >= end) return;
      this.offset = await walkLog(log, before, end, (batch) => this.waiting.read(batch, this.partner));
      this.forgetWritten();
      if (this.offset === before) return;
    }
  }

  /**
   * Tells whether the log has the batch that belongs to a control record of delayed delivery. A leader writes the control record first and the batch after it,
   * so the batch may be missing.
   *
   * If this leader wrote the control record, it also writes the batch. The answer is "awaited" until the batch is committed, and then "here".
   *
   * If an earlier leader wrote the control record, the batch may have been lost when the leader changed. The leader epoch at the batch's offset shows this. If
   * it is the same as that of the control record, the batch is "here", otherwise "missing".
   */
  private readonly partner: Partner = (position, offset) => {
    const start = this.partition.leaderEpochStartOffset;
    // Copies have the epoch in which they were copied, which may change between the two batches.
    const { copiedEndOffset } = this.log;
    if (position < copiedEndOffset) return offset < copiedEndOffset ? "here" : "missing";
    // No checksum covers the epoch in the control record's header, so the log is asked for both.
    const leaderEpoch = this.log.epochForOffset(offsetOf(position));
    if (position < start)
      return offset < start && this.log.epochForOffset(offsetOf(offset)) === leaderEpoch ? "here" : "missing";
    return offset < this.log.highWatermark ? "here" : "awaited";
  };

  private noteWritten(offset: number, heldCount: number): void {
    this.written.push({ offset, heldCount });
    this.unreadHeldCount += heldCount;
  }

  private forgetWritten(): void {
    let read = 0;
    for (; read < this.written.length && this.written[read]!.offset < this.offset; read++)
      this.unreadHeldCount -= this.written[read]!.heldCount;
    if (read > 0) this.written = this.written.slice(read);
  }

  // --- delivering ------------------------------------------------------------------------------

  /** Appends one batch of delayed records that are due. Returns whether there may be more of them. */
  private async deliver(): Promise<boolean> {
    if (!this.canAppend()) return false;
    const { clock, onDelivered } = this.ports;
    const isSwitchedOff = this.log.config.delayedDelivery?.isOpen === false;
    const taken = this.waiting.takeDue(isSwitchedOff ? Number.POSITIVE_INFINITY : clock.wallMs(), this.batchBytesMax);
    if (taken.length === 0) return false;
    const records = await this.heldRecords(taken).catch((error: unknown) => {
      this.waiting.putBack(taken);
      throw error;
    });
    if (records.length === 0) return true;
    const isAppended = this.append(deliveryBatches(records, clock.wallMs()), () => this.waiting.putBack(taken));
    if (isAppended) onDelivered(records.length);
    else this.waiting.putBack(taken);
    return isAppended;
  }

  private get batchBytesMax(): number {
    const { messageBytesMax, segmentBytes } = this.log.config;
    return Math.min(messageBytesMax, segmentBytes / 4);
  }

  private canAppend(): boolean {
    if (!this.isCurrent) return false;
    this.isHeldUp = this.partition.isBelowMinIsr;
    return !this.isHeldUp;
  }

  private append(batches: Buffer, onLost: () => void): boolean {
    const { partition, ports } = this;
    if (!this.canAppend()) return false;
    const outcome = partition.append(batches, { origin: "coordinator", nowMs: ports.clock.wallMs() });
    if (outcome.kind === "refused") {
      ports.logger.error({ partition: partition.name, code: outcome.errorCode }, outcome.message);
      this.isHeldUp = true;
      return false;
    }
    this.noteWritten(outcome.firstOffset, 0);
    partition.wait({
      requiredOffset: outcome.lastOffset + 1,
      needsCommit: true,
      onAppendDone: (errorCode) => {
        // KAFKA_STORAGE_ERROR means that the records were not written to the log, so they must be appended again. With any other code, the records are in the
        // log, and this broker finds them when it reads on.
        if (errorCode !== ErrorCode.KAFKA_STORAGE_ERROR) return;
        onLost();
        this.sleepFor(retryMs);
      },
    });
    return true;
  }

  /** Reads the delayed records, in the given order. Rejects at damage, and leaves out records that were given up. */
  private async heldRecords(wanted: readonly WaitingRecord[]): Promise<HeldRecord[]> {
    const { log } = this;
    const found = new Map<number, HeldRecord>();
    const positions = wanted.map(({ position }) => position).sort((one, other) => one - other);
    const asked = new Set(positions);
    for (let next = 0; next < positions.length;) {
      const bytes = await readSlice(log, positions[next]!, log.highWatermark, heldSliceBytes);
      let end = positions[next]! + 1;
      for (const batch of iterateBatches(bytes ?? Buffer.alloc(0))) {
        end = Math.max(end, batch.nextOffset);
        if (batch.isControl) takeHeld(batch, asked, found);
      }
      while (next < positions.length && positions[next]! < end) next++;
    }
    const missing = wanted.filter(({ offset }) => !found.has(offset));
    if (missing.length > 0 && this.isCurrent) {
      const fields = { partition: this.partition.name, offset: missing[0]!.position, count: missing.length };
      this.ports.logger.error(
        fields,
        "records that wait for their delivery time cannot be read on this broker and are not delivered",
      );
    }
    return wanted.flatMap(({ offset }) => found.get(offset) ?? []);
  }

  // --- moving records and checkpoints ----------------------------------------------------------

  private async keepUp(): Promise<void> {
    const { log, waiting } = this;
    const floor = waiting.floor(this.offset);
    log.waitingFloor.offset = floor;
    const wanted = this.wantedFloor();
    if (floor < wanted && this.offset >= this.carriedEnd) {
      await this.carry(wanted);
      this.carriedEnd = log.logEndOffset;
    }
    const ready = this.roomWaits.filter(({ offset }) => offset <= floor);
    this.roomWaits = this.roomWaits.filter(({ offset }) => offset > floor);
    for (const { onRoom } of ready) onRoom();
    const isSettling = this.hasNewVoids && floor >= this.partition.leaderEpochStartOffset;
    if (!isSettling && Math.abs(log.sizeBytes - this.bytesAtCheckpoint) < this.bounds.checkpointBytes) return;
    if (!this.append(checkpointBatch(floor, this.ports.clock.wallMs()), () => {})) return;
    this.bytesAtCheckpoint = log.sizeBytes;
    if (isSettling) this.settledVoidCount = waiting.voidCount;
  }

  /**
   * True if the log has a void control record that no checkpoint covers yet. A control record is void if the batch that it announces is missing from the log.
   * Compaction may later remove the records around it, and then a new leader could not tell that it is void. A checkpoint prevents this, because new leaders
   * start to read there.
   */
  private get hasNewVoids(): boolean {
    return this.waiting.voidCount > this.settledVoidCount;
  }

  /**
   * The offset below which no delayed record should wait, because retention or a deletion is to remove that part of the log, or because a new leader would have
   * to read too much. Records that wait below it are written again at the log's end.
   */
  private wantedFloor(): number {
    const { log, waiting } = this;
    const asked = this.roomWaits.map(({ offset }) => offset);
    const bytesMax = Math.max(this.bounds.walkBytesMax, 8 * waiting.sizeBytes);
    const isBehind = (offset: number): boolean => log.waitingFloor.bytesBehind(offset) > bytesMax;
    // A new leader has to read the log from the first record that still waits for its delivery time. If waiting records are far behind the end of the log, this
    // leader therefore writes them again at the end. It cannot do that with some of them, such as those of open transactions. If all records that are far
    // behind are of this kind, nothing is written again.
    const isFarBack = isBehind(log.waitingFloor.offset) && isBehind(waiting.movableFloor(this.offset));
    const unsettled = this.hasNewVoids ? this.partition.leaderEpochStartOffset : 0;
    return Math.max(log.waitingFloor.wantedOffset, isFarBack ? this.offset : 0, unsettled, ...asked);
  }

  private async carry(below: number): Promise<void> {
    const groups = groupsWithin(this.waiting.before(below), ({ sizeBytes }) => sizeBytes, this.batchBytesMax);
    for (const group of groups) {
      const records = await this.heldRecords(group);
      const found = new Set(records.map(({ offset }) => offset));
      // The broker moves a waiting record by writing it again at the log's end. It can do this only with records that it can read. The others are marked with
      // `isTaken`, so that it does not try to move them again and again.
      for (const record of group) record.isTaken ||= !found.has(record.offset);
      if (records.length === 0) continue;
      // The moved records need no producer id and no transaction marker: records of a transaction are moved only after it was committed.
      const settled = records.map((record) => ({ ...record, producerId: -1 }));
      if (!this.append(heldBatch("carried", settled, this.ports.clock.wallMs()), () => {})) return;
    }
  }

  // --- timer -----------------------------------------------------------------------------------

  private sleep(): void {
    const { nextDueMs } = this.waiting;
    if (this.isHeldUp) this.sleepFor(retryMs);
    else if (nextDueMs !== null) this.sleepFor(Math.max(nextDueMs - this.ports.clock.wallMs(), 0));
  }

  private sleepFor(delayMs: number): void {
    if (this.isClosed) return;
    this.timer?.cancel();
    this.timer = this.ports.timers.after(Math.min(delayMs, sleepMsMax), () => this.wake());
  }
}

/**
 * Finds the offset below which no delayed record waits, according to the log's last checkpoint: a new leader starts to read there. Without a checkpoint, this
 * is the beginning of the log. Also returns how many bytes of the log were read to find it.
 */
async function findFloor(log: PartitionLog): Promise<{ floor: number; bytes: number }> {
  const end = log.highWatermark;
  const cursor = new RecordCursor();
  let upTo: number = end;
  let bytes = 0;
  for (let span = 1024; ; span *= 4) {
    const start = log.localLogStartOffset;
    const from = Math.max(start, end - span);
    let floor = -1;
    await walkLog(log, from, upTo, (batch) => {
      bytes += batch.sizeBytes;
      if (!batch.isControl || batch.producerId >= 0) return true;
      cursor.openRecords(batch, batch.recordsBytes);
      while (cursor.next()) {
        const note = deliveryRecordAt(cursor);
        if (note?.type === "checkpoint") floor = note.floor;
      }
      return true;
    });
    if (floor >= 0 || from === start || log.isClosed) return { floor: Math.max(floor, start), bytes };
    upTo = from;
  }
}

function takeHeld(batch: RecordBatchView, asked: ReadonlySet<number>, found: Map<number, HeldRecord>): void {
  const cursor = new RecordCursor().openRecords(batch, batch.recordsBytes);
  while (cursor.next()) {
    if (!asked.has(cursor.offset)) continue;
    const note = deliveryRecordAt(cursor);
    if (note?.type === "held" || note?.type === "carried") found.set(note.record.offset, note.record);
  }
}
