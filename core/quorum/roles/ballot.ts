// Asks every voter for its vote and counts the answers. In a pre-vote (KIP-996), asks each voter only whether it would give its vote. A request that gets no
// answer is repeated for as long as this node keeps its role.
import { rareBranch } from "../../base/index.ts";
import { clusterMetadataTopic } from "../../model/index.ts";
import { ApiKey, ErrorCode, type VoteResponse } from "../../protocol/index.ts";
import type { Voter } from "../base/metadata-quorum.ts";
import { directoryIdOrZero, majorityOf } from "../base/voter-set.ts";
import type { QuorumCore } from "../quorum-core.ts";
import type { QuorumRole } from "./role.ts";

interface BallotOptions {
  readonly core: QuorumCore;
  readonly role: QuorumRole;
  readonly isPre: boolean;
  /** Whether every voter that can be reached must agree, and not only a majority. */
  readonly needsAll?: boolean;
  readonly retryLater: (callback: () => void) => void;
  readonly onWon: () => void;
  readonly onLost: () => void;
}

export class Ballot {
  private readonly options: BallotOptions;
  private readonly voters: readonly Voter[];
  private readonly granted = new Set<number>();
  private readonly rejected = new Set<number>();
  /** With `needsAll`, the voters that have neither responded nor proved unreachable. */
  private readonly awaited = new Set<number>();
  private isVetoed = false;
  private isDecided = false;

  constructor(options: BallotOptions) {
    this.options = options;
    this.voters = options.core.voters;
  }

  get grantedBy(): readonly number[] {
    return [...this.granted];
  }

  begin(): void {
    const { core } = this.options;
    if (core.isVoter) this.granted.add(core.nodeId);
    if (this.decide()) return;
    const others = this.voters.filter(({ id }) => id !== core.nodeId);
    if (this.options.needsAll === true) for (const { id } of others) this.awaited.add(id);
    for (const voter of others) this.ask(voter);
  }

  /** Takes the voters that are still silent for unreachable. Returns whether the ballot is decided then. */
  stopWaiting(): boolean {
    this.awaited.clear();
    return this.decide();
  }

  private ask(voter: Voter): void {
    const { core, isPre, role } = this.options;
    if (role.isOver) return;
    const { endOffset, epoch } = core.logEnd;
    core.ask(
      voter,
      ApiKey.Vote,
      {
        clusterId: core.clusterId,
        voterId: voter.id,
        topics: [
          {
            topicName: clusterMetadataTopic,
            partitions: [
              {
                partitionIndex: 0,
                replicaEpoch: core.epoch,
                replicaId: core.nodeId,
                replicaDirectoryId: core.options.directoryId,
                voterDirectoryId: directoryIdOrZero(voter.directoryId),
                lastOffsetEpoch: epoch,
                lastOffset: endOffset,
                preVote: isPre,
              },
            ],
          },
        ],
      },
      (response) => this.onResponse(voter, response),
      (error) => {
        if (role.isOver) return;
        // A voter older than KIP-996 does not know pre-votes. It is counted as if it would give its vote.
        if (isPre && (error as { kind?: unknown } | null)?.kind === "unsupported-version") this.count(voter.id, true);
        else {
          this.askAgain(voter);
          if (this.awaited.delete(voter.id)) this.decide();
        }
      },
    );
  }

  private askAgain(voter: Voter): void {
    this.options.retryLater(() => this.ask(voter));
  }

  private onResponse(voter: Voter, response: VoteResponse): void {
    const { core, role } = this.options;
    const partition = response.topics[0]?.partitions[0];
    if (response.errorCode !== ErrorCode.NONE || partition === undefined) {
      core.options.logger.warn(
        { voter: voter.id, errorCode: response.errorCode },
        "a voter refused the request for its vote",
      );
      if (!role.isOver) this.count(voter.id, false);
      return;
    }
    core.observe(partition.leaderEpoch, partition.leaderId, response.nodeEndpoints);
    if (role.isOver) return;
    const isGranted = partition.errorCode === ErrorCode.NONE && partition.voteGranted;
    // The voter may only not have noticed yet that the leader is gone.
    if (!isGranted && this.options.isPre && core.lastFollowed?.isGone === true) this.askAgain(voter);
    if (this.options.needsAll === true && partition.errorCode === ErrorCode.NONE && !isGranted) this.isVetoed = true;
    this.count(voter.id, isGranted);
  }

  private count(voterId: number, isGranted: boolean): void {
    this.awaited.delete(voterId);
    this.granted.delete(voterId);
    this.rejected.delete(voterId);
    (isGranted ? this.granted : this.rejected).add(voterId);
    this.decide();
  }

  private decide(): boolean {
    if (this.isDecided) return true;
    const needed = majorityOf(this.voters.length);
    if (this.granted.size >= needed && this.awaited.size === 0 && !this.isVetoed) {
      this.isDecided = true;
      this.options.onWon();
    } else if (this.isVetoed || this.voters.length - this.rejected.size < needed) {
      this.isDecided = true;
      rareBranch("sim-quorum", "a candidate loses its election");
      this.options.onLost();
    }
    return this.isDecided;
  }
}
