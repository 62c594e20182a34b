// The state that the roles of a quorum node share: epoch, vote, log, voters, high watermark and the current role. A new epoch, vote or leader is on disk before
// another node hears of it. When to vote, to stand for election or to resign is decided in roles/.

import { assert, backoffMs, DiskError, uuidZero } from "../base/index.ts";
import type { Offset } from "../model/index.ts";
import type { ApiKey, RequestInitOf, ResponseOf } from "../protocol/index.ts";
import { EmptyVoter, isUpToDate } from "./base/empty-voter.ts";
import type { Lineage } from "./base/lineage.ts";
import type { LeaderAndEpoch, QuorumListener, SnapshotId, Voter, VoterEndpoint } from "./base/metadata-quorum.ts";
import type { ReplicaKey } from "./base/replicated-log.ts";
import { isVoterKey, type VoterHistory } from "./base/voter-set.ts";
import { CommitFeed } from "./commit-feed.ts";
import { EpochAllowance } from "./epoch-allowance.ts";
import { MetadataHealer } from "./healing/metadata-healer.ts";
import { MetadataScrubber } from "./healing/metadata-scrubber.ts";
import { hasLostSomething } from "./healing/start-losses.ts";
import { CommitMemory } from "./history/commit-memory.ts";
import { HistoryGuard, type HistoryVerdict } from "./history/history-guard.ts";
import { LogFetcher } from "./log-fetcher.ts";
import { LogSyncer } from "./log-syncer.ts";
import { LogTail } from "./log-tail.ts";
import { QuorumObservers } from "./observers.ts";
import type { LoadedQuorum } from "./quorum-loader.ts";
import {
  type QuorumAddress,
  type QuorumOptions,
  type QuorumSettings,
  quorumSettingsDefault,
} from "./quorum-options.ts";
import { Candidate } from "./roles/candidate.ts";
import { Follower } from "./roles/follower.ts";
import { Leader } from "./roles/leader.ts";
import { Prospective } from "./roles/prospective.ts";
import { Resigned } from "./roles/resigned.ts";
import type { LeaderPlace, QuorumRole } from "./roles/role.ts";
import { Unattached } from "./roles/unattached.ts";
import { SnapshotKeeper } from "./snapshot-keeper.ts";
import { formatQuorumState, quorumStateName, withChecksum } from "./storage/quorum-state.ts";
import { QuorumStateWriter } from "./storage/quorum-state-writer.ts";

/**
 * After n elections lost in a row, this node waits for a random time before the next one. The upper bound of this time is 2^n times this number of
 * milliseconds, but never more than the configured maximum.
 */
const electionBackoffMsBase = 50;
/** After this many elections lost in a row, the upper bound of the random wait no longer doubles. Usually it has reached the configured maximum earlier. */
const electionDoublingsMax = 10;

export type NodeEndpoints = readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];

export class QuorumCore {
  readonly options: QuorumOptions;
  readonly settings: QuorumSettings;
  readonly nodeId: number;
  readonly clusterId: string | null;
  readonly history: VoterHistory;
  readonly lineage: Lineage;
  readonly guard: HistoryGuard;
  readonly memory: CommitMemory;
  readonly scrubber: MetadataScrubber;
  readonly healer: MetadataHealer;
  readonly keeper: SnapshotKeeper;
  readonly feed: CommitFeed;
  readonly tail: LogTail;
  readonly syncer: LogSyncer;
  readonly stateWriter: QuorumStateWriter;
  readonly fetcher: LogFetcher;
  readonly observers = new QuorumObservers();
  readonly allowance: EpochAllowance;
  readonly listeners: QuorumListener[];
  epoch: number;
  role: QuorumRole;
  lastFollowed: { readonly leaderId: number; readonly heardMs: number; readonly isGone?: boolean } | null = null;
  /** How many elections this node has lost in a row. */
  electionTries = 0;
  /** Null unless this node has started incomplete, or as a static voter with an empty log, and has not caught up since. */
  emptyVoter: EmptyVoter | null;
  /** Whether a start has found that this node has lost records or its vote, and it has not caught up since. */
  isIncomplete: boolean;
  truncationCount = 0;
  failure: unknown = null;
  /** May be ahead of this node's own writes, if a majority of other voters has the records. */
  highWatermark: number;
  /** Whether the node is taking its first role. It serves nobody yet, and so waits for the disk on the event loop. */
  isStarting = true;
  isClosed = false;
  private readonly formerPeerIds: readonly number[] | null;
  private votedFor: ReplicaKey | null;
  private announcedLeader: LeaderAndEpoch;
  private readonly advanceListeners = new Set<() => void>();
  private readonly resignedAnnounced = new Set<Promise<void>>();

