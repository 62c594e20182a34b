// Holds a sink's rows back while the gateway's lease has lapsed. A process that thaws after a takeover would otherwise
// overwrite newer results with those that it was computing.
import type { Sink, SinkTransaction } from "../connectors/connector.ts";
import type { RowKind } from "../operators/index.ts";
import type { Row } from "../values/value.ts";
import type { Lease } from "./job-mirror.ts";

export class LeasedSink implements Sink {
  readonly transaction: SinkTransaction | null;
  readonly #sink: Sink;
  readonly #lease: Lease;
  readonly #closed = new AbortController();
  /** Sources wait for `room` after each batch, so this has only the calls of one batch for each of them. */
  readonly #held: (() => void)[] = [];

  constructor(sink: Sink, lease: Lease) {
    this.transaction = sink.transaction;
    this.#sink = sink;
    this.#lease = lease;
  }

  get isStaging(): boolean {
    return this.#sink.isStaging === true;
  }

  get hiddenFiles(): readonly string[] {
    return this.#sink.hiddenFiles ?? [];
  }

  get hiddenMsMax(): number {
    return this.#sink.hiddenMsMax ?? 0;
  }

  async declare(): Promise<void> {
    if (this.#sink.declare === undefined) return;
    await this.#release();
    await this.#sink.declare();
  }

  async open(prepared: Uint8Array | null): Promise<void> {
    await this.#release();
    await this.#sink.open(prepared);
  }

  onRow(kind: RowKind, row: Row): void {
    if (this.#isOpen()) this.#sink.onRow(kind, row);
    else this.#held.push(this.#sink.onRow.bind(this.#sink, kind, [...row]));
  }

  /** Each input row may bring a watermark. It writes nothing, so it needs no lease, and only stays behind held rows. */
  onWatermark(time: number): void {
    if (this.#held.length === 0) this.#sink.onWatermark(time);
    else this.#held.push(this.#sink.onWatermark.bind(this.#sink, time));
  }

  onIdle(isIdle: boolean): void {
    if (this.#isOpen()) this.#sink.onIdle(isIdle);
    else this.#held.push(() => this.#sink.onIdle(isIdle));
  }

  room(): Promise<void> | null {
    return this.#isOpen() ? this.#sink.room() : this.#release().then(() => this.#sink.room() ?? undefined);
  }

  async prepare(): Promise<Uint8Array | null> {
    await this.#release();
    return this.#sink.prepare();
  }

  async commit(): Promise<void> {
    await this.#release();
    await this.#sink.commit();
  }

  close(): Promise<void> {
    this.#closed.abort();
    return this.#sink.close();
  }

  #isOpen(): boolean {
    return this.#held.length === 0 && this.#lease.isValid();
  }

  async #release(): Promise<void> {
    await this.#lease.renewed(this.#closed.signal);
    for (const call of this.#held.splice(0)) call();
  }
}
