// A snapshot that was interrupted begins again. Sinks replace the rows that have a key, but add the others twice.
import type { Position, SourceRecord } from "@blumfeld/connect";
import { resyncIdOf } from "../../base/log-position.ts";
import { type Loss, staleRows } from "../resync/losses.ts";
import { tableText } from "../table.ts";

/** Whether an offset lies within a snapshot that cannot be continued. An incremental one can. */
function isWithinSnapshot({ last_snapshot_record, snapshot, snapshot_completed }: Position): boolean {
  return (
    Boolean(snapshot) && snapshot !== "INCREMENTAL" && snapshot_completed !== true && last_snapshot_record !== true
  );
}

interface Envelope {
  readonly op: string;
  readonly source: { readonly db: string; readonly schema?: string; readonly table: string };
}

export class RepeatedSnapshot {
  #isRunning = false;

  /** Call this with the offset at which a run of the reader begins. */
  onRun(from: Position | null): void {
    this.#isRunning = from !== null && isWithinSnapshot(from);
  }

  /** Returns a loss for each table without a key that has rows of the repeated snapshot among these records. */
  lossesIn(records: readonly SourceRecord[]): Loss[] {
    const losses = new Map<string, Loss>();
    for (const record of records) {
      const { key, sourceOffset, topic, value } = record;
      if (!this.#isRunning) break;
      const envelope = value as Envelope | null;
      if (envelope?.op !== "r" || resyncIdOf(record) !== null) continue;
      // The snapshot's last row has the offset at which the log begins. Later rows are those of resyncs.
      this.#isRunning = isWithinSnapshot(sourceOffset);
      if (key !== null || losses.has(topic)) continue;
      const { db, schema, table } = envelope.source;
      const id = { namespace: schema ?? db, name: table };
      const text = `${tableText(id)} has no key, and the snapshot began again after an interruption. If it had got to this table, copies have rows twice.`;
      losses.set(topic, staleRows(id, "snapshot", text, "doubtful"));
    }
    return [...losses.values()];
  }
}