  constructor(options: QuorumOptions, loaded: LoadedQuorum, history: VoterHistory) {
    this.options = options;
    this.settings = options.settings ?? quorumSettingsDefault;
    this.nodeId = options.nodeId;
    this.clusterId = options.clusterId ?? null;
    this.history = history;
    this.listeners = [...options.listeners];
    const { lineage, mark, state } = loaded;
    this.lineage = lineage;
    this.formerPeerIds = mark?.peerIds ?? null;
    this.isIncomplete = (this.formerPeerIds !== null || !this.isOnlyVoter) && hasLostSomething(options, loaded);
    const epochMin = Math.max(loaded.lastEpoch, mark?.epoch ?? 0);
    const isStateCurrent = state !== null && state.leaderEpoch >= epochMin;
    this.epoch = isStateCurrent ? state.leaderEpoch : epochMin;
    this.votedFor =
      isStateCurrent && state.votedId >= 0
        ? { id: state.votedId, directoryId: state.votedDirectoryId ?? uuidZero }
        : null;
    this.announcedLeader = { leaderId: -1, epoch: this.epoch };
    this.keeper = new SnapshotKeeper(options, loaded, (endOffset) => {
      const { kraftVersion, voters } = history.before(endOffset);
      const quorum = kraftVersion > 0 && voters !== null ? { kraftVersion, voters } : null;
      return { quorum, lineage: lineage.before(endOffset).encode() };
    });
    this.tail = new LogTail(options.log);
    this.feed = new CommitFeed(options.log, this.tail, loaded.snapshotEnd.endOffset, (batches) => {
      for (const listener of this.listeners) listener.onCommit(batches);
      this.keeper.onCommit(batches);
      if (batches.some(({ records }) => records.some(({ type }) => type !== "NoOpRecord"))) this.memory.store();
    });
    this.syncer = new LogSyncer({
      log: options.log,
      timers: options.timers,
      onWritten: () => this.tail.trim(),
      onFull: () => this.onFullDisk(),
      onFailure: (error) => this.fail(error),
    });
    this.stateWriter = new QuorumStateWriter(options.disk, options.log.path, (error) => this.fail(error));
    this.guard = new HistoryGuard(this);
    this.memory = new CommitMemory(this, Math.min(mark?.storedEnd ?? 0, options.log.logEndOffset));
    this.scrubber = new MetadataScrubber(this);
    this.healer = new MetadataHealer(this);
    this.fetcher = new LogFetcher(this);
    this.allowance = new EpochAllowance(options.clock);
    this.role = new Unattached(this);
    this.highWatermark = options.log.setHighWatermark(loaded.snapshotEnd.endOffset as Offset);
    // In a dynamic quorum a new disk has a new directory id, and so is not taken for the old voter. But the id outlasts
    // the metadata folder. A controller that knows no voters may therefore be one, and be asked for its vote.
    const knowsNoVoters = options.isController !== false && this.voters.length === 0;
    const mayBeWiped = this.logEnd.endOffset === 0 && (knowsNoVoters || (this.kraftVersion === 0 && this.isVoter));
    const peerIds = this.peerIds ?? [];
    // A dynamic voter that has lost its whole folder knows no voters, so it never knows that it has heard of all logs.
    const otherVoterIds = knowsNoVoters || (this.isIncomplete && peerIds.length === 0) ? null : peerIds;
    const { clock, logger } = options;
    const waitMs = this.settings.emptyVoterWaitMs;
    this.emptyVoter = mayBeWiped || this.isIncomplete ? new EmptyVoter({ otherVoterIds, waitMs, clock, logger }) : null;
  }

