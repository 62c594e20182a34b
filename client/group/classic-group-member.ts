// A member of a classic group of any protocol type: programs that share work or choose a leader through Kafka. Kafka Connect's workers ("connect") and
// Confluent's Schema Registries ("sr") are such members.
//
//   const member = new ClassicGroupMember({ bootstrapServers, groupId: "crawlers", protocolType: "crawler" });
//   await member.start({
//     protocols: () => [{ name: "v1", metadata: Buffer.from(address) }],
//     assign: ({ members }) => new Map(members.map(({ memberId }, index) => [memberId, Buffer.from(`share ${index}`)])),
//     onAssigned: ({ assignment, signal }) => void crawl(assignment, signal),
//     onRevoked: () => finishPages(),
//   });

import { callObserver } from "../base/callbacks.ts";
import { clientError } from "../base/errors.ts";
import { thrownText } from "../base/thrown.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import type { GroupMetadata } from "../consumer/group/group-offsets.ts";
import {
  ClassicSession,
  type GroupProtocol,
  type GroupRole,
  type JoinAnswer,
  type MemberAssignment,
} from "./classic-session.ts";
import { type ClassicGroupMemberOptions, resolveMemberOptions } from "./options.ts";

/** A protocol that a member supports: a way in which the group's leader divides the work among the members. */
export interface ClassicGroupProtocol extends GroupProtocol {
  /** Whether members go on working while the group rebalances, and stop only the work that is not in their next assignment. Default false. */
  readonly isCooperative?: boolean;
}

/** What the leader of the group gets when all members have joined. */
export interface JoinedGroup {
  /** The protocol that the coordinator chose: every member supports it. */
  readonly protocol: string;
  readonly generation: number;
  /** The id of this member, which is the leader. */
  readonly memberId: string;
  readonly members: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly metadata: Buffer;
  }[];
}

/** What one generation of the group means for one member: the work that the leader has assigned to that member. */
export interface ClassicGroupAssignment {
  readonly protocol: string;
  readonly generation: number;
  readonly memberId: string;
  /** The id of the member that made the assignments. */
  readonly leaderId: string;
  /** The bytes that the leader assigned to this member. Empty if it assigned none. */
  readonly assignment: Buffer;
  /** Why the group has rebalanced, as far as this member knows. */
  readonly reason: string;
  /**
   * Aborts as soon as another member may have this work. This is when the first of these things happens:
   *
   * - The group has removed this member.
   * - This member could not reach the group for the session timeout.
   * - `onRevoked` has resolved.
   * - The next assignment arrives.
   * - This member closes.
   */
  readonly signal: AbortSignal;
}

/** What a program does as a member of a group. An error that one of the methods throws ends the membership. */
export interface ClassicGroupListener {
  /** The protocols that this program supports, the preferred one first. Called before each join. */
  protocols(): readonly ClassicGroupProtocol[] | Promise<readonly ClassicGroupProtocol[]>;
  /** Called if this member leads the group. Returns each member's assignment, by member id. */
  assign(group: JoinedGroup): ReadonlyMap<string, Uint8Array> | Promise<ReadonlyMap<string, Uint8Array>>;
  /** Called with this member's work when a rebalance is over. */
  onAssigned(assignment: ClassicGroupAssignment): void | Promise<void>;
  /**
   * Called when the group rebalances. Finish the work that was assigned to this member: when the returned promise resolves, other members may get it. `isLost`:
   * another member may already have it. With a cooperative protocol, this is called only if the member has lost its assignment.
   */
  onRevoked?(event: { readonly isLost: boolean }): void | Promise<void>;
  /**
   * Called when an error has ended the membership: the member has left the group and does not join again. Errors before the first assignment reject `start`
   * instead.
   */
  onError?(error: unknown): void;
  /**
   * Called before each heartbeat, JoinGroup and SyncGroup. The returned function is called if the response shows that
   * this member is still in the group.
   */
  onRequest?(): () => void;
}

interface Work {
  readonly isCooperative: boolean;
  readonly ended: AbortController;
}

/** A member of a classic group of any protocol type. */
export class ClassicGroupMember implements AsyncDisposable {
  readonly #cluster: ClusterClient;
  readonly #session: ClassicSession;
  #listener: ClassicGroupListener | null = null;
  #protocols: readonly ClassicGroupProtocol[] = [];
  #work: Work | null = null;
  #isJoining = false;
  #isStarted = false;
  #failure: { readonly error: unknown } | null = null;
  #closing: Promise<void> | null = null;

