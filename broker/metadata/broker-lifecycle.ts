// Registers a broker with the active controller and sends its heartbeats (KIP-631), from start to controlled shutdown. If another controller becomes active,
// continues with that one.
//
// The states of the broker, and what changes them:
// new → registered: the controller gave a broker epoch. The broker is fenced, and its heartbeats ask to stay so while logs are opened
// registered → unfencing: unfence()
// unfencing → active: the metadata on this node says that the controller has unfenced the broker
// active → fenced by the controller: it missed heartbeats. The next heartbeat asks to be unfenced
// any → leaving: leave(). Heartbeats ask to shut down until the controller allows it
// leaving → gone: the controller allowed it, or did not answer in time
import {
  backoffMs,
  type Clock,
  type Logger,
  type Random,
  sleep,
  type TimerHandle,
  type Timers,
  type Uuid,
  withJitter,
} from "@blumfeld/core/base";
import type { HealthReport, RegisteredEndpoint, ReportedLog, SupportedRange } from "@blumfeld/core/controller";
import {
  ApiKey,
  type BrokerHeartbeatResponseInit,
  type BrokerRegistrationRequest,
  ErrorCode,
  errorOf,
} from "@blumfeld/core/protocol";
import type { ControllerChannel } from "../base/interfaces.ts";
import { RequestError } from "../base/request-context.ts";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import { MetadataLag } from "./metadata-lag.ts";

export interface BrokerEntry {
  /** The addresses of the broker's listeners, as other nodes and clients should use them. */
  readonly endpoints: readonly RegisteredEndpoint[];
  /** The broker epoch that the last clean stop recorded; -1 if there is none. */
  readonly previousBrokerEpoch: number;
}

export interface BrokerLifecycleOptions {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly incarnationId: Uuid;
  readonly rack: string | null;
  readonly directoryIds: readonly Uuid[];
  readonly features: ReadonlyMap<string, SupportedRange>;
  readonly channel: ControllerChannel;
  /** Returns the offset of the last metadata record that this node has replayed. */
  readonly metadataOffset: () => number;
  /** Whether the replayed metadata says that this broker is unfenced. */
  readonly isUnfenced: () => boolean;
  /** Log directories that have failed since the start. */
  readonly offlineDirectories: () => readonly Uuid[];
  readonly cordonedDirectories: () => readonly Uuid[];
  /** This broker's replicas of partitions without a leader. */
  readonly leaderlessLogs: () => readonly ReportedLog[];
  readonly health: () => HealthReport;
  /**
   * broker.heartbeat.interval.ms. The next two fields are also settings: `sessionMs` is broker.session.timeout.ms, and `registrationMs` is
   * initial.broker.registration.timeout.ms.
   */
  readonly heartbeatMs: number;
  readonly sessionMs: number;
  readonly registrationMs: number;
  /** For this long after an accepted heartbeat, no controller fences this broker for missing heartbeats. */
  readonly leaseMs: number;
  /** log.dir.failure.timeout.ms: the broker stops if no controller has learned of a failed directory for this long. */
  readonly directoryFailureMsMax: number;
  readonly onFailure: (error: Error) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * After a failed request to the controller, the broker pauses for `retryMsMin` before the next attempt. The pause doubles with each further failure, up to
 * `retryMsMax`, and varies by a tenth either way.
 */
const retryMsMin = 100;
const retryMsMax = 1_000;
/** How often the broker sends heartbeats while it waits to be unfenced or to shut down. */
const eagerHeartbeatMs = 100;
/** How long a controlled shutdown may take at most, whatever the controller says. */
export const leaveMsMax = 60_000;
/**
 * How long a controlled shutdown waits for a controller that does not answer. When the last nodes of a cluster stop, there is no active controller any more.
 */
export const leaveSilenceMsMax = 5_000;

type TargetState = "fence" | "in" | "out";

export class BrokerLifecycle {
  /** The brokers that cannot reach this one, according to the response to the last heartbeat. */
  cutOffFrom: readonly number[] = [];
  private readonly options: BrokerLifecycleOptions;
  private readonly metadataLag: MetadataLag;
  private isDamageIgnored = false;
  private registeredEpoch = -1;
  private targetState: TargetState = "fence";
  private timer: TimerHandle | null = null;
  private isBeating = false;
  private isDueAgain = false;
  private isClosed = false;
  private failureCount = 0;
  private lastAnswerMs = 0;
  private controllerEpoch = -1;
  /** When the broker sent the last heartbeat whose response said that the broker is not fenced; -Infinity if there was none. */
  private acceptedMs = Number.NEGATIVE_INFINITY;
  private hasLeft: (() => void) | null = null;
  private readonly waitingForEntry: (() => void)[] = [];
  /** Failed directories that no controller has confirmed yet, each with its timer. If one of the timers fires, the broker stops. */
  private readonly unreported = new Map<Uuid, TimerHandle>();

