// Keeps the rows of a query until the client takes them. The query pauses while too many rows are waiting.

import type { Sink } from "../connectors/connector.ts";
import type { RowKind } from "../operators/index.ts";
import type { Row } from "../values/value.ts";
import type { ResultChange } from "./execution.ts";

const waitingRowsMax = 10_000;

export class ResultSink implements Sink {
  readonly transaction = null;
  #changes: ResultChange[] = [];
  #onChange: (() => void) | null = null;
  #onRoom: (() => void) | null = null;

  onRow(kind: RowKind, row: Row): void {
    this.#changes.push({ kind, row });
    this.#wake();
  }

  onWatermark(): void {}
  onIdle(): void {}

  open(): Promise<void> {
    return Promise.resolve();
  }

  room(): Promise<void> | null {
    if (this.#changes.length < waitingRowsMax) return null;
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
    const taken = this.#changes.slice(0, countMax);
    this.#changes = this.#changes.slice(countMax);
    if (this.#changes.length < waitingRowsMax) {
      this.#onRoom?.();
      this.#onRoom = null;
    }
    return taken;
  }

  #wake(): void {
    this.#onChange?.();
    this.#onChange = null;
  }
}
