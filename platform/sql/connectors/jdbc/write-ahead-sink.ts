// Writes the changes of a keyed table only after a checkpoint has stored them. A job that restarts may join and group
// its input in another order, and would then never correct a row that the failed run wrote after its last checkpoint.
import { ByteReader, ByteWriter, OneAtATimeUntilFailure, type TimerHandle } from "@blumfeld/core/base";
import { isRemoval, keyOfColumns, type RowKind, readValue, rowKinds, writeValue } from "../../operators/index.ts";
import { valueForms } from "../../plan/build/object-forms.ts";
import { typeText } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import type { ConnectedTable, Sink, SinkHost } from "../connector.ts";

type Change = readonly [kind: RowKind, row: Row];

/** With this many changed rows, the job waits for a checkpoint before it reads on. */
const heldRowsMax = 10_000;
/** How long a full batch of rows waits for the next checkpoint, before the sink asks for an earlier one. */
const fullBatchWaitMs = 1000;
/** The first byte of what this sink prepares. A sink that writes at once prepares digits. */
const mark = 0;

export class WriteAheadSink implements Sink {
  readonly transaction = null;
  readonly #inner: Sink;
  readonly #host: SinkHost;
  readonly #batchRows: number;
  readonly #keyOf: (row: Row) => unknown;
  readonly #columnsText: string;
  /** The last change of each key since the last checkpoint, the oldest first. */
  readonly #held = new Map<unknown, Change>();
  #rowCount = 0;
  #prepared: readonly Change[] = [];
  #timer: TimerHandle | null = null;
  readonly #writes = new OneAtATimeUntilFailure();

  /** `inner` must replace and delete rows by their key, so that writing a change twice does no harm. */
  constructor(inner: Sink, table: ConnectedTable, batchRows: number, host: SinkHost) {
    this.#inner = inner;
    this.#host = host;
    this.#batchRows = batchRows;
    this.#keyOf = keyOfColumns(table.primaryKey);
    this.#columnsText = table.columns.map(({ name, type }) => `${name} ${typeText(type)}`).join(", ");
  }

  async open(prepared: Uint8Array | null): Promise<void> {
    await this.#inner.open(null);
    if (prepared?.[0] !== mark) return;
    const reader = new ByteReader(Buffer.from(prepared.subarray(1)));
    const [columnsText, changes] = readValue(reader, valueForms) as readonly [string, readonly Change[]];
    if (columnsText === this.#columnsText) await this.#write(changes);
    // The columns can only have changed across a savepoint, and a savepoint is taken after its rows were written.
    else if (changes.length > 0)
      this.#host.logger.warn(
        { columns: columnsText },
        "the checkpoint's last rows have other columns: not written again",
      );
  }

  onRow(kind: RowKind, row: Row): void {
    const key = this.#keyOf(row);
    this.#held.delete(key);
    this.#held.set(key, [isRemoval(kind) ? rowKinds.delete : rowKinds.insert, row]);
    // If the write fails, the next call of `prepare` rejects with its error.
    if (++this.#rowCount === this.#batchRows && this.#host.checkpointEarly !== undefined)
      this.#timer = this.#host.timers.after(fullBatchWaitMs, () => void this.#flush().catch(() => {}));
  }

  onWatermark(): void {}

  onIdle(): void {}

  room(): Promise<void> | null {
    const rowsMax = this.#host.checkpointEarly === undefined ? this.#batchRows : heldRowsMax;
    return this.#held.size < Math.max(rowsMax, this.#batchRows) ? null : this.#flush();
  }

  async prepare(): Promise<Uint8Array> {
    await this.#writes.succeeded();
    this.#prepared = this.#take();
    const writer = new ByteWriter(1024);
    writer.int8(mark);
    writeValue(writer, [this.#columnsText, this.#prepared], valueForms);
    return writer.finishContiguous();
  }

  async commit(): Promise<void> {
    await this.#write(this.#prepared);
    this.#prepared = [];
  }

  close(): Promise<void> {
    this.#timer?.cancel();
    return this.#inner.close();
  }

  /** Has the held rows written: by a checkpoint, or at once while the job cannot take one. */
  async #flush(): Promise<void> {
    const checkpoint = this.#host.checkpointEarly?.() ?? null;
    await (checkpoint ?? this.#write(this.#take()));
  }

  #take(): readonly Change[] {
    const changes = [...this.#held.values()];
    this.#held.clear();
    this.#rowCount = 0;
    this.#timer?.cancel();
    return changes;
  }

  #write(changes: readonly Change[]): Promise<unknown> {
    return this.#writes.run(() => {
      for (const [kind, row] of changes) this.#inner.onRow(kind, row);
      return this.#inner.prepare();
    });
  }
}
