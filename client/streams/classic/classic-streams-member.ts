// A member of a streams application whose group has the classic protocol, as Kafka Streams uses it with clusters before 4.2. It has the same methods as
// `StreamsMember`. The members do the work that brokers do for a streams group: their leader creates the internal topics and divides the tasks.
import { groupByTopic, parseUuid, randomUuid, type TimerHandle, type Uuid, uuidZero } from "@blumfeld/core/base";
import { configureTopology, streamsStatuses } from "@blumfeld/core/coordinator";
import { readConsumerAssignment, writeConsumerSubscription } from "@blumfeld/core/protocol";
import { Admin } from "../../admin/admin.ts";
import { callObserver } from "../../base/callbacks.ts";
import { clientError } from "../../base/errors.ts";
import type { TopicPartitionInput } from "../../base/records.ts";
import { ClusterClient } from "../../connection/cluster-client.ts";
import type { ClientOptions } from "../../connection/options.ts";
import {
  type CommittedOffset,
  commitOffsets,
  fetchCommitted,
  type GroupMetadata,
} from "../../consumer/group/group-offsets.ts";
import { ClassicGroupMember, type JoinedGroup } from "../../group/classic-group-member.ts";
import { Lease, type MembershipLease } from "../lease.ts";
import {
  checkStreamsOptions,
  type StreamsMemberOptions,
  type StreamsTopology,
  sourcesOf,
  wireTopology,
} from "../options.ts";
import type { StreamsListener } from "../streams-member.ts";
import { noTasks, type StreamsTasks, sameTasks, type TaskId } from "../tasks.ts";
import {
  type AssignmentData,
  assignmentErrors,
  dataVersion,
  readAssignmentData,
  runningTask,
  writeMemberData,
} from "./assignor-data.ts";
import { assignTasks, membersOf, refuseTasks, type TaskSource } from "./leader.ts";
import { changelogEnds, type WarmUpOptions, warmUpOf } from "./warm-up.ts";

/** The settings of a member with the classic protocol. */
export interface ClassicStreamsMemberOptions extends StreamsMemberOptions, WarmUpOptions {
  /** An id that stays the same across restarts. A member that is back within the session timeout keeps its tasks. */
  readonly groupInstanceId?: string;
  /** The member is removed from the group after this long without a heartbeat. Default 45,000. */
  readonly sessionTimeoutMs?: number;
  /** The time between heartbeats. Default 3,000, or a third of a shorter session timeout. */
  readonly heartbeatIntervalMs?: number;
  /** How many other members keep a copy of each task's state, if this member leads the group. Default 0. Kafka's `num.standby.replicas`. */
  readonly standbyReplicas?: number;
  /**
   * For each standby task, the number of records of the task's changelogs that this member has read. The keys are names of tasks such as `0_3`. The leader
   * uses these numbers to decide which member takes over a task.
   */
  readonly copiedOffsets?: () => ReadonlyMap<string, number>;
}

/** The protocol's type and name in the group. All members of a group must use the same ones, and Kafka Streams uses these. */
const protocolType = "consumer";
const protocolName = "stream";
const retryMs = 3000;
/** An assignment that no rebalance has followed for this long counts as the last one. */
const settledMs = 1000;

/** A member of a streams application whose group has the classic protocol. It has the methods of `StreamsMember`. */
export class ClassicStreamsMember implements AsyncDisposable {
  readonly #options: ClassicStreamsMemberOptions;
  readonly #cluster: ClusterClient;
  readonly #admin: Admin;
  readonly #member: ClassicGroupMember;
  readonly #processId: Uuid;
  readonly #rebalanceTimeoutMs: number;
  readonly #lease: Lease;
  readonly #leaseMs: number;
  /** When this member last got its tasks, in milliseconds since 1970. Infinity if the leader could not divide them. */
  #assignedMs = Number.POSITIVE_INFINITY;
  /** Whether the leader has asked this member to join again later, to see whether its copies have caught up. */
  #isProbing = false;
  #topology: StreamsTopology;
  /** The topology whose tasks this member has divided last, as the leader of the group. */
  #dividedTopology: StreamsTopology | null = null;
  #listener: StreamsListener | null = null;
  #tasks = noTasks;
  /** The tasks that this member still has open, including those that it has to give up. */
  #open: readonly TaskId[] = [];
  /** Pending while this member joins the group. The coordinator would refuse a commit meanwhile. */
  #joining: { readonly done: Promise<void>; readonly end: () => void } | null = null;
  #timer: TimerHandle | null = null;
  /** The group metadata with which this member commits offsets: as it was when the member last got tasks. */
  #group: GroupMetadata | null = null;
  /**
   * The timer for the next time that this member checks how many partitions the source topics have. Null if it does not lead the group, or while members join.
   */
  #lookTimer: TimerHandle | null = null;
  /** Whether the program has called `finish`: it makes its last commit and then closes this member. */
  #isFinishing = false;
  #isShutdownWanted = false;
  #closing: Promise<void> | null = null;

