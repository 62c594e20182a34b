// Replicates the metadata log on followers and observers: fetches from the leader, appends, syncs, and fetches again. Truncates records that the
// leader does not have, and downloads a snapshot if the leader's log starts after this log's end. A node that knows no leader sends its fetches to
// other nodes to find it.

import { backoffMs, rareBranch, type TimerHandle, uuidMetadataTopic } from "../base/index.ts";
import { clusterMetadataTopic } from "../model/index.ts";
import { ApiKey, ErrorCode, type FetchRequestInit, type FetchResponse } from "../protocol/index.ts";
import { endOfEpoch } from "./base/replicated-log.ts";
import { decodeMetadataBatch } from "./base/snapshot-reader.ts";
import { mendLog } from "./healing/log-mending.ts";
import { BatchChain, wholeBatches } from "./healing/sound-batches.ts";
import { OtherHistory } from "./history/history-guard.ts";
import { committedOrigin, expectOrigin } from "./log-origin.ts";
import type { QuorumCore } from "./quorum-core.ts";
import type { QuorumAddress } from "./quorum-options.ts";
import { Follower } from "./roles/follower.ts";
import type { LeaderPlace } from "./roles/role.ts";
import { SnapshotDownload } from "./snapshot-download.ts";

/** The longest that the leader may hold a fetch for which it has no new records; Kafka's value. */
export const fetchWaitMsMax = 500;
/** The pause before the next fetch doubles with each failure in a row, up to this multiple of the first. */
const retryGrowthMax = 32;

type Partition = FetchResponse["responses"][number]["partitions"][number];
type LogEnd = QuorumCore["logEnd"];
type FetchKey = typeof ApiKey.Fetch;

export class LogFetcher {
  private readonly core: QuorumCore;
  /** The number of the current fetch. A late response to an earlier fetch still tells this node the epoch and the leader, but its records are ignored. */
  private turn = 0;
  private failures = 0;
  /** The last epoch whose leader this node has followed. */
  private followedEpoch = -1;
  private lastDownload: SnapshotDownload | null = null;
  private download: SnapshotDownload | null = null;
  /** The position in the last fetch, up to which the log is on the disk. Null if the log may have lost records since. */
  private reported: LogEnd | null = null;
  private touchTimer: TimerHandle | null = null;
  /** What identifies this log, until a leader's log was compared with it. */
  private uncheckedOrigin: number | null;

  constructor(core: QuorumCore) {
    this.core = core;
    // A log that must be mended asks for its end from the start.
    this.uncheckedOrigin = core.isIncomplete ? null : committedOrigin(core.log);
  }

  /** Starts fetching again after this node's role has changed or its leader has stopped answering. Responses to earlier fetches are ignored. */
  kick(): void {
    const { epoch, role } = this.core;
    // Earlier failures must not send a new leader's first fetch to another node, which may be silent until the timeout.
    if (role instanceof Follower && epoch !== this.followedEpoch) {
      this.followedEpoch = epoch;
      this.failures = 0;
    }
    this.stop();
    this.askNext();
  }

  /** Whether the last attempt to fetch has failed. */
  get hasFailed(): boolean {
    return this.failures > 0;
  }

  /** Resolves when the file operations that downloads have begun are over. */
  get downloadFiles(): Promise<void> {
    return this.lastDownload?.fileWork ?? Promise.resolve();
  }

  stop(): void {
    this.turn++;
    this.reported = null;
    this.touchTimer?.cancel();
    this.download?.abandon();
    this.download = null;
  }

  private isCurrent(turn: number): boolean {
    const { name } = this.core.role;
    return turn === this.turn && this.core.isRunning && (name === "follower" || name === "unattached");
  }

  private askNext(): void {
    const turn = ++this.turn;
    this.touchTimer?.cancel();
    if (!this.isCurrent(turn)) return;
    const target = this.target();
    if (target === null) {
      this.retryLater();
      return;
    }
    const { core } = this;
    if (this.mustSync) {
      void core.syncer.sync().then(() => {
        if (this.isCurrent(turn)) core.run(() => this.askNext());
      });
      this.keepInTouch(turn);
      return;
    }
    this.reported = this.uncheckedOrigin === null ? core.logEnd : null;
    core.ask<FetchKey>(
      target,
      ApiKey.Fetch,
      this.reported === null ? this.originRequest() : this.requestAt(this.reported, core.settings.fetchBytesMax),
      (response) => this.onResponse(turn, response),
      (error) => {
        const { role } = core;
        const isRefused = (error as { cause?: { code?: unknown } } | null)?.cause?.code === "ECONNREFUSED";
        if (isRefused && this.isCurrent(turn) && role instanceof Follower && target.id === role.leaderId)
          role.onLeaderRefused();
        this.retryAfter(turn);
      },
    );
  }

