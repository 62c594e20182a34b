// Suppressed: how long `KTable.suppress` keeps changes back.

import { checkedName } from "../names.ts";
import type { Windowed } from "../operators/index.ts";
import { checkOptions } from "../option-checks.ts";
import type { Plan } from "../plan/plan.ts";
import type { Serdes } from "../plan/streams.ts";
import type { TableNode } from "../plan/tables.ts";
import { closingOf, SuppressedTable } from "../plan/windowed-tables.ts";
import type { TaskContext } from "../task/context.ts";
import { idleOptions, keptTime } from "../task/kept-times.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import { checkedFinal, type FinalOptions } from "./emit-strategy.ts";
import type { Named } from "./options.ts";

/** The limits for the changes that `KTable.suppress` keeps back. Default: no limits. Bytes are counted as Kafka Streams counts them. */
export interface BufferLimits extends Named {
  readonly recordsMax?: number;
  readonly bytesMax?: number;
  /** False: the changes that are kept back have no changelog topic, and are lost at a restart. An object: settings of the topic. Default: true. */
  readonly logging?: boolean | Readonly<Record<string, string>>;
}

/** The options of `untilWindowCloses`. If more changes wait than the limits allow, the application stops. */
export interface WindowCloseOptions extends BufferLimits, FinalOptions {}

export interface TimeLimitOptions extends BufferLimits {
  /** What happens if there are more changes than the limits allow: the oldest go out early, or the application stops. Default: "emit". */
  readonly whenFull?: "emit" | "fail";
}

const limits = ["name", "recordsMax", "bytesMax", "logging"] as const;

type Options = WindowCloseOptions & TimeLimitOptions;

export class Suppressed<K> {
  /** Returns the end of the key's window. Null: changes wait for a fixed time instead. */
  readonly endOf: ((key: K) => number) | null;
  readonly waitMs: number;
  readonly options: Options;

  private constructor(endOf: ((key: K) => number) | null, waitMs: number, options: Options) {
    for (const name of ["recordsMax", "bytesMax"] as const) {
      const limit = options[name] ?? 1;
      if (!(limit >= 1)) throw new RangeError(`${name} is ${limit}: it must be at least 1`);
    }
    this.endOf = endOf;
    this.waitMs = waitMs;
    this.options = options;
  }

  /** Sends each window once, when it has closed. */
  static untilWindowCloses(options: WindowCloseOptions = {}): Suppressed<Windowed<unknown>> {
    checkOptions("untilWindowCloses", options, [...limits, "closeWhenIdleMs"]);
    return new Suppressed(({ window }: Windowed<unknown>) => window.end, 0, {
      ...checkedFinal(options),
      whenFull: "fail",
    });
  }

  /** Sends only the last change of a key within `waitMs`. */
  static untilTimeLimit(waitMs: number, options: TimeLimitOptions = {}): Suppressed<unknown> {
    checkOptions("untilTimeLimit", options, [...limits, "whenFull", "closeWhenIdleMs"]);
    if (!(Number.isSafeInteger(waitMs) && waitMs >= 0))
      throw new RangeError(`a time limit of ${waitMs} ms: it must be an integer of at least 0`);
    return new Suppressed<unknown>(null, waitMs, options);
  }
}

/** Makes the operation for `KTable.suppress`. */
export function suppressedTable<K>(plan: Plan, table: TableNode, serdes: Serdes, suppressed: Suppressed<K>): TableNode {
  const { endOf, options, waitMs } = suppressed;
  const { bytesMax, closeWhenIdleMs, logging, name, recordsMax, whenFull = "emit" } = options;
  const prefix = "KTABLE-SUPPRESS-";
  const own = name === undefined ? plan.newName(prefix) : checkedName(name);
  const store: StoreDefinition = {
    kind: "buffer",
    name: name === undefined ? plan.newStoreName(prefix) : `${name}-store`,
    ...serdes,
    logging,
  };
  const closing = endOf === null ? null : closingOf(table);
  // The end of a sliding window is still part of it, so the window closes one millisecond later.
  const lastMs = closing?.hasEnd && plan.differences.slidingWindowsAreSentOnce ? 1 : 0;
  const optionsOf = (task: TaskContext) => ({
    endOf: endOf as ((key: unknown) => number) | null,
    waitMs: closing === null ? waitMs : closing.closesAfterMs + lastMs,
    countMax: recordsMax ?? Number.POSITIVE_INFINITY,
    bytesMax: bytesMax ?? Number.POSITIVE_INFINITY,
    whenFull,
    idle: idleOptions(task, closeWhenIdleMs),
    streamTime: keptTime(task, store.name),
    closedByClock: keptTime(task, `${store.name} closed`),
  });
  return plan.add(new SuppressedTable(own, table, store, optionsOf, plan.differences.replacedValuesAreExact));
}
