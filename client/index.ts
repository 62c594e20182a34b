// The Kafka client: producer, consumer, admin. Works with any Kafka cluster.

export { type FailureClass, failureClassOf, withFailureClass } from "@blumfeld/core/base";
export type { InputEnds } from "@blumfeld/core/freshness";
export type { LogAncestor, TableDefinition } from "@blumfeld/core/model";
export {
  type Acl,
  type AclFilter,
  type AclOperationName,
  type AclResourceType,
  aclOperations,
  aclResourceTypes,
  type CreatedAcl,
  type DeletedAcls,
} from "./admin/acls.ts";
export type { TopicGrowth } from "./admin/added-partitions.ts";
export { Admin, type RequestTarget } from "./admin/admin.ts";
export type { CallOptions, ItemResult, RequestForm } from "./admin/calls.ts";
export type {
  ClusterDescription,
  FeatureDescription,
  FeaturesDescription,
  FeatureUpdate,
  LogDirDescription,
  NodeDescription,
  QuorumDescription,
  QuorumReplica,
} from "./admin/cluster.ts";
export type {
  AlteredConfigs,
  ConfigAlteration,
  ConfigChange,
  ConfigEntry,
  ConfigResource,
  ConfigResourceType,
  ConfigSource,
  ConfigSynonym,
  ConfigType,
  DescribeConfigsOptions,
  DescribedConfigs,
} from "./admin/configs.ts";
export type {
  DamagedRange,
  DamageReport,
  DamageState,
  FailedMove,
  GiveUpOptions,
  OffsetVerdict,
  PartitionRange,
  ScrubOptions,
  StrayFolder,
  SuspectOffset,
} from "./admin/damage.ts";
export type { RemovedMember } from "./admin/group-members.ts";
export type { OffsetsOfGroup } from "./admin/group-offsets.ts";
export type {
  GroupDescription,
  GroupMember,
  GroupOffset,
  ListedGroup,
  ListGroupsOptions,
  NewGroupOffset,
} from "./admin/groups.ts";
export type { NewVoter, Voter } from "./admin/nodes.ts";
export type { AlteredQuota, ClientQuota, QuotaChange, QuotaEntity } from "./admin/quotas.ts";
export type { DeletedRecords, FoundOffset, OffsetRequest, OffsetSpec, RecordDeletion } from "./admin/records.ts";
export type {
  AlteredReassignment,
  DirectoryMove,
  ElectedLeader,
  ElectionKind,
  OngoingReassignment,
  Reassignment,
  ReassignmentOptions,
} from "./admin/replicas.ts";
export type {
  DeletedShareGroupOffsets,
  NewShareGroupOffset,
  ShareGroupDescription,
  ShareGroupMember,
  ShareGroupOffset,
} from "./admin/share-groups.ts";
export type { StreamsGroupDescription, StreamsGroupMember } from "./admin/streams-groups.ts";
export {
  createTableTopic,
  declareTable,
  describeTable,
  type TableDeclaration,
  type TableDescription,
} from "./admin/tables.ts";
export type { DelegationToken, NewToken } from "./admin/tokens.ts";
export { listReadingGroups, type ReadingGroup } from "./admin/topic-readers.ts";
export type {
  CreatedTopic,
  DeletedTopic,
  ListedTopic,
  NewPartitions,
  NewTopic,
  PartitionDescription,
  TopicDescription,
  TopicRef,
} from "./admin/topics.ts";
export type {
  ActiveProducer,
  HangingTransaction,
  ListedTransaction,
  TransactionDescription,
  TransactionFilter,
} from "./admin/transactions.ts";
export type { AlteredUser, ScramPassword, ScramUser } from "./admin/users.ts";
export type { ClientFacts } from "./base/client-facts.ts";
export {
  type CommitEvent,
  type ConnectionEvent,
  loggerOfClient,
  type ProduceEvent,
  type RequestEvent,
} from "./base/diagnostics.ts";
export { type ClientErrorCode, isRefusedRecord, KafkaError, type Recovery } from "./base/errors.ts";
export type { EndOptions, OffsetAnswer } from "./base/offset-lookup.ts";
export type {
  Bytes,
  HeadersInput,
  ProducerRecord,
  RecordMetadata,
  TopicInput,
  TopicPartitionInput,
} from "./base/records.ts";
export { joinHeaders } from "./base/records.ts";
export type { Callback, WaitOptions } from "./base/waiting.ts";
export type { BrokerAddress } from "./connection/addresses.ts";
export type { AuthenticationSession, Authenticator } from "./connection/broker-connection.ts";
export type { ClientPorts } from "./connection/context.ts";
export type { BrokerInfo, PartitionInfo, TopicInfo } from "./connection/metadata.ts";
export type { ClientOptions } from "./connection/options.ts";
export { BatchColumns } from "./consumer/batch-columns.ts";
export {
  type Assignment,
  Consumer,
  type OffsetAndTimestamp,
  type PartitionLag,
} from "./consumer/consumer.ts";
export {
  type AnyAssignor,
  type Assignor,
  cooperativeStickyAssignor,
  type MemberState,
  type MemberSubscription,
  rangeAssignor,
  roundRobinAssignor,
  stickyAssignor,
} from "./consumer/group/assignors.ts";
export type { CommittedOffset, GroupMetadata } from "./consumer/group/group-offsets.ts";
export type { RebalanceEvent } from "./consumer/group/membership.ts";
export type { RebalanceListener } from "./consumer/group/rebalancer.ts";
export type { BrokerPattern, Subscription } from "./consumer/group/subscription.ts";
export type { InputEndsOptions } from "./consumer/input-ends.ts";
export type { ConsumerInterceptor } from "./consumer/interceptors.ts";
export { LogTruncatedError, type LogTruncation } from "./consumer/log-truncated.ts";
export { BatchIterator, Message, MessageBatch, MessageOrigin, type PartitionProgress } from "./consumer/message.ts";
export type { AutoOffsetReset, ConsumerOptions, IsolationLevel } from "./consumer/options.ts";
export type { OffsetWithEpoch, PartitionOffset, StartAt } from "./consumer/partition-set.ts";
export type { CopiedPartition, GivenUpOffsets, PositionGap } from "./consumer/position-gap.ts";
export type { ReadOptions } from "./consumer/reading.ts";
export type {
  DatabaseContext,
  DatabaseRunOptions,
  RunBatches,
  RunMessages,
  RunOptions,
  TransactionalRunOptions,
  TransactionContext,
} from "./consumer/run-options.ts";
export { parseStartAt } from "./consumer/start-at.ts";
export { type Database, drizzleDatabase, kyselyDatabase, pgDatabase } from "./database/database.ts";
export { Outbox, type OutboxOptions } from "./database/outbox.ts";
export { Encryption, type EncryptionOptions, encryptionHeaders } from "./encryption/encryption.ts";
export { type KeyProvider, keysFromEnvironment, keysFromFile } from "./encryption/key-provider.ts";
export {
  type ClassicGroupAssignment,
  type ClassicGroupListener,
  ClassicGroupMember,
  type ClassicGroupProtocol,
  type JoinedGroup,
} from "./group/classic-group-member.ts";
export type { ClassicGroupMemberOptions } from "./group/options.ts";
export type { FailureDecision, RunContext } from "./handlers/handler-run.ts";
// The name under which earlier releases published this type.
export type { CorruptBatchLocation as CorruptPlace } from "./log/corrupt-batch.ts";
export { CorruptBatchError, type CorruptBatchLocation } from "./log/corrupt-batch.ts";
export { LogBatch, type TransactionEnd } from "./log/log-batch.ts";
export type { LogPart, LogReadOptions, LogRequest } from "./log/log-reading.ts";
export { SendListError } from "./producer/calls.ts";
export type { ProducerInterceptor } from "./producer/interceptors.ts";
export type { Acks, ProducerOptions } from "./producer/options.ts";
export type { PackedRecords, PackedResult } from "./producer/packed-records.ts";
export type { Partitioner } from "./producer/partitioner.ts";
export {
  type CloseOptions,
  type InitTransactionsOptions,
  Producer,
  type SendOptions,
  type SendWait,
} from "./producer/producer.ts";
export { type PreparedState, Transaction } from "./producer/transaction.ts";
export { isExpiredProducer, TransactionError } from "./producer/transaction-error.ts";
export type { OneOrList, TypedRecord } from "./producer/typed-records.ts";
export {
  adminOptionsFromProperties,
  type ClientKind,
  consumerOptionsFromProperties,
  type FromProperties,
  type PropertiesSource,
  producerOptionsFromProperties,
  propertyNamesOf,
  propertyTexts,
  type SharedSettings,
  settingsFor,
  shareConsumerOptionsFromProperties,
} from "./properties.ts";
export {
  type Replayed,
  type ReplayOptions,
  replayDeadLetters,
} from "./reading/dead-letter-replay.ts";
export {
  type DeadLetter,
  type DeadLetterOptions,
  deadLetterOrigin,
  describeDeadLetter,
  listDeadLetters,
} from "./reading/dead-letters.ts";
export { type Spread, type SpreadOptions, spread } from "./reading/hot-keys.ts";
export type { ReplayAudience } from "./reading/replay-targets.ts";
export { type LetterPlace, SentLetters } from "./reading/sent-letters.ts";
export { type FailureOrigin, failureOrigin, originalTimestampHeader } from "./retry/failure-headers.ts";
export { type FailureRetention, retainFailedRecords } from "./retry/failure-retention.ts";
export { fitFailedRecords } from "./retry/failure-size.ts";
export type { RetryOptions, ShareRetryOptions } from "./retry/options.ts";
export type { SaslMechanismName, SaslOptions } from "./security/sasl.ts";
export type { TlsOptions } from "./security/tls.ts";
export {
  bytes,
  float32,
  float64,
  int16,
  int32,
  int64,
  int64Number,
  json,
  type MessageHeaders,
  nullable,
  type Serde,
  type SerdeContext,
  string,
  uuid,
} from "./serde/serde.ts";
export type { SchemaWithInput, StandardSchema, Takes, Writable } from "./serde/standard-schema.ts";
export { type Topic, type TopicSerdes, type TypedMessage, topic } from "./serde/topic.ts";
export { list, type SerdeWrapping, wrapSerde } from "./serde/wrappers.ts";
export type { AcknowledgementOutcome, ShareConsumerOptions } from "./share/options.ts";
export { ShareConsumer, type ShareReadOptions } from "./share/share-consumer.ts";
export { ShareMessage } from "./share/share-message.ts";
export type { ShareRunOptions } from "./share/share-run.ts";
export { ClassicStreamsMember, type ClassicStreamsMemberOptions } from "./streams/classic/classic-streams-member.ts";
export type { InternalTopic, StreamsMemberOptions, StreamsTopology, Subtopology } from "./streams/options.ts";
export {
  type MembershipLease,
  type StreamsEndpoint,
  type StreamsListener,
  StreamsMember,
  type StreamsStatus,
  type StreamsStatusName,
  type StreamsTasks,
  type TaskId,
} from "./streams/streams-member.ts";
export { type OpenTelemetryApi, openTelemetry, type Tracing } from "./tracing/opentelemetry.ts";
