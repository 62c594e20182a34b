// Asks the controller to change in-sync replicas, for all partitions that this broker leads. Sends one request at a time, as Kafka's brokers do; changes that
// come up meanwhile go with the next one. A change that the partition has given up before it could be sent is never sent.
import type { Logger, Timers, Uuid } from "@blumfeld/core/base";
import { leaderRecovered } from "@blumfeld/core/controller";
import { type AlterPartitionResponseInit, ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import type { IsrChange } from "@blumfeld/core/replication";
import type { ControllerChannel } from "../base/interfaces.ts";
import { anonymousPrincipal } from "../base/security-interfaces.ts";
import type { Partition } from "../partition/partition.ts";

/** The pause before a change of the in-sync replicas is sent to the controller again. */
const isrRetryMs = 50;
const isrRequestMsMax = 30_000;
/** The most partitions in one AlterPartition request. More partitions need several requests. */
const isrRequestPartitionsMax = 5_000;

export interface IsrChangesParts {
  readonly nodeId: number;
  readonly brokerEpoch: () => number;
  readonly channel: ControllerChannel;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class IsrChanges {
  expandCount = 0;
  shrinkCount = 0;
  failedCount = 0;
  private readonly parts: IsrChangesParts;
  private pendingChanges = new Map<Partition, IsrChange>();
  private isQueued = false;
  private isAsking = false;
  private isClosed = false;

  constructor(parts: IsrChangesParts) {
    this.parts = parts;
  }

  /** Asks the controller to change the partition's in-sync replicas. The partition gets the answer through `onIsrAnswer`. */
  ask(partition: Partition, isrChange: IsrChange): void {
    this.pendingChanges.set(partition, isrChange);
    if (this.isQueued || this.isAsking) return;
    this.isQueued = true;
    this.parts.timers.atTurnEnd(() => {
      this.isQueued = false;
      void this.send();
    });
  }

  close(): void {
    this.isClosed = true;
    this.pendingChanges.clear();
  }

  private take(): Map<Partition, IsrChange> {
    const taken = new Map<Partition, IsrChange>();
    for (const [partition, isrChange] of this.pendingChanges) {
      if (taken.size === isrRequestPartitionsMax) break;
      this.pendingChanges.delete(partition);
      if (partition.leaderReplicas?.isPending(isrChange) === true) taken.set(partition, isrChange);
    }
    return taken;
  }

  private async send(): Promise<void> {
    if (this.isAsking || this.isClosed) return;
    const asked = this.take();
    if (asked.size === 0) return;
    this.isAsking = true;
    const isSettled = await this.request(asked);
    this.isAsking = false;
    if (this.isClosed || this.pendingChanges.size === 0) return;
    if (isSettled) void this.send();
    else this.parts.timers.after(isrRetryMs, () => void this.send());
  }

  /** Sends the changes to the controller. Returns false if some of them must be sent again after a pause. */
  private async request(asked: ReadonlyMap<Partition, IsrChange>): Promise<boolean> {
    const { brokerEpoch, channel, logger, nodeId } = this.parts;
    // The broker sends this request for itself, so there is no client whose name or address could be given.
    const origin = { principal: anonymousPrincipal, clientAddress: "", listenerName: "", clientId: null };
    const request = { brokerId: nodeId, brokerEpoch: BigInt(brokerEpoch()), topics: topicsOf(asked) };
    let answer: AlterPartitionResponseInit;
    try {
      answer = await channel.request(ApiKey.AlterPartition, request, { ...origin, timeoutMs: isrRequestMsMax });
    } catch (error) {
      logger.debug({ error: String(error) }, "no controller has accepted the in-sync replicas yet");
      return this.again(asked);
    }
    const { errorCode = ErrorCode.NONE } = answer;
    if (errorCode !== ErrorCode.NONE) {
      this.failedCount++;
      logger.warn(
        { error: errorOf(errorCode).name },
        "the controller refused a change of the in-sync replicas; the broker requests it again",
      );
      return this.again(asked);
    }
    return this.answer(asked, answer);
  }

  private again(asked: ReadonlyMap<Partition, IsrChange>): false {
    for (const [partition, isrChange] of asked)
      if (!this.pendingChanges.has(partition)) this.pendingChanges.set(partition, isrChange);
    return false;
  }

  private answer(asked: ReadonlyMap<Partition, IsrChange>, answer: AlterPartitionResponseInit): boolean {
    const byId = new Map<Uuid | undefined, Map<number, PartitionAnswer>>();
    for (const { partitions, topicId } of answer.topics)
      byId.set(topicId, new Map(partitions.map((one) => [one.partitionIndex, one])));
    let isSettled = true;
    for (const [partition, isrChange] of asked) {
      const answered = byId.get(partition.topicId)?.get(partition.index);
      const verdict = partition.onIsrAnswer(isrChange, {
        errorCode: answered?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR,
        leaderEpoch: answered?.leaderEpoch ?? -1,
        partitionEpoch: answered?.partitionEpoch ?? -1,
        isr: answered?.isr ?? [],
      });
      this.note(partition, isrChange, answered?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
      if (verdict !== "again") continue;
      isSettled = false;
      if (!this.pendingChanges.has(partition)) this.pendingChanges.set(partition, isrChange);
    }
    return isSettled;
  }

  private note(partition: Partition, isrChange: IsrChange, errorCode: number): void {
    const { logger } = this.parts;
    const fields = { partition: partition.name, isr: isrChange.isr.map(({ brokerId }) => brokerId) };
    if (errorCode !== ErrorCode.NONE) {
      this.failedCount++;
      logger.info(
        { ...fields, error: errorOf(errorCode).name },
        `the controller refused to ${isrChange.kind} the in-sync replicas`,
      );
      return;
    }
    if (isrChange.kind === "expand") this.expandCount++;
    else this.shrinkCount++;
    const { partitionEpoch } = partition;
    logger.info(
      { ...fields, partitionEpoch },
      `in-sync replicas ${isrChange.kind === "expand" ? "expanded" : "shrunk"}`,
    );
  }
}

type PartitionAnswer = AlterPartitionResponseInit["topics"][number]["partitions"][number];

function topicsOf(asked: ReadonlyMap<Partition, IsrChange>) {
  const byId = new Map<Uuid, ReturnType<typeof partitionOf>[]>();
  for (const [partition, isrChange] of asked) {
    const partitions = byId.get(partition.topicId) ?? [];
    byId.set(partition.topicId, partitions);
    partitions.push(partitionOf(partition, isrChange));
  }
  return Array.from(byId, ([topicId, partitions]) => ({ topicId, partitions }));
}

function partitionOf(partition: Partition, isrChange: IsrChange) {
  return {
    partitionIndex: partition.index,
    leaderEpoch: isrChange.leaderEpoch,
    partitionEpoch: isrChange.partitionEpoch,
    // KIP-704: a leader that was elected uncleanly reports when it has recovered the partition. This broker needs no steps for a recovery, so its first change
    // of the in-sync replicas reports the partition as recovered.
    leaderRecoveryState: leaderRecovered,
    newIsr: [],
    newIsrWithEpochs: isrChange.isr.map(({ brokerEpoch, brokerId }) => ({
      brokerId,
      brokerEpoch: BigInt(brokerEpoch),
    })),
  };
}
