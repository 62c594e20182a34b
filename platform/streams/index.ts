// Kafka Streams' API in TypeScript.

export type { Awaitable } from "./calls/promises.ts";
export { sessionWindowed, timeWindowed } from "./codecs/windowed-serdes.ts";
export type { Differences, DifferencesOption } from "./differences.ts";
export { type Branched, BranchedKStream } from "./dsl/branched-kstream.ts";
export {
  CogroupedKStream,
  SessionWindowedCogroupedKStream,
  TimeWindowedCogroupedKStream,
} from "./dsl/cogrouped-kstream.ts";
export { EmitStrategy, type FinalOptions, type WindowEmitOptions } from "./dsl/emit-strategy.ts";
export { GlobalKTable } from "./dsl/global-ktable.ts";
export { JoinWindows } from "./dsl/join-windows.ts";
export type { ValueJoiner } from "./dsl/joins.ts";
export { KGroupedStream } from "./dsl/kgrouped-stream.ts";
export { KGroupedTable } from "./dsl/kgrouped-table.ts";
export { type AsyncOptions, KStream } from "./dsl/kstream.ts";
export { KTable } from "./dsl/ktable.ts";
export type {
  Consumed,
  ForeignJoined,
  Grouped,
  Joined,
  Materialized,
  Named,
  Produced,
  Repartitioned,
  StreamJoined,
  WindowedMaterialized,
} from "./dsl/options.ts";
export type { ProcessorOptions } from "./dsl/processors.ts";
export { SessionWindowedKStream } from "./dsl/session-windowed-kstream.ts";
export { StreamsBuilder, type StreamsBuilderOptions } from "./dsl/streams-builder.ts";
export { type BufferLimits, Suppressed, type TimeLimitOptions, type WindowCloseOptions } from "./dsl/suppressed.ts";
export { TimeWindowedKStream } from "./dsl/time-windowed-kstream.ts";
export type { TypedTopic } from "./dsl/topics.ts";
export { SessionWindows, SlidingWindows, TimeWindows, UnlimitedWindows } from "./dsl/windows.ts";
export { StoreElsewhere, StreamsError, TopologyError } from "./errors.ts";
export type { Timer } from "./operators/index.ts";
export type { ErrorDecision, FailedRecord, StreamsOptions, UnreadableRecord } from "./options.ts";
export type { Optimization } from "./plan/plan.ts";
export type {
  FixedKeyProcessor,
  FixedKeyProcessorContext,
  FixedKeyProcessorSupplier,
  ForwardedRecord,
  ProcessingContext,
  Processor,
  ProcessorContext,
  ProcessorRecord,
  ProcessorSupplier,
  PunctuationOptions,
  PunctuationType,
  Punctuator,
  RecordMetadata,
  ValueTransformer,
  ValueTransformerSupplier,
} from "./processors/api.ts";
export type { AsyncCalls, AsyncOrder } from "./processors/async-values.ts";
export { FixedKeyRecord } from "./processors/fixed-key-record.ts";
export { type ProcessorWrapper, TableChange, type WrappedProcessor } from "./processors/processor-wrapper.ts";
export { StoreBuilder, Stores } from "./processors/store-builder.ts";
export { streamsOptionsFromProperties } from "./properties.ts";
export type { ClientInstanceIds } from "./runtime/client-instance-ids.ts";
export type { StreamsClients, StreamsConsumerOptions, StreamsProducerOptions } from "./runtime/client-settings.ts";
export { settingAgainstTransactions } from "./runtime/default-guarantee.ts";
export type { InputVersion, InputVersionOf, StreamsEvidence, ThreadEvidence } from "./runtime/evidence.ts";
export type { StreamsMetric } from "./runtime/metrics.ts";
export type { KafkaStreamsOptions, ProcessingGuarantee, UncaughtErrorDecision } from "./runtime/options.ts";
export type { StandbyUpdateListener, StateRestoreListener } from "./runtime/store-listeners.ts";
export type { HostInfo, KeyQueryMetadata, StreamsMetadata } from "./runtime/store-places.ts";
export type { PageOptions, StorePage, StoreQuery, StoreQueryOptions } from "./runtime/store-queries.ts";
export { StreamsMemory } from "./runtime/streams-memory.ts";
export type { StoreLag } from "./runtime/threads/application-queries.ts";
export type { TaskMetadata, ThreadMetadata } from "./runtime/threads/application-thread.ts";
export { type CloseOptions, KafkaStreams, type StreamsState } from "./runtime/threads/kafka-streams.ts";
export * from "./stores/index.ts";
export type { DroppedReason, DroppedRecords, DroppedSample } from "./task/dropped-records.ts";
export type { NodeDescription, SubtopologyDescription, TopologyDescription } from "./topology/describe.ts";
export type {
  ConsumedRecord,
  StreamPartitioner,
  TimestampExtractor,
  TopicNameExtractor,
} from "./topology/extractors.ts";
export type { OffsetReset } from "./topology/offset-reset.ts";
export {
  type GlobalSource,
  type SinkOptions,
  type SourceOptions,
  type TopicSerdes,
  type TopicSourceOptions,
  Topology,
} from "./topology/topology.ts";
