// kafkajs's error classes with their names, fields and inheritance. client-errors.ts converts the errors of Blumfeld's client to them.
import type { DeleteGroupsResult } from "../types/admin.ts";
import type { PartitionMetadata } from "../types/metadata.ts";

export interface KafkaJSErrorMetadata {
  retriable?: boolean;
  topic?: string;
  partitionId?: number;
  metadata?: PartitionMetadata;
  cause?: Error;
}

function describeError(error: Error | string): string {
  return typeof error === "string" ? error : error.message;
}

export class KafkaJSError extends Error {
  override name = "KafkaJSError";
  readonly retriable: boolean;
  readonly helpUrl?: string;
  override readonly cause?: Error;

  constructor(e: Error | string, metadata: KafkaJSErrorMetadata = {}) {
    super(describeError(e));
    this.retriable = metadata.retriable ?? true;
    if (typeof e !== "string" && "helpUrl" in e) this.helpUrl = e.helpUrl as string;
    if (metadata.cause !== undefined) this.cause = metadata.cause;
  }
}

export class KafkaJSNonRetriableError extends KafkaJSError {
  override name = "KafkaJSNonRetriableError";
  constructor(e: Error | string, metadata: { cause?: Error } = {}) {
    super(e, { retriable: false, cause: metadata.cause });
  }
}

/** An error that a broker returned. `type` is the error's name in kafkajs, `code` its number. */
export class KafkaJSProtocolError extends KafkaJSError {
  override name = "KafkaJSProtocolError";
  readonly code: number;
  readonly type: string;
  constructor(e: Error | string, metadata: { retriable?: boolean; cause?: Error } = {}) {
    const reported = (typeof e === "string" ? {} : e) as { code?: number; type?: string; retriable?: boolean };
    super(e, { retriable: metadata.retriable ?? reported.retriable, cause: metadata.cause });
    this.code = reported.code!;
    this.type = reported.type!;
  }
}

export interface KafkaJSOffsetOutOfRangeMetadata {
  topic: string;
  partition: number;
}

export class KafkaJSOffsetOutOfRange extends KafkaJSProtocolError {
  override name = "KafkaJSOffsetOutOfRange";
  readonly topic: string;
  readonly partition: number;
  constructor(e: Error | string, metadata?: KafkaJSOffsetOutOfRangeMetadata) {
    super(e);
    this.topic = metadata!.topic;
    this.partition = metadata!.partition;
  }
}

export class KafkaJSMemberIdRequired extends KafkaJSProtocolError {
  override name = "KafkaJSMemberIdRequired";
  readonly memberId: string;
  constructor(e: Error | string, metadata: { memberId: string }) {
    super(e);
    this.memberId = metadata.memberId;
  }
}

export class KafkaJSCreateTopicError extends KafkaJSProtocolError {
  override name = "KafkaJSCreateTopicError";
  readonly topic: string;
  constructor(e: Error | string, topicName: string) {
    super(e);
    this.topic = topicName;
  }
}

export class KafkaJSAlterPartitionReassignmentsError extends KafkaJSProtocolError {
  override name = "KafkaJSAlterPartitionReassignmentsError";
  readonly topic?: string;
  readonly partition?: number;
  constructor(e: Error | string, topic?: string, partition?: number) {
    super(e);
    this.topic = topic;
    this.partition = partition;
  }
}

export interface KafkaJSNumberOfRetriesExceededMetadata {
  retryCount: number;
  retryTime: number;
}

/** Thrown if a call has failed as often as the retry settings allow. `cause` is the last error. */
export class KafkaJSNumberOfRetriesExceeded extends KafkaJSNonRetriableError {
  override name = "KafkaJSNumberOfRetriesExceeded";
  declare readonly stack: string;
  readonly retryCount: number;
  readonly retryTime: number;
  constructor(e: Error | string, metadata?: KafkaJSNumberOfRetriesExceededMetadata) {
    super(e, typeof e === "string" ? {} : { cause: e });
    this.retryCount = metadata!.retryCount;
    this.retryTime = metadata!.retryTime;
    if (typeof e !== "string") this.stack = `${this.name}\n  Caused by: ${e.stack}`;
  }
}

export interface KafkaJSConnectionErrorMetadata {
  broker?: string;
  code?: string;
}

export class KafkaJSConnectionError extends KafkaJSError {
  override name = "KafkaJSConnectionError";
  readonly broker: string;
  readonly code?: string;
  constructor(e: Error | string, metadata: KafkaJSConnectionErrorMetadata = {}) {
    super(e);
    this.broker = metadata.broker!;
    this.code = metadata.code;
  }
}

export class KafkaJSConnectionClosedError extends KafkaJSConnectionError {
  override name = "KafkaJSConnectionClosedError";
  readonly host?: string;
  readonly port?: number;
  constructor(e: Error | string, metadata: { host?: string; port?: number } = {}) {
    super(e, { broker: `${metadata.host}:${metadata.port}` });
    this.host = metadata.host;
    this.port = metadata.port;
  }
}

export interface KafkaJSRequestTimeoutErrorMetadata {
  broker: string;
  clientId: string;
  correlationId: number;
  createdAt: number;
  sentAt: number;
  pendingDuration: number;
}

