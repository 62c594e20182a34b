// Operators without state, for data streams: functions of single elements, timestamps and watermarks.
import type { Row, RowKind } from "../base/row.ts";
import { rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { elementOf } from "./element.ts";

/** Turns each element into any number of new elements, which have the event time of the original. */
export class TransformElements extends SingleInput {
  readonly #transform: (value: unknown, send: (value: unknown) => void) => void;

  constructor(transform: (value: unknown, send: (value: unknown) => void) => void) {
    super();
    this.#transform = transform;
  }

  override onRow(_kind: RowKind, row: Row): void {
    const [value, time] = elementOf(row);
    this.#transform(value, (made) => this.output.onRow(rowKinds.insert, [made, time]));
  }
}

export interface TimestampOptions {
  /**
   * Returns the event time of an element in milliseconds since 1970. `time` is the event time that the source has given the element. Null in place of the
   * function: the elements keep the times of the source.
   */
  readonly timeOf: ((value: unknown, time: number | null) => number) | null;
  /** How much older than the newest element another one may be without being late. Null: no watermarks are made. */
  readonly outOfOrderMs: number | null;
  /** After this time without elements, the input counts as idle. 0: it never does. */
  readonly idleMs: number;
}

/** Gives the elements their event times, and makes watermarks of these. */
export class AssignTimestamps extends SingleInput {
  readonly #options: TimestampOptions;
  #sent = Number.NEGATIVE_INFINITY;
  #seenAt: number | null = null;
  #isIdle = false;

  constructor(options: TimestampOptions) {
    super();
    this.#options = options;
  }

  override onRow(_kind: RowKind, row: Row): void {
    const { idleMs, outOfOrderMs, timeOf } = this.#options;
    const [value, given] = elementOf(row);
    const time = timeOf === null ? given : timeOf(value, given);
    if (Number.isNaN(time))
      throw new TypeError("an element got the event time NaN: it must be milliseconds since 1970");
    if (idleMs > 0) this.#seenAt = this.host.now();
    if (this.#isIdle) this.#setIdle(false);
    this.output.onRow(rowKinds.insert, [value, time]);
    if (outOfOrderMs === null || time === null) return;
    const watermark = time - outOfOrderMs - 1;
    if (watermark <= this.#sent) return;
    this.#sent = watermark;
    super.onWatermark(watermark);
  }

  override onWatermark(time: number): void {
    if (time === endOfInput) super.onWatermark(time);
  }

  override onClock(now: number): void {
    const { idleMs } = this.#options;
    this.#seenAt ??= now;
    if (idleMs > 0 && !this.#isIdle && now - this.#seenAt >= idleMs) this.#setIdle(true);
  }

  #setIdle(isIdle: boolean): void {
    this.#isIdle = isIdle;
    this.output.onIdle(isIdle);
  }
}
