// Sends a member's commits, one at a time, and refuses those of partitions that the member has lost. The partitions'
// OffsetTrackers decide what there is to commit.
import { OneAtATime, rareBranch } from "@blumfeld/core/base";
import { topicPartitionKey, withWaitNote } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { commitChannel } from "../../base/diagnostics.ts";
import { clientError, errorFromCode, KafkaError } from "../../base/errors.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import type { PartitionSet } from "../partition-set.ts";
import { type CommittedOffset, commitOffsets, fetchCommitted, type GroupMetadata } from "./group-offsets.ts";
import { incompletePositions, type MemberLink, memberLinks } from "./member-link.ts";
import type { GroupMembership } from "./membership.ts";
import { renewalIntervalMs, StoredOffsets } from "./stored-offsets.ts";

interface CommitOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
}

export interface CommitterContext {
  readonly cluster: ClusterClient;
  readonly partitions: PartitionSet;
  readonly membership: GroupMembership;
  /** Whether the program has chosen the classic protocol, with which a group keeps its offsets while it has members. */
  readonly isClassic?: boolean;
  isSubscribed(): boolean;
  /** Called with offsets that the coordinator has stored. */
  onCommitted(offsets: readonly CommittedOffset[]): void;
}

/** How long an automatic commit may take, so that an unreachable coordinator blocks neither a rebalance nor closing. */
const automaticCommitMsMax = 5000;
const unrenewedMsMax = 86_400_000;
const staleRetriesMax = 10;
const rebalanceCodes: ReadonlySet<string> = new Set(["ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS"]);

export class OffsetCommitter implements MemberLink {
  readonly stored: StoredOffsets;
  readonly #context: CommitterContext;
  /** The partitions that the group has taken from this member and not given back. */
  readonly #revokedKeys = new Set<string>();
  /** The membership in which this member last got partitions. */
  #lastMember: GroupMetadata | null = null;
  readonly #commits = new OneAtATime();
  #openCount = 0;
  /** The time of the first commit, and then of the last renewal. A program that only reads renews nothing. */
  #renewedMs: number | null = null;
  /** The time of the first transaction, and then of the last look at the ages of its offsets. Null without transactions. */
  #agesCheckedMs: number | null = null;

  constructor(context: CommitterContext) {
    this.#context = context;
    this.stored = new StoredOffsets(context.cluster);
  }

  get isBusy(): boolean {
    return this.#openCount > 0;
  }

