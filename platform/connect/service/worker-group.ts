// A worker's membership in the Kafka group of the workers. Joins the group and exchanges the workers' states and assignments through it. While this worker
// leads, it also divides the connectors and tasks among the workers.
import { ClassicGroupMember, type ClassicGroupMemberOptions, type ClientOptions } from "@blumfeld/client";
import type { Clock, Logger, TimerHandle, Timers } from "@blumfeld/core/base";
import {
  decodeAssignment,
  decodeWorkerState,
  encodeAssignment,
  encodeWorkerState,
  isEager,
  type WorkerProtocol,
} from "../group/worker-protocol.ts";
import type { Worker } from "./worker.ts";

/** How a worker takes part in the group of workers. */
export interface WorkersGroup {
  /** Resolves when the worker has its first assignment of connectors and tasks. */
  join(): Promise<void>;
  /** Starts a rebalance of the workers' group, so that the leader rebalances the connectors and tasks. */
  shareAgain(reason: string): void;
  close(): Promise<void>;
}

export interface WorkerGroupOptions
  extends Pick<
    ClassicGroupMemberOptions,
    "groupId" | "sessionTimeoutMs" | "heartbeatIntervalMs" | "rebalanceTimeoutMs"
  > {
  readonly client: ClientOptions;
  readonly worker: Worker;
  /** The address at which the other workers reach this one, with a slash at the end. */
  readonly url: string;
  /** The supported protocols, the preferred one first. */
  readonly protocols: readonly WorkerProtocol[];
  /** `scheduled.rebalance.max.delay.ms`: how long the leader waits for a vanished worker to return before others get its connectors and tasks. */
  readonly delayMsMax: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  onError(error: unknown): void;
}

/** The protocols that a worker supports with this value of `connect.protocol`. */
export function protocolsFor(setting: string): readonly WorkerProtocol[] {
  if (setting === "eager") return ["default"];
  return setting === "compatible" ? ["compatible", "default"] : ["sessioned", "compatible", "default"];
}

/** Used instead of a group of workers in standalone mode, where a single worker runs all connectors and tasks. */
export class LonelyGroup implements WorkersGroup {
  readonly #worker: Worker;
  readonly #url: string;
  readonly #clock: Clock;

  constructor(worker: Worker, url: string, clock: Clock) {
    this.#worker = worker;
    this.#url = url;
    this.#clock = clock;
  }

  async join(): Promise<void> {
    this.#share();
    await this.#worker.onAssigned({ isLeader: true, generation: 0 });
  }

  shareAgain(): void {
    this.#share();
    void this.#worker.onAssigned({ isLeader: true, generation: 0 });
  }

  async close(): Promise<void> {}

  #share(): void {
    const { config, membership } = this.#worker;
    const leader = "self";
    const members = [{ memberId: leader, state: membership.state(this.#url, config.nextOffset) }];
    const shared = membership.share({ config, leader, members, nowMs: this.#clock.monotonicMs(), delayMsMax: 0 });
    membership.take(shared.get(leader)!, true);
  }
}

export class WorkerGroup implements WorkersGroup {
  readonly #options: WorkerGroupOptions;
  readonly #member: ClassicGroupMember;
  #nextRound: TimerHandle | null = null;

  constructor(options: WorkerGroupOptions) {
    const { client, groupId, heartbeatIntervalMs, rebalanceTimeoutMs, sessionTimeoutMs } = options;
    this.#options = options;
    this.#member = new ClassicGroupMember({
      ...client,
      groupId,
      protocolType: "connect",
      ...(heartbeatIntervalMs === undefined ? {} : { heartbeatIntervalMs }),
      ...(rebalanceTimeoutMs === undefined ? {} : { rebalanceTimeoutMs }),
      ...(sessionTimeoutMs === undefined ? {} : { sessionTimeoutMs }),
    });
  }

  /** Resolves when this worker has its first assignment. */
  join(): Promise<void> {
    const { protocols, url, worker } = this.#options;
    const { membership } = worker;
    return this.#member.start({
      protocols: () =>
        protocols.map((name) => {
          const metadata = encodeWorkerState(name, membership.state(url, worker.config.nextOffset));
          return { name, metadata, isCooperative: !isEager(name) };
        }),
      assign: (group) => this.#share(group),
      onAssigned: (assigned) => this.#take(assigned),
      onRevoked: async () => {
        membership.lose();
        await worker.stopAll();
      },
      onError: (error) => this.#options.onError(error),
    });
  }

  /** Starts a rebalance of the workers' group, so that its leader assigns the connectors and tasks again. */
  shareAgain(reason: string): void {
    this.#member.rejoin(reason);
  }

  async close(): Promise<void> {
    this.#nextRound?.cancel();
    await this.#member.close();
  }

  async #share(group: Parameters<Parameters<ClassicGroupMember["start"]>[0]["assign"]>[0]) {
    const { clock, delayMsMax, worker } = this.#options;
    const protocol = group.protocol as WorkerProtocol;
    await worker.readToEnd();
    const shared = worker.membership.share({
      config: worker.config,
      leader: group.memberId,
      members: group.members.map(({ memberId, metadata }) => ({ memberId, state: decodeWorkerState(metadata) })),
      nowMs: clock.monotonicMs(),
      delayMsMax: isEager(protocol) ? 0 : delayMsMax,
    });
    return new Map([...shared].map(([memberId, assignment]) => [memberId, encodeAssignment(protocol, assignment)]));
  }

  async #take(assigned: Parameters<Parameters<ClassicGroupMember["start"]>[0]["onAssigned"]>[0]): Promise<void> {
    const { logger, timers, worker } = this.#options;
    const { membership } = worker;
    const { generation, leaderId, memberId } = assigned;
    const isLeader = leaderId === memberId;
    this.#nextRound?.cancel();
    // The leader has assigned nothing to this worker, for example because it could not read the state that the worker had sent. Only another rebalance can
    // change that.
    if (assigned.assignment.length === 0) return this.#again("the leader assigned nothing");
    const assignment = decodeAssignment(assigned.assignment);
    if (worker.config.nextOffset < assignment.configOffset || assignment.error !== 0) await worker.readToEnd();
    if (assignment.error !== 0) return this.#again("the leader did not know the newest configurations");
    membership.take(assignment, isLeader);
    const { delayMs, revoked } = assignment;
    logger.info(
      { generation, leader: assignment.leaderUrl, items: membership.work.size, revoked: revoked.length, delayMs },
      "the workers have shared the work",
    );
    if (revoked.length > 0) {
      await worker.stop(revoked);
      this.shareAgain("this worker has stopped what others are to have");
    }
    if (delayMs > 0)
      this.#nextRound = timers.after(delayMs, () => this.shareAgain("a worker did not come back in time"));
    try {
      await worker.onAssigned({ isLeader, generation });
    } catch (error) {
      logger.error({ err: error }, "this worker could not begin to lead");
      this.#again("this worker could not begin to lead");
    }
  }

  /** After a pause, starts another rebalance, so that the leader rebalances the connectors and tasks. */
  #again(reason: string): void {
    this.#options.logger.warn({ reason }, "the group shares the work again");
    this.#nextRound?.cancel();
    this.#nextRound = this.#options.timers.after(retryMs, () => this.shareAgain(reason));
  }
}

const retryMs = 1_000;