  /**
   * The fetch offset tells the leader which records this node has. A voter must have these records on disk, because the
   * leader counts them towards the majority. A node that is only a broker waits only if its disk is full or far behind.
   */
  private get mustSync(): boolean {
    const { log, options, syncer, tail } = this.core;
    if (syncer.syncedOffset >= log.logEndOffset) return false;
    return options.isController !== false || syncer.isWaitingForRoom || tail.isOverfull;
  }

  /**
   * Repeats the last fetch while a sync takes long, and ignores the records in the response. Otherwise a busy disk would
   * make this node and its leader take each other for dead, and the election would need the same disks.
   */
  private keepInTouch(turn: number): void {
    const { core, reported } = this;
    const { epoch, role } = core;
    if (reported === null || !(role instanceof Follower)) return;
    const again = (): void => {
      if (this.isCurrent(turn)) this.keepInTouch(turn);
    };
    const onResponse = ({ errorCode, responses }: FetchResponse): void => {
      const partition = responses[0]?.partitions[0];
      const isFine = errorCode === ErrorCode.NONE && partition?.errorCode === ErrorCode.NONE;
      if (isFine && this.isCurrent(turn) && partition.currentLeader.leaderEpoch === epoch) role.onFetched();
      again();
    };
    this.touchTimer = core.options.timers.after(this.waitMsMax, () => {
      if (!this.isCurrent(turn)) return;
      core.run(() =>
        core.ask<FetchKey>(role.leaderPlace, ApiKey.Fetch, this.requestAt(reported, 1), onResponse, again),
      );
    });
  }

  /** How long the leader may wait for new records before it answers. The answer must arrive before this node's fetch timeout. */
  private get waitMsMax(): number {
    const { options, settings } = this.core;
    // No election depends on the fetches of a node that is only a broker, and a cluster may have many of them.
    const wantedMs =
      options.isController === false ? Math.max(fetchWaitMsMax, settings.requestTimeoutMs / 2) : fetchWaitMsMax;
    return Math.floor(Math.min(wantedMs, settings.fetchTimeoutMs / 2));
  }

  /** Asks for the first batch. It names no replica, because the leader would take the offset for this log's end. */
  private originRequest(): FetchRequestInit {
    return { ...this.requestAt({ endOffset: 0, epoch: 0 }, 1), replicaState: { replicaId: -1, replicaEpoch: -1 } };
  }

  private requestAt({ endOffset, epoch }: LogEnd, maxBytes: number): FetchRequestInit {
    const { core } = this;
    return {
      clusterId: core.clusterId,
      replicaState: { replicaId: core.nodeId, replicaEpoch: -1 },
      maxWaitMs: this.waitMsMax,
      minBytes: 0,
      maxBytes,
      topics: [
        {
          topic: clusterMetadataTopic,
          topicId: uuidMetadataTopic,
          partitions: [
            {
              partition: 0,
              currentLeaderEpoch: core.epoch,
              fetchOffset: endOffset,
              lastFetchedEpoch: epoch,
              partitionMaxBytes: 0,
              replicaDirectoryId: core.options.directoryId,
              // The high watermark that this node knows; -1 if it knows none, as after a start.
              highWatermark: core.highWatermark === 0 ? -1 : core.highWatermark,
            },
          ],
        },
      ],
      forgottenTopicsData: [],
    };
  }

