// A node of the metadata quorum in any role: a voter (unattached, prospective, candidate, follower, leader, resigned), or an observer, which
// replicates the log and never votes. A quorum's only voter leads as soon as it has started.
//
// This class answers the requests of other nodes; the transport only carries them. An append is acknowledged when a majority has synced it.

import { assert, type TimerHandle, type Uuid, within } from "../base/index.ts";
import type { ReadOutcome } from "../log/index.ts";
import type { Offset } from "../model/index.ts";
import type {
  AddRaftVoterRequest,
  AddRaftVoterResponseInit,
  BeginQuorumEpochRequest,
  BeginQuorumEpochResponseInit,
  EndQuorumEpochRequest,
  EndQuorumEpochResponseInit,
  FetchRequest,
  FetchResponseInit,
  FetchSnapshotRequest,
  FetchSnapshotResponseInit,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponseInit,
  UpdateRaftVoterRequest,
  UpdateRaftVoterResponseInit,
  VoteRequest,
  VoteResponseInit,
} from "../protocol/index.ts";
import { ErrorCode } from "../protocol/index.ts";
import { onFetch } from "./answers/fetch-answer.ts";
import { onFetchSnapshot } from "./answers/fetch-snapshot-answer.ts";
import {
  onBeginQuorumEpoch,
  onEndQuorumEpoch,
  onUpdateVoter,
  onVote,
  type Whole,
  whole,
} from "./answers/peer-answers.ts";
import type { PeerContext } from "./answers/peer-context.ts";
import { onAddVoter, onRemoveVoter, upgradeKraftVersion } from "./answers/voter-answers.ts";
import {
  type AppendedRecords,
  type LeaderAndEpoch,
  type MetadataQuorum,
  NotLeader,
  type PreparedRecord,
  type QuorumDescription,
  type QuorumListener,
  type SnapshotId,
  type Voter,
  type VoterChangeAnswer,
} from "./base/metadata-quorum.ts";
import { checkPosition, type PositionOutcome, type ReplicatedLog } from "./base/replicated-log.ts";
import { VoterHistory } from "./base/voter-set.ts";
import type { MetadataDamage } from "./healing/metadata-healer.ts";
import { lossRefusal, recordLosses } from "./healing/start-losses.ts";
import type { RequestWithLineage } from "./history/history-guard.ts";
import { QuorumCore } from "./quorum-core.ts";
import { loadQuorum, loadRefusal } from "./quorum-loader.ts";
import type { QuorumAddress, QuorumOptions } from "./quorum-options.ts";
import { Follower } from "./roles/follower.ts";
import { Leader } from "./roles/leader.ts";
import type { RoleName } from "./roles/role.ts";
import type { QuorumState } from "./storage/quorum-state.ts";
import { type StorageRefusal, storageRefusal } from "./storage/storage-directories.ts";

/** The longest that a closing leader waits for the other voters to hear of its resignation. */
export const resignationWaitMsMax = 1_000;

export type QuorumStart = { readonly kind: "started"; readonly quorum: QuorumReplica } | StorageRefusal;

export class QuorumReplica implements MetadataQuorum, ReplicatedLog {
  readonly nodeId: number;
  private readonly core: QuorumCore;
  private cleaning: TimerHandle | null = null;

  private constructor(core: QuorumCore) {
    this.core = core;
    this.nodeId = core.nodeId;
  }

  /**
   * Starts a node of the quorum. Each `QuorumListener` in the options gets the newest snapshot, and later records once these are known to be committed. If
   * there is only one voter, each listener gets all records at once.
   */
  static start(options: QuorumOptions): QuorumStart {
    const history = new VoterHistory(options.staticVoters);
    const loaded = loadQuorum(options.disk, options.log, options.listeners, history);
    if (loaded.kind === "refused") return loaded;
    const refusal = voterRefusal(options, history);
    if (refusal !== null) return refusal;
    const core = new QuorumCore(options, loaded, history);
    const loss = lossRefusal(core, loaded);
    if (loss !== null) return loss;
    const quorum = new QuorumReplica(core);
    try {
      recordLosses(core, loaded);
      quorum.begin(loaded.state);
    } catch (error) {
      core.isClosed = true;
      core.role.end();
      const damaged = loadRefusal(options.log, error);
      if (damaged === null) throw error;
      return damaged;
    }
    core.isStarting = false;
    quorum.scheduleCleaning();
    core.scrubber.schedule();
    return { kind: "started", quorum };
  }