  constructor(options: ClassicStreamsMemberOptions) {
    const { acceptableRecoveryLag, probingRebalanceIntervalMs, warmupReplicasMax, ...member } = options;
    const { copiedOffsets, groupInstanceId, sessionTimeoutMs = 45_000, standbyReplicas, ...rest } = member;
    const { heartbeatIntervalMs = Math.min(3000, Math.ceil(sessionTimeoutMs / 3)), ...shared } = rest;
    checkStreamsOptions(shared);
    const { endpoint, groupId, processId, rack, rebalanceTimeoutMs = 300_000, tags, topology, ...client } = shared;
    this.#options = options;
    this.#topology = topology;
    this.#rebalanceTimeoutMs = rebalanceTimeoutMs;
    this.#cluster = new ClusterClient(client, { allowAutoTopicCreation: false, topicIdleMsMax: 300_000 });
    this.#admin = new Admin(client as ClientOptions);
    const session = { groupInstanceId, heartbeatIntervalMs, rebalanceTimeoutMs, sessionTimeoutMs };
    this.#member = new ClassicGroupMember({ ...client, ...session, groupId, protocolType });
    this.#lease = new Lease(this.#cluster.context.clock);
    // The rest of the session is left for records that are in flight.
    this.#leaseMs = (sessionTimeoutMs + heartbeatIntervalMs) / 2;
    this.#processId = parseUuid(processId ?? "") ?? randomUuid(this.#cluster.context.random);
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
    return this.#joining === null && this.#lease.confirmedMs >= this.#assignedMs + settledMs;
  }

