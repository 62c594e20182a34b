// Runs the controller on the metadata quorum. For each request, a function from decide/ returns a decision: the records to write and the answer. The controller
// replays and appends the records, and gives the answer once they are committed. The controller is active while its node leads the quorum. It then has two
// metadata images: one that includes uncommitted records, which the next decision reads, and one with only the committed records, which all other code reads. A
// controller that loses the leadership drops the first image: uncommitted records may be lost, and those that are committed after all are read from the log.
//
//   standby → active: the node leads, and all records before its epoch are committed      active → standby: another node leads, or none
//
//   controller.execute((context) => createTopics(context, request))   // resolves with the answer once its records are durable
import { assert, type Logger, type Random, type TimerHandle, type Timers } from "../base/index.ts";
import type { BrokerSettings } from "../model/settings/index.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
  type MetadataRecordInit,
} from "../protocol/index.ts";
import {
  type CommittedBatch,
  type LeaderAndEpoch,
  type MetadataQuorum,
  NotLeader,
  type PreparedRecord,
  type QuorumListener,
  type SnapshotId,
  type VoterChangeAnswer,
} from "../quorum/index.ts";
import type { BrokerHealth, DecideContext, Decision, ReplicaReports } from "./decide/index.ts";
import { imageRecords, MetadataDelta, MetadataImage, MetadataReplayer, type SupportedRange } from "./image/index.ts";

export type ImageListener = (delta: MetadataDelta, image: MetadataImage) => void;

/** The committed metadata on one node: the quorum passes committed records to this class, and all code outside the controller reads the metadata here. */
export class MetadataPublisher implements QuorumListener {
  private replayer = new MetadataReplayer(new MetadataImage());
  private readonly listeners = new Set<ImageListener>();
  leader: LeaderAndEpoch = { leaderId: -1, epoch: 0 };
  /** The offset up to which this node had replayed the metadata when the finalized features last changed; -1 before the first metadata. */
  featuresOffset = -1;
  /**
   * The records of the bootstrap snapshot, into which Apache Kafka 4.4's format tool writes a cluster's first records.
   * They do not count until the first active controller has written them to the log. Null once the log has begun.
   */
  private bootstrap: readonly MetadataRecord[] | null = null;
  /**
   * Whether the log lacks the cluster's first records, because an earlier release has taken them from the bootstrap
   * snapshot without writing them. Other nodes, and Apache Kafka, get them only from a later snapshot.
   */
  needsSnapshot = false;

  get image(): MetadataImage {
    return this.replayer.image;
  }

  /**
   * Adds a listener for metadata changes. Returns a function that removes it. If there is metadata already, the listener first gets the whole metadata image.
   */
  onImage(listener: ImageListener): () => void {
    this.listeners.add(listener);
    if (this.image.highestOffset >= 0) listener(new MetadataDelta(true), this.image);
    return () => this.listeners.delete(listener);
  }

  onSnapshot(id: SnapshotId, records: Iterable<MetadataRecord>): void {
    this.replayer = new MetadataReplayer(new MetadataImage());
    const { image } = this.replayer;
    const delta = new MetadataDelta(true);
    this.bootstrap = id.endOffset === 0 ? [...records] : null;
    if (this.bootstrap === null) for (const record of records) image.replay(record, delta);
    image.highestOffset = id.endOffset - 1;
    image.highestEpoch = id.epoch;
    this.featuresOffset = image.highestOffset;
    this.publish(delta);
  }

  onCommit(batches: readonly CommittedBatch[]): void {
    const delta = new MetadataDelta();
    for (const batch of batches) {
      const { baseOffset, epoch, records } = batch;
      if (this.bootstrap !== null && records.length > 0) this.beginLog(this.bootstrap, records[0]!, delta);
      for (let index = 0; index < records.length; index++) {
        this.replayer.replay(records[index]!, baseOffset + index, epoch, delta);
      }
    }
    if (delta.changedFeatures.size > 0) this.featuresOffset = this.image.highestOffset;
    if (!delta.isEmpty) this.publish(delta);
  }

  private beginLog(bootstrap: readonly MetadataRecord[], first: MetadataRecord, delta: MetadataDelta): void {
    this.bootstrap = null;
    if (first.type === "BeginTransactionRecord" || first.type === "FeatureLevelRecord") return;
    for (const record of bootstrap) this.image.replay(record, delta);
    this.needsSnapshot = bootstrap.length > 0;
  }

  onLeaderChange(leader: LeaderAndEpoch): void {
    this.leader = leader;
  }

  private publish(delta: MetadataDelta): void {
    for (const listener of this.listeners) listener(delta, this.image);
  }

