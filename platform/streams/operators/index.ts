// The engine under Kafka Streams' DSL: pure and synchronous. docs/internals/design/streams.md tells how its parts fit.

export { type AggregateOptions, AggregateRecords, type AggregateStep, AggregateTable } from "./aggregate.ts";
export { comparableKey, viewBeforeChanges } from "./changes-under-way.ts";
export { type ChangelogMode, connectGraph, type GraphNode, type NodeOutput } from "./graph.ts";
export type { IdleOptions } from "./idle-clock.ts";
export type { KeptTime } from "./kept-time.ts";
export {
  type DelayedLookUpOptions,
  LookUp,
  LookUpAfterGrace,
  type LookUpOptions,
  type WaitingRecords,
} from "./look-up.ts";
export {
  type DropReason,
  type Headers,
  interruption,
  NullKeyError,
  noHeaders,
  Operator,
  type OperatorHost,
} from "./operator.ts";
export { JoinWithSelf } from "./self-join.ts";
export { AggregateSessions, type SessionBounds, type SessionMerger } from "./sessions.ts";
export { AggregateSlidingWindows, type SlidingWindowBounds } from "./sliding-windows.ts";
export {
  FilterRecords,
  FlatMapRecords,
  FlatMapValues,
  type KeyValue,
  MapKeys,
  MapRecords,
  MapValues,
  PassThrough,
  type RecordFunction,
  RequireKey,
  SplitRecords,
  type ValueFunction,
  VisitRecords,
} from "./stream.ts";
export {
  type JoinRecords,
  JoinStreamSide,
  KeepForJoin,
  StreamJoin,
  type StreamJoinOptions,
  type UnmatchedRecords,
  type UnmatchedStore,
} from "./stream-join.ts";
export { type ChangeBuffer, Suppress, type SuppressOptions } from "./suppress.ts";
export {
  FilterTable,
  MapTable,
  ReadTable,
  RegroupTable,
  TableToRecords,
} from "./table.ts";
export {
  JoinedView,
  JoinTableSide,
  MergeTableSides,
  RecentResults,
  type TableJoinSide,
} from "./table-join.ts";
export { TableOperator, type TableOptions } from "./table-operator.ts";
export type { ChangeListener, TableState, TableView, ViewKind, WriteOutcome } from "./table-state.ts";
export { AggregateTimeWindows } from "./time-windows.ts";
export { type Timer, type TimerCallback, Timers } from "./timers.ts";
export type { FinalResults, WindowedAggregateOptions } from "./windowed-aggregate.ts";
export type { FixedWindows, SessionState, Window, Windowed, WindowRow, WindowState } from "./windows.ts";