  /**
   * The membership for offsets in a transaction. A member that has left the group has the generation -1, with which a
   * coordinator accepts offsets from anybody. It therefore names its former generation, which the coordinator refuses.
   */
  get metadata(): GroupMetadata {
    const { committer } = this.#context.membership;
    const isOut = committer.generation < 0 && this.#context.isSubscribed();
    const metadata = { ...(isOut ? (this.#lastMember ?? committer) : committer) };
    memberLinks.set(metadata, this);
    return metadata;
  }

  /** Resolves when the commits that were begun so far have succeeded or failed. */
  idle(): Promise<void> {
    return this.#commits.settled();
  }

  onAssigned(partitions: readonly AssignedPartition[]): void {
    const { committer } = this.#context.membership;
    if (committer.generation >= 0) this.#lastMember = committer;
    for (const { key } of partitions) this.#revokedKeys.delete(key);
  }

  onRevoked(partitions: readonly AssignedPartition[]): void {
    for (const { key } of partitions) this.#revokedKeys.add(key);
  }

  /** Sends one commit at a time. If two were retried in parallel, the older could arrive last and overwrite the newer one. */
  commit(offsets: readonly CommittedOffset[], options: CommitOptions): Promise<void> {
    const tickets = this.#beginCommit(offsets);
    const held = tickets.map(({ partition }) => partition);
    const committed = this.#commits.run(async () => {
      await this.#send(offsets, held, options);
      for (const { partition, ticket, where } of tickets) {
        partition.tracker.onCommitStored(ticket);
        this.stored.onCommitted(partition, where);
        this.#renewedMs ??= this.#context.cluster.context.clock.wallMs();
      }
    });
    this.#openCount++;
    const end = (): void => {
      this.#openCount--;
    };
    committed.then(end, end);
    return committed;
  }

  /** Commits what is done in these partitions and not yet stored, or stored long ago. A failure is logged: the messages then come again. */
  async commitDone(among: readonly AssignedPartition[]): Promise<void> {
    const { cluster, membership, partitions } = this.#context;
    const late = (): Error => clientError("CLIENT_TIMEOUT", "the previous commit has not finished");
    try {
      if (this.isBusy) await cluster.context.deadlines.within(this.#commits.settled(), automaticCommitMsMax, late);
      const announced = among.filter(({ tracker }) => tracker.ownership !== "assigning");
      const uncommitted = announced.filter(({ tracker }) => tracker.hasUncommitted);
      const offsets = partitions.offsetsOf(uncommitted, ({ tracker }) => tracker.committable);
      await this.commit([...offsets, ...this.stored.due(announced)], { timeoutMs: automaticCommitMsMax });
    } catch (error) {
      const fields = { groupId: membership.committer.groupId, error: String(error) };
      cluster.context.logger.warn(fields, "the offsets were not committed");
    }
  }

  /** Commits the partition's offset with a note that it waits for a database, so that nobody blames its next record, or without it. */
  async noteWait(waiting: AssignedPartition, isWaiting: boolean): Promise<void> {
    const { cluster, partitions } = this.#context;
    if (waiting.tracker.ownership !== "owned") return;
    const offsets = partitions
      .offsetsOf([waiting], ({ tracker }) => tracker.committable)
      .map((offset) => (isWaiting ? { ...offset, metadata: withWaitNote(offset.metadata) } : offset));
    try {
      await this.commit(offsets, { timeoutMs: automaticCommitMsMax });
    } catch (error) {
      cluster.context.logger.debug({ error: String(error) }, "the wait for the database was not noted");
    }
  }

  /** Call this regularly if the program commits by itself. Commits old offsets again as they are, so that they do not expire. */
  async renew(): Promise<void> {
    const { cluster, isSubscribed, membership } = this.#context;
    const { clock, deadlines, logger } = cluster.context;
    this.#warnOfOldOffsets();
    if (this.#renewedMs === null || Math.abs(clock.wallMs() - this.#renewedMs) < renewalIntervalMs) return;
    if (isSubscribed() && membership.needsWork) return;
    this.#renewedMs = clock.wallMs();
    const { groupId } = membership.committer;
    const late = (): Error => clientError("CLIENT_TIMEOUT", "the group's coordinator has not responded");
    try {
      const renewed = fetchCommitted(cluster, groupId, this.#renewable()).then((found) =>
        this.#commits.run(() => this.#renewUnchanged(found.filter((offset) => offset !== null))),
      );
      await deadlines.within(renewed, automaticCommitMsMax, late);
    } catch (error) {
      logger.warn({ groupId, error: String(error) }, "the offsets were not renewed");
    }
  }

  // --- for transactions -------------------------------------------------------------------------

  checkCommit(offsets: readonly CommittedOffset[]): void {
    this.#agesCheckedMs ??= this.#context.cluster.context.clock.wallMs();
    this.#refuseLost(offsets, []);
    if (!incompletePositions.has(offsets)) return;
    throw clientError(
      "CLIENT_INVALID_ARGUMENT",
      "positions() lacks the messages whose handlers are running, so they would be processed twice; " +
        "use run({ transaction: producer }), or send the offset after the handler's own message",
    );
  }

  withCountNotes(offsets: readonly CommittedOffset[]): CommittedOffset[] {
    return this.#context.partitions.withCountNotes(offsets);
  }

  onCommitted(offsets: readonly CommittedOffset[]): void {
    for (const where of offsets) {
      const partition = this.#context.partitions.find(where);
      if (partition === undefined) continue;
      partition.tracker.onTransactionCommitted(where.offset);
      this.stored.onCommitted(partition, where);
    }
  }

  // --- private methods --------------------------------------------------------------------------

  /** Only the program can renew the offsets of its transactions, because only it knows which of them are still open. */
  #warnOfOldOffsets(): void {
    const { cluster, isClassic, isSubscribed, membership, partitions } = this.#context;
    const { clock, logger } = cluster.context;
    if (this.#agesCheckedMs === null || Math.abs(clock.wallMs() - this.#agesCheckedMs) < unrenewedMsMax) return;
    this.#agesCheckedMs = clock.wallMs();
    if (isClassic && isSubscribed()) return;
    const old = this.stored.old(partitions.all, unrenewedMsMax);
    if (old.length === 0) return;
    const keys = old.map(({ partition, topic }) => topicPartitionKey(topic, partition));
    logger.warn(
      { groupId: membership.committer.groupId, partitions: keys },
      "these offsets were not committed for a day, and may expire after offsets.retention.minutes; " +
        "pass consumer.positions() to sendOffsets also while no messages arrive, or use run({ transaction: producer })",
    );
  }

  #renewable(): CommittedOffset[] {
    // A renewal could arrive after a later transaction, and move the offset back.
    if (this.#agesCheckedMs !== null) return [];
    const { isSubscribed, partitions } = this.#context;
    const owned = partitions.all.filter(({ tracker }) => tracker.ownership === "owned");
    // Only a member knows that nobody else commits its partitions.
    return this.stored.old(owned.filter((partition) => isSubscribed() || this.stored.isOwn(partition)));
  }

  /** Leaves out what a tool has moved or deleted. The trackers are not told, because a renewal declares no message as done. */
  async #renewUnchanged(found: readonly CommittedOffset[]): Promise<void> {
    const { partitions } = this.#context;
    const present = new Map(found.map((where) => [partitions.find(where), where.offset]));
    const offsets = this.#renewable().filter((where) => present.get(partitions.get(where)) === where.offset);
    const held = offsets.map((where) => partitions.get(where));
    await this.#send(offsets, held, { timeoutMs: automaticCommitMsMax });
  }

  #beginCommit(offsets: readonly CommittedOffset[]) {
    return offsets.flatMap((where) => {
      const partition = this.#context.partitions.find(where);
      return partition === undefined ? [] : [{ partition, where, ticket: partition.tracker.beginCommit(where.offset) }];
    });
  }

  async #send(
    offsets: readonly CommittedOffset[],
    held: readonly AssignedPartition[],
    options: CommitOptions,
  ): Promise<void> {
    const { cluster, membership } = this.#context;
    for (let retry = 0; ; retry++) {
      this.#refuseLost(offsets, held);
      const { committer, isExchanging } = membership;
      try {
        // Behind a JoinGroup that the coordinator holds back, the commit would arrive only in the next generation.
        await commitOffsets(cluster, committer, offsets, isExchanging ? { ...options, lane: "main" } : options);
        this.#publish(offsets, null);
        return;
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        this.#publish(offsets, error);
        // The member has got a new epoch or generation since the commit was sent, or is about to. If it still owns the
        // partitions, as a cooperative member does, the commit can be sent again with the new one.
        const isSameGeneration = membership.committer.generation === committer.generation;
        const isOvertaken =
          rebalanceCodes.has(error.code) && (isExchanging || membership.isExchanging || !isSameGeneration);
        const isStale = error.code === "STALE_MEMBER_EPOCH" || (isOvertaken && held.length === offsets.length);
        if (!isStale || retry >= staleRetriesMax) {
          // A refusal for an earlier generation says nothing about the present one.
          if (!isOvertaken) membership.onRefusedCommit(error);
          throw error;
        }
        const { deadlines, options: settings } = cluster.context;
        if (isSameGeneration) await deadlines.sleep(settings.retryBackoffMs, options.signal);
      }
    }
  }

