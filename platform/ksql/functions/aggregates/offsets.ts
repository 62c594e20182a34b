// EARLIEST_BY_OFFSET and LATEST_BY_OFFSET. Each value is stored with a sequence number, by which sessions are merged.
import type { Value } from "@blumfeld/sql/values";
import { arrayType, bigintType, booleanType, intType, structType } from "../../base/types.ts";
import { type AggregateCall, type Aggregator, aggregate, aggregating } from "../base/definition.ts";
import { arrayOf, T } from "../base/signature.ts";

type Stamped = readonly [sequence: number, value: Value];

/**
 * Sequence numbers follow the clock in microseconds, so that they keep rising after a restart or on another server.
 * They also exceed those of the group's state, in case the clock is behind.
 */
class Sequence {
  readonly #now: () => number;
  #last = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Pairs a value with a new sequence number, which is higher than that of `after`. */
  stamp(value: Value, after: Stamped | null | undefined): Stamped {
    this.#last = Math.max(this.#last + 1, (after?.[0] ?? 0) + 1, Math.floor(this.#now() * 1000));
    return [this.#last, value];
  }
}

const stampedType = ({ types }: AggregateCall) =>
  structType([
    { name: "SEQ", type: bigintType },
    { name: "VAL", type: types[0]! },
  ]);

/**
 * Implements EARLIEST_BY_OFFSET or LATEST_BY_OFFSET for one value. The state is null, or the pair of a sequence number
 * and the value (`Stamped`). The number tells which value came later when two sessions are merged.
 */
function singleByOffset(call: AggregateCall, isLatest: boolean): Aggregator {
  const sequence = new Sequence(() => call.context.now());
  const ignoresNulls = call.literals.ignoreNulls !== false;
  const isEmpty = (state: Value) => state === null || (ignoresNulls && (state as Stamped)[1] === null);
  return {
    accumulatorType: stampedType(call),
    create: () => null,
    add(state, args) {
      if (ignoresNulls && args[0] === null) return state;
      if (!isLatest && !isEmpty(state)) return state;
      return sequence.stamp(args[0]!, state as Stamped | null);
    },
    retract: null,
    merge(one, other) {
      if (isEmpty(one) || isEmpty(other)) return isEmpty(one) ? other : one;
      // The first member of a state is its sequence number. LATEST_BY_OFFSET keeps the later of the two, and
      // EARLIEST_BY_OFFSET the earlier.
      const isOtherLater = (one as Stamped)[0] < (other as Stamped)[0];
      return isOtherLater === isLatest ? other : one;
    },
    result: (state) => (state === null ? null : (state as Stamped)[1]),
  };
}

/** Keeps the earliest or the latest `n` values of a group, in the order of their arrival. */
function listByOffset(call: AggregateCall, isLatest: boolean): Aggregator {
  const sequence = new Sequence(() => call.context.now());
  const ignoresNulls = call.literals.ignoreNulls !== false;
  const n = call.literals.n as number;
  const kept = (all: Stamped[]) => (isLatest ? all.slice(-n) : all.slice(0, n));
  return {
    accumulatorType: arrayType(stampedType(call)),
    create: () => [],
    add(state, args) {
      const all = state as readonly Stamped[];
      if ((ignoresNulls && args[0] === null) || (!isLatest && all.length >= n)) return state;
      return kept([...all, sequence.stamp(args[0]!, all.at(-1))]);
    },
    retract: null,
    merge: (one, other) =>
      kept([...(one as Stamped[]), ...(other as Stamped[])].sort(([left], [right]) => left - right)),
    result: (state) => (state as Stamped[]).map(([, value]) => value),
  };
}

/** Declares EARLIEST_BY_OFFSET or LATEST_BY_OFFSET, each with an overload for one value and one for `n` values. */
const byOffset = (name: string, which: string, isLatest: boolean) =>
  aggregate(
    name,
    `The value that arrived ${which}, or the ${which} \`n\` in the order of their arrival. Nulls are ignored unless \`ignoreNulls\` is false. Both are literals.`,
    ...[
      aggregating({ value: T, "ignoreNulls?": booleanType }, T, (call) => singleByOffset(call, isLatest)),
      aggregating({ value: T, n: intType, "ignoreNulls?": booleanType }, arrayOf(T), (call) =>
        listByOffset(call, isLatest),
      ),
    ].map((variant) => ({ ...variant, literals: ["n", "ignoreNulls"] })),
  );

export const offsetAggregates = [
  byOffset("EARLIEST_BY_OFFSET", "first", false),
  byOffset("LATEST_BY_OFFSET", "last", true),
];