  private begin(state: QuorumState | null): void {
    const { core } = this;
    // If this node is the only voter, it becomes the leader at once. Its first step as the leader is to sync its records, which are then committed.
    if (core.peerIds === null) return core.toCandidate();
    // The last process may have ended between renaming quorum-state and syncing its folder.
    if (state !== null) core.options.disk.syncDirectory(core.log.path);
    // This node will report its log end offset to other voters, so its records must survive a crash.
    if (core.options.isController !== false) core.syncer.syncNow();
    const leaderId = state !== null && state.leaderEpoch === core.epoch ? state.leaderId : -1;
    const leader = core.voters.find(({ id }) => id === leaderId);
    // This node led this epoch before it restarted. It cannot follow itself, and its log may have lost records, so it votes for no node in this epoch.
    if (leaderId === core.nodeId) core.toResigned([]);
    else if (leader !== undefined && leader.endpoints.length > 0) core.toFollower(core.epoch, leader);
    else core.toUnattached(core.epoch, leaderId);
  }

  private scheduleCleaning(): void {
    const { limits, timers } = this.core.options;
    this.cleaning = timers.after(limits.cleaningIntervalMs, () => {
      this.core.keeper.clean();
      if (this.core.highWatermark > 0 && !this.core.memory.isCurrent) this.core.memory.store();
      this.scheduleCleaning();
    });
  }

  get leaderAndEpoch(): LeaderAndEpoch {
    return this.core.leader;
  }

  get lastFollowed(): MetadataQuorum["lastFollowed"] {
    return this.core.lastFollowed;
  }

  /** The current leader's address for other nodes; null if there is no leader or its address is unknown. */
  get leaderAddress(): QuorumAddress | null {
    const { core } = this;
    const place = core.role.leaderPlace;
    return core.leader.leaderId < 0 || place === null ? null : core.addressOf(place);
  }

  /**
   * Whether the current leader has answered a fetch of this process. Until then, the leader may be the one that the disk
   * remembers, and the node with its id may lead another history by now.
   */
  get isAcceptedByLeader(): boolean {
    const { failure, role } = this.core;
    return failure === null && role instanceof Follower && role.hasFetched;
  }

  /** Every record before this offset has been passed to the listeners of the quorum. */
  get appliedOffset(): number {
    return this.core.feed.nextOffset;
  }

  get roleName(): RoleName {
    return this.core.role.name;
  }

  get isVoter(): boolean {
    return this.core.isVoter;
  }

  get kraftVersion(): number {
    return this.core.kraftVersion;
  }

  get voters(): readonly Voter[] {
    return this.core.voters;
  }

  get isSnapshotDue(): boolean {
    return this.core.keeper.isDue;
  }

  get nextOffset(): number {
    const { log, role } = this.core;
    return role instanceof Leader ? role.nextOffset : log.logEndOffset;
  }

  get highWatermark(): number {
    return this.core.highWatermark;
  }

  /** The error that has stopped this node; null if there is none. */
  get failure(): unknown {
    return this.core.failure;
  }

  /** The damage that this process has found in its metadata folder, repaired or not. */
  get damage(): MetadataDamage[] {
    return this.core.healer.damage;
  }

  /** Checks the log, the snapshots and the state files at full speed, and begins to repair what is damaged. */
  checkNow(): Promise<void> {
    return this.core.scrubber.check();
  }

  addListener(listener: QuorumListener): void {
    this.core.addListener(listener);
  }