  get log() {
    return this.options.log;
  }
  get voters(): readonly Voter[] {
    return this.history.latest.voters ?? [];
  }
  get kraftVersion(): number {
    return this.history.latest.kraftVersion;
  }
  get ownKey(): ReplicaKey {
    return { id: this.nodeId, directoryId: this.options.directoryId };
  }
  get isVoter(): boolean {
    return this.options.isController !== false && this.voters.some((voter) => isVoterKey(voter, this.ownKey));
  }
  get isOnlyVoter(): boolean {
    return this.isVoter && this.voters.length === 1;
  }
  /** The other voters; null if this node is the only one. An incomplete log may name voters of long ago. */
  get peerIds(): readonly number[] | null {
    if (this.isIncomplete && this.formerPeerIds !== null) return this.formerPeerIds;
    return this.isOnlyVoter ? null : this.voters.map(({ id }) => id).filter((id) => id !== this.nodeId);
  }
  /**
   * Whether this node may stand for election. A voter may do so until it knows that its removal is committed (Raft dissertation, 4.2.2). In a quorum of two
   * voters, the removed voter may be the only one that has the record of its removal. The other one cannot be elected without this record. So the removed voter
   * must lead once more, to pass the record on. (Kafka's quorum waits forever in this case.)
   */
  get mayStand(): boolean {
    if (this.options.isController === false) return false;
    return this.history
      .since(this.highWatermark)
      .some(({ voters }) => voters?.some((voter) => isVoterKey(voter, this.ownKey)) === true);
  }
  get isLeader(): boolean {
    return this.role.name === "leader";
  }
  get isRunning(): boolean {
    return !this.isClosed && this.failure === null;
  }
  /** The log end offset and the epoch of the last record, which may be in a snapshot. */
  get logEnd(): SnapshotId {
    const { latestLeaderEpoch, logEndOffset } = this.log;
    return {
      endOffset: logEndOffset,
      epoch: latestLeaderEpoch >= 0 ? latestLeaderEpoch : (this.keeper.latest?.epoch ?? 0),
    };
  }
  /** The leader that this node names in its responses; none if this node has resigned. */
  get leader(): LeaderAndEpoch {
    return { leaderId: this.role.name === "resigned" ? -1 : this.role.leaderId, epoch: this.epoch };
  }
  get ownEndpoints(): readonly VoterEndpoint[] {
    return this.options.endpoints ?? this.voters.find(({ id }) => id === this.nodeId)?.endpoints ?? [];
  }

  // --- role --------------------------------------------------------------------------------------

  private become(role: QuorumRole): void {
    const { logger } = this.options;
    logger.debug(
      { epoch: this.epoch, from: this.role.name, to: role.name, leader: role.leaderId },
      "the quorum role changed",
    );
    this.role.end();
    this.role = role;
    if (!this.isRunning) return;
    role.begin();
    this.announceLeader();
    this.advance();
  }

  /**
   * Adopts the epoch, its leader and this node's vote, and begins to store them. No request or response leaves until they
   * are on disk, so the node does not vote twice in an epoch after a restart.
   */
  private persist(epoch: number, leaderId: number, votedFor: ReplicaKey | null): void {
    assert(epoch >= this.epoch, `epoch ${epoch} must not be below the current epoch ${this.epoch}`);
    const state = {
      leaderEpoch: epoch,
      leaderId,
      votedId: votedFor?.id ?? -1,
      votedDirectoryId: votedFor === null || votedFor.directoryId === uuidZero ? null : votedFor.directoryId,
      voterIds: this.voters.map(({ id }) => id),
    };
    const plain = formatQuorumState(state, this.kraftVersion);
    // A wrong digit cannot harm the only voter, which begins a new epoch at each start.
    const content = this.isOnlyVoter ? plain : withChecksum(plain);
    if (this.isStarting) this.options.disk.writeFileAtomic(`${this.log.path}/${quorumStateName}`, Buffer.from(content));
    else this.stateWriter.store(content);
    this.epoch = epoch;
    this.votedFor = votedFor;
  }

