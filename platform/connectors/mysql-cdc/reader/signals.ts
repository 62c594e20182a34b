// Acts on the rows of the signal table: requests, such as for a snapshot of some tables, and the marks that incremental snapshots write there.
import type { Logger } from "@blumfeld/core/base";
import {
  type IncrementalSnapshot,
  parseSignal,
  parseSnapshotRequest,
  type Row,
  type Signal,
  type SignalRow,
  type Table,
  type TableId,
  tableText,
  textsOf,
  unavailable,
  windowMarks,
} from "../../cdc/index.ts";
import type { StatementEffect } from "../ddl/statements.ts";
import { idOf } from "./schema-store.ts";

export class Signals {
  readonly #table: string;
  readonly #snapshot: IncrementalSnapshot;
  readonly #logger: Logger;

  /** `table`: the name of the signal table, from `signal.data.collection`. */
  constructor(table: string, snapshot: IncrementalSnapshot, logger: Logger) {
    this.#table = table;
    this.#snapshot = snapshot;
    this.#logger = logger;
  }

  isTable(id: TableId): boolean {
    return tableText(id) === this.#table;
  }

  onChange(table: Table, row: Row): void {
    if (this.#snapshot.isRunning) this.#snapshot.onChange(table, row);
  }

  /** Call this when a statement in the binlog has altered, emptied or dropped tables. `effects`: what the statement has changed. */
  onStatement(effects: readonly StatementEffect[]): void {
    for (const effect of effects)
      for (const change of effect.kind === "schema" ? effect.changes : effect.kind === "rows" ? [] : [effect]) {
        this.#snapshot.onAltered(idOf(change.table));
        if ("previous" in change && change.previous !== null) this.#snapshot.onAltered(idOf(change.previous));
      }
  }

  get isSnapshotRunning(): boolean {
    return this.#snapshot.isRunning;
  }

  /** Whether a new row of the signal table is a mark that an incremental snapshot has written. Other rows are signals. */
  isMark(row: Row): boolean {
    return markOf(row) !== null;
  }

  /**
   * Call this for each new mark that an incremental snapshot has written to the signal table. If it is the mark that was written after a chunk was read, `send`
   * is called for each row of the chunk.
   */
  onMark(row: Row, send: (table: Table, row: Row) => void): void {
    const mark = markOf(row);
    if (mark !== null) this.#snapshot.onMark(mark, String(row[0]).replace(/-(open|close)$/, ""), send);
  }

  /** Carries out a signal. Call this for each new row of the signal table, except for the marks that an incremental snapshot writes there. */
  answerRow([id, type, data]: Row): Promise<void> {
    return this.answer({
      id: String(id),
      type: String(type),
      data: data === null || data === undefined || data === unavailable ? null : String(data),
    });
  }

  /** Carries out a signal from the signal table, a topic or a file. */
  async answer({ data, id, type }: SignalRow): Promise<void> {
    try {
      await this.#run(parseSignal(id, type, data));
    } catch (error) {
      // A signal with a mistake is logged and left out. It must not end the connector.
      this.#logger.warn({ signal: id, type, error }, "a signal cannot be carried out");
    }
  }

  async #run(signal: Signal): Promise<void> {
    const { data, id, type } = signal;
    if (type === "execute-snapshot") {
      // A signal may ask for a blocking snapshot. It is read in chunks too, as an incremental one: the records are the same, and after a restart it continues
      // where it was.
      await this.#snapshot.add(parseSnapshotRequest(signal));
    } else if (type === "stop-snapshot") this.#snapshot.stop(textsOf(data["data-collections"]));
    else if (type === "pause-snapshot") this.#snapshot.pause();
    else if (type === "resume-snapshot") this.#snapshot.resume();
    else if (type === "log") this.#logger.info({ signal: id }, String(data.message ?? ""));
    else this.#logger.warn({ signal: id, type }, "the signal's type is unknown; it is skipped");
  }
}

function markOf([, type]: Row): "open" | "close" | null {
  return type === windowMarks.open ? "open" : type === windowMarks.close ? "close" : null;
}
