// The leader of an epoch. Appends the controller's records, tracks which offset a majority of the voters has synced, and commits up to that offset once a
// record of its own epoch is included (Raft, section 5.4.2).
//
//   append → queue → (end of turn) one batch → local write and sync, fetches by followers → high watermark → listeners → promises resolve
//
// The leader resigns if a majority has not fetched for one and a half fetch timeouts: without a majority it could not commit anything.
import { assert, mebibyte, rareBranch, type TimerHandle } from "../../base/index.ts";
import { batchCrc, clusterMetadataTopic, RecordBatchBuilder, recordBytesMax } from "../../model/index.ts";
import { ApiKey, type ControlRecordInit, decodeControlRecord, encodeControlRecord } from "../../protocol/index.ts";
import {
  type AppendedRecords,
  type CommittedBatch,
  NotLeader,
  type PreparedRecord,
  type ReplicaProgress,
  type Voter,
} from "../base/metadata-quorum.ts";
import type { ReplicaKey } from "../base/replicated-log.ts";
import { appendControlRecords, voterControlRecords } from "../base/snapshot-writer.ts";
import { VoterProgress } from "../base/voter-progress.ts";
import { directoryIdOrZero, majorityOf, sameEndpoints } from "../base/voter-set.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { type LeaderPlace, QuorumRole } from "./role.ts";
import { VoterChanges } from "./voter-changes.ts";

/** The largest batch of the metadata log; Kafka's limit. */
export const quorumBatchBytesMax = 8 * mebibyte;
/** The leader resigns if a majority of the voters has not fetched for this many fetch timeouts. */
export const checkQuorumFactor = 1.5;

interface PendingAppend {
  readonly records: readonly PreparedRecord[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  /** The offset of the last record in this append; -1 while the records are queued. */
  lastOffset: number;
}

export class Leader extends QuorumRole {
  readonly name = "leader";
  readonly changes: VoterChanges;
  /** Whether a record of this epoch is committed. Until then, this leader does not know for certain how far the log is committed. */
  isEstablished = false;
  private readonly grantedBy: readonly number[];
  private readonly progress: VoterProgress;
  private epochStart = 0;
  private queue: PendingAppend[] = [];
  private queuedCount = 0;
  private turnEndIsSet = false;
  /** Appends that are in the log and not committed yet. */
  private uncommitted: PendingAppend[] = [];
  private checkTimer: TimerHandle | null = null;

  constructor(core: QuorumCore, grantedBy: readonly number[]) {
    super(core);
    this.grantedBy = grantedBy;
    this.progress = new VoterProgress();
    this.changes = new VoterChanges(core, this, (delayMs, callback) => this.after(delayMs, callback));
  }

  override get leaderId(): number {
    return this.core.nodeId;
  }

  override get leaderPlace(): LeaderPlace {
    return { id: this.core.nodeId, endpoints: this.core.ownEndpoints };
  }

  /**
   * The high watermark for responses to fetches; -1 until a record of this epoch is committed. Before that, another replica may know a higher high watermark
   * than this leader, and an Apache Kafka node stops if a leader names one that is lower than its own.
   */
  get highWatermarkForReaders(): number {
    return this.isEstablished ? this.core.highWatermark : -1;
  }

  grantsVote(): boolean {
    return false;
  }

  begin(): void {
    const { core } = this;
    core.feed.forgetAppended();
    this.epochStart = core.log.logEndOffset;
    core.log.assignLeaderEpoch(core.epoch, core.log.logEndOffset);
    this.writeControls(this.firstRecords());
    if (core.isStarting) {
      // A quorum's only voter needs no other node: its first records are committed as soon as they are on disk.
      core.log.writePending();
      core.syncer.syncNow();
      this.updateHighWatermark();
    } else {
      this.onAppended();
    }
    this.checkQuorum();
    this.announceToVoters();
    this.watchDisk();
  }

  private firstRecords(): ControlRecordInit[] {
    const { core } = this;
    const { endpoints } = core.options;
    const { kraftVersion, voters } = core;
    const controls: ControlRecordInit[] = [
      {
        type: "LeaderChange",
        value: {
          version: 0,
          leaderId: core.nodeId,
          voters: voters.map(({ id }) => ({ voterId: id })),
          grantingVoters: this.grantedBy.map((voterId) => ({ voterId })),
        },
      },
    ];
    if (kraftVersion === 0) return controls;
    const own = voters.find(({ id }) => id === core.nodeId);
    const hasMoved = !!endpoints && own !== undefined && !sameEndpoints(own.endpoints, endpoints);
    const now = hasMoved ? voters.map((voter) => (voter === own ? { ...voter, endpoints } : voter)) : voters;
    const [version, voterSet] = voterControlRecords(kraftVersion, now);
    if (!core.history.isInLog) controls.push(version!);
    if (!core.history.isInLog || hasMoved) controls.push(voterSet!);
    return controls;
  }

  /** Appends control records, which have a batch of their own. Returns the offset of the last one. */
  appendControls(controls: readonly ControlRecordInit[]): number {
    const lastOffset = this.writeControls(controls);
    this.onAppended();
    return lastOffset;
  }

