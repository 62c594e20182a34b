// Keeps a table of changes equal to its database although its topic has several partitions: follows each truncate
// once, leaves out the changes that a truncate or a later change has outdated, and raises notices for the rest.
import {
  afterTruncate,
  CopyNotices,
  isNewTruncate,
  isOutdated,
  isSameTruncate,
  KeyOrder,
  type LastTruncate,
  type Mark,
  parseTruncate,
  positionOfSource,
  resyncHeader,
  sourceTableOf,
  truncateText,
} from "@blumfeld/connectors/changes";
import { OneAtATimeUntilFailure } from "@blumfeld/core/base";
import { cursorHeaders, type RecordCursor } from "@blumfeld/core/model";
import type { KeptTable } from "../../operators/index.ts";
import type { ConnectorHost } from "../connector.ts";

/** What is known about one partition. */
interface Lane {
  /** The last truncate that was met here. */
  passed: Mark | null;
  /** The timestamp of the last record that was applied. */
  appliedMs: number;
  /** Whether the last change was left out. Its tombstone then is, too. */
  isBehind: boolean;
  /** Whether a record's `source` was looked at. */
  isIdentified: boolean;
}

export class ChangeOrder {
  readonly #topic: string;
  /** Returns the field `source` of the record at the cursor. That costs as much as reading its row. */
  readonly #sourceOf: (cursor: RecordCursor) => unknown;
  readonly #notices: CopyNotices;
  readonly #lanes = new Map<number, Lane>();
  /** One source writes all partitions, so the timestamps of its records have the order of the database's log. */
  readonly #keys = new KeyOrder<number>((a, b) => a < b);
  #last: { readonly text: string; readonly truncate: LastTruncate | null } = { text: "", truncate: null };
  /** The table in the database; null before it is known, and if the records are not Debezium's. */
  #table: string | null = null;
  #storing: OneAtATimeUntilFailure | null = null;
  #isStoreDue = false;
  #openedCount = 0;
  readonly #beganMs: number;

  constructor(
    topic: string,
    sourceOf: (cursor: RecordCursor) => unknown,
    host: Pick<ConnectorHost, "notices" | "now">,
  ) {
    this.#beganMs = host.now();
    this.#topic = topic;
    this.#sourceOf = sourceOf;
    this.#notices = new CopyNotices(host.notices);
  }

  /** Settles when the notices so far are stored. Null if there were none since the last call. */
  takeStoring(): Promise<void> | null {
    const storing = this.#storing;
    this.#storing = null;
    return storing?.succeeded() ?? null;
  }

  /** Whether the record at the cursor is to be read. */
  admits(cursor: RecordCursor, partition: number, kept: KeptTable): boolean {
    const lane = this.#laneOf(partition, kept, cursor);
    if (kept.splitCount === 1) return true;
    const last = this.#lastOf(kept);
    if (last !== null && cursor.valueLength >= 0)
      lane.isBehind = isOutdated(this.#markOf(cursor), last, isSameTruncate(last, lane.passed));
    if (lane.isBehind) return false;
    const { key, timestamp } = cursor;
    if (key !== null && this.#table !== null) {
      const verdict = this.#keys.judge({ key, partition, position: timestamp, timestamp }, kept.splitCount);
      if (verdict === "outdated") return false;
      if (verdict === "unknown") this.#tell(() => this.#notices.doubtOrder(this.#placeOf(partition)));
    }
    lane.appliedMs = timestamp;
    return true;
  }

  /** Follows the truncate at the cursor. Returns false, and changes nothing, if the job cannot. */
  onTruncate(cursor: RecordCursor, partition: number, kept: KeptTable): boolean {
    const mark = this.#markOf(cursor);
    if (mark.position === null) return false;
    const last = this.#lastOf(kept);
    // In a single partition, whatever is repeated after a truncate is followed by the truncate again.
    if (kept.splitCount === 1 || isNewTruncate(mark, last)) {
      if (!kept.isComplete) return false;
      kept.truncate(truncateText(afterTruncate(mark, last)));
      for (const [other, { appliedMs }] of this.#lanes)
        if (other !== partition && appliedMs > cursor.timestamp)
          this.#tell(() => this.#notices.missLaterRows(this.#placeOf(other)));
    }
    this.#lanes.get(partition)!.passed = mark;
    const place = this.#placeOf(partition);
    this.#afterStored(() => this.#notices.withdraw(["order", "emptied"], place));
    if (mark.resyncId !== null) this.#afterStored(() => this.#notices.withdrawGaps(place, kept.splitCount));
    return true;
  }

  /** Raises a notice if the table's primary key is only a part of the records' keys, which have these fields. */
  checkKey(names: readonly string[], own: readonly string[], partition: number): void {
    if (this.#table !== null && names.length > own.length && own.every((name) => names.includes(name)))
      this.#tell(() => this.#notices.doubtKey(this.#placeOf(partition), names, own.length));
  }

  #laneOf(partition: number, kept: KeptTable, cursor: RecordCursor): Lane {
    let lane = this.#lanes.get(partition);
    if (lane === undefined) {
      lane = { passed: null, appliedMs: Number.NEGATIVE_INFINITY, isBehind: false, isIdentified: false };
      this.#lanes.set(partition, lane);
    }
    if (!lane.isIdentified && cursor.valueLength >= 0) {
      lane.isIdentified = true;
      const source = this.#sourceOf(cursor);
      if (positionOfSource(source) !== null) this.#table ??= sourceTableOf(source) ?? this.#topic;
    }
    for (; this.#openedCount < kept.splitCount; this.#openedCount++)
      this.#keys.onOpened(this.#openedCount, kept.isResumed ? this.#beganMs : Number.NEGATIVE_INFINITY);
    return lane;
  }

  #lastOf({ lastTruncate: text }: KeptTable): LastTruncate | null {
    if (text !== this.#last.text) this.#last = { text, truncate: parseTruncate(text) };
    return this.#last.truncate;
  }

  #markOf(cursor: RecordCursor): Mark {
    const header =
      cursor.headerCount === 0 ? undefined : cursorHeaders(cursor).findLast(({ key }) => key === resyncHeader);
    const resyncId = header?.value ? Buffer.from(header.value).toString() : null;
    return { position: positionOfSource(this.#sourceOf(cursor)), resyncId };
  }

  #placeOf(partition: number) {
    return { topic: this.#topic, partition, table: this.#table ?? this.#topic };
  }

  #tell(add: () => void): void {
    add();
    if (this.#notices.hasUnsent && !this.#isStoreDue) {
      this.#isStoreDue = true;
      this.#afterStored(() => {
        this.#isStoreDue = false;
        return this.#notices.store();
      });
    }
  }

  #afterStored(work: () => Promise<void>): void {
    this.#storing ??= new OneAtATimeUntilFailure();
    // The caller of `takeStoring` gets the error.
    this.#storing.run(work).catch(() => {});
  }
}