  constructor(options: BrokerLifecycleOptions) {
    this.options = options;
    this.metadataLag = new MetadataLag(options.sessionMs);
  }

  /** The broker epoch from the current registration; -1 before the registration. */
  get brokerEpoch(): number {
    return this.registeredEpoch;
  }

  /**
   * Whether other brokers may lead this broker's partitions without this broker knowing, because its heartbeats have
   * failed for long, or its metadata is stale.
   */
  get mayBeReplaced(): boolean {
    return this.metadataLag.isStale || this.options.clock.monotonicMs() - this.acceptedMs > this.options.leaseMs;
  }

  /** Whether the metadata has been behind the controller's for a whole session, although heartbeats are accepted. */
  get hasStaleMetadata(): boolean {
    return this.metadataLag.isStale;
  }

  /** Whether no controller has accepted a heartbeat for a whole session, after which a controller would fence the broker. */
  get isWithoutController(): boolean {
    const { clock, sessionMs } = this.options;
    return this.targetState === "in" && clock.monotonicMs() - this.acceptedMs > sessionMs;
  }

  // --- registration ------------------------------------------------------------------------------

  /** Registers the broker, which is fenced at first. Rejects with RequestError if the controller refuses for good, or none accepts it in time. */
  async register(entry: BrokerEntry): Promise<number> {
    const { clock, logger, nodeId, registrationMs } = this.options;
    const deadlineMs = clock.monotonicMs() + registrationMs;
    for (let attempt = 0; ; attempt++) {
      const problem = await this.tryRegistration(entry);
      if (problem === null) break;
      if (isFinal(problem.errorCode) || this.isClosed) throw problem;
      if (clock.monotonicMs() >= deadlineMs) throw problem;
      if (attempt === 0)
        logger.warn({ nodeId, error: problem.message }, "the broker is not registered yet and tries again");
      await sleep(this.options.timers, this.retryMs(attempt));
    }
    this.schedule(0);
    return this.registeredEpoch;
  }

  private async tryRegistration(entry: BrokerEntry): Promise<RequestError | null> {
    try {
      const answer = await this.options.channel.request(
        ApiKey.BrokerRegistration,
        this.registration(entry),
        ownOrigin(this.options.sessionMs),
      );
      if (answer.errorCode !== ErrorCode.NONE) return registrationProblem(answer.errorCode ?? 0, this.options);
      this.registeredEpoch = Number(answer.brokerEpoch ?? -1);
      return null;
    } catch (error) {
      if (error instanceof RequestError) return error;
      throw error;
    }
  }

  private registration(entry: BrokerEntry): BrokerRegistrationRequest {
    const { clusterId, directoryIds, features, incarnationId, nodeId, rack } = this.options;
    return {
      brokerId: nodeId,
      clusterId,
      incarnationId,
      rack,
      listeners: entry.endpoints.map(({ host, name, port, securityProtocol }) => ({
        host,
        name,
        port,
        securityProtocol,
      })),
      features: [...features].map(([name, { maxVersion, minVersion }]) => ({
        name,
        minSupportedVersion: minVersion,
        maxSupportedVersion: maxVersion,
      })),
      isMigratingZkBroker: false,
      logDirs: [...directoryIds],
      previousBrokerEpoch: BigInt(entry.previousBrokerEpoch),
    };
  }

  /**
   * Asks the controller to unfence the broker. Resolves when the metadata of this node says that the broker is unfenced; by then its partitions have their
   * leaders.
   */
  unfence(): Promise<void> {
    this.targetState = "in";
    const entered = new Promise<void>((resolve) => this.waitingForEntry.push(resolve));
    this.schedule(0);
    return entered;
  }

  /** Call this after each metadata change: the broker may now be unfenced. */
  onMetadata(): void {
    if (this.waitingForEntry.length === 0 || !this.options.isUnfenced()) return;
    for (const resolve of this.waitingForEntry.splice(0)) resolve();
  }

