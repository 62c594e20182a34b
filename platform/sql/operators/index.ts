export { type Accumulators, type AggregateCall, Aggregates, type Aggregation } from "./aggregates/aggregates.ts";
export { GroupAggregate, type GroupAggregateOptions } from "./aggregates/group-aggregate.ts";
export type { LargePart, LargeValues } from "./aggregates/large-part.ts";
export { MiniBatchAggregate, type MiniBatchOptions } from "./aggregates/mini-batch-aggregate.ts";
export * from "./base/assign-watermarks.ts";
export { Backlogs } from "./base/backlog.ts";
export * from "./base/calc.ts";
export { type BeginCall, type CallLimits, CallQueue } from "./base/call-queue.ts";
export * from "./base/changelog-rows.ts";
export * from "./base/clock-watermarks.ts";
export { JoinedSplits, type SplitMark, type WatermarkPace } from "./base/joined-splits.ts";
export * from "./base/keys.ts";
export * from "./base/make-rows.ts";
export * from "./base/pass-on.ts";
export * from "./base/row.ts";
export { isOfWatermark, RowError, swapOrigin } from "./base/row-error.ts";
export * from "./base/row-operator.ts";
export * from "./exchange/divided-state.ts";
export * from "./exchange/exchanges.ts";
export * from "./exchange/subtask.ts";
export * from "./joins/interval-join.ts";
export * from "./joins/join.ts";
export { type JoinSideOptions, joinKeyOf } from "./joins/join-side.ts";
export * from "./joins/look-up-join.ts";
export * from "./joins/semi-join.ts";
export * from "./joins/temporal-join.ts";
export * from "./joins/window-join.ts";
export * from "./over/arrival-over.ts";
export * from "./over/batch-over.ts";
export type { Frame } from "./over/frame.ts";
export * from "./over/time-over.ts";
export * from "./over/value-over.ts";
export * from "./patterns/match.ts";
export * from "./patterns/matched-rows.ts";
export * from "./patterns/pattern.ts";
export { type ProcessCall, type ProcessFunction, ProcessRows } from "./process/process-rows.ts";
export * from "./ranks/batch-sort.ts";
export * from "./ranks/deduplicate.ts";
export * from "./ranks/limit.ts";
export * from "./ranks/sort.ts";
export * from "./ranks/top-n.ts";
export * from "./ranks/window-rank.ts";
export * from "./sinks/apply-changes.ts";
export * from "./sinks/enforce-rows.ts";
export * from "./sinks/final-rows.ts";
export * from "./sinks/final-upserts.ts";
export * from "./sinks/materialize.ts";
export * from "./sinks/normalize.ts";
export {
  restoreStates,
  restoreSteps,
  sendHeldBack,
  stateChangeBlocks,
  takeStateChanges,
} from "./state/operator-states.ts";
export { ScratchStore } from "./state/scratch-store.ts";
export type { StateGauge } from "./state/state-gauge.ts";
export * from "./state/state-table.ts";
export { Detached, LazyList, type ObjectForms, plainOnly, readValue, writeValue } from "./state/value-codec.ts";
export * from "./windows/session-aggregate.ts";
export * from "./windows/window-aggregate.ts";
export * from "./windows/window-table.ts";
export * from "./windows/windows.ts";
