// One partition on this broker: its log, its leader and epoch, its followers, and the requests that wait for it. Appended records wait in the log until the end
// of the round of the event loop. Then the write turn (`write-turn.ts`) writes them, moves the high watermark and wakes waiting fetches. On a follower, the
// batches, the high watermark and the log start offset come from the leader, and consumers may read up to that high watermark. The records are only in the log,
// never in this object.
import { AssertionFailure, type Uuid } from "@blumfeld/core/base";
import type { PartitionImage } from "@blumfeld/core/controller";
import type { AppendOptions, AppendOutcome, DamagedRange, PartitionLog, ReadOptions } from "@blumfeld/core/log";
import { batchIsTransactional, type Offset, transactionStateTopic } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import {
  type FollowerState,
  type IsrAnswer,
  type IsrAnswerVerdict,
  type IsrChange,
  LeaderReplicas,
} from "@blumfeld/core/replication";
import type { PartitionRemote, RemoteEarlierLog, RemoteReadOutcome } from "./partition-remote.ts";
import type { BucketUploads, PartitionReplication } from "./partition-replication.ts";
import type { TopicTraffic } from "./topic-traffic.ts";
import type { WaitingAppend, WaitingDeletion, WaitingFetch } from "./waiting.ts";

/** What the `PartitionManager` provides for its partitions. */
export interface PartitionContext {
  readonly nodeId: number;
  readonly replication: PartitionReplication;
  markDirty(partition: Partition): void;
  /** Like `markDirty`, after the partition has got records. */
  onAppend(partition: Partition): void;
  /** Gives partitions access to remote storage. Null without tiered storage. */
  readonly remote: PartitionRemote | null;
  /** Returns the counters of this topic's traffic. */
  trafficOf(topic: string): TopicTraffic;
  /** The current time on the monotonic clock. */
  nowMs(): number;
}

/** Determines which records are committed if the partition has followers. */
export interface FollowerTracker {
  /** The highest offset that all in-sync replicas have, given that the leader has written up to `leaderEndOffset`. */
  committedOffset(leaderEndOffset: number, nowMs: number): number;
}

/** What a follower's fetch tells the leader about the follower. */
export interface FollowerProgress {
  readonly brokerId: number;
  /** The follower's broker epoch; -1 if the follower does not send it. */
  readonly brokerEpoch: number;
  readonly fetchOffset: number;
  readonly logStartOffset: number;
}

/**
 * All partitions share these lists while nothing waits, and nothing is ever added to them. A request for hundreds of
 * partitions spends most of its time on reading memory that is not in the CPU's cache, so each object counts.
 */
const noAppends: WaitingAppend[] = [];
const noDeletions: readonly WaitingDeletion[] = [];

export class Partition {
  // The fields that each append reads come first, so that they share few lines of the CPU's cache (decision 0079).
  private readonly host: PartitionContext;
  /** The partition's log. Null while the log's directory is offline; requests then get KAFKA_STORAGE_ERROR. */
  log: PartitionLog | null;
  leaderId = -1;
  leaderEpoch = -1;
  readonly topic: string;
  readonly traffic: TopicTraffic;
  /** Determines which records are committed. Null if the partition has one replica: whatever is written is then committed. */
  followers: FollowerTracker | null = null;
  /**
   * What this broker knows about the partition's followers while it is the leader. Null if another broker leads, or if the partition has only one replica. The
   * field `followers` holds the same object.
   */
  leaderReplicas: LeaderReplicas | null = null;
  /** Set while a follower of this leader epoch reads from a bucket. */
  uploads: BucketUploads | null = null;
  isDirty = false;
  /** For `EarlyWrites`. */
  appendRound = -1;
  /** True while records of this partition are being written on the thread pool. Records that are appended in the meantime are written after that. */
  isWriting = false;
  /** True while a flush to the device is running. The records that it covers are acknowledged only when it has ended. */
  isCommitting = false;
  /** True if the high watermark or the last stable offset has moved, and waiting fetches have not been woken yet. */
  private hasMoved = false;
  /**
   * True until this broker has written something as the partition's new leader.
   *
   * A follower may already have a fetch waiting on this broker, for other partitions. It sent that fetch before it knew that this broker leads this partition
   * too. So at the first write, the broker answers the fetch early, and the follower's next fetch includes this partition.
   */
  private isUnwritten = false;
  private waitingWrites: WaitingAppend[] = noAppends;
  /** The appends that wait for their commit, sorted by offset. */
  private waitingCommits: WaitingAppend[] = noAppends;
  private waitingFetches: Set<WaitingFetch> | null = null;
  private waitingFollowers: Set<WaitingFetch> | null = null;
  /** The lengths of `isr` and `replicas`, which `setReplicas` keeps. */
  inSyncCount = 0;
  private replicaCount = 0;

