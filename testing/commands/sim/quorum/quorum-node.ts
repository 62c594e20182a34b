// One node of a simulated quorum: its disk, which outlives its processes, and the current process with a state machine of its own.
import { DiskError, type Uuid } from "@blumfeld/core/base";
import { createLog, loadLog, logConfigDefaults, type PartitionLog, standaloneEnvironment } from "@blumfeld/core/log";
import {
  batchBaseOffset,
  batchCrc,
  batchIsControl,
  batchLeaderEpoch,
  batchSizeAt,
  type Offset,
  partitionIndexOf,
  RecordBatchView,
} from "@blumfeld/core/model";
import {
  ApiKey,
  decodeMetadataRecord,
  encodeMetadataRecord,
  type FetchRequest,
  type FetchRequestInit,
  type FetchResponseInit,
  type MetadataRecord,
  type MetadataRecordInit,
  type VoteRequest,
  type VoteRequestInit,
  type VoteResponseInit,
} from "@blumfeld/core/protocol";
import {
  type CommittedBatch,
  decodeMetadataBatch,
  inspectMetadataFolder,
  type LeaderAndEpoch,
  type PreparedRecord,
  type QuorumAddress,
  type QuorumListener,
  QuorumReplica,
  type QuorumSettings,
  type QuorumState,
  quorumStateName,
  readQuorumState,
  type SnapshotId,
  type SnapshotLimits,
  type Voter,
  type VoterEndpoint,
  writeSnapshotNow,
} from "@blumfeld/core/quorum";
import { drawnDisk, FaultyDisk } from "@blumfeld/host/simulated";
import { InvariantBroken, type SimProcess, type SimWorld } from "../world.ts";
import { apply, formatRecord, type QuorumChecker } from "./checker.ts";
import { nodeHooks } from "./node-hooks.ts";
import type { RpcNetwork, RpcServer } from "./rpc-network.ts";

export const metadataPath = "/data/__cluster_metadata-0";
const clusterId = "c2ltdWxhdGVkLXF1b3J1bQ";
/** The port in the list of bootstrap servers. Every node always answers on this port too, whichever port it has told the voters. */
export const bootstrapPort = 9093;

export interface NodePlan {
  readonly id: number;
  readonly isController: boolean;
  /** The voters that the node's configuration names; null with kraft.version 1, where the metadata log has the voters. */
  readonly staticVoters: readonly Voter[] | null;
  readonly bootstrapServers: readonly QuorumAddress[];
  readonly settings: QuorumSettings;
  readonly limits: SnapshotLimits;
  readonly segmentBytes: number;
}

export interface NodeParts {
  readonly world: SimWorld;
  readonly network: RpcNetwork;
  readonly checker: QuorumChecker;
}

function configRecord(name: string, value: string): MetadataRecordInit {
  return { type: "ConfigRecord", version: 0, value: { resourceType: 4, resourceName: "", name, value } };
}

export function prepared(name: string, value: string): PreparedRecord {
  const bytes = encodeMetadataRecord(configRecord(name, value));
  return { bytes, record: decodeMetadataRecord(bytes) };
}

export class QuorumNode {
  readonly id: number;
  readonly plan: NodePlan;
  disk: FaultyDisk;
  directoryId: Uuid;
  port = bootstrapPort;
  process: QuorumProcess | null = null;
  /** The highest epoch that the node has reached. A start may go back to the one that it has told others. */
  epochSeen = 0;
  /** The highest epoch in the node's votes and fetches. Back to 0 with a new disk, which knows nothing of earlier epochs. */
  epochTold = 0;
  /** What quorum-state had at the last sync of its folder. */
  syncedState: QuorumState | null = null;
  /** The number of voters in the quorum, as far as this node knows. */
  votersSeen = 0;
  /** The simulated time at which the node starts again. */
  downUntilMs = 0;
  private readonly parts: NodeParts;
  private directoryCount = 0;

  constructor(parts: NodeParts, plan: NodePlan) {
    this.parts = parts;
    this.plan = plan;
    this.id = plan.id;
    this.directoryId = this.nextDirectoryId();
    this.disk = this.newDisk();
  }

  private nextDirectoryId(): Uuid {
    const bytes = Buffer.alloc(16);
    bytes.writeUInt32BE(this.id, 0);
    bytes.writeUInt32BE(++this.directoryCount, 12);
    return bytes.toString("base64url") as Uuid;
  }