  /**
   * Refuses to commit offsets of partitions that this member has lost, because the new owner may have read further. The
   * coordinator might accept such a commit: this member may have a new, valid epoch by now, and an empty group accepts
   * commits from anyone.
   */
  #refuseLost(offsets: readonly CommittedOffset[], held: readonly AssignedPartition[]): void {
    if (offsets.length === 0 || !this.#context.isSubscribed()) return;
    const { committer, isLost } = this.#context.membership;
    const keys = offsets.map(({ partition, topic }) => topicPartitionKey(topic, partition));
    const lostKey = held.find(({ isRevoked }) => isRevoked)?.key ?? keys.find((key) => this.#revokedKeys.has(key));
    if (lostKey === undefined && committer.generation >= 0 && !isLost) return;
    rareBranch("sim-client", "a member that has lost its partitions tries to commit");
    throw errorFromCode(
      ErrorCode.UNKNOWN_MEMBER_ID,
      `commit of ${lostKey ?? "offsets"} by group ${committer.groupId}`,
      "the partition was taken from this consumer before it could commit",
    );
  }

  #publish(offsets: readonly CommittedOffset[], error: KafkaError | null): void {
    if (offsets.length === 0) return;
    if (error === null) this.#context.onCommitted(offsets);
    if (!commitChannel.hasSubscribers) return;
    const { clientId } = this.#context.cluster.context.options;
    commitChannel.publish({ clientId, groupId: this.#context.membership.committer.groupId, offsets, error });
  }
}
