// Flink's watermark strategies: how elements get their event times, and how late they may come.
import type { Awaitable, TimestampOptions } from "../../operators/elements/index.ts";

export class WatermarkStrategy<T> {
  /** @internal */
  readonly options: TimestampOptions;

  private constructor(options: TimestampOptions) {
    this.options = options;
  }

  /** For elements whose event time may be up to `outOfOrderMs` milliseconds lower than the highest one so far. */
  static forBoundedOutOfOrderness<T>(outOfOrderMs: number): WatermarkStrategy<T> {
    if (!(outOfOrderMs >= 0))
      throw new RangeError(`elements are ${outOfOrderMs} ms out of order: it must be 0 or more`);
    return new WatermarkStrategy({ timeOf: null, outOfOrderMs, idleMs: 0 });
  }

  /** For elements whose event times never go down. */
  static forMonotonousTimestamps<T>(): WatermarkStrategy<T> {
    return WatermarkStrategy.forBoundedOutOfOrderness(0);
  }

  static noWatermarks<T>(): WatermarkStrategy<T> {
    return new WatermarkStrategy({ timeOf: null, outOfOrderMs: null, idleMs: 0 });
  }

  /**
   * `timeOf` returns an element's event time, in milliseconds since 1970. Its argument `time` is the time that the source has given the element, such as the
   * timestamp of a Kafka record. If you do not call `withTimestampAssigner`, the source's time is the event time.
   */
  withTimestampAssigner(timeOf: (value: T, time: number | null) => Awaitable<number>): WatermarkStrategy<T> {
    return new WatermarkStrategy({ ...this.options, timeOf: timeOf as TimestampOptions["timeOf"] });
  }

  /**
   * A partition that has had no elements for `idleMs` milliseconds no longer stops the watermark. In a Kafka source
   * without an end, its event time then follows the wall clock, `idleMs` behind it, so deadlines fire on a quiet topic.
   */
  withIdleness(idleMs: number): WatermarkStrategy<T> {
    return new WatermarkStrategy({ ...this.options, idleMs });
  }

  /** Only elements advance the event time, as in Flink. Use this with `withIdleness` if new records have old times. */
  withoutWallClock(): WatermarkStrategy<T> {
    return new WatermarkStrategy({ ...this.options, ignoresWallClock: true });
  }
}