  private newDisk(): FaultyDisk {
    const { world } = this.parts;
    return new FaultyDisk({
      ...drawnDisk(world.random.uint32()),
      wallMs: () => Math.floor(world.nowMs),
      later: () => new Promise((resolve) => world.at(world.random.fraction() * this.syncMsMax, this.process, resolve)),
      onOperation: (operation, path) => {
        if (operation !== "sync" || path !== metadataPath) return;
        const outcome = readQuorumState(this.disk, metadataPath);
        this.syncedState = outcome.kind === "read" ? outcome.state : null;
      },
    });
  }

  /** The longest time that an operation on the thread pool takes, in milliseconds. */
  syncMsMax = 3;

  get endpoints(): readonly VoterEndpoint[] {
    return [{ name: "CONTROLLER", host: `node${this.id}`, port: this.port }];
  }

  /** Formats the directory as kafka-storage does. */
  format(voters: readonly Voter[] | null): void {
    this.disk.makeDirectory(metadataPath);
    const quorum = voters === null ? null : { kraftVersion: 1, voters };
    if (voters !== null) {
      writeSnapshotNow(
        this.disk,
        metadataPath,
        { id: { endOffset: 0, epoch: 0 }, lastContainedMs: 0, nowMs: 0, quorum },
        [],
      );
    }
    this.disk.crash({ writes: "none", names: "none" });
  }

  /** Gives the node a new disk that is formatted and has no data. */
  replaceDisk(): void {
    this.disk = this.newDisk();
    if (!nodeHooks.faults.keepsDirectoryId) this.directoryId = this.nextDirectoryId();
    this.epochTold = 0;
    this.syncedState = null;
    this.format(null);
  }

  start(): void {
    plantInDisk(this.disk);
    this.epochSeen = this.epochTold;
    this.process = new QuorumProcess(this, this.parts);
    this.process.start();
  }

  /** Ends the process at once, without a shutdown. */
  kill(): void {
    const { process } = this;
    if (process === null) return;
    process.isAlive = false;
    this.process = null;
  }
}

export class QuorumProcess implements RpcServer, SimProcess, QuorumListener {
  readonly id: number;
  readonly name: string;
  isAlive = true;
  pausedUntilMs = 0;
  wallSkewMs = 0;
  quorum: QuorumReplica | null = null;
  log: PartitionLog | null = null;
  /** The error that ended the process, or null. */
  failure: unknown = null;
  state = new Map<string, string>();
  applied = 0;
  /** The voter records that this process has appended and not truncated. */
  private votersInLog: { readonly offset: number; readonly text: string }[] = [];
  lastRole = "";
  lastHighWatermark = 0;
  /** The leader and epoch that the quorum last reported to this process. */
  leading: LeaderAndEpoch = { leaderId: -1, epoch: 0 };
  private readonly node: QuorumNode;
  private readonly parts: NodeParts;

  constructor(node: QuorumNode, parts: NodeParts) {
    this.node = node;
    this.parts = parts;
    this.id = node.id;
    this.name = `n${node.id}`;
  }

  start(): void {
    const { node, parts } = this;
    const { plan } = node;
    const { world } = parts;
    let log: PartitionLog;
    try {
      log = this.openLog();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.failure = error;
      return;
    }
    this.log = log;
    const started = QuorumReplica.start({
      nodeId: node.id,
      directoryId: node.directoryId,
      clusterId,
      isController: plan.isController,
      staticVoters: plan.staticVoters,
      bootstrapServers: plan.bootstrapServers,
      endpoints: plan.isController ? node.endpoints : null,
      listenerName: "CONTROLLER",
      disk: node.disk,
      clock: world.clockOf(this),
      timers: world.timersOf(this),
      random: { uint32: () => world.random.uint32(), bytes: (length) => world.random.bytes(length) },
      logger: world.loggerOf(this),
      log,
      limits: plan.limits,
      settings: plan.settings,
      listeners: [this],
      snapshotSource: () => [...this.state].map(([name, value]) => configRecord(name, value)),
      send: (to, key, request, timeoutMs) => {
        this.checkRequest(key, request);
        return parts.network.send(this, to, key, request, timeoutMs);
      },
      onFailure: (error) => {
        this.failure = error;
      },
    });
    if (started.kind === "refused" && started.code === "disk") {
      this.failure = new DiskError("EIO", metadataPath, started.message);
      return;
    }
    if (started.kind === "refused")
      throw new InvariantBroken(`node ${node.id} does not start again: ${started.message}`);
    this.quorum = started.quorum;
  }

