// Instances of a service elect one leader through a Kafka group, and the others learn its address.
//
//   const election = await LeaderElection.join({
//     client: { bootstrapServers },
//     groupId: "schema-registry",
//     address: { scheme: "http", host: "10.0.0.5", port: 8081 },
//     onLeader: async (leader) => {
//       if (leader?.isSelf) await table.claimWrites();
//     },
//   });
//   election.leader?.url                                       // where to forward writes to
//
// A leader stops before the next one begins. When the group rebalances, the leader finishes `onLeader(null)` first. When it can no longer reach the group,
// `signal` aborts before its session times out. A process that was suspended may notice this too late, so a leader must also be prevented from writing after
// the next one has begun: see `TopicTable.claimWrites`.
import { ClassicGroupMember, type ClassicGroupMemberOptions, type ClientOptions } from "@blumfeld/client";
import type { TimerHandle } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import {
  type Candidate,
  decodeCandidate,
  decodeResult,
  elect,
  encodeCandidate,
  encodeResult,
  urlOf,
} from "./candidates.ts";

export interface Leader {
  readonly url: string;
  /** Whether the leader is this instance. */
  readonly isSelf: boolean;
  /** The generation of the Kafka group. It is higher than that of every earlier leader. */
  readonly generation: number;
  /** Aborts when this instance no longer knows who leads. If this instance is the leader, it must then stop writing immediately. */
  readonly signal: AbortSignal;
}

export interface LeaderElectionOptions
  extends Pick<
    ClassicGroupMemberOptions,
    "groupId" | "sessionTimeoutMs" | "heartbeatIntervalMs" | "rebalanceTimeoutMs"
  > {
  /** The cluster, and how to log in to it. */
  readonly client: ClientOptions;
  /**
   * The protocol type of the Kafka group in which the instances of a service elect their leader. Must be the same for all of them. Default "sr", as in
   * Confluent's Schema Registry.
   */
  readonly protocolType?: string;
  /** The address at which the other instances reach this one. No two instances may have the same. */
  readonly address: Omit<Candidate, "isEligible">;
  /** Whether this instance can become the leader. Default true. */
  readonly isEligible?: boolean;
  /**
   * Called when the leader changes; with null while no instance leads. The next leader begins only after the call with null has resolved. If a call rejects,
   * the instances elect again after `electAgainMs`.
   */
  onLeader?(leader: Leader | null): void | Promise<void>;
  /** Called if this instance can no longer take part in the election, for example because its Kafka user may not join the group. */
  onError?(error: unknown): void;
}

/** The pause before a new election if a leader could not take over. Without it, the group would rebalance all the time. */
const electAgainMs = 1000;

export class LeaderElection implements AsyncDisposable {
  readonly #options: LeaderElectionOptions;
  readonly #member: ClassicGroupMember;
  readonly #candidate: Candidate;
  #leader: Leader | null = null;
  #electAgain: TimerHandle | null = null;

  private constructor(options: LeaderElectionOptions) {
    const { address, client, groupId, isEligible = true, protocolType = "sr" } = options;
    const { heartbeatIntervalMs, rebalanceTimeoutMs, sessionTimeoutMs } = options;
    this.#options = options;
    this.#candidate = { ...address, isEligible };
    this.#member = new ClassicGroupMember({
      ...client,
      groupId,
      protocolType,
      ...(heartbeatIntervalMs === undefined ? {} : { heartbeatIntervalMs }),
      ...(rebalanceTimeoutMs === undefined ? {} : { rebalanceTimeoutMs }),
      ...(sessionTimeoutMs === undefined ? {} : { sessionTimeoutMs }),
    });
  }

  /** Joins the election. Resolves when the first election is over. */
  static async join(options: LeaderElectionOptions): Promise<LeaderElection> {
    const election = new LeaderElection(options);
    try {
      await election.#join();
    } catch (error) {
      await election.close();
      throw error;
    }
    return election;
  }

  /** The current leader. Null during an election, and if no instance is eligible. */
  get leader(): Leader | null {
    return this.#leader?.signal.aborted === false ? this.#leader : null;
  }

  /** Leaves the group, so that the others elect a new leader immediately. Stop writing before you call this. */
  async close(): Promise<void> {
    this.#electAgain?.cancel();
    this.#leader = null;
    await this.#member.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #join(): Promise<void> {
    return this.#member.start({
      protocols: () => [{ name: "v0", metadata: encodeCandidate(this.#candidate) }],
      assign: ({ members }) => {
        const result = elect(new Map(members.map(({ memberId, metadata }) => [memberId, decodeCandidate(metadata)])));
        return new Map(members.map(({ memberId }) => [memberId, encodeResult(result)]));
      },
      onAssigned: ({ assignment, generation, memberId, signal }) => {
        const { isAmbiguous, leader, memberId: leaderId } = decodeResult(assignment);
        if (isAmbiguous) this.#warnOfAddresses();
        if (leader === null || isAmbiguous) return this.#tell(null);
        return this.#tell({ url: urlOf(leader), isSelf: leaderId === memberId, generation, signal });
      },
      onRevoked: () => this.#tell(null),
      onError: (error) => {
        this.#leader = null;
        this.#options.onError?.(error);
      },
    });
  }

  async #tell(leader: Leader | null): Promise<void> {
    if (leader === null && this.#leader === null) return;
    this.#leader = leader;
    try {
      await this.#options.onLeader?.(leader);
    } catch (error) {
      if (leader?.isSelf === true) this.#leader = null;
      const { client, groupId } = this.#options;
      client.logger?.error(
        { groupId, leader: leader?.url ?? null, error: String(error) },
        "the change of the leader failed",
      );
      const timers = client.ports?.timers ?? systemTimers;
      this.#electAgain?.cancel();
      this.#electAgain = timers.after(electAgainMs, () => this.#member.rejoin("the change of the leader failed"));
    }
  }

  #warnOfAddresses(): void {
    const { client, groupId } = this.#options;
    client.logger?.error(
      { groupId, url: urlOf(this.#candidate) },
      "several instances have the same address, so none can lead: give each of them its own host name or port",
    );
  }
}