  /** The node to fetch from: the leader or, if there is none or it does not answer, a random node that may know the leader. */
  private target(): QuorumAddress | LeaderPlace | null {
    const { core } = this;
    const { role } = core;
    // After a failed fetch there may be a new leader. So only every second attempt goes to the known leader, and the others go to other nodes, which may know
    // the new one.
    if (role instanceof Follower && !role.isLeaderSilent && this.failures % 2 === 0) return role.leaderPlace;
    const own = core.ownEndpoints;
    const bootstrap = (core.options.bootstrapServers ?? []).filter(
      ({ host, port }) => !own.some((endpoint) => endpoint.host === host && endpoint.port === port),
    );
    const voters = core.voters.filter(({ id }) => id !== core.nodeId);
    const others = this.isLeaderGone ? voters.filter(({ id }) => id !== role.leaderId) : [];
    const known = others.length > 0 ? others : [...bootstrap, ...voters];
    return known[core.randomBelow(known.length)] ?? null;
  }

  private get isLeaderGone(): boolean {
    return this.core.role instanceof Follower && this.core.role.isLeaderGone;
  }

  private retryAfter(turn: number): void {
    if (this.isCurrent(turn)) this.retryLater();
  }

  private retryLater(delayMsMin = 0): void {
    const { core } = this;
    const turn = ++this.turn;
    const initialMs = Math.max(core.settings.retryBackoffMs, 1);
    const delayMs = backoffMs(initialMs, initialMs * (this.isLeaderGone ? 2 : retryGrowthMax), this.failures++);
    core.options.timers.after(Math.max(delayMs, delayMsMin), () => {
      if (this.isCurrent(turn)) core.run(() => this.askNext());
    });
  }

  private onResponse(turn: number, response: FetchResponse): void {
    const { core } = this;
    const partition = response.responses[0]?.partitions[0];
    if (response.errorCode !== ErrorCode.NONE || partition === undefined) {
      core.options.logger.warn({ errorCode: response.errorCode }, "the leader refused a fetch of the metadata log");
      if (response.errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID) core.options.onForeignCluster?.();
      this.retryAfter(turn);
      return;
    }
    const { leaderEpoch, leaderId } = partition.currentLeader;
    const { epoch, role } = core;
    core.observe(leaderEpoch, leaderId, response.nodeEndpoints);
    // Ignore the response if it is outdated, or if it has changed this node's epoch, role or leader: the new role sends its own fetch.
    if (!this.isCurrent(turn) || core.role !== role || core.epoch !== epoch) return;
    const isFromLeader = role instanceof Follower && leaderEpoch === epoch && leaderId === role.leaderId;
    if (partition.errorCode !== ErrorCode.NONE || !isFromLeader) {
      const records = partition.records as Buffer | null;
      if (records !== null && mendLog(core, records, (bytes) => this.appendRecords(bytes))) this.failures = 0;
      this.retryLater();
      return;
    }
    this.failures = 0;
    role.onFetched();
    if (this.uncheckedOrigin === null) {
      this.onAnswer(turn, partition);
      return;
    }
    expectOrigin(this.uncheckedOrigin, partition.records as Buffer | null, leaderId, core.log.path);
    this.uncheckedOrigin = null;
    this.askNext();
  }

  private onAnswer(turn: number, partition: Partition): void {
    const { divergingEpoch, snapshotId } = partition;
    if (divergingEpoch.epoch >= 0 && divergingEpoch.endOffset >= 0n) {
      this.reported = null;
      this.truncate(turn, divergingEpoch.epoch, Number(divergingEpoch.endOffset));
    } else if (snapshotId.epoch >= 0 && snapshotId.endOffset >= 0n) {
      this.reported = null;
      this.beginDownload(turn, { endOffset: Number(snapshotId.endOffset), epoch: snapshotId.epoch });
    } else {
      this.append(turn, partition);
    }
  }

  /**
   * Truncates this log after the leader has found that it diverges from the leader's log (KIP-595). If this log has the epoch in the response, it is truncated
   * where that epoch ends, or at the response's end offset if that is lower. Otherwise it is truncated where its latest earlier epoch ends.
   */
  private truncate(turn: number, epoch: number, endOffset: number): void {
    const { core } = this;
    this.whenIdle(turn, () => {
      const own = endOfEpoch(core.log, core.keeper.earliest, epoch);
      const offset =
        own.epoch === epoch ? Math.min(own.endOffset, endOffset) : Math.min(own.endOffset, core.log.logEndOffset);
      const { committedEnd } = core.lineage;
      if (offset < committedEnd)
        throw new OtherHistory(core.log.path, `the leader lacks the offsets ${offset} to ${committedEnd - 1}`);
      core.options.logger.info({ offset, epoch }, "the metadata log differs from the leader's log and is truncated");
      rareBranch("sim-quorum", "a follower truncates its metadata log");
      core.truncateTo(offset);
      this.askNext();
    });
  }