  persistAgain(): void {
    this.persist(this.epoch, this.role.leaderId, this.votedFor);
  }

  /** Calls `work` when the current epoch, leader and vote are on disk, which is usually at once; never if that fails. */
  whenStored(work: () => void): void {
    const { unfinished } = this.stateWriter;
    if (unfinished === null) work();
    else
      unfinished.then(
        () => this.run(work),
        (error: unknown) => this.fail(error),
      );
  }

  toUnattached(epoch: number, leaderId = -1): void {
    if (epoch > this.epoch) this.persist(epoch, leaderId, null);
    this.become(new Unattached(this, leaderId));
  }

  toFollower(epoch: number, place: LeaderPlace): void {
    assert(place.id !== this.nodeId, "a node cannot follow itself");
    const isKnown = epoch === this.epoch && this.role.leaderId === place.id;
    if (!isKnown) this.persist(epoch, place.id, epoch === this.epoch ? this.votedFor : null);
    this.become(new Follower(this, place));
  }

  toProspective(): void {
    this.become(new Prospective(this, this.role.leaderId, this.role.leaderPlace));
  }

  toCandidate(): void {
    this.electionTries++;
    this.persist(this.epoch + 1, -1, this.ownKey);
    this.become(new Candidate(this));
  }

  toLeader(grantedBy: readonly number[]): void {
    this.electionTries = 0;
    this.onCaughtUp();
    this.guard.onLeader();
    this.persist(this.epoch, this.nodeId, null);
    this.become(new Leader(this, grantedBy));
  }

  /** Resigns in the epoch that this node led. `preferred`: the voters that should lead next, in that order. */
  toResigned(preferred: readonly Voter[]): void {
    const resigned = new Resigned(this, preferred);
    this.become(resigned);
    this.resignedAnnounced.add(resigned.announcements);
    void resigned.announcements.then(() => this.resignedAnnounced.delete(resigned.announcements));
  }

  /** Resolves when the voters have been told of all resignations of this node, or could not be reached. */
  get resignation(): Promise<unknown> {
    return Promise.all(this.resignedAnnounced);
  }

  // --- votes and epochs --------------------------------------------------------------------------

  /** Whether what this node knows beyond its own log lets it help to elect a node, also itself, whose log ends there. */
  supports(logEnd: SnapshotId): boolean {
    if (!isUpToDate(logEnd, this.lineage.committedLogEnd)) return false;
    if (logEnd.endOffset === 0 && !this.guard.mayFound()) return false;
    return this.emptyVoter?.supports(logEnd) ?? true;
  }

  /** Call this when this node has all committed records. */
  onCaughtUp(): void {
    this.emptyVoter = null;
    if (!this.isIncomplete) return;
    this.isIncomplete = false;
    this.options.logger.info({ path: this.log.path }, "the metadata is repaired");
    this.memory.store();
  }

  /** Whether this node has given its vote in this epoch to `candidate`; null if it has not voted. */
  hasVotedFor(candidate: ReplicaKey): boolean | null {
    const { votedFor } = this;
    if (votedFor === null) return null;
    const isDirectory = votedFor.directoryId === uuidZero || votedFor.directoryId === candidate.directoryId;
    return votedFor.id === candidate.id && isDirectory;
  }

  /** Gives this node's vote in this epoch to `candidate`. */
  voteFor(candidate: ReplicaKey): void {
    if (this.hasVotedFor(candidate) === null) this.persist(this.epoch, -1, candidate);
    if (this.role instanceof Unattached) this.role.onVoted();
  }

