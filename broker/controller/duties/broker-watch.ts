// Receives the brokers' heartbeats on the active controller, and fences brokers that stop sending them or whose process
// is gone. Its timers run only while this node is the active controller. The rules for fencing are in core.
import type { Clock, Logger, Network, TimerHandle, Timers, Uuid } from "@blumfeld/core/base";
import {
  type BrokerRegistration,
  BrokerSessions,
  brokerHeartbeat,
  type Controller,
  electAfterReports,
  fenceBroker,
  type HealthReport,
  type Heartbeat,
  type HeartbeatAnswer,
  handOver,
  isDemoted,
  type ReportedHealth,
  type ReportedLog,
  type ReportedLogs,
  resumeReassignments,
} from "@blumfeld/core/controller";
import { type MetadataQuorum, NotLeader } from "@blumfeld/core/quorum";
import type { ControllerOrigin } from "../../base/interfaces.ts";
import { DeathWatch } from "./death-watch.ts";

/**
 * How often the controller looks for missing heartbeats: this many times in each broker.session.timeout.ms. So a missing broker is fenced at most an eighth of
 * that time late.
 */
const checksInSession = 8;

export interface BrokerWatchOptions {
  readonly controller: Controller;
  readonly reportedLogs: ReportedLogs;
  readonly reportedHealth: ReportedHealth;
  /**
   * The incarnation of the broker that runs in the controller's own process. It never times out, because it ends together with the controller. An earlier
   * incarnation of the same broker can time out.
   */
  readonly ownIncarnationId: Uuid;
  /** broker.session.timeout.ms: a broker that sends no heartbeat for this long is fenced. */
  readonly sessionMs: number;
  readonly lastFollowed: () => MetadataQuorum["lastFollowed"];
  /** Returns the offset of the last committed record of the metadata log. */
  readonly committedOffset: () => number;
  /** For `DeathWatch`. Without a network, only sessions count. */
  readonly network: Network | undefined;
  readonly listenerName: string | null;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class BrokerWatch {
  private readonly options: BrokerWatchOptions;
  private readonly deaths: DeathWatch | null;
  /** By a broker's id: the state of the metadata and the reports in which its partitions were last looked through. */
  private readonly relievedOn = new Map<number, string>();
  private sessions: BrokerSessions;
  private timer: TimerHandle | null = null;

  constructor(options: BrokerWatchOptions) {
    this.options = options;
    this.sessions = new BrokerSessions(options.sessionMs);
    const { network } = options;
    const onGone = (broker: BrokerRegistration) => this.fence(broker, "the broker's process is gone, so it is fenced");
    this.deaths = network === undefined ? null : new DeathWatch({ ...options, network, onGone });
    options.controller.observe({ onActive: () => this.start(), onStandby: () => this.stop() });
  }

  /**
   * Called when this node becomes the active controller. Every unfenced broker now has a full session (broker.session.timeout.ms) to send its first heartbeat.
   * One broker has less: the one in the process of the previous active controller. The quorum knows when that process was last heard from, and the broker's
   * session starts at that time. But at least half a session is left, so that the broker can find the new controller.
   */
  private start(): void {
    const { clock, controller, lastFollowed, sessionMs } = this.options;
    this.stop();
    this.sessions = new BrokerSessions(sessionMs);
    const nowMs = clock.monotonicMs();
    const before = lastFollowed();
    for (const { fenced, id } of controller.image.cluster.brokers.values()) {
      if (fenced) continue;
      const heardMs = before?.leaderId === id ? Math.max(before.heardMs, nowMs - sessionMs / 2) : nowMs;
      this.sessions.touch(id, heardMs, -1);
    }
    this.schedule();
    const { brokers } = controller.image.cluster;
    const gone =
      before?.isGone === true && nowMs - before.heardMs < sessionMs ? brokers.get(before.leaderId) : undefined;
    if (gone?.fenced === false) this.deaths?.onControllerGone(gone, brokers.values());
  }

  /**
   * Handles a broker's heartbeat. Rejects if the controller refuses it. `logs`: the broker's replicas of partitions
   * without a leader, or null if the broker does not report them.
   */
  async heartbeat(
    heartbeat: Heartbeat,
    origin: ControllerOrigin,
    logs: readonly ReportedLog[] | null = null,
  ): Promise<HeartbeatAnswer> {
    const { clock, committedOffset, controller, reportedLogs } = this.options;
    const { brokerId, currentMetadataOffset } = heartbeat;
    const broker = controller.image.cluster.broker(brokerId);
    const isCurrent = controller.isActive && broker?.epoch === heartbeat.brokerEpoch;
    const isFirst = isCurrent && reportedLogs.onHeartbeat(broker, logs);
    const decided = controller.execute((context) => {
      const decision = brokerHeartbeat(context, heartbeat, {
        shutdownOffset: this.sessions.shutdownOffset(brokerId),
        lowestActiveOffset: this.sessions.lowestActiveOffset,
      });
      // Notes the heartbeat before the controller's decision about it is committed: the broker is alive, however long the commit takes.
      const { isFenced, shouldShutDown } = decision.answer;
      if (!isFenced) this.sessions.touch(brokerId, clock.monotonicMs(), currentMetadataOffset);
      // A broker that shuts down frees its id at once, so that it can start again before its session has expired.
      else if (shouldShutDown) this.sessions.forget(brokerId);
      else this.sessions.touchFenced(brokerId, clock.monotonicMs());
      this.deaths?.onHeartbeat(context.image.cluster.broker(brokerId)!, origin);
      return decision;
    });
    // An election may also have waited to learn that this broker sends no reports.
    if (logs === null ? isFirst : isCurrent && logs.length > 0) this.elect(logs);
    const answer = await decided;
    if (answer.state === "controlled shutdown") this.sessions.onControlledShutdown(brokerId, committedOffset());
    return answer;
  }

  /**
   * Takes the troubles that a broker's accepted heartbeat reports, and moves leadership away from it if it is sick or
   * demoted. Returns the brokers that cannot reach it.
   */
  onHealth(brokerId: number, report: HealthReport): number[] {
    const { controller, reportedHealth } = this.options;
    if (!controller.isActive) return [];
    if (reportedHealth.onHeartbeat(brokerId, report)) this.resume(brokerId);
    const { damagedReplicas = [], sickDirectories } = report;
    const isUnfit = sickDirectories.length > 0 || damagedReplicas.length > 0 || isDemoted(controller.image, brokerId);
    for (const suspect of [...(isUnfit ? [brokerId] : []), ...report.unreachableBrokers]) this.relieve(suspect, report);
    return reportedHealth.cutOffFrom(brokerId);
  }

  /** The offset that a broker with current metadata soon has. */
  get committedOffset(): number {
    return this.options.committedOffset();
  }

  /** Looks through all partitions, and so only if the metadata or the reports have changed since the last time. */
  private relieve(brokerId: number, report: HealthReport): void {
    const { controller, logger, reportedHealth } = this.options;
    const premises = `${controller.changeCount} ${reportedHealth.fingerprint}`;
    if (this.relievedOn.get(brokerId) === premises) return;
    this.relievedOn.set(brokerId, premises);
    controller
      .execute((context) => handOver(context, brokerId))
      .then(
        (count) => {
          if (count === 0) return;
          if (isDemoted(controller.image, brokerId))
            logger.info({ brokerId, count }, "a demoted broker has handed over partitions");
          else if (report.sickDirectories.length === 0 && !report.unreachableBrokers.includes(brokerId))
            logger.warn({ brokerId, count }, "a broker has damaged replicas, so sound ones lead these partitions");
          else
            logger.warn(
              { brokerId, count, ...report },
              "a broker has a sick disk or stale metadata, or cannot be reached, so other brokers lead its partitions",
            );
        },
        (error: unknown) => {
          this.relievedOn.delete(brokerId);
          if (error instanceof NotLeader) return;
          logger.error({ brokerId, error: String(error) }, "cannot move leadership away from a broker");
        },
      );
  }

  private resume(brokerId: number): void {
    const { controller, logger } = this.options;
    const topics = [...controller.image.topics.byName.values()];
    if (!topics.some(({ partitions }) => partitions.some(({ isReassigning }) => isReassigning))) return;
    controller
      .execute((context) => resumeReassignments(context, brokerId))
      .catch((error: unknown) => {
        // The next controller does this at the broker's first heartbeat.
        if (error instanceof NotLeader) return;
        logger.error({ brokerId, error: String(error) }, "cannot complete the reassignments that waited for a repair");
      });
  }

  private elect(logs: readonly ReportedLog[] | null): void {
    const { controller, logger } = this.options;
    controller
      .execute((context) => electAfterReports(context, logs))
      .catch((error: unknown) => {
        // The next heartbeat brings the reports to the controller that is active now.
        if (error instanceof NotLeader) return;
        logger.error({ error: String(error) }, "cannot elect leaders for the partitions without one");
      });
  }

  /** True if the registered broker is fenced but still sends heartbeats. Then no other process may register with its id. */
  isFencedAndHeard(brokerId: number): boolean {
    return this.sessions.isFencedAndHeard(brokerId, this.options.clock.monotonicMs());
  }

  private schedule(): void {
    const { sessionMs, timers } = this.options;
    this.timer = timers.after(Math.max(1, sessionMs / checksInSession), () => this.check());
  }

  private check(): void {
    const { clock, controller } = this.options;
    for (const brokerId of this.sessions.expired(clock.monotonicMs())) {
      const broker = controller.image.cluster.broker(brokerId);
      if (broker === undefined) this.sessions.forget(brokerId);
      else this.fence(broker, "the broker sent no heartbeat and is fenced");
    }
    this.schedule();
  }

  private fence({ epoch, id: brokerId, incarnationId }: BrokerRegistration, why: string): void {
    const { controller, logger, ownIncarnationId } = this.options;
    const present = controller.image.cluster.broker(brokerId);
    // The broker in the controller's own process is never fenced for a late heartbeat, because whatever delayed the heartbeat has delayed this check too.
    if (incarnationId === ownIncarnationId || present?.epoch !== epoch) return;
    this.sessions.forget(brokerId);
    if (!present.fenced) logger.warn({ brokerId }, `${why}: other brokers lead its partitions`);
    controller
      .execute((context) => fenceBroker(context, brokerId))
      .catch((error: unknown) => {
        // Another controller is active now, and will notice the missing heartbeats itself.
        if (error instanceof NotLeader) return;
        logger.error({ brokerId, error: String(error) }, "cannot fence a broker that sends no heartbeats");
      });
  }

  private stop(): void {
    this.options.reportedLogs.clear();
    this.options.reportedHealth.clear();
    this.relievedOn.clear();
    this.deaths?.stop();
    this.timer?.cancel();
    this.timer = null;
  }
}
