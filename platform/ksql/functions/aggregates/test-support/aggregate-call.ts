// Calls an aggregate without a query, and compares it with a plain function of all the rows of a group.
import type { AggregateFunction } from "@blumfeld/sql/expressions";
import type { Row, Value } from "@blumfeld/sql/values";
import { expect } from "vitest";
import type { Properties } from "../../../base/query-settings.ts";
import { typeText } from "../../../base/types.ts";
import { Evaluator } from "../../../expressions/test-support/evaluate.ts";

export class AggregateCall {
  readonly fn: AggregateFunction;
  readonly resultType: string;
  readonly stateType: string;
  /** What the processing log would get. */
  readonly reported: readonly string[];
  nowMs = 0;

  /** `call` has X and Y for its columns, which both have this type. */
  constructor(call: string, type: string, settings: Properties = {}) {
    const evaluator = new Evaluator(settings);
    const column = `CAST(NULL AS ${type})`;
    const typed = evaluator.aggregate(call, [`ARRAY[${column}]`, `ARRAY[${column}]`]);
    this.fn = typed.make({ ...evaluator.context, now: () => this.nowMs });
    this.resultType = typeText(typed.type);
    this.stateType = typeText(this.fn.accumulatorType);
    this.reported = evaluator.reported;
  }

  /** The states are frozen, because Streams may still hold one as a row's old value. */
  stateOf(rows: readonly Row[], from = this.fn.create()): Value {
    return rows.reduce((state, row) => frozen(this.fn.add(state, row)), frozen(from));
  }

  resultOf(rows: readonly Row[]): Value {
    return this.fn.result(this.stateOf(rows));
  }

  /** Expects the model's result after each row, and for the two parts of the rows merged, wherever they are cut. */
  expectAdds(rows: readonly Row[], model: (rows: readonly Row[]) => unknown): void {
    const cuts = Array.from({ length: rows.length + 1 }, (_, cut) => cut);
    const added = cuts.map((cut) => this.resultOf(rows.slice(0, cut)));
    expect(rounded(added)).toEqual(rounded(cuts.map((cut) => model(rows.slice(0, cut)))));
    const merged = cuts.map((cut) => this.fn.merge(this.stateOf(rows.slice(0, cut)), this.stateOf(rows.slice(cut))));
    expect(rounded(merged.map(this.fn.result))).toEqual(rounded(cuts.map(() => model(rows))));
    // Sessions begin with an empty state, and one that has only nulls stays empty.
    const empty = this.fn.merge(this.fn.create(), this.fn.create());
    expect(rounded(this.fn.result(this.fn.merge(empty, this.stateOf(rows))))).toEqual(rounded(model(rows)));
    // A merged state must also be good for further rows.
    const continued = merged.map((state) => this.fn.result(this.stateOf(rows, state)));
    expect(rounded(continued)).toEqual(rounded(cuts.map(() => model([...rows, ...rows]))));
  }

  /** Takes the rows back from the first to the last, and then adds them again. */
  expectRetracts(rows: readonly Row[], model: (rows: readonly Row[]) => unknown): void {
    let state = this.stateOf(rows);
    const results = rows.map((row) => {
      state = frozen(this.fn.retract!(state, row));
      return this.fn.result(state);
    });
    expect(rounded(results)).toEqual(rounded(rows.map((_, index) => model(rows.slice(index + 1)))));
    expect(rounded(this.fn.result(this.stateOf(rows, state)))).toEqual(rounded(model(rows)));
  }
}

export const rowsOf = (...values: readonly Value[]): Row[] => values.map((value) => [value]);

export const valuesIn = <Item = Value>(rows: readonly Row[]): Item[] => rows.map(([value]) => value as Item);

export const presentIn = <Item = number>(rows: readonly Row[]): Item[] =>
  valuesIn<Item>(rows).filter((value) => value !== null);

function frozen(state: Value): Value {
  if (typeof state !== "object" || state === null || ArrayBuffer.isView(state)) return state;
  for (const part of Object.values(state)) frozen(part);
  return Object.freeze(state) as Value;
}

/** A model may compute in another order, so fractions are compared to six decimals. */
function rounded(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(rounded);
  return typeof value === "number" ? Number(value.toFixed(6)) + 0 : value;
}