  /**
   * Handles what another node says about the epoch and its leader: adopts a newer epoch, and follows a leader that was unknown. An epoch has only one
   * leader, so a second one is logged and ignored.
   */
  observe(epoch: number, leaderId: number, endpoints: NodeEndpoints): void {
    if (!this.isRunning || epoch < this.epoch) return;
    const place = leaderId < 0 ? null : this.placeOf(leaderId, endpoints);
    const { role } = this;
    if (epoch > this.epoch) {
      if (place !== null && leaderId !== this.nodeId) this.toFollower(epoch, place);
      else this.toUnattached(epoch, leaderId === this.nodeId ? -1 : leaderId);
      return;
    }
    if (leaderId < 0 || leaderId === this.nodeId) return;
    if (role.leaderId >= 0 && role.leaderId !== leaderId) {
      this.options.logger.error(
        { epoch, known: role.leaderId, claimed: leaderId },
        "two nodes claim to be the leader in the same epoch",
      );
      return;
    }
    // A prospective node asks for votes, usually because it cannot reach the leader. If it already had an address of the leader, it only stores the new one and
    // goes on asking for votes, because the new address may be outdated too. If it had no address, it follows the leader at once.
    if (place !== null && role instanceof Prospective) role.onLeaderPlace(place);
    else if (place !== null && role instanceof Follower) role.onLeaderPlace(place);
    else if (place !== null && role.leaderPlace === null) this.toFollower(epoch, place);
    else if (role.leaderId < 0) this.toUnattached(epoch, leaderId);
  }

  private placeOf(leaderId: number, endpoints: NodeEndpoints): LeaderPlace | null {
    const announcedLeader = endpoints.find(({ nodeId }) => nodeId === leaderId);
    const voter = this.voters.find(({ id }) => id === leaderId);
    // Releases before 0.6 announce their bare host name, which other machines may know only with its domain.
    const isShortened = voter?.endpoints.some(({ host }) => host.startsWith(`${announcedLeader?.host}.`)) === true;
    if (announcedLeader !== undefined && !isShortened) {
      const name = this.options.listenerName ?? this.options.endpoints?.[0]?.name ?? "CONTROLLER";
      return { id: leaderId, endpoints: [{ name, host: announcedLeader.host, port: announcedLeader.port }] };
    }
    return voter === undefined || voter.endpoints.length === 0 ? null : { id: leaderId, endpoints: voter.endpoints };
  }

  electionTimeoutMs(): number {
    const { electionTimeoutMs } = this.settings;
    return electionTimeoutMs + this.randomBelow(electionTimeoutMs);
  }

  /** How long this node waits after a lost election: a random time whose upper bound doubles with each election lost in a row. */
  electionBackoffMs(): number {
    const doublings = Math.min(this.electionTries, electionDoublingsMax);
    const bound = backoffMs(electionBackoffMsBase, this.settings.electionBackoffMsMax, doublings);
    return 1 + this.randomBelow(bound);
  }

  /**
   * How long a candidate waits before it starts an election after the leader has resigned. `rank` is its place among the `count` candidates in the leader's
   * list. Each candidate waits twice as long as the one before it, so that the first ones can win before the others try.
   */
  rankedBackoffMs(rank: number, count: number): number {
    const { electionBackoffMsMax } = this.settings;
    const first = electionBackoffMsMax / 2 ** Math.min(count - 1, electionDoublingsMax);
    return backoffMs(first, electionBackoffMsMax, Math.min(rank, electionDoublingsMax));
  }

  randomBelow(bound: number): number {
    return bound <= 0 ? 0 : Math.floor((this.options.random.uint32() / 0x1_0000_0000) * bound);
  }

  // --- other nodes -------------------------------------------------------------------------------

  addressOf(node: LeaderPlace): QuorumAddress | null {
    const { listenerName } = this.options;
    const endpoint = node.endpoints.find(({ name }) => name === listenerName) ?? node.endpoints[0];
    return endpoint === undefined ? null : { id: node.id, host: endpoint.host, port: endpoint.port };
  }

