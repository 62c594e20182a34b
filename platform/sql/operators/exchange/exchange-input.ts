// The receiving end of an exchange: combines the rows and watermarks that several subtasks send to one operator.
import { ByteReader } from "@blumfeld/core/base";
import type { Row, RowKind } from "../base/row.ts";
import { endOfInput, type RowInput } from "../base/row-operator.ts";
import { type ObjectForms, readValue } from "../state/value-codec.ts";

/** How far a sender is, after the rows that it has sent so far. */
export interface SenderProgress {
  readonly watermark: number;
  readonly isIdle: boolean;
}

export class ExchangeInput {
  readonly #output: RowInput;
  readonly #forms: ObjectForms;
  readonly #senders: SenderProgress[];
  readonly #areAligned: boolean;
  #watermark = Number.NEGATIVE_INFINITY;
  #isIdle = false;

  /** `areAligned`: see `ExchangeOptions`. */
  constructor(output: RowInput, senderCount: number, areAligned: boolean, forms: ObjectForms) {
    this.#areAligned = areAligned;
    this.#output = output;
    this.#forms = forms;
    this.#senders = Array.from({ length: senderCount }, () => ({ watermark: this.#watermark, isIdle: false }));
  }

  /** Passes on the encoded rows of another subtask, and then what follows from its progress. */
  receive(sender: number, rows: Uint8Array, progress: SenderProgress): void {
    const reader = new ByteReader(Buffer.from(rows.buffer, rows.byteOffset, rows.length));
    if (reader.rest > 0) this.onProgress(sender, { watermark: this.#senders[sender]!.watermark, isIdle: false });
    while (reader.rest > 0) this.#output.onRow(reader.int8() as RowKind, readValue(reader, this.#forms) as Row);
    this.onProgress(sender, progress);
  }

  /**
   * The operator's watermark is the lowest one of the senders that are not idle. If all are idle, it is the highest one, as in Flink: otherwise it would depend
   * on the order in which they became idle. Aligned senders always count, even if they are idle.
   */
  onProgress(sender: number, progress: SenderProgress): void {
    this.#senders[sender] = progress;
    const open = this.#senders.filter(({ watermark }) => watermark < endOfInput);
    const active = open.filter(({ isIdle }) => !isIdle);
    const isIdle = open.length > 0 && active.length === 0;
    const counted = (this.#areAligned || isIdle ? open : active).map((each) => each.watermark);
    const watermark = isIdle && !this.#areAligned ? Math.max(...counted) : Math.min(...counted);
    if (this.#isIdle && !isIdle) this.#output.onIdle(false);
    if (watermark > this.#watermark) {
      this.#watermark = watermark;
      this.#output.onWatermark(watermark);
    }
    if (!this.#isIdle && isIdle) this.#output.onIdle(true);
    this.#isIdle = isIdle;
  }
}