  /** Whether a metadata transaction is open. Its records are held back until the record that ends the transaction is committed. */
  get isInTransaction(): boolean {
    return this.replayer.isInTransaction;
  }

  /**
   * The committed metadata at this moment, as records for a snapshot. Later commits do not change them. Null while a metadata transaction is open, because its
   * records are not in the metadata image yet.
   */
  snapshotRecords(): Iterable<MetadataRecordInit> | null {
    if (this.replayer.isInTransaction) return null;
    this.needsSnapshot = false;
    return imageRecords(this.image.copy());
  }
}

export interface ControllerOptions {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly settings: BrokerSettings;
  readonly supportedFeatures: ReadonlyMap<string, SupportedRange>;
  readonly quorum: MetadataQuorum;
  readonly publisher: MetadataPublisher;
  readonly random: Random;
  readonly wallMs: () => number;
  readonly timers: Timers;
  readonly logger: Logger;
  /** metadata.max.idle.interval.ms: how often an idle leader writes a record to show that it is alive; 0 means never. */
  readonly idleIntervalMs: number;
  /** Whether it also writes that record in a cluster of one node, where nobody reads it. */
  readonly writesIdleAlone?: boolean;
  /** Returns the first records of a new cluster. Called by the cluster's first active controller. */
  readonly firstRecords: () => readonly MetadataRecordInit[];
  readonly replicaReports?: ReplicaReports;
  readonly brokerHealth?: BrokerHealth;
  readonly isCaseIgnored?: boolean;
  /** Is called with the records of each decision, before they change the image. */
  readonly onDecided?: (context: DecideContext, records: readonly MetadataRecordInit[]) => void;
}

/** The methods are called in the same turn of Node's event loop in which this controller becomes active or standby. */
export interface ControllerObserver {
  onActive(): void;
  onStandby(): void;
}

const noOpRecord = { type: "NoOpRecord", version: 0, value: {} } as const;
const abortRecord = {
  type: "AbortTransactionRecord",
  version: 0,
  value: { reason: "the controller that started the operation is no longer the leader" },
} as const;

interface Activation {
  readonly epoch: number;
  readonly replayer: MetadataReplayer;
  /**
   * A promise that settles when the records that this controller appended last are committed or lost. An answer that needs no records of its own waits for this
   * promise. Null if no records are waiting to be committed.
   */
  pending: Promise<void> | null;
}

export class Controller implements QuorumListener {
  /** How many of this controller's decisions have changed the metadata. The offset also grows while it is idle. */
  changeCount = 0;
  private readonly options: ControllerOptions;
  private readonly observers = new Set<ControllerObserver>();
  private activation: Activation | null = null;
  private idleTimer: TimerHandle | null = null;
  private appendedSinceTick = false;
  private closed = false;

  /** Adds the controller to the quorum's listeners. If this node already leads the quorum, the controller may be active before the constructor returns. */
  constructor(options: ControllerOptions) {
    this.options = options;
    options.quorum.addListener(this);
  }

  get isActive(): boolean {
    return this.activation !== null;
  }

  /**
   * The metadata that the controller bases its decisions on; other code must not read it. On the active controller it includes uncommitted records, on standby
   * only committed ones.
   */
  get image(): MetadataImage {
    return this.activation?.replayer.image ?? this.options.publisher.image;
  }

  /** Adds an observer. If the controller is already active, the observer is notified at once. */
  observe(observer: ControllerObserver): void {
    this.observers.add(observer);
    if (this.isActive) observer.onActive();
  }

  // --- quorum listener ---------------------------------------------------------------------------

  onSnapshot(): void {}

  onCommit(): void {}

  onLeaderChange({ epoch, leaderId }: LeaderAndEpoch): void {
    if (this.closed) return;
    if (leaderId !== this.options.nodeId) return this.standBy();
    if (this.activation?.epoch === epoch) return;
    this.standBy();
    this.activate(epoch);
  }

  /** Called when this node leads the quorum in `epoch`, and every record from before that epoch is committed and in the publisher's metadata image. */
  private activate(epoch: number): void {
    const { logger, nodeId, publisher } = this.options;
    const { isInTransaction } = publisher;
    this.activation = { epoch, replayer: new MetadataReplayer(publisher.image.copy(), isInTransaction), pending: null };
    logger.info({ nodeId, epoch }, "this node is the active controller");
    // An earlier active controller began a metadata transaction and did not end it. Only the active controller can end a transaction, so this controller aborts
    // it now.
    if (isInTransaction) this.appendUnasked([abortRecord]);
    if (this.image.features.metadataVersion === 0) this.appendUnasked(this.options.firstRecords());
    this.scheduleIdleTick();
    for (const observer of this.observers) observer.onActive();
  }