  private openLog(): PartitionLog {
    const { disk, id, plan } = this.node;
    const { checker, world } = this.parts;
    const refusal = inspectMetadataFolder(
      { disk, clock: world.clockOf(this), logger: world.loggerOf(this) },
      metadataPath,
    );
    if (refusal !== null) throw new InvariantBroken(`node ${id} does not start again: ${refusal.message}`);
    const environment = standaloneEnvironment({ disk, clock: world.clockOf(this), random: world.random });
    const topicPartition = { topic: "__cluster_metadata", partition: partitionIndexOf(0) };
    const place = { topicPartition, directory: "/data", folder: metadataPath };
    const config = { ...logConfigDefaults, segmentBytes: plan.segmentBytes, retentionMs: -1, retentionBytes: -1 };
    const start = 0 as Offset;
    const load = {
      hadCleanShutdown: false,
      isDurable: true,
      isGapless: true,
      recoveryPoint: start,
      logStartOffset: start,
      highWatermark: start,
    };
    const log =
      disk.status(metadataPath) === null
        ? createLog(environment, place, config, null)
        : loadLog(environment, place, config, load).log;
    plantInLog(log);
    const append = log.append.bind(log);
    log.append = (bytes, how) => {
      const outcome = append(bytes, how);
      if (outcome.kind === "appended") {
        for (let at = 0; at < bytes.length; at += batchSizeAt(bytes, at)) {
          checker.onAppend(id, batchBaseOffset(bytes, at), batchLeaderEpoch(bytes, at), batchCrc(bytes, at));
          if (batchIsControl(bytes, at)) this.noteVoters(new RecordBatchView(bytes, at));
        }
      }
      return outcome;
    };
    const truncateTo = log.truncateTo.bind(log);
    log.truncateTo = (offset) => {
      const isCut = truncateTo(offset);
      this.votersInLog = this.votersInLog.filter((each) => each.offset < offset);
      return isCut;
    };
    const truncateFully = log.truncateFullyAndStartAt.bind(log);
    log.truncateFullyAndStartAt = (offset) => {
      this.votersInLog = [];
      truncateFully(offset);
    };
    return log;
  }

  private noteVoters(view: RecordBatchView): void {
    const batch = decodeMetadataBatch(view, metadataPath, 0);
    batch.controls.forEach((control, index) => {
      if (control.type !== "Voters") return;
      const text = control.value.voters.map(({ voterDirectoryId, voterId }) => `${voterId}/${voterDirectoryId}`).join();
      this.votersInLog.push({ offset: batch.baseOffset + index, text });
    });
  }

  /**
   * Compares the voters that the quorum uses with the last voters record that this process has appended. Returns a description of the difference, or null if
   * they are the same or there is no such record.
   */
  votersProblem(): string | null {
    const last = this.votersInLog.at(-1);
    if (last === undefined) return null;
    const text = this.quorum!.voters.map(({ directoryId, id }) => `${id}/${directoryId}`).join();
    return text === last.text ? null : `goes by the voters ${text}; its log says ${last.text} at offset ${last.offset}`;
  }

  // --- the listener ------------------------------------------------------------------------------

  onSnapshot(id: SnapshotId, records: Iterable<MetadataRecord>): void {
    if (id.endOffset < this.applied)
      throw new InvariantBroken(`${this.name} goes back to a snapshot that ends at ${id.endOffset}`);
    this.state = this.parts.checker.onSnapshot(this.id, id, [...records].map(formatRecord));
    this.applied = id.endOffset;
  }

  onCommit(batches: readonly CommittedBatch[]): void {
    for (const { baseOffset, lastOffset, records } of batches) {
      if (baseOffset < this.applied) throw new InvariantBroken(`${this.name} is given offset ${baseOffset} twice`);
      for (const record of records) apply(this.state, formatRecord(record));
      this.applied = lastOffset + 1;
    }
    this.parts.checker.onCommit(this.id, batches);
  }

  onLeaderChange(leader: LeaderAndEpoch): void {
    if (leader.epoch < this.leading.epoch)
      throw new InvariantBroken(`${this.name} is told of epoch ${leader.epoch} after ${this.leading.epoch}`);
    this.leading = leader;
  }

  /** Checks that an epoch is on disk before another node hears of it. */
  private checkEpoch(epoch: number): void {
    const { node } = this;
    node.epochTold = Math.max(node.epochTold, epoch);
    if (epoch > (node.syncedState?.leaderEpoch ?? 0))
      this.failure ??= new InvariantBroken(`${this.name} tells of epoch ${epoch}, which is not on its disk`);
  }

  /** Checks that a vote is on disk before it leaves, or else a later epoch. Otherwise the node could vote again after a crash. */
  private checkVote(epoch: number, candidateId: number): void {
    const state = this.node.syncedState;
    const isStored = state?.leaderEpoch === epoch && (state.votedId === candidateId || state.leaderId === this.id);
    if (isStored || (state?.leaderEpoch ?? 0) > epoch) return;
    this.failure ??= new InvariantBroken(`${this.name} gives a vote in epoch ${epoch} that is not on its disk`);
  }

