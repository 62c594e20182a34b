// One attempt to read a table again while the log goes on. It orders the table's rows and the table's changes:
//
// - After a truncate record, changes wait until all rows are sent. Those that the rows contain already are dropped. A
//   crash loses the waiting changes, which does no harm: the next attempt begins with a truncate record again.
// - Without one, no delete may be lost. So changes pass at once, and the row of a key that has changed is left out.
//   Only an update that lacks values waits, because a copy may need the row for them.
import { type Header, type SourceRecord, schemaOf } from "@blumfeld/connect";
import { resyncHeader } from "../../base/log-position.ts";
import type { RecordQueue } from "../task/record-queue.ts";

/** Whether the rows contain a change. `group`: the records that were added to the queue together with it. */
export type IsSeen = (record: SourceRecord, group: readonly SourceRecord[]) => boolean;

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
  readonly heldBytesMax?: number;
}

interface Held {
  readonly record: SourceRecord;
  readonly group: readonly SourceRecord[];
  readonly bytes: number;
}

/** When the waiting changes take this much memory, the whole log waits for the end of the reading. */
const heldBytesMax = 64 * 1024 * 1024;
const changedKeysMax = 1_000_000;

const textOf = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each));

/** Whether this is an update without all values of its row. `placeholder`: `unavailable.value.placeholder`. */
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
  #isSeen: IsSeen | null = null;
  #held: Held[] = [];
  #heldBytes = 0;
  #room: { readonly promise: Promise<void>; readonly give: () => void } | null = null;
  /** Without a truncate record: the keys whose whole row or deletion a change has sent, and those whose updates wait. */
  readonly #changed = new Set<string>();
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

  /** Step 1: call this when the log is read up to the moment at which the reading began, and then take the snapshot. */
  hold(): void {
    if (this.signal.aborted) return;
    this.#isHolding = true;
    this.hasHeld = true;
    this.#options.onHold();
  }

  /** Step 2: tells which changes the snapshot contains. Then wait until the log is read up to the snapshot. */
  divide(isSeen: IsSeen): void {
    this.#isSeen = isSeen;
    this.#held = this.#held.filter(({ group, record }) => !isSeen(record, group));
    this.#giveRoom();
  }

  /** Step 3: sends the truncate record, if the reading has one. */
  async begin(truncate: SourceRecord, rowsEstimate: number | null): Promise<void> {
    this.signal.throwIfAborted();
    this.#hasBegun = true;
    this.rowsEstimate = rowsEstimate;
    if (this.#options.isRowsOnly) return;
    await this.#send({ ...truncate, isForEveryPartition: true }, this.#headersOf(truncate), 1000);
  }

  /** Step 4: sends a row. If it returns a promise, the next row waits for that. */
  add(row: SourceRecord, bytes: number): Promise<void> | null {
    const { isFirst, isRowsOnly, table } = this.#options;
    this.signal.throwIfAborted();
    this.rows++;
    if (!isRowsOnly) return this.#send(row, this.#headersOf(row), bytes);
    if (row.key === null && !isFirst)
      throw new Error(`${table} has no key, so without a truncate record its copies would get each row twice`);
    if (this.#changed.size > changedKeysMax)
      throw new Error(`more than ${changedKeysMax} rows of ${table} have changed meanwhile; try it at a quieter time`);
    return this.#changed.size > 0 && this.#changed.has(textOf(row.key)) ? null : this.#send(row, row.headers, bytes);
  }

  /** Takes a change of the table from the log. Returns true if it is to be sent now. */
  offer(record: SourceRecord, group: readonly SourceRecord[], bytes: number): boolean {
    if (this.#options.isRowsOnly && record.key !== null && this.#passes(record)) return true;
    if (this.#isSeen?.(record, group) === true) return false;
    this.#held.push({ record, group, bytes });
    this.#heldBytes += bytes;
    return false;
  }

  /** A promise for which the log has to wait; null if it need not. It never waits while the reading waits for it. */
  get room(): Promise<void> | null {
    if (this.#heldBytes < (this.#options.heldBytesMax ?? heldBytesMax)) return null;
    if (this.#isSeen !== null && !this.#hasBegun) return null;
    if (this.#room === null) {
      let give = (): void => {};
      const promise = new Promise<void>((resolve) => {
        give = resolve;
      });
      this.#room = { promise, give };
    }
    return this.#room.promise;
  }

  /** Sends the changes that have waited, and holds no further ones. Call this also if the reading has failed. */
  async release(): Promise<void> {
    while (this.#held.length > 0 && !this.signal.aborted)
      for (const { bytes, record } of this.#held.splice(0)) {
        const room =
          this.signal.aborted || this.#isOvertaken(record) ? null : this.#send(record, record.headers, bytes);
        if (room !== null) await room;
      }
    this.#isHolding = false;
    this.#giveRoom();
  }

  #passes(change: SourceRecord): boolean {
    const key = textOf(change.key);
    if (!this.#changed.has(key) && lacksValues(change, this.#options.placeholder)) {
      this.#heldKeys.add(key);
      return false;
    }
    this.#heldKeys.delete(key);
    if (this.#changed.size <= changedKeysMax) this.#changed.add(key);
    return true;
  }

  /** Whether a later change of the key has passed while this one waited. */
  #isOvertaken({ key }: SourceRecord): boolean {
    return this.#options.isRowsOnly && key !== null && !this.#heldKeys.has(textOf(key));
  }

  #giveRoom(): void {
    this.#room?.give();
    this.#room = null;
  }

  #headersOf({ headers }: SourceRecord): readonly Header[] {
    if (this.#headers?.given !== headers) this.#headers = { given: headers, sent: [...headers, this.#header] };
    return this.#headers.sent;
  }

  #send(record: SourceRecord, headers: readonly Header[], bytes: number): Promise<void> | null {
    const { queue } = this.#options;
    return queue.push([{ ...record, headers, sourceOffset: queue.lastOffset ?? record.sourceOffset }], bytes);
  }
}
