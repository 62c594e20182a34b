// An exchange is a place between two operators where rows move to other subtasks: each to the subtask of its key, or all to the first subtask. Every
// receiver gets all watermarks. The rows from one subtask to another keep their order.
import { ByteWriter } from "@blumfeld/core/base";
import type { Row, RowFunction, RowKind } from "../base/row.ts";
import type { RowInput } from "../base/row-operator.ts";
import { type ObjectForms, writeValue } from "../state/value-codec.ts";
import { ExchangeInput, type SenderProgress } from "./exchange-input.ts";
import { type Subtask, subtaskOf } from "./subtask.ts";

export interface ExchangeOptions {
  /** Returns the key that decides which subtask gets a row. Null: the first subtask gets all rows. */
  readonly keyOf: RowFunction | null;
  /** Whether all subtasks send rows. If false, only the first one does. */
  readonly isFromAll: boolean;
  /**
   * Whether all senders get the same watermarks, from exchanges upstream. If one of them seems idle while another is active, its message that it is active
   * again has not arrived yet. The watermark must then wait for it, because it may be about to close a window.
   */
  readonly areAligned: boolean;
  /** A number that is higher than that of each exchange upstream. An acknowledgement waits only for room in exchanges with higher numbers. */
  readonly depth: number;
  /** The operator in this subtask that gets the rows. */
  readonly output: RowInput;
}

export interface ExchangeHost {
  readonly subtask: Subtask;
  readonly forms: ObjectForms;
  send(to: number, rows: Uint8Array, progress: SenderProgress): void;
  /** Says that the exchange has something to send, so `flush` must be called soon. */
  onUnsent(): void;
}

/** The rows for a subtask are sent when they take this many bytes, and otherwise by `flush`. */
const messageBytes = 64 * 1024;

export class Exchange implements RowInput {
  readonly depth: number;
  readonly input: ExchangeInput;
  readonly #options: ExchangeOptions;
  readonly #host: ExchangeHost;
  readonly #isSender: boolean;
  /** The unsent rows for each subtask that gets rows. This subtask's own rows are passed on at once, so its writer stays empty. */
  readonly #writers: readonly ByteWriter[];
  #watermark = Number.NEGATIVE_INFINITY;
  #isIdle = false;
  /** Whether the watermark or the idleness has changed since the last `flush`. */
  #hasProgress = false;

  constructor(options: ExchangeOptions, host: ExchangeHost) {
    const { count, index } = host.subtask;
    this.depth = options.depth;
    this.input = new ExchangeInput(options.output, options.isFromAll ? count : 1, options.areAligned, host.forms);
    this.#options = options;
    this.#host = host;
    this.#isSender = options.isFromAll || index === 0;
    this.#writers = Array.from({ length: options.keyOf === null ? 1 : count }, () => new ByteWriter(messageBytes));
  }

  onRow(kind: RowKind, row: Row): void {
    const { keyOf, output } = this.#options;
    const { forms, subtask } = this.#host;
    const to = keyOf === null ? 0 : subtaskOf(keyOf(row), subtask.count);
    if (to === subtask.index) return output.onRow(kind, row);
    const writer = this.#writers[to]!;
    if (writer.length === 0) this.#host.onUnsent();
    writer.int8(kind);
    writeValue(writer, row, forms);
    if (writer.length >= messageBytes) this.#send(to);
  }

  /** A source may raise its watermark with each row. Only the last watermark before a `flush` is passed on, because each one goes to all receivers. */
  onWatermark(time: number): void {
    if (!this.#isSender || time <= this.#watermark) return;
    this.#watermark = time;
    if (!this.#hasProgress) this.#host.onUnsent();
    this.#hasProgress = true;
  }

  onIdle(isIdle: boolean): void {
    if (!this.#isSender) return;
    this.#isIdle = isIdle;
    this.#hasProgress = true;
    // Rows for this subtask's own operator are passed on at once, so it must know before them that their sender is active again.
    this.flush();
  }

  /** Sends all rows so far, and the watermark. */
  flush(): void {
    const { index } = this.#host.subtask;
    const hasProgress = this.#hasProgress;
    this.#hasProgress = false;
    for (const [to, writer] of this.#writers.entries())
      if (to !== index && (hasProgress || writer.length > 0)) this.#send(to);
    if (hasProgress && index < this.#writers.length) this.input.onProgress(index, this.#progress);
  }

  get #progress(): SenderProgress {
    return { watermark: this.#watermark, isIdle: this.#isIdle };
  }

  #send(to: number): void {
    // The rows get a buffer of their own. Otherwise the writer's whole buffer would be copied into the other thread.
    this.#host.send(to, new Uint8Array(this.#writers[to]!.finishContiguous()), this.#progress);
  }
}