  /** Connects at `start`. Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: ClassicGroupMemberOptions) {
    const resolved = resolveMemberOptions(options);
    this.#cluster = new ClusterClient(options, { allowAutoTopicCreation: false, topicIdleMsMax: 300_000 });
    this.#session = new ClassicSession(this.#cluster, resolved, this.#role());
  }

  /** Joins the group. Resolves after the first `onAssigned`; rejects with an error that retrying cannot fix. Retries until `close` while no broker answers. */
  async start(listener: ClassicGroupListener): Promise<void> {
    if (this.#listener !== null) throw clientError("CLIENT_INVALID_ARGUMENT", "the member was already started");
    this.#listener = listener;
    await this.#join();
    if (this.#failure !== null) throw this.#failure.error;
    if (this.#closing !== null) throw clientError("CLIENT_CLOSED", "the member is closed");
    this.#isStarted = true;
  }

  /**
   * Identifies this member and its generation when offsets are committed for the group. For example, pass it to `sendOffsets` of a transaction. The coordinator
   * then refuses the offsets if this member is no longer in the group.
   */
  groupMetadata(): GroupMetadata {
    return this.#session.metadata;
  }

  /** Makes the group rebalance, for example because this member's metadata has changed. */
  rejoin(reason: string): void {
    this.#session.rejoin(reason);
  }

  /** Leaves the group, so that other members get the work at once. Finish your work first. */
  close(): Promise<void> {
    this.#closing ??= this.#leave("the member was closed").finally(() => this.#cluster.close());
    return this.#closing;
  }

  /** Closes the member at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #leave(reason: string): Promise<void> {
    this.#endWork(reason);
    return this.#session.leave(reason);
  }

  /**
   * Joins the group and continues until this member has its assignment or an error ends the membership. `wake` calls this again, for example when the group
   * rebalances.
   */
  async #join(): Promise<void> {
    if (this.#isJoining || this.#listener === null) return;
    this.#isJoining = true;
    try {
      while (this.#session.needsWork && this.#closing === null && this.#failure === null)
        await this.#session.ensureStable();
    } catch (error) {
      await this.#fail(error);
    } finally {
      this.#isJoining = false;
    }
  }

  async #fail(error: unknown): Promise<void> {
    if (this.#failure !== null || this.#closing !== null) return;
    this.#failure = { error };
    const { groupId } = this.#session.metadata;
    this.#cluster.context.logger.error({ groupId, error: thrownText(error) }, "the member is no longer in the group");
    await this.#leave("the member failed");
    this.#cluster.close();
    if (this.#isStarted)
      callObserver("onError", this.#cluster.context.programLogger, () => this.#listener!.onError?.(error));
  }

  #endWork(reason: string): void {
    this.#work?.ended.abort(clientError("UNKNOWN_MEMBER_ID", `this member no longer owns the work: ${reason}`));
    this.#work = null;
  }

  #role(): GroupRole {
    const member = this;
    return {
      get holdsWork() {
        return member.#work !== null;
      },
      release: (isLost) => this.#release(isLost),
      protocols: async () => {
        this.#protocols = await this.#ask((listener) => listener.protocols());
        return this.#protocols;
      },
      assign: (joined) => this.#assign(joined),
      take: (joined, assignment, reason) => this.#take(joined, assignment, reason),
      idleReason: () => null,
      asking: () => this.#listener?.onRequest?.(),
      lost: (reason) => {
        this.#work?.ended.abort(clientError("UNKNOWN_MEMBER_ID", `the member left the group: ${reason}`));
        void this.#join();
      },
      wake: () => void this.#join(),
    };
  }

  /** Calls a method of the listener. An error that the program throws there must not be taken for an error of the group, which would be retried. */
  async #ask<Answer>(question: (listener: ClassicGroupListener) => Answer | Promise<Answer>): Promise<Answer> {
    try {
      return await question(this.#listener!);
    } catch (error) {
      await this.#fail(error);
      throw error;
    }
  }

  async #release(isLost: boolean): Promise<void> {
    const work = this.#work;
    if (work === null || (work.isCooperative && !isLost)) return;
    await this.#ask((listener) => listener.onRevoked?.({ isLost }));
    this.#endWork("the group is rebalancing");
  }

  async #assign(joined: JoinAnswer): Promise<MemberAssignment[]> {
    const members = joined.members.map(({ groupInstanceId, memberId, metadata }) => ({
      memberId,
      groupInstanceId,
      metadata,
    }));
    const { generationId: generation, memberId } = joined;
    const group = { protocol: joined.protocolName ?? "", generation, memberId, members };
    const assignments = await this.#ask((listener) => listener.assign(group));
    return [...assignments].map(([id, assignment]) => ({ memberId: id, assignment }));
  }

  async #take(joined: JoinAnswer, assignment: Buffer, reason: string): Promise<void> {
    const protocol = joined.protocolName ?? "";
    const isCooperative = this.#protocols.find(({ name }) => name === protocol)?.isCooperative ?? false;
    this.#endWork("the group has a new generation");
    const ended = new AbortController();
    this.#work = { isCooperative, ended };
    const { generationId: generation, leader: leaderId, memberId } = joined;
    const { signal } = ended;
    await this.#ask((listener) =>
      listener.onAssigned({ protocol, generation, memberId, leaderId, assignment, reason, signal }),
    );
  }
}
