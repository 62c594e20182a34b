// Aggregates by key. For a stream, values are only added. For a table whose rows were grouped by another key, the old values of changed rows are also
// subtracted.
import type { Headers } from "./operator.ts";
import { TableOperator } from "./table-operator.ts";
import type { TableState } from "./table-state.ts";

/**
 * Adds a value to the aggregate, or subtracts it, and returns the new aggregate. `aggregate` may be null if the key has none yet. If the result is null, the
 * aggregate is deleted.
 */
export type AggregateStep = (key: unknown, value: unknown, aggregate: unknown) => unknown;

export interface AggregateOptions {
  readonly state: TableState;
  /** Whether the old aggregate is sent with each change. */
  readonly sendsOld: boolean;
  /** Whether the first change of a key has the initial value as its old value, as in Kafka Streams. Default: it has none. */
  readonly replacesInitial?: boolean;
}

/** The base class of the operators that aggregate by key. The time of a result is the highest time of all records in it. */
export abstract class Aggregate extends TableOperator {
  protected override readonly state: TableState;
  protected readonly replacesInitial: boolean;

  constructor(options: AggregateOptions) {
    super(options);
    this.state = options.state;
    this.replacesInitial = options.sendsOld && options.replacesInitial === true;
  }

  /**
   * Returns the aggregate from before a change, which is sent together with the new one. Null if old values are not sent. The program's aggregator may have
   * changed an object in place, so an object is read from the store again.
   */
  protected sentOld(key: unknown, old: unknown): unknown {
    if (!this.sendsOld) return null;
    return typeof old === "object" && old !== null ? this.state.get(key) : old;
  }
}

/**
 * Aggregates the values of each key. The first value of a key is added to the result of `initialize`. For `reduce`, which has no initial value, that result is
 * null.
 */
export class AggregateRecords extends Aggregate {
  readonly #initialize: () => unknown;
  readonly #add: AggregateStep;

  constructor(initialize: () => unknown, add: AggregateStep, options: AggregateOptions) {
    super(options);
    this.#initialize = initialize;
    this.#add = add;
  }

  override onRecord(key: unknown, value: unknown, time: number, headers: Headers): void {
    if (key === null) return this.drop("nullKey");
    if (value === null) return this.drop("nullValue");
    const old = this.state.get(key);
    if (old === null) {
      const aggregate = this.#add(key, value, this.#initialize());

      return this.change(key, aggregate, this.replacesInitial ? this.#initialize() : null, time, headers, true);
    }
    const resultTime = Math.max(time, this.state.time);
    const aggregate = this.#add(key, value, old);
    this.change(key, aggregate, this.sentOld(key, old), resultTime, headers, true);
  }
}

/** Aggregates the rows of each group, after a table's rows were grouped by another key. Subtracts the old value of a changed row, then adds the new one. */
export class AggregateTable extends Aggregate {
  readonly #add: AggregateStep;
  readonly #subtract: AggregateStep;

  constructor(add: AggregateStep, subtract: AggregateStep, options: AggregateOptions) {
    super(options);
    this.#add = add;
    this.#subtract = subtract;
  }

  override onChange(key: unknown, value: unknown, removed: unknown, time: number, headers: Headers): void {
    if (key === null) return this.drop("nullKey");
    const old = this.state.get(key);
    const resultTime = old === null ? time : Math.max(time, this.state.time);
    let aggregate = removed === null || old === null ? old : this.#subtract(key, removed, old);
    if (value !== null) aggregate = this.#add(key, value, aggregate);
    this.change(key, aggregate, this.sentOld(key, old), resultTime, headers, true);
  }
}