  append(records: readonly PreparedRecord[]): AppendedRecords {
    assert(records.length > 0, "an append to the metadata log needs records");
    const { core } = this;
    if (core.isRunning && core.role instanceof Leader) return core.role.append(records);
    const error = core.failure ?? new NotLeader(core.leader);
    return { firstOffset: -1, lastOffset: -1, committed: Promise.reject(error) };
  }

  describe(nowMs: number): QuorumDescription {
    const { core } = this;
    const { role } = core;
    const silent = { logEndOffset: -1, lastFetchMs: -1, lastCaughtUpMs: -1 };
    const voters =
      role instanceof Leader
        ? role.described(nowMs)
        : core.voters.map(({ directoryId, id }) => ({ id, directoryId, ...silent }));
    const observers = role instanceof Leader ? core.observers.described(nowMs) : [];
    // A starting node takes this for all the metadata, and sets aside the partitions that it lacks.
    const highWatermark = role instanceof Leader ? role.highWatermarkForReaders : core.highWatermark;
    return { leader: core.leader, highWatermark, voters, observers, nodes: core.voters };
  }

  // --- requests of other nodes -------------------------------------------------------------------

  onVote(request: VoteRequest, context: PeerContext): Promise<VoteResponseInit> {
    return this.answered(() => this.refusalOf(request) ?? onVote(this.core, request, context));
  }

  onBeginQuorumEpoch(request: BeginQuorumEpochRequest, context: PeerContext): Promise<BeginQuorumEpochResponseInit> {
    return this.answered(() => this.refusalOf(request) ?? onBeginQuorumEpoch(this.core, request, context));
  }

  onEndQuorumEpoch(request: EndQuorumEpochRequest, context: PeerContext): Promise<EndQuorumEpochResponseInit> {
    return this.answered(() => this.refusalOf(request) ?? onEndQuorumEpoch(this.core, request, context));
  }

  /** Answers a fetch. The answer is null if the client has disconnected. */
  onFetch(request: FetchRequest, context: PeerContext): Promise<FetchResponseInit | null> {
    return this.afterStoring(onFetch(this.core, request, context));
  }

  onFetchSnapshot(request: FetchSnapshotRequest, context: PeerContext): Promise<FetchSnapshotResponseInit> {
    return this.afterStoring(onFetchSnapshot(this.core, request, context));
  }

  onUpdateVoter(request: UpdateRaftVoterRequest, context: PeerContext): Promise<UpdateRaftVoterResponseInit> {
    return this.afterStoring(onUpdateVoter(this.core, request, context));
  }

  onAddVoter(request: AddRaftVoterRequest): Promise<AddRaftVoterResponseInit> {
    return onAddVoter(this.core, request);
  }

  onRemoveVoter(request: RemoveRaftVoterRequest): Promise<RemoveRaftVoterResponseInit> {
    return onRemoveVoter(this.core, request);
  }

  /** Upgrades kraft.version from 0 to 1. An answer without an error means that the change is committed or, with `isValidateOnly`, that it would be accepted. */
  upgradeKraftVersion(version: number, isValidateOnly: boolean): Promise<VoterChangeAnswer> {
    return upgradeKraftVersion(this.core, version, isValidateOnly);
  }

  private refusalOf(request: RequestWithLineage): Whole | null {
    const refusal = this.core.guard.refusalOf(request);
    return refusal === null ? null : { ...whole(refusal.errorCode), ...refusal };
  }

  /** Runs the work for a request from another node. If the disk cannot store an epoch or a vote, the request fails and this node stops. */
  private async answered<Answer>(work: () => Answer): Promise<Answer | Whole> {
    // A node that has stopped stores nothing any more, so it must not vote.
    if (!this.core.isRunning) return whole(ErrorCode.BROKER_NOT_AVAILABLE);
    try {
      return this.afterStoring(work());
    } catch (error) {
      this.core.fail(error);
      throw error;
    }
  }

  /** Holds back an answer until the epoch, leader and vote that it tells of are on disk. */
  private async afterStoring<Answer>(answer: Answer | Promise<Answer>): Promise<Answer> {
    const { core } = this;
    const ready = await answer;
    await core.stateWriter.unfinished;
    return ready;
  }