  /**
   * Sends a request when this node's state is on disk. Exactly one of the two callbacks is called, unless this node stops
   * first. An exception in a callback stops this node.
   */
  ask<Key extends ApiKey>(
    to: QuorumAddress | LeaderPlace,
    key: Key,
    request: RequestInitOf<Key>,
    onAnswer: (response: ResponseOf<Key>) => void,
    onError: (error: unknown) => void,
  ): void {
    const { send } = this.options;
    const address = "endpoints" in to ? this.addressOf(to) : to;
    if (!send || address === null) {
      // No address of the node is known, so the request fails. `onError` is not called at once but a little later, because the caller has not finished its own
      // work yet.
      void Promise.resolve().then(() => this.run(() => onError(new Error(`node ${to.id} has no address`))));
      return;
    }
    const sent = this.guard.withLineage(key, request);
    const onResponse = (response: ResponseOf<Key>): void => {
      if (this.guard.isRefused(to.id, response as HistoryVerdict))
        onError(new Error(`node ${to.id} has another history`));
      else onAnswer(response);
    };
    this.whenStored(() => {
      send(address, key, sent, this.settings.requestTimeoutMs).then(
        (response) => this.run(() => onResponse(response)),
        (error: unknown) => this.run(() => onError(error)),
      );
    });
  }

  // --- committed records -------------------------------------------------------------------------

  /** Raises the high watermark and never lowers it. When this returns, the quorum's listeners have received every committed record. */
  onHighWatermark(offset: number): void {
    if (offset <= this.highWatermark) return;
    this.highWatermark = Math.min(offset, this.log.logEndOffset);
    const before = this.lineage.committedLogEnd;
    this.lineage.commit(this.highWatermark);
    const hasNewVoters = this.history.before(offset).offset >= before.endOffset;
    if (hasNewVoters || this.lineage.committedLogEnd.epoch > before.epoch) this.memory.store();
    this.feed.advance(offset);
    this.history.onHighWatermark(offset);
    this.advance();
  }

  /** Removes records that the leader does not have. The syncer must be idle. Throws DiskError if the disk fails. */
  truncateTo(offset: number): void {
    assert(
      offset >= this.highWatermark,
      `records before ${this.highWatermark} are committed, so the log cannot be truncated at ${offset}`,
    );
    this.log.truncateTo(offset as Offset);
    this.tail.clear();
    this.syncer.onTruncated(offset);
    this.history.truncateTo(offset);
    this.lineage.truncateTo(offset);
    this.truncationCount++;
    this.feed.forgetAppended();
  }

  addListener(listener: QuorumListener): void {
    this.listeners.push(listener);
    listener.onLeaderChange(this.announcedLeader);
  }

  /**
   * Tells the quorum's listeners, such as this node's controller, who leads. They hear of this node's own leadership only when the first record of its epoch is
   * committed: by then the controller knows every earlier record.
   */
  announceLeader(): void {
    const { role } = this;
    const isReady = !(role instanceof Leader) || role.isEstablished;
    const next: LeaderAndEpoch = { epoch: this.epoch, leaderId: isReady ? this.leader.leaderId : -1 };
    if (next.epoch === this.announcedLeader.epoch && next.leaderId === this.announcedLeader.leaderId) return;
    this.announcedLeader = next;
    for (const listener of this.listeners) listener.onLeaderChange(next);
  }

  whenAdvanced(listener: () => void): () => void {
    this.advanceListeners.add(listener);
    return () => void this.advanceListeners.delete(listener);
  }

  /** Calls the listeners that were added with `whenAdvanced`: the log end offset, the high watermark or the leader has changed. */
  advance(): void {
    for (const listener of [...this.advanceListeners]) listener();
  }

  // --- failure -----------------------------------------------------------------------------------

  /** A leader of several voters stops, and the others go on. Any other node keeps its records in memory and waits. */
  private onFullDisk(): void {
    const { path } = this.log;
    if (this.isLeader && this.voters.length > 1) throw new DiskError("ENOSPC", path, "write");
    if (this.syncer.isWaitingForRoom) return;
    const { logger } = this.options;
    if (this.isLeader)
      logger.error({ path }, "the disk is full: changes of the cluster's metadata wait until there is free space");
    else
      logger.warn(
        { path },
        "the disk is full: this node cannot follow the cluster's metadata until there is free space",
      );
  }

  /** Runs work that no caller waits for: an exception stops the node. */
  run(work: () => void): void {
    if (!this.isRunning) return;
    try {
      work();
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    if (this.failure !== null || this.isClosed) return;
    this.failure = error;
    const { role } = this;
    role.end();
    if (role instanceof Leader) role.refuse(error);
    this.options.onFailure(error);
  }
}