  /** Calls `work` when no write or sync of the log is in flight, because the log must not be truncated during one. */
  private whenIdle(turn: number, work: () => void): void {
    this.core.syncer.whenIdle(() => {
      if (this.isCurrent(turn)) this.core.run(work);
    });
  }

  private append(turn: number, partition: Partition): void {
    const { core } = this;
    const records = partition.records as Buffer | null;
    const committedEnd = Number(partition.highWatermark);
    // A leader sends no records while it repairs them. One that does not check sends the damaged ones again and again.
    const isStuck =
      records !== null && records.length > 0 ? !this.appendRecords(records) : committedEnd > core.log.logEndOffset;
    if (isStuck) {
      this.retryLater(this.waitMsMax);
      return;
    }
    core.onHighWatermark(Math.min(committedEnd, core.log.logEndOffset));
    if (committedEnd > 0 && core.log.logEndOffset >= committedEnd) core.onCaughtUp();
    if (this.isCurrent(turn)) this.askNext();
  }

  /**
   * Appends fetched records to this log. Copies them, because their buffer is reused after this turn of Node's event loop. Returns false if they cannot be
   * appended, for example because they do not continue this log.
   */
  private appendRecords(records: Buffer): boolean {
    const { core } = this;
    const { log, logger } = { log: core.log, logger: core.options.logger };
    const bytes = Buffer.from(records);
    const size = this.wholeBytes(bytes);
    if (size === 0) {
      logger.warn(
        { leader: core.role.leaderId, offset: log.logEndOffset },
        "the leader's records are refused: they are damaged, or do not continue the metadata log",
      );
      return false;
    }
    const whole = bytes.subarray(0, size);
    const outcome = log.append(whole, {
      origin: "replication",
      leaderEpoch: core.epoch,
      nowMs: core.options.clock.wallMs(),
    });
    if (outcome.kind !== "appended") {
      logger.warn({ outcome }, "the leader's records cannot be appended");
      return false;
    }
    core.tail.add(whole);
    core.syncer.write();
    for (const fetched of wholeBatches(whole)) {
      core.lineage.onBatch(fetched);
      if (!fetched.isControl) continue;
      const batch = decodeMetadataBatch(fetched.view, log.path, fetched.view.position);
      for (const [index, control] of batch.controls.entries())
        core.history.onControl(control, batch.baseOffset + index);
    }
    core.advance();
    return true;
  }

  /**
   * Returns the size of those batches at the beginning of `bytes` that can be appended: they are sound, continue this log without a gap, and have no later
   * epoch than the leader's.
   */
  private wholeBytes(bytes: Buffer): number {
    const { core } = this;
    const chain = new BatchChain(core.logEnd, core.lineage);
    let size = 0;
    for (const batch of wholeBatches(bytes)) {
      if (batch.epoch > core.epoch || !chain.takes(batch)) break;
      size += batch.view.sizeBytes;
    }
    return size;
  }

  // --- snapshots ---------------------------------------------------------------------------------

  private beginDownload(turn: number, id: { readonly endOffset: number; readonly epoch: number }): void {
    const { core } = this;
    const { committedEnd } = core.lineage;
    if (id.endOffset < Math.min(committedEnd, core.log.logEndOffset)) {
      const reason = `the leader replaces the records before offset ${committedEnd} by a snapshot that ends at ${id.endOffset}`;
      throw new OtherHistory(core.log.path, reason);
    }
    this.download?.abandon();
    const download: SnapshotDownload = new SnapshotDownload(core, id, {
      earlierWork: this.downloadFiles,
      isCurrent: (): boolean => this.isCurrent(turn) && this.download === download,
      whenIdle: (work) => this.whenIdle(turn, work),
      onEnd: (isInstalled) => {
        this.download = null;
        if (isInstalled) this.askNext();
        else this.retryLater();
      },
    });
    this.download = download;
    this.lastDownload = download;
    download.begin();
  }
}
