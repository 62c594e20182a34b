// Makes watermarks from the wall clock, for windows over a processing time.
import type { Row, RowKind } from "./row.ts";
import { endOfInput, SingleInput } from "./row-operator.ts";

export class ClockWatermarks extends SingleInput {
  override onRow(kind: RowKind, row: Row): void {
    this.onClock(this.host.now());
    this.output.onRow(kind, row);
  }

  override onWatermark(time: number): void {
    if (time === endOfInput) super.onWatermark(time);
  }

  /** The clock goes on without rows, so this operator is never idle. Otherwise the clock of another subtask could close a window before its last row. */
  override onIdle(): void {}

  /** The watermark is one millisecond behind the clock, because more rows may still come in the present millisecond. */
  override onClock(now: number): void {
    if (now - 1 > this.watermark) super.onWatermark(now - 1);
  }
}
