// How a built-in aggregate function is declared: its names, its documentation, and how a call is checked and computed.
import type { Place } from "../../errors.ts";
import type { AggregateFunction, CountChanged, TypedExpression } from "../../expressions/typed.ts";
import type { PlacedCall } from "../../syntax/tree.ts";
import type { SqlType } from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";

export interface AggregateArguments {
  readonly name: string;
  readonly args: readonly TypedExpression[];
  /** The keywords among the arguments, such as `NULL ON NULL` in JSON_ARRAYAGG. */
  readonly words: readonly string[];
  readonly node: PlacedCall;
  readonly at: Place;
}

export interface TypedAggregate {
  readonly args: readonly TypedExpression[];
  readonly type: SqlType;
  /** Whether Flink has the function in batch mode only, so that streaming queries refuse it. */
  readonly isForBatch?: boolean;
  /** Whether the function can merge two accumulators in Flink. Flink computes aggregates in two phases only if all of them can. Default: true. */
  readonly canMerge?: boolean;
  /**
   * Makes the aggregate function. `retracts` says whether rows will not only be added, but also taken back, for example after an update; then the accumulator
   * must keep more.
   */
  make(retracts: boolean, changed?: CountChanged): AggregateFunction;
}

export interface AggregateDefinition {
  readonly names: readonly string[];
  readonly forms: readonly string[];
  readonly about: string;
  /** Checks the arguments of a call, and determines the type of its result. Throws an SqlError if the arguments do not fit. */
  readonly type: (call: AggregateArguments) => TypedAggregate;
}

/** An accumulator that is an array. The aggregate function changes it in place instead of returning a new one. */
export type Parts = Value[];

export interface Steps {
  readonly name: string;
  readonly accumulatorType: SqlType;
  create(): Value;
  add(accumulator: Parts, args: Row): void;
  retract: ((accumulator: Parts, args: Row) => void) | null;
  merge(accumulator: Parts, other: Parts): void;
  result(accumulator: Parts): Value;
  readonly large?: AggregateFunction["large"];
}

/** Makes an aggregate function from steps that change the accumulator in place. */
export function inPlace(steps: Steps): AggregateFunction {
  const { retract } = steps;
  return {
    name: steps.name,
    accumulatorType: steps.accumulatorType,
    create: () => steps.create(),
    add(accumulator, args) {
      steps.add(accumulator as Parts, args);
      return accumulator;
    },
    retract:
      retract === null
        ? null
        : (accumulator, args) => {
            retract(accumulator as Parts, args);
            return accumulator;
          },
    merge(accumulator, other) {
      steps.merge(accumulator as Parts, other as Parts);
      return accumulator;
    },
    result: (accumulator) => steps.result(accumulator as Parts),
    large: steps.large,
  };
}
