// What the program's own classes, such as its processors, may ask of the task that runs them.

import { StreamsError } from "../errors.ts";
import type { Operator, Timer } from "../operators/index.ts";
import type { StateStore } from "../stores/api.ts";
import { openedStore } from "../stores/custom-store.ts";
import type { TaskContext } from "../task/context.ts";
import type { ProcessingContext, PunctuationOptions, PunctuationType, Punctuator } from "./api.ts";
import { readOnlyStore } from "./read-only-store.ts";
import type { StoreBuilder } from "./store-builder.ts";

export interface ContextOptions {
  /** The operator that runs the program's class, such as a processor. */
  readonly operator: Operator;
  readonly task: TaskContext;
  /** The names of the stores that the program's processor may write to. */
  readonly stores: readonly string[];
  /** Runs a timer's function, and reports its error if it throws. */
  readonly punctuate: (now: number, punctuator: Punctuator) => void;
}

export function processingContext(options: ContextOptions): ProcessingContext {
  const { task } = options;
  return {
    applicationId: task.applicationId,
    taskId: task.taskId,
    recordMetadata: () => {
      const { offset, partition, topic } = task.record();
      return topic === null ? null : { topic, partition, offset };
    },
    getStateStore: <Store extends StateStore>(store: StoreBuilder<Store> | string) => storeOf(options, store) as Store,
    schedule: (intervalMs, type, punctuator, own) => schedule(options, intervalMs, type, punctuator, own),
    commit: () => task.requestCommit(),
    currentStreamTimeMs: () => task.streamTime,
    currentSystemTimeMs: () => task.wallClockTime,
  };
}

function storeOf({ operator, stores, task }: ContextOptions, store: StoreBuilder<StateStore> | string): StateStore {
  const name = typeof store === "string" ? store : store.name;
  if (stores.includes(name)) return openedStore(task.stores.get(name)!);
  const shared = task.globalStores.get(name);
  if (shared !== undefined) return readOnlyStore(openedStore(shared));
  throw new StreamsError(
    `${operator.name} has no access to the store ${name}: connect the store to the processor, with the option "stores" or with connectProcessorAndStateStores`,
  );
}

function schedule(
  { punctuate, task }: ContextOptions,
  intervalMs: number,
  type: PunctuationType,
  punctuator: Punctuator,
  { startTime }: PunctuationOptions = {},
): Timer {
  const { streamTimers, wallClockTime, wallClockTimers } = task;
  const [timers, firstAt] = type === "wallClock" ? [wallClockTimers, wallClockTime + intervalMs] : [streamTimers, 0];
  let dueAt = startTime ?? firstAt;
  // A task that has a stream time before its first record was restarted. The calls up to that time were made.
  const isResumed = task.differences.timesSurviveRestarts && type !== "wallClock" && task.processedCount === 0;
  if (isResumed && dueAt <= task.streamTime)
    dueAt += (Math.floor((task.streamTime - dueAt) / intervalMs) + 1) * intervalMs;
  return timers.schedule(dueAt, intervalMs, (now) => punctuate(now, punctuator));
}
