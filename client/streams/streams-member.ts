// A member of a streams group (KIP-1071): sends the program's topology and gets its tasks. The program itself runs the tasks: it reads their partitions with
// a consumer that uses `assign`, and commits with `groupMetadata()`.
//
//   const member = new StreamsMember({ bootstrapServers, groupId: "word-count", topology });
//   await member.start({ onTasks: async ({ active, standby }) => { … close removed tasks, open new ones … } });
//
// Heartbeats run in the background. A new assignment takes effect when `onTasks` resolves: only then may other members get the tasks that this one gave up.

import { clientBackoffMs, randomUuid, type TimerHandle, within } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { callObserver } from "../base/callbacks.ts";
import { heartbeatErrorCode } from "../base/commit-errors.ts";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { thrownText } from "../base/thrown.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import {
  type CommittedOffset,
  commitOffsets,
  fetchCommitted,
  type GroupMetadata,
} from "../consumer/group/group-offsets.ts";
import {
  type Answer,
  endpointsOf,
  type Heartbeat,
  isRemoval,
  joiningPart,
  type StreamsEndpoint,
  type StreamsStatus,
  statusOf,
} from "./heartbeat.ts";
import { Lease, type MembershipLease } from "./lease.ts";
import { checkStreamsOptions, type StreamsMemberOptions } from "./options.ts";
import { byPart, noTasks, type StreamsTasks, sameTasks, tasksOf, tasksOfBoth } from "./tasks.ts";

export type { StreamsEndpoint, StreamsStatus, StreamsStatusName } from "./heartbeat.ts";
export type { MembershipLease } from "./lease.ts";
export type { StreamsTasks, TaskId } from "./tasks.ts";

/** What a program does when its member's tasks or the group's status change. */
export interface StreamsListener {
  /** Gets all tasks that the member has from now on. Must resolve when the tasks that are no longer in the list are closed. */
  onTasks(tasks: StreamsTasks): void | Promise<void>;
  /**
   * Called when the list of endpoints has changed: the addresses at which the group's members answer queries, each with the partitions that are read by the
   * member at that address. Only called if this member has an `endpoint` itself.
   */
  onEndpoints?(endpoints: readonly StreamsEndpoint[]): void;
  /** Called when the group cannot assign tasks, with the reason, and when the whole application has to stop. */
  onStatus?(status: readonly StreamsStatus[]): void;
  /** Called when an error has ended the membership: the member has left the group and does not join again. */
  onError?(error: unknown): void;
}

const epochJoining = 0;
const epochLeaving = -1;
const leaveMsMax = 1000;
/**
 * How long a heartbeat waits for commits that are in flight. This is much shorter than the time after which the coordinator removes a member without
 * heartbeats.
 */
const commitWaitMsMax = 5000;
/** The coordinator does not tell the session timeout, so a lease lasts for one heartbeat interval, but at least this long. */
const leaseMsMin = 500;

/** A member of a streams group (KIP-1071): sends heartbeats and receives tasks. */
export class StreamsMember implements AsyncDisposable {
  readonly memberId: string;
  readonly #cluster: ClusterClient;
  readonly #options: StreamsMemberOptions;
  readonly #processId: string;
  readonly #lease: Lease;
  /** Whether the last response gave a reason why the group assigns no tasks. */
  #hasStatus = false;
  #listener: StreamsListener | null = null;
  #epoch = epochJoining;
  /** The member epoch that the coordinator last assigned. It is kept after this member was removed from the group. */
  #lastEpoch = -1;
  #tasks = noTasks;
  /**
   * The tasks that the program may have open: those of the last assignment, and those of earlier ones until the program has closed them. Heartbeats list these
   * tasks, because the coordinator gives a task that is not listed to another member.
   */
  #open = noTasks;
  /** Whether the next heartbeat has to list this member's tasks, because they have changed. */
  #isOwnedNew = false;
  #isShutdownWanted = false;
  #heartbeatMs = 0;
  #failures = 0;
  #timer: TimerHandle | null = null;
  #beating: Promise<void> | null = null;
  /** Pending while the program closes the tasks that the member has lost. No heartbeat is sent until then, because it would join the group again. */
  #losing: Promise<void> | null = null;
  /** The commits in progress. */
  readonly #commits = new Set<Promise<unknown>>();
  #endpointsEpoch = -1;
  #isEnded = false;
  #closing: Promise<void> | null = null;