  readonly topicId: Uuid;
  readonly index: number;
  partitionEpoch = -1;
  isr: readonly number[] = [];
  replicas: readonly number[] = [];
  /** The log end offset when this leader's epoch began. */
  leaderEpochStartOffset = -1;
  /** The damaged ranges of the log of which no sound copy exists. */
  lostRanges: readonly DamagedRange[] = [];
  private waitingDeletions: readonly WaitingDeletion[] = noDeletions;
  private isRetired = false;
  /** The log end offset when waiting followers were last woken; -1 if they have never been woken. They are woken again only after the log has grown. */
  private reportedEndOffset = -1;
  /** The high watermark in the leader's last response; -1 if this replica leads. */
  private leaderHighWatermark = -1;
  private leaderLogStartOffset = -1;

  constructor(host: PartitionContext, topic: string, topicId: Uuid, index: number, log: PartitionLog | null) {
    this.host = host;
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
    this.log = log;
    this.traffic = host.trafficOf(topic);
  }

  get isLeader(): boolean {
    return this.leaderId === this.host.nodeId;
  }

  get name(): string {
    return `${this.topic}-${this.index}`;
  }

  /** The log of a partition that this broker leads. Call this only after `leaderProblem` has returned 0. */
  get leaderLog(): PartitionLog {
    if (this.log === null || !this.isLeader) throw new AssertionFailure(`this broker does not lead ${this.name}`);
    return this.log;
  }

