// The WATERMARK clause of CREATE TABLE: makes watermarks, after which later operators expect no older rows.

import { type Row, type RowFunction, type RowKind, rowKinds } from "./row.ts";
import { ofWatermark, RowError, swapOrigin } from "./row-error.ts";
import { endOfInput, SingleInput } from "./row-operator.ts";

/**
 * The base class of the operators for tables with a WATERMARK clause. A row without an event time is an error, because nobody could say whether it is late.
 */
abstract class TimedRows extends SingleInput {
  readonly #timeOf: RowFunction<number | null>;
  readonly #hasTombstones: boolean;

  /**
   * `timeOf` returns the row's event time in milliseconds since 1970, or null if the row has none. `hasTombstones`: a
   * delete may have only its key. It needs no time, because the next step replaces it by the stored row.
   */
  constructor(timeOf: RowFunction<number | null>, hasTombstones = false) {
    super();
    this.#hasTombstones = hasTombstones;
    this.#timeOf = timeOf;
  }

  override onRow(kind: RowKind, row: Row): void {
    if (this.#timeOf(row) !== null) return this.onTimedRow(kind, row);
    if (kind !== rowKinds.delete || !this.#hasTombstones)
      throw new RowError("the event time of a row is null: give the column a value, or filter such rows out");
    this.output.onRow(kind, row);
  }

  protected onTimedRow(kind: RowKind, row: Row): void {
    this.output.onRow(kind, row);
  }
}

/** SOURCE_WATERMARK(): passes on the watermarks that the source sends. */
export class SendWatermarks extends TimedRows {
  override onWatermark(time: number): void {
    if (time > this.watermark) super.onWatermark(time);
  }
}

/**
 * Computes the watermark expression for each row, and sends the result if it is higher than all before. Of the source's own watermarks only the last one is
 * passed on, which says that the input has ended.
 */
export class AssignWatermarks extends TimedRows {
  readonly #watermarkOf: RowFunction<number | null>;
  readonly #hasNoZone: boolean;
  /** The watermark that was sent last. It begins at 0 because Flink sends no watermark before 1970. */
  #sent = 0;

  constructor(
    timeOf: RowFunction<number | null>,
    watermarkOf: RowFunction<number | null>,
    hasNoZone = false,
    hasTombstones = false,
  ) {
    super(timeOf, hasTombstones);
    this.#hasNoZone = hasNoZone;
    this.#watermarkOf = watermarkOf;
  }

  protected override onTimedRow(kind: RowKind, row: Row): void {
    super.onTimedRow(kind, row);
    const watermark = this.#watermarkOf(row);
    if (watermark === null || watermark <= this.#sent) return;
    if (this.host.eventTimes?.admits(watermark, this.#hasNoZone) === false) return;
    this.#sent = watermark;
    // The rows that a watermark releases come from earlier records.
    const origin = swapOrigin(null);
    try {
      super.onWatermark(watermark);
    } catch (error) {
      throw ofWatermark(error);
    } finally {
      swapOrigin(origin);
    }
  }

  override onWatermark(time: number): void {
    if (time === endOfInput) super.onWatermark(time);
  }
}

/**
 * Mini-batches: passes on a watermark only when it has passed the end of an interval, so that later operators work on many rows at once. If the interval is
 * infinite, only the watermark at the end of the input is passed on.
 */
export class DelayWatermarks extends SingleInput {
  readonly #intervalMs: number;

  constructor(intervalMs: number) {
    super();
    this.#intervalMs = intervalMs;
  }

  override onRow(kind: RowKind, row: Row): void {
    this.output.onRow(kind, row);
  }

  override onWatermark(time: number): void {
    if (time >= this.#nextEnd) super.onWatermark(time);
  }

  /** The first end of an interval after the last watermark. That one is stored, so a restart does not move the intervals. */
  get #nextEnd(): number {
    const intervalMs = this.#intervalMs;
    if (this.watermark === Number.NEGATIVE_INFINITY) return intervalMs - 1;
    if (intervalMs === 0) return this.watermark;
    return (Math.floor((this.watermark + 1) / intervalMs) + 1) * intervalMs - 1;
  }
}
