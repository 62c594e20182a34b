// One attempt to read a table again while the log goes on. It orders the table's rows and the table's changes:
//
// - After a truncate record, changes wait until all rows are sent. Those that the rows contain already are dropped. A
//   crash loses the waiting changes, which does no harm: the next attempt begins with a truncate record again.
// - Without one, no delete may be lost. So changes pass at once, and the row of a key that has changed is left out.
//   Only an update that lacks values waits, because a copy may need the row for them.
//
// The connector for the database takes a reading through these states:
//
//   new → holding (`hold`): the table's changes are given to `onChange`
//   holding → filtering (`setSnapshotFilter`): it is known which changes the snapshot contains
//   filtering → sending (`begin`): the truncate record is sent, and then each row (`add`) but the last
//   sending → ended (`end`): the last row is sent, with the header that lets the sinks show the new rows
//   any state → released (`release`): the held changes are sent, and later ones pass again
//
// A truncate record tells the sinks to empty their copies of the table. A reading without one is *rows only*. An update
// *lacks values* if the log has omitted columns, such as large ones that did not change.

import { type Header, type SourceRecord, schemaOf } from "@blumfeld/connect";
import { assert, kibibyte, mebibyte } from "@blumfeld/core/base";
import { resyncHeader, resyncIdOf } from "../../base/log-position.ts";
import { pendingRows, resyncRowsHeader } from "../../base/resync-end.ts";
import type { LockHolder } from "../task/lock-watch.ts";
import type { RecordQueue } from "../task/record-queue.ts";

/** Whether the snapshot contains a change. `group` has the records that were added to the queue together with it. */
export type IsInSnapshot = (record: SourceRecord, group: readonly SourceRecord[]) => boolean;

export interface TableReadingOptions {
  readonly queue: RecordQueue;
  readonly table: string;
  /** Tells this attempt from all others. */
  readonly id: string;
  /** The number of this attempt among all that the connector has made. */
  readonly attempt: number;
  readonly isRowsOnly: boolean;
  /** Whether rows without a key may be sent without a truncate record, because the topic does not have them yet. */
  readonly isFirst: boolean;
  /** `unavailable.value.placeholder`. */
  readonly placeholder: string;
  readonly signal: AbortSignal;
  /** Called when the table's changes begin to be held. All earlier losses are repaired if the reading ends. */
  readonly onHold: () => void;
  /** Called before the first row that has no key and follows no truncate record. */
  readonly onKeylessRows?: () => void;
  /** Aborts `signal`, and starts another attempt. */
  readonly onGiveWay?: () => void;
  readonly heldBytesMax?: number;
  /** Whether a transform may drop the last row. The sinks are then not told to wait for it. */
  readonly mayLoseEnd?: boolean;
}

interface Held {
  readonly record: SourceRecord;
  readonly group: readonly SourceRecord[];
  readonly bytes: number;
}

/** When the waiting changes take this much memory, the whole log waits for the end of the reading. */
const heldBytesMax = 64 * mebibyte;
/** A reading without a truncate record fails if more keys than this change while it runs. */
const changedKeysMax = 1_000_000;
/** An estimate, for the queue's bound. */
const truncateBytes = 1000;
/** The worker may skip a larger row for its size, so such a row ends a reading only if the table has no smaller one. */
const smallRowBytesMax = 16 * kibibyte;

/** JSON that also takes bigints. It serves to compare keys and to search values. */
const textOf = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each));

/** Whether this is an update without all values of its row. `placeholder` is `unavailable.value.placeholder`. */
export function lacksValues({ value }: SourceRecord, placeholder: string): boolean {
  const { after, op } = (value ?? {}) as { readonly after?: unknown; readonly op?: string };
  return op === "u" && (after === null || textOf(after).includes(placeholder));
}

export class TableReading {
  readonly signal: AbortSignal;
  readonly attempt: number;
  /** Whether `hold` was called. A loss that is found until then is repaired by this reading. */
  hasHeld = false;
  rows = 0;
  rowsEstimate: number | null = null;
  readonly #options: TableReadingOptions;
  readonly #header: Header;
  #isHolding = false;
  #hasBegun = false;
  #isRepeatable = true;
  #isInSnapshot: IsInSnapshot | null = null;
  #held: Held[] = [];
  #heldBytes = 0;
  #skippedRows = 0;
  /** The truncate record or the row that is kept for the end. Its headers depend on whether a further row follows. */
  #unsent: Pick<Held, "bytes" | "record"> | null = null;
  /** Set while the log waits because too many changes are held. */
  #room: { readonly promise: Promise<void>; readonly resume: () => void } | null = null;
  /** Without a truncate record: the keys for which a change has already sent the whole row or its deletion. */
  readonly #changedKeys = new Set<string>();
  /** Without a truncate record: the keys whose updates are held, because they lack values. */
  readonly #heldKeys = new Set<string>();
  #headers: { readonly given: readonly Header[]; readonly sent: readonly Header[] } | null = null;

