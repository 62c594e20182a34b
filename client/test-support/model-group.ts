// A simple model of the coordinator of one classic group, for ModelCluster. As in Kafka, a member without heartbeats is removed when its session times out,
// here in simulated time. Keeps committed offsets, and separately those of open transactions (KIP-447).
import type { TimerHandle } from "@blumfeld/core/base";
import {
  ApiKey,
  ErrorCode,
  type FindCoordinatorRequest,
  type HeartbeatRequest,
  type JoinGroupRequest,
  type LeaveGroupRequest,
  type OffsetCommitRequest,
  type OffsetFetchRequest,
  type SyncGroupRequest,
} from "@blumfeld/core/protocol";
import type { VirtualTime } from "@blumfeld/host/simulated";
import type { Reaction, ScriptedRequest } from "./scripted-network.ts";

interface Member {
  readonly id: string;
  readonly request: JoinGroupRequest;
  /** Sends the answer to this member's JoinGroup, which the coordinator is holding back. Null if it is holding back none. */
  joined: ((reaction: Reaction) => void) | null;
  /** Sends the answer to this member's SyncGroup, which the coordinator is holding back. Null if it is holding back none. */
  synced: ((reaction: Reaction) => void) | null;
  session: TimerHandle | null;
}

interface ModelOffset {
  readonly offset: number;
  readonly leaderEpoch: number;
}

