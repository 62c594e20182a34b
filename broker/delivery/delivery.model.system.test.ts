// Compares delayed delivery with a simple model: consumers see each acknowledged record once, and never before its time. Each test has a random history of one
// partition, with all kinds of producers that repeat unanswered batches, lagging replicas, and leaders that fail in the middle of a write. In some tests, old
// records are deleted by retention and by DeleteRecords. In the others, the log is compacted. Of all records with the same key, compaction must then keep the
// one that consumers saw last.

import { seededRandom } from "@blumfeld/core/base";
import type { PartitionImage } from "@blumfeld/core/controller";
import { deliveryRecordAt } from "@blumfeld/core/delivery";
import { cleanerSettingsDefault, LogCleaner, type PartitionLog } from "@blumfeld/core/log";
import {
  batchIsControl,
  controlKey,
  endTxnMarkerValue,
  iterateBatches,
  offsetOf,
  RecordBatchBuilder,
  type RecordBatchView,
  RecordCursor,
} from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { CommittedReader, LatestOfKeys, type SeenRecord } from "@blumfeld/testing/support/log/committed-reader.ts";
import { type LogWorld, logWorld, manualTimers, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { testSeeds } from "@blumfeld/testing/support/test-seeds.ts";
import { expect, test } from "vitest";
import { Partition, type PartitionContext } from "../partition/partition.ts";
import { noReplication } from "../partition/partition-replication.ts";
import { TopicTraffic } from "../partition/topic-traffic.ts";
import { PartitionDelivery } from "./partition-delivery.ts";

const stepCount = 120;
const delayMsMax = 6000;
const keyCount = 8;
const bounds = { checkpointBytes: 4000, walkBytesMax: 12_000 };
const emptyingMs = 2000;

interface Sent {
  readonly name: string;
  readonly dueMs: number;
  /** What has become of the record so far. "open": it is part of a transaction that has not ended. */
  outcome: "sent" | "acknowledged" | "open" | "aborted";
}

/** A batch or marker that its sender repeats until it is answered. */
interface Pending {
  readonly bytes: Buffer;
  readonly onAnswered: () => void;
}

interface Client {
  readonly producerId: number;
  readonly isTransactional: boolean;
  sequence: number;
  pending: Pending | null;
  open: Sent[];
}

class Life {
  readonly sent: Sent[] = [];
  readonly seen = new Map<string, number>();
  readonly latest = new LatestOfKeys();
  readonly isCompacted: boolean;
  private readonly random: (below: number) => number;
  private readonly world: LogWorld;
  private readonly timers = manualTimers();
  private readonly log: PartitionLog;
  private readonly partition: Partition;
  private delivery!: PartitionDelivery;
  private epoch = 0;
  private committed = 0;
  private isDirty = false;
  /** A consumer that reads the partition during the whole test. */
  private readonly reader = new CommittedReader((record) => this.note(record));
  private readonly clients: Client[] = [-1, -1, 1, 2, 3, 4].map((producerId) => ({
    producerId,
    isTransactional: producerId > 2,
    sequence: 0,
    pending: null,
    open: [],
  }));

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.random = (below) => random.uint32() % below;
    this.isCompacted = seed % 2 === 0;
    this.world = logWorld({
      segmentBytes: 6000,
      retentionMs: -1,
      retentionBytes: 8000,
      cleanupPolicy: { delete: !this.isCompacted, compact: this.isCompacted },
      minCleanableDirtyRatio: 0,
      deleteRetentionMs: emptyingMs,
      delayedDelivery: { isOpen: true, delayMsMax, recordsMax: 1000 },
    });
    this.log = this.world.create();
    const host: PartitionContext = {
      nodeId: 1,
      replication: noReplication,
      remote: null,
      nowMs: () => this.world.nowMs,
      markDirty: () => {
        this.isDirty = true;
      },
      onAppend: (partition) => host.markDirty(partition),
      trafficOf: () => new TopicTraffic(),
    };
    this.partition = new Partition(host, "topic", "AAAAAAAAAAAAAAAAAAAAAQ" as Partition["topicId"], 0, this.log);
    this.lead();
  }

  async step(): Promise<void> {
    const what = this.random(20);
    if (what < 9) this.send(this.clients[this.random(this.clients.length)]!);
    else if (what < 12) this.passTime(this.random(1500));
    else if (what < 16) this.committed = this.boundary();
    else if (what < 18) this.changeLeaders();
    else if (this.isCompacted) await this.compact();
    else if (this.mayForget) {
      if (what === 18) this.log.deleteOldSegments(this.world.nowMs);
      else await this.deleteRecords();
    }
    await this.settle();
  }

  /** Commits all records, so that every producer gets its responses. Then advances the clock until every delayed record has been delivered. */
  async end(): Promise<void> {
    for (let round = 0; round < 4; round++) {
      for (const client of this.clients) {
        this.committed = Number.MAX_SAFE_INTEGER;
        if (client.pending !== null || client.open.length > 0) this.send(client, true);
        await this.settle();
      }
    }
    for (let round = 0; round < 10; round++) {
      this.passTime(1000);
      await this.settle();
    }
    const unanswered = this.clients.filter(({ open, pending }) => pending !== null || open.length > 0);
    expect(unanswered.map(({ producerId }) => producerId)).toEqual([]);
  }

  /**
   * Appends other records until the leader has written new checkpoints, and then compacts the log. A checkpoint is a control record that contains an offset.
   * All delayed records before this offset have been delivered.
   */
  async writeOn(): Promise<void> {
    for (let round = 0; round < 6; round++) {
      const builder = new RecordBatchBuilder();
      builder.append(this.world.nowMs, "filler", "filler ".padEnd(bounds.checkpointBytes, "."));
      this.partition.append(builder.build(), {
        origin: "client",
        nowMs: this.world.nowMs,
        divide: this.delivery.divide,
      });
      this.committed = Number.MAX_SAFE_INTEGER;
      this.delivery.wake();
      await this.settle();
    }
    await this.compact();
  }

  private async compact(): Promise<void> {
    const { log, world } = this;
    // Compaction leaves out the active segment. Closing it makes all records available for compaction.
    log.roll();
    log.writePending();
    let passCount = 0;
    const cleaner = new LogCleaner({
      clock: world.environment.clock,
      timers: this.timers,
      logger: quietLogger,
      saveOffsets() {},
      settings: () => cleanerSettingsDefault,
      logs: () => (passCount++ === 0 ? [log] : []),
    });
    await cleaner.tick();
    expect(cleaner.uncleanableIn(log.directory).partitionCount).toBe(0);
  }

  /**
   * What a consumer finds now if it starts at the log start offset: the latest record of each key. `heldCount`: how many control records of delayed delivery
   * the log still has. Control records of the type "checkpoint" are not counted.
   */
  readAgain(): { latest: ReadonlyMap<string, string>; heldCount: number } {
    const latest = new LatestOfKeys();
    const cursor = new RecordCursor();
    let heldCount = 0;
    this.readOn(new CommittedReader((record) => latest.note(record)), (batch) => {
      if (!batch.isControl || batch.producerId >= 0) return;
      cursor.openRecords(batch, batch.recordsBytes);
      while (cursor.next()) if (deliveryRecordAt(cursor)?.type !== "checkpoint") heldCount++;
    });
    return { latest: latest.names, heldCount };
  }

  get waitingCount(): number {
    return this.delivery.waiting.size;
  }

  /**
   * Whether the test may delete records now. It must not do so while a consumer of committed records still has some to read, or while a producer may still
   * repeat its last batch. If this batch were deleted, the log would forget the producer, and would accept the repeated batch as a new one. Kafka's log would
   * also do that.
   */
  private get mayForget(): boolean {
    this.see();
    return (
      this.log.lastStableOffset === this.log.highWatermark && this.clients.every(({ pending }) => pending === null)
    );
  }

  private lead(): void {
    this.apply(1);
    this.partition.followers = {
      committedOffset: (end) => Math.min(end, Math.max(this.committed, this.log.highWatermark)),
    };
    const { timers, world } = this;
    const clock = world.environment.clock;
    const ports = { clock, timers, logger: quietLogger, onDelivered() {}, bounds };
    this.delivery = new PartitionDelivery(this.partition, ports);
    this.delivery.wake();
  }

  private apply(leader: number): void {
    const image = { leader, leaderEpoch: ++this.epoch, partitionEpoch: this.epoch, isr: [1], replicas: [1] };
    this.partition.apply(image as unknown as PartitionImage);
  }

  /** Another replica becomes the leader. It has all committed records, and those uncommitted records that it had already fetched from the old leader. */
  private changeLeaders(): void {
    const end = this.boundary();
    this.delivery.close();
    this.apply(2);
    this.log.truncateTo(offsetOf(end));
    this.lead();
  }

  /**
   * Returns a random offset: the high watermark, or the end of a later batch. The test uses it as the new end of the committed records, or of the next leader's
   * log.
   */
  private boundary(): number {
    const { log } = this;
    this.log.writePending();
    const ends = [log.highWatermark as number];
    for (const batch of this.batches(log.highWatermark, log.writtenEndOffset)) ends.push(batch.nextOffset);
    return ends[this.random(ends.length)]!;
  }

  private batches(from: number, upTo: number) {
    const slice = this.log.read(offsetOf(from), { bytesMax: 1e9, upTo: offsetOf(upTo), minOneBatch: true });
    if (slice.kind !== "slice") return [];
    const bytes = Buffer.alloc(slice.sizeBytes);
    slice.file.read(bytes, slice.position);
    return [...iterateBatches(bytes)].filter(({ baseOffset }) => baseOffset >= from);
  }

  private passTime(ms: number): void {
    this.world.nowMs += ms;
    this.timers.advance(ms);
  }

  private async deleteRecords(): Promise<void> {
    const target = this.log.highWatermark;
    this.delivery.makeRoom(target, () => {
      if (this.mayForget && !this.log.waitingFloor.isBelow(target)) this.log.deleteRecordsBefore(target);
    });
    await this.settle();
  }

  private send(client: Client, isEnding = false): void {
    client.pending ??=
      isEnding || (client.open.length > 0 && this.random(3) === 0) ? this.marker(client) : this.data(client);
    const { pending } = client;
    const isMarker = batchIsControl(pending.bytes, 0);
    // The log writes into the buffer that it appends, for example the offsets. The producer may have to send the same batch again, so the log gets a copy.
    const outcome = this.partition.append(Buffer.from(pending.bytes), {
      origin: isMarker ? "coordinator" : "client",
      nowMs: this.world.nowMs,
      ...(isMarker ? {} : { divide: this.delivery.divide }),
    });
    expect(outcome.kind === "refused" ? outcome.message : "").toBe("");
    if (outcome.kind === "refused") return;
    this.partition.wait({
      requiredOffset: outcome.lastOffset + 1,
      needsCommit: true,
      onAppendDone: (errorCode) => {
        // The client may have sent this batch several times. Ignore errors, and all responses after the first one without an error.
        if (errorCode !== ErrorCode.NONE || (client.producerId >= 0 && client.pending !== pending)) return;
        client.pending = null;
        pending.onAnswered();
      },
    });
    // A repeated batch without a producer id would be written twice. So this producer gives the batch up if it is not answered.
    if (client.producerId < 0) client.pending = null;
  }

  private data(client: Client): Pending {
    const builder = new RecordBatchBuilder();
    const { isTransactional, producerId, sequence } = client;
    const sent: Sent[] = [];
    for (let count = 1 + this.random(4); count > 0; count--) {
      const name = `${this.sent.length}`;
      const isLater = this.random(2) === 0;
      const dueMs = isLater ? this.world.nowMs + this.random(delayMsMax) : 0;
      builder.append(
        this.world.nowMs,
        `key ${this.random(keyCount)}`,
        `${name} ${"x".repeat(this.random(200))}`,
        isLater ? [{ key: "deliver-at", value: `${dueMs}` }] : [],
      );
      const record: Sent = { name, dueMs, outcome: "sent" };
      sent.push(record);
      this.sent.push(record);
    }
    const ids = producerId < 0 ? {} : { producerId, producerEpoch: 0, baseSequence: sequence };
    client.sequence += producerId < 0 ? 0 : sent.length;
    if (isTransactional) client.open.push(...sent);
    return {
      bytes: builder.build({ ...ids, transactional: isTransactional }),
      onAnswered: () => {
        for (const record of sent) record.outcome = isTransactional ? "open" : "acknowledged";
      },
    };
  }

  private marker(client: Client): Pending {
    const type = this.random(3) === 0 ? "abort" : "commit";
    const builder = new RecordBatchBuilder();
    builder.append(this.world.nowMs, controlKey(type), endTxnMarkerValue(0));
    const { producerId } = client;
    return {
      bytes: builder.build({ control: true, transactional: true, producerId, producerEpoch: 0 }),
      onAnswered: () => {
        for (const record of client.open) record.outcome = type === "commit" ? "acknowledged" : "aborted";
        client.open = [];
      },
    };
  }

  /**
   * Runs the event loop until nothing more changes. In each turn, does what a broker does at the end of a turn: writes and syncs the log, moves the high
   * watermark and answers requests.
   */
  private async settle(): Promise<void> {
    for (let quiet = 0; quiet < 4; quiet++) {
      if (this.isDirty) quiet = 0;
      this.isDirty = false;
      this.log.writePending();
      if (this.log.awaitsCommit) await this.log.commitAsync();
      this.partition.advanceHighWatermark();
      this.partition.answerAppends();
      this.delivery.onHighWatermark();
      this.see();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  private see(): void {
    this.readOn(this.reader);
  }

  private readOn(reader: CommittedReader, onBatch: (batch: RecordBatchView) => void = () => {}): void {
    const { log } = this;
    reader.position = Math.max(reader.position, log.logStartOffset);
    for (;;) {
      const batches = this.batches(reader.position, log.lastStableOffset);
      if (batches.length === 0) return;
      for (const batch of batches) {
        reader.read(batch);
        onBatch(batch);
      }
    }
  }

  private note(record: SeenRecord): void {
    this.latest.note(record);
    const { name } = record;
    if (name === "filler") return;
    const { dueMs } = this.sent[Number(name)]!;
    expect(dueMs, `record ${name} is seen before its time`).toBeLessThanOrEqual(this.world.nowMs);
    this.seen.set(name, (this.seen.get(name) ?? 0) + 1);
  }
}

const seeds = testSeeds(25);

test("each acknowledged record is seen once, and none before its time", async () => {
  let delayedCount = 0;
  for (const seed of seeds) {
    const life = new Life(seed);
    try {
      for (let step = 0; step < stepCount; step++) await life.step();
      await life.end();
      for (const { dueMs, outcome, name } of life.sent) {
        const count = life.seen.get(name) ?? 0;
        if (outcome === "acknowledged") expect(count, `record ${name}, due at ${dueMs}`).toBe(1);
        else expect(count, `record ${name}, ${outcome}`).toBeLessThanOrEqual(outcome === "aborted" ? 0 : 1);
        if (dueMs > 0 && outcome === "acknowledged") delayedCount++;
      }
      expect(life.waitingCount).toBe(0);
      if (!life.isCompacted) continue;
      await life.writeOn();
      const { heldCount, latest } = life.readAgain();
      expect(latest).toEqual(life.latest.names);
      expect(heldCount, "notes of records that were delivered").toBe(0);
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
    }
  }
  expect(delayedCount).toBeGreaterThan(300);
}, 60_000);