  constructor(options: TableReadingOptions) {
    this.#options = options;
    this.signal = options.signal;
    this.attempt = options.attempt;
    this.#header = { name: resyncHeader, schema: schemaOf("string"), value: options.id };
  }

  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** The reading's part in `watchingLocks`. */
  get lockHolder(): Pick<LockHolder, "giveWay" | "isRepeatable" | "rowCount"> {
    return {
      isRepeatable: () => this.#isRepeatable,
      rowCount: () => this.rows,
      giveWay: () => {
        if (!this.signal.aborted) this.#options.onGiveWay?.();
      },
    };
  }

  /**
   * Step 1: begins to hold back the table's changes. Call this when the log is read up to the moment at which the
   * reading began, and then take the snapshot.
   */
  hold(): void {
    if (this.signal.aborted) return;
    this.#isHolding = true;
    this.hasHeld = true;
    this.#options.onHold();
  }

  /**
   * Step 2: sets the test for whether the snapshot already contains a change, and drops such changes if they are held.
   * If the log was paused because too many were held, it resumes. The caller then waits until the log is read up to the
   * snapshot.
   */
  setSnapshotFilter(isInSnapshot: IsInSnapshot): void {
    this.#isInSnapshot = isInSnapshot;
    this.#held = this.#held.filter(({ group, record }) => !isInSnapshot(record, group));
    this.#resumeLog();
  }