export class ModelGroup {
  generation = 0;
  state: "empty" | "preparing" | "completing" | "stable" = "empty";
  /** Ids of members whose session has timed out. */
  readonly expired: string[] = [];
  /** The committed offsets, by `topic-partition`. */
  readonly offsets = new Map<string, ModelOffset>();
  /** The partitions, as `topic-partition`, for which an open transaction includes an offset. */
  readonly unstable = new Set<string>();
  /** The id of the node that FindCoordinator names. */
  coordinator = 1;
  /** The metadata of the committed offsets, by `topic-partition`. */
  readonly #metadata = new Map<string, string | null>();
  readonly #time: VirtualTime;
  readonly #members = new Map<string, Member>();
  readonly #left = new Set<string>();
  #leader = "";
  #assignments = new Map<string, Buffer>();
  #rebalanceTimer: TimerHandle | null = null;
  #memberCount = 0;

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  get memberIds(): string[] {
    return [...this.#members.keys()];
  }

  /** Removes a member without telling it, as if its session had timed out. */
  expel(memberId: string): void {
    this.#expire(this.#members.get(memberId)!);
  }

  /** Returns the answer to a request about groups; undefined for other requests. */
  answer({ body, key }: ScriptedRequest): Reaction | Promise<Reaction> | undefined {
    switch (key) {
      case ApiKey.FindCoordinator: {
        const { coordinatorKeys } = body as FindCoordinatorRequest;
        const where = { nodeId: this.coordinator, host: `node${this.coordinator}`, port: 9092, errorCode: 0 };
        return { answer: { coordinators: coordinatorKeys.map((id) => ({ ...where, key: id })) } };
      }
      case ApiKey.JoinGroup:
        return this.#join(body as JoinGroupRequest);
      case ApiKey.SyncGroup:
        return this.#sync(body as SyncGroupRequest);
      case ApiKey.Heartbeat:
        return { answer: { errorCode: this.#heartbeat(body as HeartbeatRequest) } };
      case ApiKey.LeaveGroup: {
        const { members } = body as LeaveGroupRequest;
        for (const { memberId } of members) {
          this.#left.add(memberId);
          this.#remove(memberId);
        }
        return { answer: { errorCode: 0, members: members.map((member) => ({ ...member, errorCode: 0 })) } };
      }
      case ApiKey.OffsetCommit:
        return { answer: this.#commit(body as OffsetCommitRequest) };
      case ApiKey.OffsetFetch:
        return { answer: this.#fetch(body as OffsetFetchRequest) };
      default:
        return undefined;
    }
  }

  #join(request: JoinGroupRequest): Reaction | Promise<Reaction> {
    const { memberId } = request;
    const refuse = (errorCode: number, id: string): Reaction => ({
      answer: { errorCode, memberId: id, leader: "", protocolName: "", members: [] },
    });
    if (memberId === "") return refuse(ErrorCode.MEMBER_ID_REQUIRED, `member-${++this.#memberCount}`);
    if (!this.#members.has(memberId) && (this.expired.includes(memberId) || this.#left.has(memberId)))
      return refuse(ErrorCode.UNKNOWN_MEMBER_ID, memberId);
    const before = this.#members.get(memberId);
    before?.session?.cancel();
    const member: Member = { id: memberId, request, joined: null, synced: null, session: null };
    this.#members.set(memberId, member);
    if (this.state !== "preparing") this.#prepare();
    const answered = new Promise<Reaction>((resolve) => {
      member.joined = resolve;
    });
    this.#completeWhenAllJoined();
    return answered;
  }

  /** Starts a rebalance: every member has to join again within the rebalance timeout, or it is removed. */
  #prepare(): void {
    this.state = "preparing";
    for (const member of this.#members.values()) {
      member.synced?.({ answer: { errorCode: ErrorCode.REBALANCE_IN_PROGRESS, assignment: Buffer.alloc(0) } });
      if (member.synced !== null) this.#restartSession(member);
      member.synced = null;
    }
    const timeoutMs = Math.max(...[...this.#members.values()].map(({ request }) => request.rebalanceTimeoutMs));
    this.#rebalanceTimer?.cancel();
    this.#rebalanceTimer = this.#time.after(timeoutMs, () => {
      for (const member of [...this.#members.values()].filter(({ joined }) => joined === null)) this.#expire(member);
    });
  }

  #completeWhenAllJoined(): void {
    const members = [...this.#members.values()];
    if (this.state !== "preparing" || members.some(({ joined }) => joined === null)) return;
    this.#rebalanceTimer?.cancel();
    this.state = members.length === 0 ? "empty" : "completing";
    if (members.length === 0) return;
    this.generation++;
    this.#assignments = new Map();
    if (!this.#members.has(this.#leader)) this.#leader = members[0]!.id;
    const { protocolType } = members[0]!.request;
    const common = { errorCode: 0, generationId: this.generation, protocolType, leader: this.#leader };
    const protocolName = members[0]!.request.protocols[0]!.name;
    const all = members.map(({ id, request }) => ({
      memberId: id,
      metadata: Buffer.from(request.protocols.find(({ name }) => name === protocolName)!.metadata),
    }));
    for (const member of members) {
      const reported = member.id === this.#leader ? all : [];
      member.joined!({ answer: { ...common, protocolName, memberId: member.id, members: reported } });
      member.joined = null;
      this.#restartSession(member);
    }
  }

  #sync({ assignments, generationId, memberId }: SyncGroupRequest): Reaction | Promise<Reaction> {
    const refuse = (errorCode: number): Reaction => ({ answer: { errorCode, assignment: Buffer.alloc(0) } });
    const member = this.#members.get(memberId);
    if (member === undefined) return refuse(ErrorCode.UNKNOWN_MEMBER_ID);
    if (generationId !== this.generation) return refuse(ErrorCode.ILLEGAL_GENERATION);
    if (this.state === "preparing") return refuse(ErrorCode.REBALANCE_IN_PROGRESS);
    // A member that waits for its assignment need not send heartbeats, so its session must not time out.
    member.session?.cancel();
    const answered = new Promise<Reaction>((resolve) => {
      member.synced = resolve;
    });
    if (memberId === this.#leader) {
      this.#assignments = new Map(assignments.map((one) => [one.memberId, Buffer.from(one.assignment)]));
      this.state = "stable";
    }
    if (this.state === "stable") {
      for (const one of this.#members.values()) {
        if (one.synced === null) continue;
        one.synced({ answer: { errorCode: 0, assignment: this.#assignments.get(one.id) ?? Buffer.alloc(0) } });
        one.synced = null;
        this.#restartSession(one);
      }
    }
    return answered;
  }

  #heartbeat({ generationId, memberId }: HeartbeatRequest): number {
    const member = this.#members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (generationId !== this.generation) return ErrorCode.ILLEGAL_GENERATION;
    this.#restartSession(member);
    return this.state === "preparing" ? ErrorCode.REBALANCE_IN_PROGRESS : 0;
  }

  #restartSession(member: Member): void {
    member.session?.cancel();
    member.session = this.#time.after(member.request.sessionTimeoutMs, () => {
      if (member.joined === null && member.synced === null) this.#expire(member);
    });
  }

  #expire(member: Member): void {
    this.expired.push(member.id);
    this.#remove(member.id);
  }

  #remove(memberId: string): void {
    const member = this.#members.get(memberId);
    if (member === undefined) return;
    member.session?.cancel();
    this.#members.delete(memberId);
    if (this.state !== "preparing") this.#prepare();
    this.#completeWhenAllJoined();
  }

  protected commitErrorCode({ generationIdOrMemberEpoch, memberId }: OffsetCommitRequest): number {
    const isMember = this.#members.has(memberId);
    const isFree = this.#members.size === 0 && generationIdOrMemberEpoch < 0;
    if (!isMember && !isFree) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (isMember && generationIdOrMemberEpoch !== this.generation) return ErrorCode.ILLEGAL_GENERATION;
    return this.state === "completing" ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  }

  #commit(request: OffsetCommitRequest): object {
    const errorCode = this.commitErrorCode(request);
    return {
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ committedLeaderEpoch, committedMetadata, committedOffset, partitionIndex }) => {
          const place = { offset: Number(committedOffset), leaderEpoch: committedLeaderEpoch };
          if (errorCode === 0) {
            this.offsets.set(`${name}-${partitionIndex}`, place);
            this.#metadata.set(`${name}-${partitionIndex}`, committedMetadata);
          }
          return { partitionIndex, errorCode };
        }),
      })),
    };
  }

  #fetch({ groups, requireStable }: OffsetFetchRequest): object {
    return {
      groups: groups.map(({ groupId, topics }) => ({
        groupId,
        errorCode: 0,
        topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => {
            const where = `${name}-${partitionIndex}`;
            const { leaderEpoch, offset } = this.offsets.get(where) ?? { offset: -1, leaderEpoch: -1 };
            const errorCode = requireStable && this.unstable.has(where) ? ErrorCode.UNSTABLE_OFFSET_COMMIT : 0;
            const committedOffset = errorCode === 0 ? offset : -1;
            const metadata = this.#metadata.get(where) ?? "";
            return { partitionIndex, committedOffset, committedLeaderEpoch: leaderEpoch, metadata, errorCode };
          }),
        })),
      })),
    };
  }
}