  /** Call this while the member's standby tasks are up to date. If they are warming up, it then asks for the tasks. */
  onCaughtUp(): void {
    if (!this.#isProbing || this.#joining !== null) return;
    if (this.#cluster.context.clock.wallMs() < this.#assignedMs + settledMs) return;
    this.#isProbing = false;
    this.#member.rejoin("the standby tasks have caught up");
  }

  /**
   * Replaces the topology, for example because new topics match a pattern of the program. The subtopologies must keep their ids. If this member leads the
   * group, it rebalances the tasks.
   */
  updateTopology(topology: StreamsTopology): void {
    this.#topology = topology;
    this.#divideAgain();
  }

  /** Starts a rebalance if this member leads the group and has assigned the tasks for an earlier topology of the application. */
  #divideAgain(): void {
    if (this.#lookTimer === null || this.#dividedTopology === this.#topology) return;
    this.#member.rejoin("the application reads other topics");
  }

  /** Joins the group. Resolves when the group has accepted the member. */
  async start(listener: StreamsListener): Promise<void> {
    if (this.#listener !== null) throw clientError("CLIENT_INVALID_ARGUMENT", "the member was already started");
    this.#listener = listener;
    await this.#member.start({
      protocols: () => {
        this.#beginJoining();
        return [{ name: protocolName, metadata: this.#subscription(), isCooperative: true }];
      },
      // If `#assign` failed, this member would leave the group, although it is the leader. So `#assign` is repeated after errors, but only for half of the
      // rebalance timeout, because all members wait for their tasks until it is done.
      assign: (group) => this.#cluster.retrying(() => this.#assign(group), { timeoutMs: this.#rebalanceTimeoutMs / 2 }),
      onAssigned: ({ assignment, leaderId, memberId }) => this.#onAssigned(assignment, leaderId === memberId),
      onRequest: () => {
        const confirm = this.#lease.ask();
        return () => confirm(this.#leaseMs);
      },
      onRevoked: ({ isLost }) => {
        if (!isLost) return;
        this.#lease.end();
        // The program may be waiting for a commit before it closes its tasks. Commits wait while the member is joining, and the member joins only when the
        // tasks are closed. So let the commits go on now; otherwise each would wait for the other.
        this.#joining?.end();
        return this.#takeOver({ ...noTasks, isLost: true });
      },
      onError: (error) => {
        this.#lease.end();
        this.#joining?.end();
        return listener.onError?.(error);
      },
    });
  }

  /**
   * Identifies this member and its generation when offsets are committed for the group. For example, pass it to `sendOffsets` of a transaction. The coordinator
   * then refuses the offsets if other members may have this member's tasks.
   */
  groupMetadata(): GroupMetadata {
    // `#group` has the member id with which this member last got tasks. If the group has removed the member since, other members may have its tasks, so its
    // commits must be refused. The coordinator refuses them because it no longer knows this member id. `#member` has no member id after the removal, and the
    // coordinator would accept a commit without one.
    return this.#group ?? this.#member.groupMetadata();
  }

  /** Runs `commit` as soon as this member is not joining the group. The coordinator refuses commits of a member that is joining. */
  async withSteadyEpoch<Result>(commit: (group: GroupMetadata) => Promise<Result>): Promise<Result> {
    while (this.#joining !== null) await this.#joining.done;
    return commit(this.groupMetadata());
  }

  /** Commits offsets of the active tasks. Rejects if another member may have the tasks by now. */
  commit(offsets: readonly CommittedOffset[], options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    return this.withSteadyEpoch((group) => commitOffsets(this.#cluster, group, offsets, options));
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
    this.#member.rejoin("the program wants the application to stop");
  }

  /**
   * Call this before the last commit. The last commit is then sent at once, even while other members join the group: the coordinator still accepts commits of
   * this member. If the coordinator refuses the commit, other members process the records again.
   */
  finish(): void {
    this.#isFinishing = true;
    this.#joining?.end();
  }

  /** Leaves the group, so that other members get the tasks at once. Close the tasks first. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#lease.end();
    this.#timer?.cancel();
    this.#endLooking();
    this.#joining?.end();
    await this.#member.close();
    await this.#admin.close();
    this.#cluster.close();
  }

  /** Closes the member at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #beginJoining(): void {
    this.#endLooking();
    if (this.#joining !== null || this.#isFinishing || this.#closing !== null) return;
    let resolve = () => {};
    const done = new Promise<void>((settle) => {
      resolve = settle;
    });
    const end = () => {
      this.#joining = null;
      resolve();
    };
    this.#joining = { done, end };
  }

  #subscription(): Buffer {
    const { copiedOffsets, endpoint = null } = this.#options;
    const topics = [...new Set(this.#topology.subtopologies.flatMap(sourcesOf))].sort();
    const copied = copiedOffsets?.() ?? new Map<string, number>();
    const running = this.#open.map((task) => ({ ...task, offsets: runningTask }));
    const copies = [...this.#tasks.standby].map((task) => ({
      ...task,
      offsets: copied.get(`${task.subtopology}_${task.partition}`) ?? 0,
    }));
    const userData = writeMemberData({
      version: dataVersion,
      latestVersion: dataVersion,
      processId: this.#processId,
      endpoint,
      rack: this.#options.rack,
      tasks: [...running, ...copies],
      errorCode: this.#isShutdownWanted ? assignmentErrors.shutdown : assignmentErrors.none,
    });
    return writeConsumerSubscription({ topics, userData, ownedPartitions: this.#ownedPartitions() });
  }

  #ownedPartitions() {
    const parts = new Map(this.#topology.subtopologies.map((part) => [part.id, sourcesOf(part)]));
    const places = this.#open.flatMap(({ partition, subtopology }) =>
      (parts.get(subtopology) ?? []).map((topic) => ({ topic, partition })),
    );
    return [...groupByTopic(places)].map(([topic, list]) => ({
      topic,
      partitions: list.map(({ partition }) => partition),
    }));
  }

  /** Called if this member leads the group: creates missing internal topics, and divides the tasks. */
  async #assign(group: JoinedGroup): Promise<ReadonlyMap<string, Uint8Array>> {
    const members = membersOf(group);
    if (members.some(({ errorCode }) => errorCode === assignmentErrors.shutdown))
      return refuseTasks(members, assignmentErrors.shutdown);
    this.#dividedTopology = this.#topology;
    // A subtopology without source topics has no tasks. This happens if it selects its topics by patterns and no topic matches them.
    const readers = this.#topology.subtopologies.filter((part) => sourcesOf(part).length > 0);
    const topology = wireTopology({ ...this.#topology, subtopologies: readers });
    const { subtopologies } = topology;
    const names = new Set(
      subtopologies.flatMap((part) => [
        ...part.sourceTopics,
        ...[...part.repartitionSourceTopics, ...part.stateChangelogTopics].map(({ name }) => name),
      ]),
    );
    const described = await this.#admin.describeTopics([...names]);
    const counts = new Map(
      described.flatMap(({ error, name, partitions }) => (error === null ? [[name, partitions.length] as const] : [])),
    );
    const configured = configureTopology(topology as Parameters<typeof configureTopology>[0], {
      byName: (name) => {
        const partitionCount = counts.get(name);
        return partitionCount === undefined ? null : { name, id: uuidZero, partitionCount, racksOf: () => [] };
      },
      byId: () => null,
      names: () => counts.keys(),
      version: 0,
    });
    if (configured.subtopologies === null) {
      const { statusCode, statusDetail } = configured.status!;
      const isMissing = statusCode === streamsStatuses.missingSourceTopics;
      const status = isMissing ? "missing-source-topics" : "incorrectly-partitioned-topics";
      this.#listener!.onStatus?.([{ status, detail: statusDetail }]);
      this.#joinLater(retryMs, "topics were missing");
      return refuseTasks(members, assignmentErrors.missingSourceTopics);
    }
    const created = await this.#admin.createTopics(
      configured.missing.map(({ configs, name, numPartitions, replicationFactor }) => ({
        name,
        partitions: numPartitions,
        ...(replicationFactor > 0 ? { replicationFactor } : {}),
        configs: Object.fromEntries(configs.map((config) => [config.name, config.value])),
      })),
    );
    for (const { error } of created) if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
    const sources = [...configured.subtopologies].map(([id, { isStateful, subtopology }]): TaskSource => {
      const topics = [...subtopology.sourceTopics, ...subtopology.repartitionSourceTopics.map(({ name }) => name)];
      const countOf = (name: string) => configured.partitionCounts.get(name) ?? counts.get(name) ?? 0;
      return { id, isStateful, topics: topics.map((name) => ({ name, partitionCount: countOf(name) })) };
    });
    const read = subtopologies.flatMap((part) => part.sourceTopics);
    this.#lookLater(new Map(read.map((name) => [name, counts.get(name) ?? 0])));
    const warmUp = warmUpOf(this.#options, this.#cluster.context.clock.wallMs());
    // The ends only decide how soon a task moves. If a changelog has no leader now, its task moves without a warm-up.
    const ends = members.length > 1 ? await changelogEnds(this.#admin, readers, counts) : new Map<string, number>();
    return assignTasks(members, sources, this.#options.standbyReplicas ?? 0, { ...warmUp, ends });
  }

  /** For the leader: checks at regular intervals whether the source topics have more partitions than before, because new partitions need tasks. */
  #lookLater(counts: ReadonlyMap<string, number>): void {
    const { deadlines, options } = this.#cluster.context;
    this.#endLooking();
    const timer = deadlines.after(options.metadataAgeMsMax, async () => {
      // If the request for the topics fails, go on with an empty list. It shows no new partitions, and the timer leads to another request later.
      const topics = await this.#admin.describeTopics([...counts.keys()]).catch(() => []);
      // While the topics were looked up, the group may have begun to rebalance, or this member may have been closed.
      if (this.#lookTimer !== timer || this.#joining !== null || this.#closing !== null) return;
      const isNew = topics.some(
        ({ error, name, partitions }) => error === null && partitions.length > counts.get(name)!,
      );
      if (isNew) this.#member.rejoin("the source topics have new partitions");
      else this.#lookLater(counts);
    });
    this.#lookTimer = timer;
  }

  #endLooking(): void {
    this.#lookTimer?.cancel();
    this.#lookTimer = null;
  }

  #onAssigned(bytes: Buffer, isLeader: boolean): void {
    // A static leader that has restarted gets its old assignment, and does not know for which partitions that was made.
    // So its first look at the topics leads to a rebalance, in which no task moves unless the topics have changed.
    if (isLeader && this.#dividedTopology === null) {
      this.#dividedTopology = this.#topology;
      this.#lookLater(
        new Map(this.#topology.subtopologies.flatMap((part) => part.sourceTopics.map((name) => [name, 0]))),
      );
    }
    this.#group = this.#member.groupMetadata();
    this.#joining?.end();
    // If the topology has changed during the rebalance, the tasks have to be divided again.
    this.#divideAgain();
    const { userData } = readConsumerAssignment(bytes);
    const data: AssignmentData | null =
      userData === null || userData.length === 0 ? null : readAssignmentData(userData);
    if (data === null) return;
    if (data.errorCode === assignmentErrors.shutdown)
      this.#listener!.onStatus?.([{ status: "shutdown-application", detail: "a member has asked for it" }]);
    const { errorCode, nextRebalanceMs } = data;
    const now = this.#cluster.context.clock.wallMs();
    // The leader has reported the reason itself, with the names of the topics.
    if (errorCode === assignmentErrors.missingSourceTopics && !isLeader)
      this.#listener!.onStatus?.([
        { status: "missing-source-topics", detail: "the group's leader cannot use the source topics" },
      ]);
    this.#assignedMs = errorCode === assignmentErrors.none ? now : Number.POSITIVE_INFINITY;
    this.#isProbing = nextRebalanceMs !== null && data.standby.length > 0;
    if (errorCode === assignmentErrors.none) this.#timer?.cancel();
    if (nextRebalanceMs !== null) this.#joinLater(nextRebalanceMs - now, "the leader has asked for it");
    if (this.#options.endpoint !== undefined) this.#listener!.onEndpoints?.(data.endpoints);
    const names = new Set<string>();
    const active = data.active.filter(({ partition, subtopology }) => {
      const name = `${subtopology}_${partition}`;
      return !names.has(name) && names.add(name);
    });
    const standby = data.standby.map(({ partition, subtopology }) => ({ subtopology, partition }));
    const tasks = { active, standby, warmup: [], isLost: false };
    // Not awaited: the program may take long to close tasks, and the member must go on taking part in the group meanwhile.
    if (!sameTasks(tasks, this.#tasks)) void this.#takeOver(tasks);
  }

  async #takeOver(tasks: StreamsTasks): Promise<void> {
    this.#tasks = tasks;
    const isKept = ({ partition, subtopology }: TaskId) =>
      tasks.active.some((task) => task.partition === partition && task.subtopology === subtopology);
    const givenUp = this.#open.filter((task) => !isKept(task));
    this.#open = [...givenUp, ...tasks.active];
    try {
      await this.#listener!.onTasks(tasks);
    } catch (error) {
      callObserver("onError", this.#cluster.context.programLogger, () => this.#listener!.onError?.(error));
      return;
    }
    if (this.#tasks !== tasks) return;
    this.#open = tasks.active;
    // This member has closed tasks, and now joins the group again without them. Only then does the leader give these tasks to other members.
    if (givenUp.length > 0 && !tasks.isLost) this.#member.rejoin("tasks were given up");
  }

  #joinLater(delayMs: number, reason: string): void {
    this.#timer?.cancel();
    this.#timer = this.#cluster.context.deadlines.after(Math.max(0, delayMs), () => this.#member.rejoin(reason));
  }
}