  private checkRequest(key: ApiKey, request: unknown): void {
    if (key === ApiKey.Fetch)
      this.checkEpoch((request as FetchRequestInit).topics[0]!.partitions[0]!.currentLeaderEpoch!);
    if (key !== ApiKey.Vote) return;
    const { preVote, replicaEpoch } = (request as VoteRequestInit).topics[0]!.partitions[0]!;
    if (preVote !== true) this.checkVote(replicaEpoch, this.id);
    this.checkEpoch(replicaEpoch);
  }

  private async checkedVote(request: VoteRequest, answer: Promise<VoteResponseInit>): Promise<VoteResponseInit> {
    const response = await answer;
    const { preVote, replicaEpoch, replicaId } = request.topics[0]!.partitions[0]!;
    const partition = response.topics[0]?.partitions[0];
    if (partition?.voteGranted === true && !preVote) this.checkVote(replicaEpoch, replicaId);
    this.checkEpoch(partition?.leaderEpoch ?? 0);
    return response;
  }

  /**
   * Checks that the high watermark in a fetch response is not lower than the one that the fetching node already knows. Apache Kafka's nodes shut down when that
   * happens.
   */
  private async checkedFetch(
    request: FetchRequest,
    answer: Promise<FetchResponseInit | null>,
  ): Promise<FetchResponseInit | null> {
    const response = await answer;
    this.checkEpoch(response?.responses[0]?.partitions[0]?.currentLeader?.leaderEpoch ?? 0);
    const known = Number(request.topics[0]!.partitions[0]!.highWatermark);
    const reported = Number(response?.responses[0]?.partitions[0]?.highWatermark ?? -1);
    if (reported >= 0 && reported < known)
      this.failure = new InvariantBroken(
        `${this.name} tells a high watermark of ${reported} to one that knows of ${known}`,
      );
    return response;
  }

  // --- the server --------------------------------------------------------------------------------

  isAt(host: string, port: number): boolean {
    return this.isAlive && host === `node${this.id}` && (port === this.node.port || port === bootstrapPort);
  }

  serve(key: ApiKey, version: number, request: unknown): Promise<object | null> | object | null {
    const { quorum } = this;
    if (quorum === null) return null;
    const nowMs = this.parts.world.clockOf(this).wallMs();
    const context = { apiVersion: version, listenerName: "CONTROLLER", nowMs };
    switch (key) {
      case ApiKey.Vote:
        return this.checkedVote(request as VoteRequest, quorum.onVote(request as never, context));
      case ApiKey.BeginQuorumEpoch:
        return quorum.onBeginQuorumEpoch(request as never, context);
      case ApiKey.EndQuorumEpoch:
        return quorum.onEndQuorumEpoch(request as never, context);
      case ApiKey.Fetch:
        return this.checkedFetch(request as FetchRequest, quorum.onFetch(request as never, context));
      case ApiKey.FetchSnapshot:
        return quorum.onFetchSnapshot(request as never, context);
      case ApiKey.AddRaftVoter:
        return quorum.onAddVoter(request as never);
      case ApiKey.RemoveRaftVoter:
        return quorum.onRemoveVoter(request as never);
      case ApiKey.UpdateRaftVoter:
        return quorum.onUpdateVoter(request as never, context);
      case ApiKey.ApiVersions:
        return {
          errorCode: 0,
          apiKeys: [],
          throttleTimeMs: 0,
          supportedFeatures: [{ name: "kraft.version", minVersion: 0, maxVersion: 1 }],
        };
      default:
        return null;
    }
  }
}

function plantInLog(log: PartitionLog): void {
  const { ignoresEpochs, neverSyncs } = nodeHooks.faults;
  if (neverSyncs) {
    log.flush = () => {};
    log.flushAsync = async () => {};
  }
  if (ignoresEpochs) {
    log.endOffsetForEpoch = (epoch) => ({ epoch: epoch as never, endOffset: log.logEndOffset });
  }
}

function plantInDisk(disk: FaultyDisk): void {
  const { forgetsVote } = nodeHooks.faults;
  const path = `${metadataPath}/${quorumStateName}`;
  if (forgetsVote && disk.status(path) !== null) {
    try {
      const state = JSON.parse(disk.readFile(path).toString()) as object;
      disk.writeFileAtomic(path, Buffer.from(JSON.stringify({ ...state, votedId: -1 })));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