  private standBy(): void {
    if (this.activation === null) return;
    this.activation = null;
    this.idleTimer?.cancel();
    this.idleTimer = null;
    for (const observer of this.observers) observer.onStandby();
  }

  // --- decisions ---------------------------------------------------------------------------------

  context(): DecideContext {
    const { clusterId, nodeId, quorum, random, settings, supportedFeatures, wallMs } = this.options;
    return {
      image: this.image,
      clusterId,
      nodeId,
      random,
      settings,
      supportedFeatures,
      kraftVersion: quorum.kraftVersion,
      nowMs: wallMs(),
      nextOffset: quorum.nextOffset,
      replicaReports: this.options.replicaReports,
      brokerHealth: this.options.brokerHealth,
      isCaseIgnored: this.options.isCaseIgnored,
    };
  }

  /**
   * Calls `decide` at once. Resolves with its answer when its records are committed and published. An answer without records may depend on earlier records that
   * are still uncommitted and may be lost, so it waits until they are committed. Rejects with the error that `decide` throws, or with NotLeader if this
   * controller is not active.
   */
  execute<Answer>(decide: (context: DecideContext) => Decision<Answer>): Promise<Answer> {
    const { activation } = this;
    if (activation === null) return Promise.reject(new NotLeader(this.options.quorum.leaderAndEpoch));
    try {
      const context = this.context();
      const { answer, records } = decide(context);
      this.options.onDecided?.(context, records);
      const committed = records.length === 0 ? activation.pending : this.append(activation, records);
      return committed === null ? Promise.resolve(answer) : committed.then(() => answer);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Changes kraft.version, which the quorum itself stores. An answer without an error means that the change is committed or, with `isValidateOnly`, that it
   * would be accepted.
   */
  upgradeQuorum(kraftVersion: number, isValidateOnly: boolean): Promise<VoterChangeAnswer> {
    return this.options.quorum.upgradeKraftVersion(kraftVersion, isValidateOnly);
  }

  private append(activation: Activation, records: readonly MetadataRecordInit[]): Promise<void> {
    const { epoch, replayer } = activation;
    const { quorum } = this.options;
    const prepared: PreparedRecord[] = [];
    const delta = new MetadataDelta();
    let offset = quorum.nextOffset;
    for (const init of records) {
      const bytes = encodeMetadataRecord(init);
      // The record is encoded and decoded again, so that what is replayed now, including defaults, equals what is later read from the log.
      const record = decodeMetadataRecord(bytes);
      replayer.replay(record, offset++, epoch, delta);
      prepared.push({ bytes, record });
    }
    this.appendedSinceTick = true;
    if (records.some(({ type }) => type !== noOpRecord.type)) this.changeCount++;
    const { committed } = quorum.append(prepared);
    activation.pending = committed;
    const onSettled = (): void => {
      if (activation.pending === committed) activation.pending = null;
    };
    committed.then(onSettled, onSettled);
    return committed;
  }

  /**
   * Appends records that no request waits for. If this node loses the leadership, the records may be lost: the next active controller creates them again if
   * they are needed.
   */
  private appendUnasked(records: readonly MetadataRecordInit[]): void {
    const { activation } = this;
    assert(activation !== null, "only the active controller can write to the metadata log");
    this.append(activation, records).catch((error: unknown) => {
      if (error instanceof NotLeader) return;
      this.options.logger.error({ error: String(error) }, "cannot write to the metadata log");
    });
  }

  private scheduleIdleTick(): void {
    const { idleIntervalMs, timers } = this.options;
    if (idleIntervalMs <= 0) return;
    this.idleTimer = timers.after(idleIntervalMs, () => this.onIdleTick());
  }

  /** Other nodes measure their lag by the record, and a snapshot begins only at a commit. */
  private needsIdleRecord(): boolean {
    const { nodeId, quorum, writesIdleAlone } = this.options;
    if (writesIdleAlone === true || quorum.voters.length > 1 || quorum.isSnapshotDue) return true;
    return [...this.image.cluster.brokers.keys()].some((id) => id !== nodeId);
  }

  private onIdleTick(): void {
    if (!this.isActive) return;
    if (!this.appendedSinceTick && this.needsIdleRecord()) this.appendUnasked([noOpRecord]);
    this.appendedSinceTick = false;
    this.scheduleIdleTick();
  }

  close(): void {
    this.standBy();
    this.closed = true;
  }
}