  /**
   * Reports the failed directory to the controller at once, so that other brokers lead the directory's partitions. Until the controller knows of the failure,
   * this broker counts as the leader of partitions that it cannot serve. If the controller still does not know after `directoryFailureMsMax`, the broker stops,
   * and its missing heartbeats show the controller that it is gone.
   */
  onDirectoryFailure(directory: Uuid): void {
    const { directoryFailureMsMax, nodeId, onFailure, timers } = this.options;
    const end = (): void => {
      if (this.isClosed || !this.unreported.delete(directory)) return;
      onFailure(
        new Error(
          `the broker stops: the controller did not learn within log.dir.failure.timeout.ms=${directoryFailureMsMax} that directory ${directory} of broker ${nodeId} has failed`,
        ),
      );
    };
    if (!this.unreported.has(directory)) this.unreported.set(directory, timers.after(directoryFailureMsMax, end));
    if (this.registeredEpoch >= 0) this.schedule(0);
  }

  /** Sends a heartbeat now, because something has changed that heartbeats report. */
  heartbeatNow(): void {
    if (this.registeredEpoch >= 0) this.schedule(0);
  }

  /** A new active controller sees this broker die only once it has the connection of its heartbeats. */
  onControllerEpoch(epoch: number): void {
    const isNew = epoch !== this.controllerEpoch;
    this.controllerEpoch = epoch;
    if (isNew && this.timer !== null) this.schedule(1);
  }

  private onReported(directories: readonly Uuid[]): void {
    if (this.unreported.size === 0) return;
    for (const directory of directories) {
      this.unreported.get(directory)?.cancel();
      this.unreported.delete(directory);
    }
  }

  // --- heartbeats --------------------------------------------------------------------------------

  private schedule(delayMs: number): void {
    if (this.isClosed) return;
    if (this.isBeating) {
      if (delayMs === 0) this.isDueAgain = true;
      return;
    }
    this.timer?.cancel();
    if (delayMs === 0) {
      this.timer = null;
      void this.beat();
    } else this.timer = this.options.timers.after(delayMs, () => void this.beat());
  }

  private async beat(): Promise<void> {
    this.isBeating = true;
    this.isDueAgain = false;
    const nextMs = await this.askOnce();
    this.isBeating = false;
    this.schedule(this.isDueAgain ? 0 : nextMs);
  }

  /** Sends one heartbeat. Returns the pause until the next one, in ms. */
  private async askOnce(): Promise<number> {
    const { channel, clock, logger, metadataOffset, nodeId, offlineDirectories, sessionMs } = this.options;
    const sentMs = clock.monotonicMs();
    const targetState = this.targetState;
    const offline = [...offlineDirectories()];
    const { damagedReplicas = [], sickDirectories, unreachableBrokers } = this.options.health();
    try {
      const answer = await channel.request(
        ApiKey.BrokerHeartbeat,
        {
          brokerId: nodeId,
          brokerEpoch: BigInt(this.registeredEpoch),
          currentMetadataOffset: BigInt(metadataOffset()),
          wantFence: targetState === "fence",
          wantShutDown: targetState === "out",
          offlineLogDirs: offline,
          cordonedLogDirs: [...this.options.cordonedDirectories()],
          sickLogDirs: [...sickDirectories],
          unreachableBrokers: [...unreachableBrokers],
          damagedReplicas: [...damagedReplicas],
          leaderlessLogs: this.options.leaderlessLogs().map((log) => ({ ...log, endOffset: BigInt(log.endOffset) })),
        },
        ownOrigin(Math.max(1, sessionMs / 2)),
      );
      if (answer.errorCode !== undefined && answer.errorCode !== ErrorCode.NONE) {
        throw new RequestError(answer.errorCode, errorOf(answer.errorCode).message);
      }
      this.failureCount = 0;
      this.onReported(offline);
      this.cutOffFrom = answer.cutOffFrom ?? [];
      this.noteDamageIgnored(damagedReplicas.length > 0 && answer.heedsDamage !== true);
      if (targetState === "in") this.onCommittedOffset(Number(answer.committedOffset ?? -1));
      if (answer.isFenced !== true) this.acceptedMs = sentMs;
      return this.onAnswer(answer, targetState);
    } catch (error) {
      if (this.isClosed) return retryMsMax;
      if (!(error instanceof RequestError)) logger.error({ nodeId, error: String(error) }, "a heartbeat failed");
      else if (this.failureCount === 0)
        logger.warn({ nodeId, error: error.message }, "the controller did not accept a heartbeat");
      return this.retryMs(this.failureCount++);
    }
  }

  private noteDamageIgnored(isIgnored: boolean): void {
    const { logger, nodeId } = this.options;
    if (isIgnored && !this.isDamageIgnored)
      logger.warn(
        { nodeId },
        "the active controller is Apache Kafka or an earlier release, so this broker's damaged replicas may lead while they are repaired",
      );
    this.isDamageIgnored = isIgnored;
  }