  /** Step 3: takes the truncate record, if the reading has one. It is sent when the first row is read, or by `end`. */
  async begin(truncate: SourceRecord, rowsEstimate: number | null): Promise<void> {
    this.signal.throwIfAborted();
    this.#hasBegun = true;
    this.rowsEstimate = rowsEstimate;
    if (this.#options.isRowsOnly) return;
    this.#unsent = { record: { ...truncate, isForEveryPartition: true }, bytes: truncateBytes };
  }

  /**
   * Step 4: sends a row of the snapshot. In a rows-only reading, a row is skipped if a change of its key was sent
   * meanwhile, because the row may be older. If this returns a promise, the queue is full, and the next row must wait.
   */
  add(row: SourceRecord, bytes: number): Promise<void> | null {
    const { isFirst, isRowsOnly, table } = this.#options;
    this.signal.throwIfAborted();
    this.rows++;
    if (!isRowsOnly) {
      if (this.rows > 1 && bytes > Math.max(smallRowBytesMax, this.#unsent!.bytes))
        return this.#send(row, this.#headersOf(row), bytes);
      const room = this.#sendUnsent(this.rows === 1 ? pendingRows : null);
      this.#unsent = { record: row, bytes };
      return room;
    }
    if (row.key === null && !isFirst)
      throw new Error(`${table} has no key, so without a truncate record its copies would get each row twice`);
    // Without a key and a truncate record, another attempt would give the copies this row twice.
    if (row.key === null && this.#isRepeatable) {
      this.#isRepeatable = false;
      this.#options.onKeylessRows?.();
    }
    if (this.#changedKeys.size > changedKeysMax)
      throw new Error(`more than ${changedKeysMax} rows of ${table} have changed meanwhile; try it at a quieter time`);
    const isOutdated = this.#changedKeys.size > 0 && this.#changedKeys.has(textOf(row.key));
    return isOutdated ? null : this.#send(row, row.headers, bytes);
  }

  /**
   * Step 5: sends the last row, or the truncate record of an empty table. `flush` resolves when Kafka has the earlier
   * records, so a sink that gets the last row can read all others, in whichever partitions they are.
   */
  async end(flush: () => Promise<void>): Promise<void> {
    if (this.#unsent === null) return;
    await flush();
    this.signal.throwIfAborted();
    const skippedBefore = this.#skippedRows;
    await this.#sendUnsent(this.rows === 0 ? null : String(this.rows - skippedBefore));
    if (this.#unsent.bytes <= smallRowBytesMax && skippedBefore === 0) return;
    await flush();
    if (this.#skippedRows > skippedBefore)
      throw new Error("even its smallest row is too large for Kafka; blum notice list shows the limit and the repair");
  }

  /** Call this for a record that the worker has skipped, so that the sinks do not wait for it. */
  onSkipped(record: SourceRecord): void {
    if (resyncIdOf(record) === this.#options.id) this.#skippedRows++;
  }

  /** `rows` is the value of the header that marks both ends of the reading, or null for a record without it. */
  #sendUnsent(rows: string | null): Promise<void> | null {
    assert(this.#unsent !== null, "a reading begins before it gets rows");
    const { bytes, record } = this.#unsent;
    const headers = this.#headersOf(record);
    if (rows === null || this.#options.mayLoseEnd) return this.#send(record, headers, bytes);
    return this.#send(record, [...headers, { ...this.#header, name: resyncRowsHeader, value: rows }], bytes);
  }

  /**
   * Takes a change of the table from the log, and returns true if the caller is to send it now. Otherwise the change is
   * dropped because the snapshot contains it, or is held until `release`. `group` has the records that were queued
   * together with it.
   */
  onChange(record: SourceRecord, group: readonly SourceRecord[], bytes: number): boolean {
    if (this.#options.isRowsOnly && record.key !== null) {
      const passes = this.#admitInRowsOnly(record);
      if (passes) return true;
    }
    if (this.#isInSnapshot?.(record, group) === true) return false;
    this.#held.push({ record, group, bytes });
    this.#heldBytes += bytes;
    return false;
  }

  /**
   * Provides back-pressure: returns a promise for which the log has to wait because too many changes are held, or null.
   * Between `setSnapshotFilter` and `begin` it is always null: the reading then waits for the log, so both would wait
   * forever.
   */
  get room(): Promise<void> | null {
    if (this.#heldBytes < (this.#options.heldBytesMax ?? heldBytesMax)) return null;
    if (this.#isInSnapshot !== null && !this.#hasBegun) return null;
    if (this.#room === null) {
      let resume = (): void => {};
      const promise = new Promise<void>((resolve) => {
        resume = resolve;
      });
      this.#room = { promise, resume };
    }
    return this.#room.promise;
  }

  /**
   * Sends the changes that have waited, and holds no further ones. Call this also if the reading has failed. A held
   * change is skipped if a later change of its key has overtaken it.
   */
  async release(): Promise<void> {
    // More changes may be held while this waits for room in the queue.
    while (this.#held.length > 0 && !this.signal.aborted) {
      const held = this.#held.splice(0);
      for (const { bytes, record } of held) {
        if (this.signal.aborted || this.#isOvertaken(record)) continue;
        const room = this.#send(record, record.headers, bytes);
        if (room !== null) await room;
      }
    }
    this.#isHolding = false;
    this.#resumeLog();
  }

  /**
   * Decides whether a change is sent at once (true) or held (false) during a rows-only reading. It is held if it lacks
   * values and no earlier change has sent its row, because the copies may not have that row yet. The key of a change
   * that is sent goes into `#changedKeys`, so that the snapshot's older row for it is skipped.
   */
  #admitInRowsOnly(change: SourceRecord): boolean {
    const key = textOf(change.key);
    if (!this.#changedKeys.has(key) && lacksValues(change, this.#options.placeholder)) {
      this.#heldKeys.add(key);
      return false;
    }
    this.#heldKeys.delete(key);
    if (this.#changedKeys.size <= changedKeysMax) this.#changedKeys.add(key);
    return true;
  }

  /**
   * Whether a held update is obsolete, because a later change of its key was sent while it waited. `#admitInRowsOnly`
   * has then removed the key from `#heldKeys`. That happens only in a rows-only reading.
   */
  #isOvertaken({ key }: SourceRecord): boolean {
    return this.#options.isRowsOnly && key !== null && !this.#heldKeys.has(textOf(key));
  }

  #resumeLog(): void {
    this.#room?.resume();
    this.#room = null;
  }

  /**
   * Returns the record's headers with the id of this reading. Rows usually share their headers, so the result is
   * cached.
   */
  #headersOf({ headers }: SourceRecord): readonly Header[] {
    if (this.#headers?.given !== headers) this.#headers = { given: headers, sent: [...headers, this.#header] };
    return this.#headers.sent;
  }

  /** Queues a record with the log's latest offset, so that storing it never moves the connector's position back. */
  #send(record: SourceRecord, headers: readonly Header[], bytes: number): Promise<void> | null {
    const { queue } = this.#options;
    return queue.push([{ ...record, headers, sourceOffset: queue.lastOffset ?? record.sourceOffset }], bytes);
  }
}