  /** Connects at `start`. Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: StreamsMemberOptions) {
    checkStreamsOptions(options);
    this.#options = options;
    this.#cluster = new ClusterClient(options, { allowAutoTopicCreation: false, topicIdleMsMax: 300_000 });
    const { clock, random } = this.#cluster.context;
    this.#lease = new Lease(clock, () => {
      if (this.#epoch > epochJoining && this.#beating === null && this.#failures === 0) this.#arm(0);
    });
    this.memberId = randomUuid(random);
    this.#processId = options.processId ?? randomUuid(random);
  }

  /** Joins the group. Resolves when the group has accepted the member, before it has tasks. Rejects with an error that retrying cannot fix. */
  async start(listener: StreamsListener): Promise<void> {
    if (this.#closing !== null) throw clientError("CLIENT_CLOSED", "the member is closed");
    if (this.#listener !== null) throw clientError("CLIENT_INVALID_ARGUMENT", "the member was already started");
    this.#listener = listener;
    await this.#cluster.retrying(() => this.#beat(), {
      beforeRetry: () => this.#cluster.forgetCoordinator("group", this.#options.groupId),
    });
  }

  get tasks(): StreamsTasks {
    return this.#tasks;
  }

  /** Tells whether this member is certain to be in the group still. Writes that no transaction fences need that. */
  get lease(): MembershipLease {
    return this.#lease;
  }