  private onCommittedOffset(committedOffset: number): void {
    const { clock, logger, metadataOffset, nodeId } = this.options;
    const wasStale = this.hasStaleMetadata;
    this.metadataLag.onResponse(committedOffset, metadataOffset(), clock.monotonicMs());
    if (this.hasStaleMetadata === wasStale) return;
    const fields = { nodeId, committedOffset, metadataOffset: metadataOffset() };
    if (wasStale) logger.info(fields, "the broker's metadata is current again");
    else
      logger.warn(
        fields,
        "the broker's metadata has been stale for a session, so it gives up its partitions; check the disk of its metadata log, and its connections to the controllers",
      );
    this.heartbeatNow();
  }

  private onAnswer(answer: BrokerHeartbeatResponseInit, targetState: TargetState): number {
    this.lastAnswerMs = this.options.clock.monotonicMs();
    if (targetState === "out") {
      if (answer.shouldShutDown) this.hasLeft?.();
      return eagerHeartbeatMs;
    }
    if (targetState === "fence" || !answer.isFenced) {
      this.onMetadata();
      return this.options.heartbeatMs;
    }
    return Math.min(eagerHeartbeatMs, this.options.heartbeatMs);
  }

  private retryMs(attempt: number): number {
    return withJitter(backoffMs(retryMsMin, retryMsMax, attempt), this.options.random, 0.1);
  }

  // --- shutdown ----------------------------------------------------------------------------------

  /**
   * Begins the broker's controlled shutdown (KIP-631). Resolves with true once this broker leads no partition any more. Resolves with false if no controller
   * allowed the shutdown in time. A controller then fences the broker later, because the broker sends no more heartbeats.
   */
  leave(): Promise<boolean> {
    if (this.registeredEpoch < 0 || this.isClosed) return Promise.resolve(true);
    const { clock, logger, nodeId, timers } = this.options;
    const startMs = clock.monotonicMs();
    this.lastAnswerMs = startMs;
    this.targetState = "out";
    return new Promise((resolve) => {
      let watch: TimerHandle | null = null;
      const end = (isComplete: boolean): void => {
        watch?.cancel();
        this.close();
        if (!isComplete)
          logger.warn(
            { nodeId },
            "the broker stops without the controller's permission: no controller responded in time",
          );
        resolve(isComplete);
      };
      const check = (): void => {
        const nowMs = clock.monotonicMs();
        if (nowMs - this.lastAnswerMs > leaveSilenceMsMax || nowMs - startMs > leaveMsMax) end(false);
        else watch = timers.after(eagerHeartbeatMs, check);
      };
      this.hasLeft = () => end(true);
      check();
      this.schedule(0);
    });
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    for (const timer of this.unreported.values()) timer.cancel();
  }
}

/** Whether the error is one that no retry can fix: an operator must change something. */
function isFinal(errorCode: number): boolean {
  return (
    errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID ||
    errorCode === ErrorCode.UNSUPPORTED_VERSION ||
    errorCode === ErrorCode.INVALID_REGISTRATION ||
    errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
  );
}

function registrationProblem(errorCode: number, options: BrokerLifecycleOptions): RequestError {
  const { clusterId, nodeId } = options;
  switch (errorCode) {
    case ErrorCode.DUPLICATE_BROKER_REGISTRATION:
      return new RequestError(
        errorCode,
        `another active broker is registered with node.id=${nodeId}. Stop it, or give this node an id of its own and a directory that is formatted for this id`,
      );
    case ErrorCode.INCONSISTENT_CLUSTER_ID:
      return new RequestError(
        errorCode,
        `the controllers do not belong to cluster ${clusterId}, for which this node's directories were formatted. Set controller.quorum.bootstrap.servers to the controllers of this cluster, or use directories of the other cluster`,
      );
    case ErrorCode.INVALID_REGISTRATION:
      return new RequestError(
        errorCode,
        `the controller refused the log directories of node ${nodeId}: the directory.id of one of them belongs to another broker, or appears twice. A copied directory needs a directory.id of its own in meta.properties`,
      );
    case ErrorCode.UNSUPPORTED_VERSION:
      return new RequestError(
        errorCode,
        `the cluster uses a feature at a level that this release does not support. Use a newer release, or downgrade the feature with kafka-features`,
      );
    default:
      return new RequestError(
        errorCode,
        `the controller refused the registration of node ${nodeId}: ${errorOf(errorCode).message}`,
      );
  }
}