  // --- reads by other nodes ----------------------------------------------------------------------

  /** This replica's directory id; null with kraft.version 0, which identifies replicas by id alone. */
  get directoryId(): Uuid | null {
    return this.core.kraftVersion > 0 ? this.core.options.directoryId : null;
  }

  get logStartOffset(): number {
    return this.core.log.logStartOffset;
  }

  get logEnd(): SnapshotId {
    return this.core.logEnd;
  }

  checkPosition(fetchOffset: number, lastFetchedEpoch: number): PositionOutcome {
    const { keeper, log } = this.core;
    return checkPosition(log, { earliest: keeper.earliest, latest: keeper.latest }, fetchOffset, lastFetchedEpoch);
  }

  read(from: number, bytesMax: number): ReadOutcome {
    const { log } = this.core;
    return log.read(from as Offset, { bytesMax, upTo: log.logEndOffset, minOneBatch: true });
  }

  whenAdvanced(listener: () => void): () => void {
    return this.core.whenAdvanced(listener);
  }

  /** Writes queued records, resigns if this node leads, and closes the log. */
  async close(): Promise<void> {
    const { core } = this;
    if (core.isClosed) return;
    this.cleaning?.cancel();
    core.run(() => {
      if (core.role instanceof Leader) core.role.flushQueue();
    });
    core.syncer.stopRetrying();
    if (core.isLeader) await Promise.race([core.syncer.sync(), core.syncer.idle()]);
    await this.resign();
    core.isClosed = true;
    core.role.end();
    core.fetcher.stop();
    core.scrubber.stop();
    core.advance();
    await core.syncer.idle();
    // A failure of the state's write has already been reported, or no longer matters: nobody has heard of that state.
    await Promise.allSettled([core.stateWriter.unfinished]);
    await core.fetcher.downloadFiles;
    await core.keeper.close();
    await core.healer.close();
    await core.memory.stop();
    core.log.close();
    await core.memory.storeLast();
  }

  private async resign(): Promise<void> {
    const { core } = this;
    const { role } = core;
    if (!core.isRunning || !(role instanceof Leader) || !core.voters.some(({ id }) => id !== core.nodeId)) return;
    core.run(() => core.toResigned(role.successors()));
    await within(core.options.timers, resignationWaitMsMax, core.resignation);
  }
}

/** Why this node cannot join the quorum that its log or its configuration names; null if it can. */
function voterRefusal(options: QuorumOptions, history: VoterHistory): StorageRefusal | null {
  const { directoryId, log, nodeId } = options;
  const { kraftVersion } = history.latest;
  const voters = history.latest.voters ?? [];
  const canAsk = options.send !== undefined && options.send !== null;
  if (voters.length === 0) {
    if (canAsk && (options.bootstrapServers ?? []).length > 0) return null;
    return storageRefusal(
      "unsupported-quorum",
      `${log.path} contains no voters and controller.quorum.voters is not set. Set controller.quorum.voters=${nodeId}@HOST:PORT, or controller.quorum.bootstrap.servers, or format the directory as a standalone quorum.`,
    );
  }
  if (!canAsk && (voters.length > 1 || voters[0]!.id !== nodeId)) {
    const ids = voters.map(({ id }) => id).join(", ");
    return storageRefusal(
      "unsupported-quorum",
      `The metadata quorum has the voters ${ids}; this node (${nodeId}) can only run as the only voter of a quorum. Use a directory whose only voter is ${nodeId}.`,
    );
  }
  const [voter] = voters;
  if (voters.length === 1 && voter!.id === nodeId && kraftVersion > 0 && voter!.directoryId !== directoryId) {
    return storageRefusal(
      "unsupported-quorum",
      `The quorum's voter ${nodeId} has directory.id=${voter!.directoryId}, but the metadata log directory has ${directoryId}. Restore its meta.properties, or use the directory of the voter.`,
    );
  }
  return null;
}