  /** Whether the group has divided all its tasks. If this member has none then, it gets none for now. */
  async isSettled(): Promise<boolean> {
    if (this.#epoch <= epochJoining || this.#hasStatus) return false;
    const { groupId } = this.#options;
    const body = { groupIds: [groupId], includeAuthorizedOperations: false };
    const { groups } = await this.#cluster.requestCoordinator("group", groupId, ApiKey.StreamsGroupDescribe, body);
    const [group] = groups;
    // A member that may not describe its group has only its heartbeats to go by.
    if (group?.errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED) return true;
    const own = group?.members.find(({ memberId }) => memberId === this.memberId);
    return group?.groupState === "Stable" && own?.assignment.activeTasks.length === byPart(this.#tasks.active).length;
  }

  /** The group's id, with this member's id and epoch. A transaction needs them to commit offsets for the group. */
  groupMetadata(): GroupMetadata {
    const { groupId } = this.#options;
    // `#lastEpoch` keeps its value when the group removes this member. With this old epoch, the coordinator refuses the member's commits. That is necessary
    // because other members may have had the tasks meanwhile. With the epoch -1 instead, the coordinator would accept the commits if the group is empty.
    return { groupId, generation: this.#lastEpoch, memberId: this.memberId, groupInstanceId: null };
  }

  /** Commits offsets of the active tasks. Rejects if another member may have the tasks by now. */
  commit(offsets: readonly CommittedOffset[], options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    return this.withSteadyEpoch((group) => commitOffsets(this.#cluster, group, offsets, options));
  }

  /**
   * Runs a commit with this member's group metadata. The member's epoch stays the same meanwhile: the commit waits for the heartbeat in flight, and the next
   * heartbeat waits for the commit. Otherwise the coordinator could refuse the commit because the epoch has just been raised.
   */
  async withSteadyEpoch<Result>(commit: (group: GroupMetadata) => Promise<Result>): Promise<Result> {
    while (this.#beating !== null) await this.#beating.catch(() => {});
    const done = commit(this.groupMetadata());
    const settled: Promise<unknown> = done.then(
      () => this.#commits.delete(settled),
      () => this.#commits.delete(settled),
    );
    this.#commits.add(settled);
    return done;
  }

  /** The group's committed offsets, in the order of `partitions`; null for a partition without one. */
  committed(
    partitions: readonly TopicPartitionInput[],
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<(CommittedOffset | null)[]> {
    return fetchCommitted(this.#cluster, this.#options.groupId, partitions, options);
  }

  /** Asks all members of the group to stop; `onStatus` reports it to each of them. */
  async shutdownApplication(): Promise<void> {
    this.#isShutdownWanted = true;
    await this.#beat();
  }

  /** Leaves the group, so that other members get the tasks at once. Close the tasks first. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Closes the member at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#lease.end();
    this.#timer?.cancel();
    // A heartbeat that joins the group may be in flight, and may be repeated until a coordinator takes it. So the request to leave is sent after its response.
    // Without that request, the group would keep tasks for this member until its session times out.
    const beating = this.#beating;
    if (beating !== null) {
      const { timers } = this.#cluster.context;
      await within(timers, leaveMsMax, beating).catch(() => {});
    }
    if (this.#epoch > epochJoining || beating !== null) {
      const body = { ...this.#identity(), memberEpoch: epochLeaving };
      await this.#send(body, leaveMsMax).catch(() => {});
    }
    this.#cluster.close();
  }

  /** Sends one heartbeat. If another one is still unanswered, waits for its response or failure first. */
  async #beat(): Promise<void> {
    while (this.#beating !== null || this.#losing !== null) await (this.#beating ?? this.#losing)!.catch(() => {});
    if (this.#closing !== null || this.#isEnded) return;
    this.#beating = this.#beatOnce().finally(() => {
      this.#beating = null;
    });
    await this.#beating;
  }

  async #beatOnce(): Promise<void> {
    this.#timer?.cancel();
    const isOwnedNew = this.#isOwnedNew;
    this.#isOwnedNew = false;
    await this.#committed();
    const confirm = this.#lease.ask();
    try {
      const answer = await this.#send(this.#body(isOwnedNew), this.#cluster.context.options.requestTimeoutMs);
      if (answer.errorCode !== ErrorCode.NONE)
        throw errorFromCode(
          heartbeatErrorCode(answer.errorCode, this.#epoch),
          `heartbeat of group ${this.#options.groupId}`,
          answer.errorMessage,
        );
      this.#failures = 0;
      this.#onAnswer(answer);
      this.#arm(this.#heartbeatMs);
      if (this.#closing === null) confirm(Math.max(this.#heartbeatMs, leaseMsMin));
    } catch (error) {
      // The coordinator may not have received what this heartbeat reported, so the next one reports the tasks again.
      this.#isOwnedNew = this.#epoch > epochJoining;
      if (isRemoval(error)) this.#lose();
      throw error;
    }
  }

  /** Resolves when the commits in progress are done, or have taken too long. */
  async #committed(): Promise<void> {
    if (this.#commits.size === 0) return;
    await within(this.#cluster.context.deadlines, commitWaitMsMax, Promise.all(this.#commits));
  }

  #identity(): Heartbeat & { readonly memberEpoch: number } {
    const { groupId } = this.#options;
    return {
      groupId,
      memberId: this.memberId,
      memberEpoch: this.#epoch,
      endpointInformationEpoch: this.#endpointsEpoch,
    };
  }

  #body(isOwnedNew: boolean): Heartbeat {
    const isJoining = this.#epoch <= epochJoining;
    const { active, standby } = isJoining ? noTasks : this.#open;
    return {
      ...this.#identity(),
      ...(this.#isShutdownWanted ? { shutdownApplication: true } : {}),
      // The list of warm-up tasks stays empty. The brokers know which warm-up tasks they assigned, and refuse a list that is not empty.
      ...(isJoining || isOwnedNew
        ? { activeTasks: byPart(active), standbyTasks: byPart(standby), warmupTasks: [] }
        : {}),
      ...(isJoining ? joiningPart(this.#options, this.#processId) : {}),
    };
  }

  #send(body: Heartbeat, timeoutMs: number): Promise<Answer> {
    const { groupId } = this.#options;
    return this.#cluster.requestCoordinator("group", groupId, ApiKey.StreamsGroupHeartbeat, body, { timeoutMs });
  }

  #onAnswer(answer: Answer): void {
    this.#epoch = answer.memberEpoch;
    this.#lastEpoch = answer.memberEpoch;
    this.#heartbeatMs = answer.heartbeatIntervalMs;
    const status = statusOf(answer);
    this.#hasStatus = status.length > 0;
    if (status.length > 0) this.#listener!.onStatus?.(status);
    if (answer.partitionsByUserEndpoint !== null) this.#listener!.onEndpoints?.(endpointsOf(answer));
    this.#endpointsEpoch = answer.endpointInformationEpoch;
    const { activeTasks, standbyTasks, warmupTasks } = answer;
    if (activeTasks === null && standbyTasks === null && warmupTasks === null) return;
    const tasks = {
      active: tasksOf(activeTasks),
      standby: tasksOf(standbyTasks),
      warmup: tasksOf(warmupTasks),
      isLost: false,
    };
    if (sameTasks(tasks, this.#tasks)) return;
    void this.#takeOver(tasks);
  }

  async #takeOver(tasks: StreamsTasks): Promise<void> {
    this.#tasks = tasks;
    this.#open = tasksOfBoth(this.#open, tasks);
    try {
      await this.#listener!.onTasks(tasks);
    } catch (error) {
      return this.#end(error);
    }
    // If this member has got a newer assignment meanwhile, or has lost its membership, do not report these tasks: another heartbeat reports the current ones.
    if (this.#tasks !== tasks || this.#epoch <= epochJoining) return;
    this.#open = tasks;
    this.#isOwnedNew = true;
    await this.#beat().catch((error: unknown) => this.#onBackgroundError(error));
  }

  #arm(delayMs: number): void {
    this.#timer?.cancel();
    if (this.#closing !== null) return;
    this.#timer = this.#cluster.context.deadlines.after(delayMs, () => {
      this.#beat().catch((error: unknown) => this.#onBackgroundError(error));
    });
  }

  #onBackgroundError(error: unknown): void {
    if (this.#closing !== null || this.#cluster.isClosed) return;
    if (!(error instanceof KafkaError)) return this.#end(error);
    const { options, random } = this.#cluster.context;
    const isOut = isRemoval(error);
    if (!isOut && !error.retriable) return this.#end(error);
    const delayMs = clientBackoffMs(
      { initialMs: options.retryBackoffMs, maxMs: options.retryBackoffMsMax },
      this.#failures++,
      random,
    );
    if (!isOut) this.#cluster.forgetCoordinator("group", this.#options.groupId);
    // The member joins again with its next heartbeat. That heartbeat waits until the program has closed the tasks that were lost.
    this.#arm(delayMs);
  }

  /**
   * Called when other members may have the tasks. This member first closes its tasks and only then joins again. Otherwise, it could get the same tasks back
   * and commit offsets for work that it did before it lost them.
   */
  #lose(): void {
    this.#lease.end();
    this.#epoch = epochJoining;
    this.#endpointsEpoch = -1;
    const { active, standby, warmup } = this.#open;
    this.#open = noTasks;
    if (active.length + standby.length + warmup.length === 0) return;
    const tasks = { ...noTasks, isLost: true };
    this.#tasks = tasks;
    this.#losing = (async () => this.#listener!.onTasks(tasks))()
      .catch((error: unknown) => this.#end(error))
      .finally(() => {
        this.#losing = null;
      });
  }

  #end(error: unknown): void {
    this.#isEnded = true;
    this.#lease.end();
    this.#timer?.cancel();
    this.#cluster.context.logger.error(
      { groupId: this.#options.groupId, error: thrownText(error) },
      "the member is no longer in the streams group",
    );
    callObserver("onError", this.#cluster.context.programLogger, () => this.#listener!.onError?.(error));
  }
}
