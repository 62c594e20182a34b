// The base class of operators that keep state and timers for each key of a data stream.
import type { Row, RowKind } from "../base/row.ts";
import { rowKinds } from "../base/row.ts";
import { endOfInput, SeveralInputs } from "../base/row-operator.ts";
import { elementOf } from "./element.ts";
import { KeyedStates } from "./keyed-states.ts";
import { type KeyedTimer, KeyedTimers } from "./keyed-timers.ts";

/** Returns the key of a value. Null: the input has no keys. */
export type KeyOf = ((value: unknown) => unknown) | null;

export abstract class ElementOperator extends SeveralInputs {
  readonly states = new KeyedStates(this);
  readonly timers = new KeyedTimers(this);
  /** Sends an element to a side output. The code that connects the operators sets this function. */
  onSide: (tag: string, row: Row) => void = () => {};
  readonly #keys: readonly KeyOf[];

  constructor(keys: readonly KeyOf[]) {
    super(keys.length);
    this.#keys = keys;
  }

  protected abstract onElement(input: number, value: unknown, time: number | null): void;
  protected onTimer(_timer: KeyedTimer): void {}

  override onRow(input: number, _kind: RowKind, row: Row): void {
    const [value, time] = elementOf(row);
    const keyOf = this.#keys[input]!;
    // A checkpoint stores undefined as null, so both must count as the same key.
    if (keyOf !== null) this.states.setKey(keyOf(value) ?? null);
    this.onElement(input, value, time);
  }

  protected override advance(time: number): void {
    this.#fire("event", time);
    super.advance(time);
  }

  override onClock(now: number): void {
    this.#fire("processing", now);
    this.states.sweep(now);
  }

  #fire(kind: "event" | "processing", until: number): void {
    this.timers.fire(kind, until, (timer) => {
      this.states.setKey(timer.key);
      this.onTimer(timer);
    });
  }

  send(value: unknown, time: number | null): void {
    this.output.onRow(rowKinds.insert, [value, time]);
  }

  /** The watermark as programs see it. Before the first watermark, it is the lowest safe integer. At the end of the input, it is the highest one. */
  get currentWatermark(): number {
    return this.watermark === endOfInput ? Number.MAX_SAFE_INTEGER : Math.max(this.watermark, Number.MIN_SAFE_INTEGER);
  }
}
