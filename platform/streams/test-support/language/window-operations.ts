// Converts operations of golden cases (tests with results recorded from Kafka Streams) to calls of the DSL: the operations on windowed groups and cogroups, and
// `suppress`.
import {
  CogroupedKStream,
  SessionWindowedCogroupedKStream,
  TimeWindowedCogroupedKStream,
} from "../../dsl/cogrouped-kstream.ts";
import { EmitStrategy } from "../../dsl/emit-strategy.ts";
import type { KGroupedStream } from "../../dsl/kgrouped-stream.ts";
import type { KTable } from "../../dsl/ktable.ts";
import { SessionWindowedKStream } from "../../dsl/session-windowed-kstream.ts";
import { type BufferLimits, Suppressed } from "../../dsl/suppressed.ts";
import { TimeWindowedKStream } from "../../dsl/time-windowed-kstream.ts";
import { SessionWindows, SlidingWindows, TimeWindows, UnlimitedWindows } from "../../dsl/windows.ts";
import type { Windowed } from "../../stores/api.ts";
import { type Expression, evaluate, variables } from "./expressions.ts";
import { aggregatorOf, initializerOf, reducerOf } from "./functions.ts";
import type { Handler, Operation } from "./operations.ts";
import { tableOptions } from "./table-operations.ts";

const mergerOf =
  ({ merge }: Operation) =>
  (key: unknown, one: unknown, other: unknown): unknown =>
    evaluate(merge as Expression, variables({ k: key, a: one, b: other }));

const windowOptions = (operation: Operation) => ({
  ...tableOptions(operation),
  retentionMs: (operation.as as { readonly retention?: number } | undefined)?.retention,
});

const strategyOf = ({ on }: Operation): EmitStrategy =>
  on === "close" ? EmitStrategy.onWindowClose() : EmitStrategy.onWindowUpdate();

const ofWindows: Readonly<Record<string, Handler<TimeWindowedKStream<unknown, unknown>>>> = {
  emit: (operation, from) => from.emitStrategy(strategyOf(operation)),
  count: (operation, from) => from.count(windowOptions(operation)),
  reduce: (operation, from) => from.reduce(reducerOf(operation.fn), windowOptions(operation)),
  aggregate: (operation, from) =>
    from.aggregate(initializerOf(operation), aggregatorOf(operation.fn), windowOptions(operation)),
};

const ofSessions: Readonly<Record<string, Handler<SessionWindowedKStream<unknown, unknown>>>> = {
  emit: (operation, from) => from.emitStrategy(strategyOf(operation)),
  count: (operation, from) => from.count(windowOptions(operation)),
  reduce: (operation, from) => from.reduce(reducerOf(operation.fn), windowOptions(operation)),
  aggregate: (operation, from) =>
    from.aggregate(initializerOf(operation), aggregatorOf(operation.fn), mergerOf(operation), windowOptions(operation)),
};

const ofCogroups: Readonly<Record<string, Handler<CogroupedKStream<unknown, unknown>>>> = {
  cogroup: (operation, from, language) =>
    from.cogroup(
      language.result(operation.with as string) as KGroupedStream<unknown, unknown>,
      aggregatorOf(operation.fn),
    ),
  window: windowed,
  aggregate: (operation, from) => from.aggregate(initializerOf(operation), tableOptions(operation)),
};

const ofWindowedCogroups: Readonly<Record<string, Handler<TimeWindowedCogroupedKStream<unknown, unknown>>>> = {
  aggregate: (operation, from) => from.aggregate(initializerOf(operation), windowOptions(operation)),
};

const ofSessionCogroups: Readonly<Record<string, Handler<SessionWindowedCogroupedKStream<unknown, unknown>>>> = {
  aggregate: (operation, from) =>
    from.aggregate(initializerOf(operation), mergerOf(operation), windowOptions(operation)),
};

export function windowOperations(from: unknown): Readonly<Record<string, Handler<never>>> | null {
  if (from instanceof TimeWindowedKStream) return ofWindows;
  if (from instanceof SessionWindowedKStream) return ofSessions;
  if (from instanceof CogroupedKStream) return ofCogroups;
  if (from instanceof TimeWindowedCogroupedKStream) return ofWindowedCogroups;
  return from instanceof SessionWindowedCogroupedKStream ? ofSessionCogroups : null;
}

export function windowed(
  operation: Operation,
  from: KGroupedStream<unknown, unknown> | CogroupedKStream<unknown, unknown>,
): unknown {
  const {
    advance,
    grace = 0,
    session,
    size,
    sliding,
    unlimited,
  } = operation as Readonly<Record<string, number | undefined>>;
  if (session !== undefined) return from.windowedBy(SessionWindows.ofInactivityGapAndGrace(session, grace));
  if (sliding !== undefined) return from.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(sliding, grace));
  if (unlimited !== undefined) return from.windowedBy(UnlimitedWindows.of().startOn(unlimited));
  const windows = TimeWindows.ofSizeAndGrace(size!, grace);
  return from.windowedBy(advance === undefined ? windows : windows.advanceBy(advance));
}

function suppressWindows(from: unknown, options: BufferLimits): never {
  return (from as KTable<Windowed<unknown>, unknown>).suppress(Suppressed.untilWindowCloses(options)) as never;
}

export function suppressed(operation: Operation, from: KTable<unknown, unknown>): KTable<unknown, unknown> {
  const { bytes, full, limit, logging, name, records } = operation;
  const options = { recordsMax: records, bytesMax: bytes, logging, name } as BufferLimits;
  if (limit === undefined) return suppressWindows(from, options);
  const whenFull = full === "shutdown" ? "fail" : "emit";
  return from.suppress(Suppressed.untilTimeLimit(limit as number, { ...options, whenFull }));
}