  private writeControls(controls: readonly ControlRecordInit[]): number {
    const { core } = this;
    // Control records get a batch of their own. Records that were queued earlier must come first in the log.
    this.writeQueue();
    const builder = new RecordBatchBuilder();
    const nowMs = core.options.clock.wallMs();
    appendControlRecords(builder, controls, nowMs);
    const { firstOffset, lastOffset } = this.appendBatch(
      builder.build({ control: true, leaderEpoch: core.epoch }),
      nowMs,
      [],
    );
    controls.forEach((control, index) => {
      const { key, value } = encodeControlRecord(control);
      // Decodes the record that was just encoded, instead of using `control` directly. So the voters in force are exactly those that a later start reads from
      // the log.
      core.history.onControl(decodeControlRecord(key, value), firstOffset + index);
    });
    return lastOffset;
  }

  get nextOffset(): number {
    return this.core.log.logEndOffset + this.queuedCount;
  }

  append(records: readonly PreparedRecord[]): AppendedRecords {
    const firstOffset = this.nextOffset;
    this.queuedCount += records.length;
    const committed = new Promise<void>((resolve, reject) =>
      this.queue.push({ records, resolve, reject, lastOffset: -1 }),
    );
    if (!this.turnEndIsSet) {
      this.turnEndIsSet = true;
      this.core.options.timers.atTurnEnd(() => {
        this.turnEndIsSet = false;
        if (!this.isOver) this.core.run(() => this.flushQueue());
      });
    }
    return { firstOffset, lastOffset: firstOffset + records.length - 1, committed };
  }

  /** Appends all queued records to the log, and begins to write and sync them. */
  flushQueue(): void {
    if (this.queue.length === 0) return;
    this.writeQueue();
    this.onAppended();
  }

  /** Writes all queued records as one batch, or as several if one would be too large. */
  private writeQueue(): void {
    const { queue } = this;
    if (queue.length === 0) return;
    this.queue = [];
    this.queuedCount = 0;
    // From now on, these appends wait until they are committed. They are put into this list before they are written, because `refuse` looks for them here if a
    // write fails.
    this.uncommitted.push(...queue);
    const nowMs = this.core.options.clock.wallMs();
    const builder = new RecordBatchBuilder();
    let records: CommittedBatch["records"][number][] = [];
    const end = (): void => {
      if (builder.recordCount === 0) return;
      this.appendBatch(builder.build({ leaderEpoch: this.core.epoch }), nowMs, records);
      records = [];
    };
    let nextOffset: number = this.core.log.logEndOffset;
    for (const queued of queue) {
      for (const { bytes, record } of queued.records) {
        if (builder.sizeBytes + recordBytesMax(null, bytes) > quorumBatchBytesMax) end();
        builder.append(nowMs, null, bytes);
        records.push(record);
      }
      nextOffset += queued.records.length;
      queued.lastOffset = nextOffset - 1;
    }
    end();
  }

  private appendBatch(
    bytes: Buffer,
    nowMs: number,
    records: CommittedBatch["records"],
  ): { firstOffset: number; lastOffset: number } {
    const { epoch, feed, log, tail } = this.core;
    const sizeBytes = bytes.length;
    const outcome = log.append(bytes, { origin: "quorum", leaderEpoch: epoch, nowMs });
    assert(
      outcome.kind === "appended",
      `the leader could not append a batch to its own metadata log: ${JSON.stringify(outcome)}`,
    );
    const { firstOffset, lastOffset } = outcome;
    tail.add(bytes);
    this.core.lineage.onBatch({
      baseOffset: firstOffset,
      lastOffset,
      epoch,
      crc: batchCrc(bytes, 0),
      timestampMs: nowMs,
    });
    feed.onAppended({ baseOffset: firstOffset, lastOffset, epoch, timestampMs: nowMs, sizeBytes, records });
    return { firstOffset, lastOffset };
  }

  private onAppended(): void {
    const { core } = this;
    void core.syncer.sync().then(() => {
      if (!this.isOver) core.run(() => this.updateHighWatermark());
    });
    core.advance();
  }

  /** The other voters can commit without this node's disk, so its unwritten records could grow without end. */
  private watchDisk(): void {
    const { core } = this;
    this.after(core.settings.fetchTimeoutMs, () => {
      if (!core.tail.isOverfull || core.voters.length === 1) return this.watchDisk();
      core.options.logger.warn(
        { path: core.log.path },
        "the disk does not keep up with the metadata log: this leader resigns",
      );
      core.toResigned(this.successors());
    });
  }

  // --- progress of the voters --------------------------------------------------------------------

  /** Notes that a replica has fetched. A fetch from `fetchOffset` means that the replica has synced every record before it. */
  onFetch(replica: ReplicaKey, fetchOffset: number, nowMs: number): void {
    const { core, progress } = this;
    if (replica.id < 0 || replica.id === core.nodeId) return;
    const isVoter = progress.onFetch(core.voters, replica, { fetchOffset, logEndOffset: core.log.logEndOffset, nowMs });
    if (!isVoter) {
      core.observers.onFetch(replica, fetchOffset, core.log.logEndOffset, nowMs);
      return;
    }
    if (progress.takeMajority(core.voters, core.nodeId)) this.checkQuorum();
    this.updateHighWatermark();
  }

