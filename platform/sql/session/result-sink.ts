// Keeps the rows of a query until the client takes them. The query pauses while too many rows are waiting.

import { mebibyte } from "@blumfeld/core/base";
import type { Sink } from "../connectors/connector.ts";
import { spendOnValue, writtenBytesOf } from "../operators/base/work-meter.ts";
import type { RowKind } from "../operators/index.ts";
import type { Row } from "../values/value.ts";
import type { ResultChange } from "./execution.ts";

const waitingRowsMax = 10_000;
/** The same in bytes, for large rows. One `take` returns no more either, because its rows become one response. */
const waitingBytesMax = 4 * mebibyte;

export class ResultSink implements Sink {
  readonly transaction = null;
  #changes: ResultChange[] = [];
  /** The size of each of the changes. */
  #sizes: number[] = [];
  #waitingBytes = 0;
  #isDiscarded = false;
  #onChange: (() => void) | null = null;
  #onRoom: (() => void) | null = null;

  onRow(kind: RowKind, row: Row): void {
    // The client must not get rows that follow a gap.
    if (this.#isDiscarded) return;
    const bytes = writtenBytesOf(row);
    // A row may name one large value many times.
    if (bytes > waitingBytesMax) spendOnValue(bytes);
    this.#changes.push({ kind, row });
    this.#sizes.push(bytes);
    this.#waitingBytes += bytes;
    this.#wake();
  }

  onWatermark(): void {}
  onIdle(): void {}

  open(): Promise<void> {
    return Promise.resolve();
  }

  room(): Promise<void> | null {
    if (this.#hasRoom) return null;
    return new Promise((resolve) => {
      this.#onRoom = resolve;
    });
  }

  prepare(): Promise<null> {
    return Promise.resolve(null);
  }

  commit(): Promise<void> {
    return Promise.resolve();
  }

  discard(): void {
    this.#changes = [];
    this.#sizes = [];
    this.#waitingBytes = 0;
    this.#isDiscarded = true;
  }

  close(): Promise<void> {
    this.#wake();
    return Promise.resolve();
  }

  /** Resolves when there are rows, or when the query has ended. */
  changed(): Promise<void> {
    if (this.#changes.length > 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onChange = resolve;
    });
  }

  take(countMax: number): readonly ResultChange[] {
    let count = 0;
    let bytes = 0;
    for (const size of this.#sizes) {
      if (count === countMax || bytes >= waitingBytesMax) break;
      count++;
      bytes += size;
    }
    const taken = this.#changes.slice(0, count);
    this.#changes = this.#changes.slice(count);
    this.#sizes = this.#sizes.slice(count);
    this.#waitingBytes -= bytes;
    if (this.#hasRoom) {
      this.#onRoom?.();
      this.#onRoom = null;
    }
    return taken;
  }

  get #hasRoom(): boolean {
    return this.#changes.length < waitingRowsMax && this.#waitingBytes < waitingBytesMax;
  }

  #wake(): void {
    this.#onChange?.();
    this.#onChange = null;
  }
}
