// The input and the result of the controller's decisions. A decision is made for each request, and consists of the records to write and the answer to give once
// they are committed. The functions that decide only read the metadata image; the image changes when the records are replayed.
import type { Random, Uuid } from "../../base/index.ts";
import type { BrokerSettings } from "../../model/settings/index.ts";
import type { ErrorCode, MetadataRecordInit } from "../../protocol/index.ts";
import type { BrokerRegistration, MetadataImage, SupportedRange } from "../image/index.ts";
import type { ReplicaReport } from "./best-replica.ts";

export interface PartitionEpochs {
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

/** What brokers have reported about their replicas of partitions without a leader. */
export interface ReplicaReports {
  reportOf(broker: BrokerRegistration, topicId: Uuid, partitionId: number, epochs: PartitionEpochs): ReplicaReport;
}

/** "now": by the last heartbeat. "recently": also by earlier ones, within a cooldown. */
export type HealthSpan = "now" | "recently";

/** What brokers have reported about their disks and about each other. */
export interface BrokerHealth {
  isDirectorySick(brokerId: number, directory: Uuid, span: HealthSpan): boolean;
  isUnreachable(brokerId: number, from: number, span: HealthSpan): boolean;
  hasReported(brokerId: number): boolean;
  isDamaged(brokerId: number, topicId: Uuid, partitionId: number): boolean;
}

export interface DecideContext {
  /** The metadata image with every record that the controller has written so far, committed or not. */
  readonly image: MetadataImage;
  /** The settings of the active controller: defaults for new topics, and values that topics inherit. */
  readonly settings: BrokerSettings;
  /** The feature versions that this node supports. */
  readonly supportedFeatures: ReadonlyMap<string, SupportedRange>;
  readonly nodeId: number;
  readonly clusterId: string;
  /** The finalized kraft.version. */
  readonly kraftVersion: number;
  readonly random: Random;
  readonly nowMs: number;
  /** The offset that the first record of this decision gets in the metadata log. */
  readonly nextOffset: number;
  /** Without reports, elections follow Kafka's rules. */
  readonly replicaReports?: ReplicaReports | undefined;
  readonly brokerHealth?: BrokerHealth | undefined;
  /** Whether a disk of this node takes names that differ only in case for the same. */
  readonly isCaseIgnored?: boolean | undefined;
}

export interface Decision<Answer> {
  readonly records: readonly MetadataRecordInit[];
  readonly answer: Answer;
}

/** The error for a single item of a request, for example one topic. `errorMessage` is for people; clients act on `errorCode`. */
export interface Refusal {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

export function refusal(errorCode: ErrorCode, errorMessage: string | null): Refusal {
  return { errorCode, errorMessage };
}

/**
 * Called before `count` partitions are created or deleted, to charge them to the client's quota (controller_mutation_rate). If it returns a refusal, the
 * partitions are not created or deleted.
 */
export type TakePartitions = (count: number) => Refusal | null;

/** Thrown to refuse a whole request. The caller converts this error into the error response of the request's API. */
export class DecisionRefused extends Error {
  override name = "DecisionRefused";
  readonly errorCode: ErrorCode;
  constructor(errorCode: ErrorCode, message: string) {
    super(message);
    this.errorCode = errorCode;
  }
}

export function decisionOf<Answer>(answer: Answer, records: readonly MetadataRecordInit[] = []): Decision<Answer> {
  return { records, answer };
}