export class KafkaJSRequestTimeoutError extends KafkaJSError {
  override name = "KafkaJSRequestTimeoutError";
  readonly broker: string;
  readonly correlationId: number;
  readonly createdAt: number;
  readonly sentAt: number;
  readonly pendingDuration: number;
  constructor(e: Error | string, metadata: Partial<KafkaJSRequestTimeoutErrorMetadata> = {}) {
    super(e);
    this.broker = metadata.broker!;
    this.correlationId = metadata.correlationId!;
    this.createdAt = metadata.createdAt!;
    this.sentAt = metadata.sentAt!;
    this.pendingDuration = metadata.pendingDuration!;
  }
}

export class KafkaJSMetadataNotLoaded extends KafkaJSError {
  override name = "KafkaJSMetadataNotLoaded";
}

export interface KafkaJSTopicMetadataNotLoadedMetadata {
  topic: string;
}

export class KafkaJSTopicMetadataNotLoaded extends KafkaJSMetadataNotLoaded {
  override name = "KafkaJSTopicMetadataNotLoaded";
  readonly topic: string;
  constructor(e: Error | string, metadata?: KafkaJSTopicMetadataNotLoadedMetadata) {
    super(e);
    this.topic = metadata!.topic;
  }
}

export interface KafkaJSStaleTopicMetadataAssignmentMetadata {
  topic: string;
  unknownPartitions: PartitionMetadata[];
}

export class KafkaJSStaleTopicMetadataAssignment extends KafkaJSError {
  override name = "KafkaJSStaleTopicMetadataAssignment";
  readonly topic: string;
  readonly unknownPartitions: number;
  constructor(e: Error | string, metadata?: KafkaJSStaleTopicMetadataAssignmentMetadata) {
    super(e);
    this.topic = metadata!.topic;
    // kafkajs declares this field as a number but sets it to a list.
    this.unknownPartitions = metadata!.unknownPartitions as unknown as number;
  }
}

export interface KafkaJSServerDoesNotSupportApiKeyMetadata {
  apiKey: number;
  apiName: string;
}

export class KafkaJSServerDoesNotSupportApiKey extends KafkaJSNonRetriableError {
  override name = "KafkaJSServerDoesNotSupportApiKey";
  readonly apiKey: number;
  readonly apiName: string;
  constructor(e: Error | string, metadata?: KafkaJSServerDoesNotSupportApiKeyMetadata) {
    super(e);
    this.apiKey = metadata!.apiKey;
    this.apiName = metadata!.apiName;
  }
}

export class KafkaJSBrokerNotFound extends KafkaJSError {
  override name = "KafkaJSBrokerNotFound";
}

export class KafkaJSNoBrokerAvailableError extends KafkaJSError {
  override name = "KafkaJSNoBrokerAvailableError";
  constructor() {
    super("No broker is available");
  }
}

export class KafkaJSPartialMessageError extends KafkaJSNonRetriableError {
  override name = "KafkaJSPartialMessageError";
}

export class KafkaJSSASLAuthenticationError extends KafkaJSNonRetriableError {
  override name = "KafkaJSSASLAuthenticationError";
}

export class KafkaJSGroupCoordinatorNotFound extends KafkaJSNonRetriableError {
  override name = "KafkaJSGroupCoordinatorNotFound";
}

export class KafkaJSNotImplemented extends KafkaJSNonRetriableError {
  override name = "KafkaJSNotImplemented";
}

export class KafkaJSTimeout extends KafkaJSNonRetriableError {
  override name = "KafkaJSTimeout";
}

export class KafkaJSLockTimeout extends KafkaJSTimeout {
  override name = "KafkaJSLockTimeout";
}

export class KafkaJSUnsupportedMagicByteInMessageSet extends KafkaJSNonRetriableError {
  override name = "KafkaJSUnsupportedMagicByteInMessageSet";
}

export class KafkaJSInvariantViolation extends KafkaJSNonRetriableError {
  override name = "KafkaJSInvariantViolation";
}

/** kafkajs gives the errors of these two classes the `name` of their parent class. */
export class KafkaJSInvalidVarIntError extends KafkaJSNonRetriableError {}
export class KafkaJSInvalidLongError extends KafkaJSNonRetriableError {}

export interface KafkaJSDeleteGroupsErrorGroups {
  groupId: string;
  errorCode: number;
  error: KafkaJSError;
}

export class KafkaJSDeleteGroupsError extends KafkaJSError {
  override name = "KafkaJSDeleteGroupsError";
  readonly groups: DeleteGroupsResult[];
  constructor(e: Error | string, groups: KafkaJSDeleteGroupsErrorGroups[] = []) {
    super(e);
    this.groups = groups as unknown as DeleteGroupsResult[];
  }
}

export interface KafkaJSDeleteTopicRecordsErrorPartition {
  partition: number;
  offset: string;
  error: KafkaJSError;
}

export interface KafkaJSDeleteTopicRecordsErrorTopic {
  topic: string;
  partitions: KafkaJSDeleteTopicRecordsErrorPartition[];
}

export class KafkaJSDeleteTopicRecordsError extends KafkaJSError {
  override name = "KafkaJSDeleteTopicRecordsError";
  readonly partitions: KafkaJSDeleteTopicRecordsErrorPartition[];
  constructor(metadata: KafkaJSDeleteTopicRecordsErrorTopic) {
    super("Records were not deleted in every partition", {
      retriable: metadata.partitions.every(({ error }) => error.retriable),
    });
    this.partitions = metadata.partitions;
  }
}

export class KafkaJSAggregateError extends Error {
  override name = "KafkaJSAggregateError";
  readonly errors: (Error | string)[];
  constructor(message: Error | string, errors: (Error | string)[]) {
    super(describeError(message));
    this.errors = errors;
  }
}

export class KafkaJSFetcherRebalanceError extends Error {}