  /** Returns 0 if this replica can serve the request as leader, otherwise the error code. `currentLeaderEpoch` is -1 if the request names none. */
  leaderProblem(currentLeaderEpoch: number): number {
    const epochProblem = this.epochProblem(currentLeaderEpoch);
    if (epochProblem !== ErrorCode.NONE) return epochProblem;
    if (!this.isLeader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return this.log === null ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE;
  }

  /** Returns 0 if this replica can serve a fetch, otherwise the error code. Some consumers may read from any replica (KIP-392). */
  fetchProblem(currentLeaderEpoch: number, onlyFromLeader: boolean): number {
    if (onlyFromLeader) return this.leaderProblem(currentLeaderEpoch);
    const epochProblem = this.epochProblem(currentLeaderEpoch);
    if (epochProblem !== ErrorCode.NONE) return epochProblem;
    if (this.isRetired) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return this.log === null ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE;
  }

  /**
   * Compares the client's leader epoch with this broker's (KIP-320). Returns 0 if they are equal or the client sent none, 74 (FENCED_LEADER_EPOCH) if the
   * client's is older, 75 (UNKNOWN_LEADER_EPOCH) if it is newer.
   */
  epochProblem(currentLeaderEpoch: number): number {
    if (currentLeaderEpoch < 0 || currentLeaderEpoch === this.leaderEpoch) return ErrorCode.NONE;
    return currentLeaderEpoch < this.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }

  /** The setting min.insync.replicas, but at most the number of replicas: the setting may be larger than that. */
  get minInsyncReplicas(): number {
    return Math.min(this.log?.config.minInsyncReplicas ?? 1, Math.max(1, this.replicaCount));
  }

  get isBelowMinIsr(): boolean {
    return this.inSyncCount < this.minInsyncReplicas;
  }

  /** Whether a follower that counts as in sync has not fetched for this long. */
  hasSilentFollower(silentMs: number): boolean {
    const beforeMs = this.host.nowMs() - silentMs;
    const isSilent = ({ brokerId, lastCaughtUpMs, lastFetchMs }: FollowerState): boolean =>
      this.isr.includes(brokerId) && Math.max(lastFetchMs, lastCaughtUpMs) < beforeMs;
    return this.leaderReplicas?.allFollowers().some(isSilent) === true;
  }

  // --- appending -------------------------------------------------------------------------------

  /**
   * Appends as leader. The bytes are queued in the log and written at the end of this round of the event loop; `bytes` must not change until then. After the
   * outcome "appended", call `wait` to learn when they are written or committed. `isDurable`: the writer asks that they survive a power cut.
   */
  append(bytes: Buffer, how: Omit<AppendOptions, "leaderEpoch">, isDurable = false): AppendOutcome {
    const log = this.leaderLog;
    const { logEndOffset } = log;
    const { divide, origin, nowMs, transactionVersion, verification, decompressed } = how;
    const { leaderEpoch } = this;
    const options = { divide, origin, nowMs, transactionVersion, verification, decompressed, leaderEpoch };
    const outcome = log.append(bytes, options);
    if (outcome.kind !== "appended") return outcome;
    if (this.inSyncCount <= 1 && (isDurable || this.isOfTransaction(bytes, origin))) log.requireSync(logEndOffset);
    this.host.onAppend(this);
    this.uploads?.onAppend(bytes);
    if (origin === "client") {
      this.traffic.bytesIn += bytes.length;
      this.traffic.recordsIn += outcome.lastOffset - outcome.firstOffset + 1;
    }
    return outcome;
  }

  /**
   * A transaction is spread over several logs, and each of its steps relies on the one before. If a power cut kept a later
   * step without an earlier one, it would be committed in part, or stay open for ever.
   */
  private isOfTransaction(bytes: Buffer, origin: AppendOptions["origin"]): boolean {
    return origin !== "copy" && (batchIsTransactional(bytes, 0) || this.topic === transactionStateTopic);
  }

  /**
   * Calls the append's `onAppendDone` once the log is written up to the offset that the append requires. If the append needs a commit, the log must also be
   * committed up to there. Call this in the order of the appends.
   */
  wait(append: WaitingAppend): void {
    if (append.needsCommit) this.waitingCommits = withAppend(this.waitingCommits, append);
    else this.waitingWrites = withAppend(this.waitingWrites, append);
    // A request is usually answered after its records are written. But if the producer repeats a batch that is already written, there is nothing to write.
    // `markDirty` makes sure that such a request is answered too, at the end of this round of the event loop.
    this.host.markDirty(this);
  }

  /** Removes an append from those that wait for their commit, because it has timed out. */
  forgetAppend(append: WaitingAppend): void {
    this.waitingCommits = this.waitingCommits.filter((one) => one !== append);
  }

  /**
   * Moves the high watermark as far as it can go. Call this after the log was written or a follower has fetched. `takeChanges` then tells whether anything
   * moved.
   */
  advanceHighWatermark(): void {
    const { log } = this;
    if (log === null) return;
    const before = log.highWatermark;
    const stableBefore = log.lastStableOffset;
    const committed = this.isLeader ? this.committedOffset(log) : this.leaderHighWatermark;
    if (committed > before) log.setHighWatermark(committed as Offset);
    if (!this.isLeader && this.leaderLogStartOffset > log.logStartOffset) this.followLogStart(log);
    if (log.highWatermark !== before || log.lastStableOffset !== stableBefore) this.hasMoved = true;
  }

  /** Returns true if the high watermark or last stable offset has moved since the last call. */
  takeChanges(): boolean {
    const { hasMoved } = this;
    this.hasMoved = false;
    return hasMoved;
  }

  private committedOffset(log: PartitionLog): number {
    if (this.followers === null) return log.writtenEndOffset;
    // KIP-966: while fewer replicas than min.insync.replicas are in sync, the high watermark does not move, so no further record is committed. A replica that
    // falls behind in this time therefore still has all committed records.
    if (this.isBelowMinIsr) return -1;
    return this.followers.committedOffset(log.writtenEndOffset, this.host.nowMs());
  }

  /** True if a commit may take longer than the write at the end of this round of the event loop, because followers must fetch the records first. */
  get waitsForFollowers(): boolean {
    return this.followers !== null;
  }

  /** Answers the appends that wait for their write, if it is done, and those that wait for their commit, if their offset is committed. */
  answerAppends(): void {
    const { log } = this;
    if (log === null) return;
    if (this.waitingWrites.length > 0) {
      const done = this.waitingWrites;
      this.waitingWrites = cutAfter(done, log.writtenEndOffset);
      for (const append of done) append.onAppendDone(ErrorCode.NONE);
    }
    if (this.waitingCommits.length > 0 && this.waitingCommits[0]!.requiredOffset <= log.highWatermark) {
      const done = this.waitingCommits;
      this.waitingCommits = cutAfter(done, log.highWatermark);
      const inSyncCount = this.leaderReplicas?.maximalIsr.length ?? this.inSyncCount;
      const isShort = inSyncCount < this.minInsyncReplicas;
      const errorCode = isShort ? ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND : ErrorCode.NONE;
      for (const append of done) append.onAppendDone(errorCode);
    }
  }

  /**
   * Fails the waiting appends whose required offset is above `aboveOffset`. When this broker loses the leadership, these are all appends, because it can no
   * longer tell what was committed. After a failed write, they are the appends whose records the log has lost.
   */
  failAppends(errorCode: number, aboveOffset = -1): void {
    const waiting = [...this.waitingWrites, ...this.waitingCommits];
    this.waitingWrites = this.waitingCommits = noAppends;
    for (const append of waiting) {
      if (append.requiredOffset > aboveOffset) append.onAppendDone(errorCode);
      else this.wait(append);
    }
  }

  // --- fetching --------------------------------------------------------------------------------

  /**
   * Returns what a follower needs to start its log after the records in remote storage. It needs this if the leader's local log begins only at
   * `leaderLocalStart`, and earlier records are in remote storage.
   */
  earlierLog(leaderLocalStart: Offset): Promise<RemoteEarlierLog> {
    const { remote } = this.host;
    return remote?.earlierLog(this, leaderLocalStart) ?? Promise.reject(new Error("this broker has no tiered storage"));
  }

  /** Reads records of this log that are only in remote storage. */
  readRemote(from: Offset, options: ReadOptions, isReadCommitted: boolean): RemoteReadOutcome {
    return this.host.remote?.read(this, from, options, isReadCommitted) ?? ErrorCode.OFFSET_OUT_OF_RANGE;
  }

  get hasWaitingFetches(): boolean {
    return (this.waitingFetches?.size ?? 0) > 0 || (this.waitingFollowers?.size ?? 0) > 0;
  }

  park(fetch: WaitingFetch): void {
    if (fetch.isFollower === true) this.waitingFollowers = (this.waitingFollowers ?? new Set()).add(fetch);
    else this.waitingFetches = (this.waitingFetches ?? new Set()).add(fetch);
  }

  unpark(fetch: WaitingFetch): void {
    (fetch.isFollower === true ? this.waitingFollowers : this.waitingFetches)?.delete(fetch);
  }

  /** Wakes all waiting fetches except those of followers. Followers' fetches are only notified that an offset has moved. */
  wakeFetches(): void {
    wake(this.waitingFetches);
    this.noteMoved();
  }

  /** Makes these followers fetch again at once, and has that fetch count for this partition even if nothing is new. */
  askToFetch(followerIds: readonly number[]): void {
    for (const brokerId of followerIds) this.host.replication.callFollower(brokerId);
    this.noteMoved();
  }

  private noteMoved(): void {
    if (this.waitingFollowers !== null) for (const fetch of this.waitingFollowers) fetch.onMoved?.();
  }

  /** Wakes the waiting fetches of followers if the log has grown. */
  wakeFollowers(): void {
    if (this.isUnwritten) this.callFollowers();
    this.uploads?.onWritten();
    if (this.waitingFollowers === null || this.log === null) return;
    if (this.log.writtenEndOffset === this.reportedEndOffset) return;
    this.reportedEndOffset = this.log.writtenEndOffset;
    if (this.uploads === null) wake(this.waitingFollowers);
    else for (const fetch of [...this.waitingFollowers]) if (fetch.takesPointers !== true) fetch.onReadable();
  }

  wakePointerTakers(): void {
    for (const fetch of [...(this.waitingFollowers ?? [])]) if (fetch.takesPointers === true) fetch.onReadable();
  }

  /** A follower that has this much is caught up. With the log's end, a slow upload would push out healthy followers. */
  private offeredEnd(log: PartitionLog): number {
    return this.uploads?.offeredEnd ?? log.writtenEndOffset;
  }

  private callFollowers(): void {
    const { host, leaderReplicas, log } = this;
    if (leaderReplicas === null || log === null) return;
    this.isUnwritten = log.writtenEndOffset <= this.leaderEpochStartOffset;
    // Uncommitted records of the previous epoch need the followers too, and their producer may send nothing until then.
    if (this.isUnwritten && log.highWatermark >= log.writtenEndOffset) return;
    for (const brokerId of leaderReplicas.unseenMembers()) host.replication.callFollower(brokerId);
  }

  private wakeAll(): void {
    wake(this.waitingFetches);
    wake(this.waitingFollowers);
  }

  // --- leading ---------------------------------------------------------------------------------

  /** Records how far a follower has copied the log. Returns 0, or the error code for the follower if its fetch is refused. */
  onFollowerFetch({ brokerEpoch, brokerId, fetchOffset, logStartOffset }: FollowerProgress): number {
    const { leaderReplicas, log } = this;
    if (leaderReplicas === null || log === null) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const nowMs = this.host.nowMs();
    const fetch = { brokerEpoch, fetchOffset, logStartOffset, nowMs, leaderEndOffset: this.offeredEnd(log) };
    if (leaderReplicas.onFetch(brokerId, fetch) !== "taken") return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    // A follower fetches from an idle partition twice a second. That only shows that the follower is alive, so nothing else has to be updated.
    const isIdle = fetchOffset >= log.writtenEndOffset && log.highWatermark === log.writtenEndOffset;
    if (isIdle && leaderReplicas.isr.includes(brokerId)) {
      this.answerDeletions();
      return ErrorCode.NONE;
    }
    const isrChange = leaderReplicas.expansionOfIsr(brokerId, log.highWatermark);
    if (isrChange !== null) this.host.replication.alterIsr(this, isrChange);
    this.advanceHighWatermark();
    // If the high watermark or the last stable offset has moved, requests that wait for this can be answered. This happens at the end of this round of the
    // event loop, for all partitions together.
    if (this.hasMoved) this.host.markDirty(this);
    this.answerDeletions();
    return ErrorCode.NONE;
  }

  /** Called periodically: asks the controller to remove in-sync replicas that have lagged for too long. */
  shrinkIsr(): void {
    const { leaderReplicas, log } = this;
    if (leaderReplicas === null || log === null || leaderReplicas.isr.length < 2) return;
    const isrChange = leaderReplicas.shrinkageOfIsr(log.writtenEndOffset, this.host.nowMs());
    if (isrChange !== null) this.host.replication.alterIsr(this, isrChange);
  }

  /** Handles the controller's answer after this leader has asked for a change of the in-sync replicas. */
  onIsrAnswer(isrChange: IsrChange, answer: IsrAnswer): IsrAnswerVerdict {
    const { leaderReplicas } = this;
    if (leaderReplicas === null) return "settled";
    const verdict = leaderReplicas.onAnswer(isrChange, answer);
    if (verdict !== "changed") return verdict;
    this.setReplicas(this.replicas, leaderReplicas.isr);
    this.partitionEpoch = leaderReplicas.partitionEpoch;
    this.advanceHighWatermark();
    this.host.markDirty(this);
    return verdict;
  }

  get lowWatermark(): number {
    const start = this.log?.logStartOffset ?? -1;
    return this.leaderReplicas?.lowWatermark(start) ?? start;
  }

  /** For DeleteRecords: calls `onDeleted` once the log of every live replica starts at the required offset or later. */
  waitForDeletion(deletion: WaitingDeletion): void {
    this.waitingDeletions = [...this.waitingDeletions, deletion];
  }

  forgetDeletion(deletion: WaitingDeletion): void {
    this.waitingDeletions = this.waitingDeletions.filter((one) => one !== deletion);
  }

  private answerDeletions(): void {
    if (this.waitingDeletions.length === 0) return;
    const { lowWatermark } = this;
    const done = this.waitingDeletions.filter(({ requiredOffset }) => requiredOffset <= lowWatermark);
    for (const deletion of done) {
      this.forgetDeletion(deletion);
      deletion.onDeleted(ErrorCode.NONE);
    }
  }

  private failDeletions(errorCode: number): void {
    const waiting = this.waitingDeletions;
    this.waitingDeletions = noDeletions;
    for (const deletion of waiting) deletion.onDeleted(errorCode);
  }

  // --- following -------------------------------------------------------------------------------

  /** Only for followers: appends batches exactly as the leader has them. `bytes` must not change until the end of this round of the event loop. */
  appendAsFollower(bytes: Buffer, nowMs: number): AppendOutcome {
    const { leaderEpoch, log } = this;
    if (log === null || this.isLeader) throw new AssertionFailure(`this broker does not follow ${this.name}`);
    const outcome = log.append(bytes, { origin: "replication", leaderEpoch, nowMs });
    if (outcome.kind !== "appended") return outcome;
    this.host.markDirty(this);
    this.traffic.replicationBytesIn += bytes.length;
    return outcome;
  }

  /** Takes the high watermark and log start offset from the leader's response, but not beyond what is written in this log. */
  followLeader(highWatermark: number, logStartOffset: number): void {
    this.leaderHighWatermark = highWatermark;
    this.leaderLogStartOffset = logStartOffset;
    if (this.log?.hasPending === true || this.isWriting) return;
    this.advanceHighWatermark();
    if (this.hasMoved) this.host.markDirty(this);
  }

  private followLogStart(log: PartitionLog): void {
    const offset = Math.min(this.leaderLogStartOffset, log.highWatermark);
    if (offset > log.logStartOffset) log.raiseLogStartOffset(offset as Offset);
  }

  // --- metadata --------------------------------------------------------------------------------

  /** Applies new metadata. Returns "leader" if this broker became the leader or leads in a new epoch, "resigned" if it lost leadership, otherwise "same". */
  apply(image: PartitionImage): "leader" | "resigned" | "same" {
    // This metadata is outdated, so it is ignored: the broker already knows a newer partition epoch, from an answer to AlterPartition.
    if (image.leaderEpoch === this.leaderEpoch && image.partitionEpoch < this.partitionEpoch) return "same";
    const wasLeader = this.isLeader;
    const epochBefore = this.leaderEpoch;
    if (image.leaderEpoch !== epochBefore || image.leader !== this.leaderId) this.uploads = null;
    this.leaderId = image.leader;
    this.leaderEpoch = image.leaderEpoch;
    this.partitionEpoch = image.partitionEpoch;
    this.setReplicas(image.replicas, image.isr);
    this.noteMoved();
    if (this.isLeader) {
      const isSameEpoch = wasLeader && epochBefore === this.leaderEpoch;
      if (!isSameEpoch) this.beginLeading(image, !wasLeader);
      else if (this.leaderReplicas?.update(image) !== true) this.trackFollowers(image, false);
      // The in-sync replicas may have changed, and with them the offset up to which all of them have the records.
      this.advanceHighWatermark();
      this.host.markDirty(this);
      return isSameEpoch ? "same" : "leader";
    }
    this.followers = null;
    this.leaderReplicas = null;
    if (epochBefore !== this.leaderEpoch || wasLeader) {
      this.leaderHighWatermark = -1;
      this.leaderLogStartOffset = -1;
      this.failAppends(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      this.failDeletions(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      this.wakeAll();
    }
    return wasLeader ? "resigned" : "same";
  }

  private setReplicas(replicas: readonly number[], isr: readonly number[]): void {
    this.replicas = replicas;
    this.isr = isr;
    this.replicaCount = replicas.length;
    this.inSyncCount = isr.length;
  }

  /** Called when this broker no longer has the partition, or is stopping. */
  retire(): void {
    this.isRetired = true;
    this.uploads = null;
    this.leaderId = -1;
    this.followers = null;
    this.leaderReplicas = null;
    this.failAppends(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    this.failDeletions(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    this.wakeAll();
  }

  private beginLeading(image: PartitionImage, isNewLeader: boolean): void {
    const { log } = this;
    if (log === null) return;
    this.leaderEpochStartOffset = log.logEndOffset;
    this.isUnwritten = true;
    log.assignLeaderEpoch(this.leaderEpoch, log.logEndOffset);
    this.trackFollowers(image, isNewLeader);
    this.advanceHighWatermark();
    this.answerAppends();
    this.wakeAll();
  }

  /** Begins to track the followers in a new leader epoch. With a single replica there are none. */
  private trackFollowers(image: PartitionImage, isNewLeader: boolean): void {
    const { host } = this;
    const before = isNewLeader ? null : this.leaderReplicas;
    if (image.replicas.length < 2) {
      this.leaderReplicas = null;
      this.followers = null;
      return;
    }
    if (before !== null && before.leaderEpoch === image.leaderEpoch) return;
    const { lagMsMax, localBrokerEpoch, membership } = host.replication;
    this.leaderReplicas =
      before ?? new LeaderReplicas({ localId: host.nodeId, membership, lagMsMax, localBrokerEpoch });
    this.leaderReplicas.begin(image, {
      epochStartOffset: this.leaderEpochStartOffset,
      isNewLeader,
      nowMs: host.nowMs(),
    });
    this.followers = this.leaderReplicas;
  }
}

/** Iterates over a copy of the set: a woken fetch may find too little to read, and then adds itself to the same set again. */
function wake(waiting: ReadonlySet<WaitingFetch> | null): void {
  if (waiting === null || waiting.size === 0) return;
  for (const fetch of [...waiting]) fetch.onReadable();
}

function withAppend(waiting: WaitingAppend[], append: WaitingAppend): WaitingAppend[] {
  if (waiting === noAppends) return [append];
  waiting.push(append);
  return waiting;
}

/** Leaves the first appends in `waiting`, as long as their required offset is not above `offset`. Returns the rest. */
function cutAfter(waiting: WaitingAppend[], offset: number): WaitingAppend[] {
  let count = 0;
  while (count < waiting.length && waiting[count]!.requiredOffset <= offset) count++;
  return count === waiting.length ? noAppends : waiting.splice(count);
}