  /** Notes that a replica has fetched a part of a snapshot. A voter that downloads a snapshot counts as alive too. */
  onSnapshotFetch(replica: ReplicaKey): void {
    const { core, progress } = this;
    if (!progress.onAlive(core.voters, replica)) return;
    if (progress.takeMajority(core.voters, core.nodeId)) this.checkQuorum();
  }

  private updateHighWatermark(): void {
    const { core } = this;
    const offset = this.progress.majorityOffset(
      core.voters,
      core.isVoter ? core.ownKey : null,
      core.syncer.syncedOffset,
    );
    if (offset <= this.epochStart || offset <= core.highWatermark) return;
    core.onHighWatermark(offset);
    if (!this.isEstablished) {
      this.isEstablished = true;
      core.announceLeader();
    }
    const done = this.uncommitted.findIndex(({ lastOffset }) => lastOffset >= offset);
    for (const append of this.uncommitted.splice(0, done === -1 ? this.uncommitted.length : done)) append.resolve();
    if (this.isOver) return;
    this.changes.onHighWatermark(offset);
    // KIP-853: a leader that has been removed from the voters leads until its removal is committed.
    if (!core.isVoter && core.history.latest.offset < offset) core.toResigned(this.successors());
  }

  private checkQuorum(): void {
    const { core } = this;
    this.checkTimer?.cancel();
    this.checkTimer = this.after(core.settings.fetchTimeoutMs * checkQuorumFactor, () => {
      if (majorityOf(core.voters.length) <= (core.isVoter ? 1 : 0)) {
        this.checkQuorum();
        return;
      }
      rareBranch("sim-quorum", "a leader resigns because it has lost its majority");
      core.options.logger.warn(
        { epoch: core.epoch },
        "a majority of the voters does not fetch from this leader: it resigns",
      );
      core.toResigned(this.successors());
    });
  }

  /** Whether another voter has all committed records and has fetched lately, so that it can lead instead. */
  get isDispensable(): boolean {
    const { core, progress } = this;
    const sinceMs = core.options.clock.wallMs() - core.settings.fetchTimeoutMs;
    return this.successors().some(
      ({ id }) => progress.offsetOf(id) >= core.highWatermark && progress.lastFetchMsOf(id) > sinceMs,
    );
  }

  /** The other voters, in the order in which they should lead next: first the one that has most of the log. */
  successors(): readonly Voter[] {
    const { core, progress } = this;
    return core.voters
      .filter(({ id }) => id !== core.nodeId)
      .sort((one, other) => progress.offsetOf(other.id) - progress.offsetOf(one.id));
  }

  /** Repeatedly tells the voters that do not fetch from this node that it is the leader. */
  private announceToVoters(): void {
    const { core } = this;
    const intervalMs = core.settings.fetchTimeoutMs / 2;
    const sinceMs = core.options.clock.wallMs() - intervalMs;
    for (const voter of core.voters) {
      if (voter.id !== core.nodeId && this.progress.lastFetchMsOf(voter.id) <= sinceMs) this.announceTo(voter);
    }
    this.after(intervalMs, () => this.announceToVoters());
  }

  private announceTo(voter: Voter): void {
    const { core } = this;
    const partition = {
      partitionIndex: 0,
      voterDirectoryId: directoryIdOrZero(voter.directoryId),
      leaderId: core.nodeId,
      leaderEpoch: core.epoch,
    };
    core.ask(
      voter,
      ApiKey.BeginQuorumEpoch,
      {
        clusterId: core.clusterId,
        voterId: voter.id,
        topics: [{ topicName: clusterMetadataTopic, partitions: [partition] }],
        leaderEndpoints: [...core.ownEndpoints],
      },
      (response) => {
        const answered = response.topics[0]?.partitions[0];
        if (answered !== undefined) core.observe(answered.leaderEpoch, answered.leaderId, response.nodeEndpoints);
      },
      () => {},
    );
  }

  described(nowMs: number): ReplicaProgress[] {
    const { core, progress } = this;
    return core.voters.map((voter) => progress.described(voter, core.nodeId, core.log.logEndOffset, nowMs));
  }

  // --- end of the leadership ---------------------------------------------------------------------

  /** Rejects the waiting appends: this node can no longer promise that they will be committed, though the next leader may commit them. */
  override end(): void {
    super.end();
    const { core } = this;
    core.feed.forgetAppended();
    if (core.failure === null) this.refuse(new NotLeader({ leaderId: -1, epoch: core.epoch }));
    this.changes.close();
  }

  refuse(error: unknown): void {
    const waiting = [...this.uncommitted, ...this.queue];
    this.uncommitted = [];
    this.queue = [];
    this.queuedCount = 0;
    for (const append of waiting) append.reject(error);
  }
}
