// Notices when a field that a job reads stops arriving, as after a producer has renamed it. JSON has no error for that:
// the column is NULL from then on, and a sum over it stands still.
import type { NoticeBoard } from "@blumfeld/service/notices";
import type { Field } from "../../types/index.ts";
import type { Row, Value } from "../../values/value.ts";
import type { SourceOutput } from "../connector.ts";

/** A field counts as regular when it has arrived this often. */
const regularCount = 10;
/** A regular field has stopped if this many records in a row lack it, and `gapFactor` times as many as ever before. */
const gapMin = 20;
const gapFactor = 10;
const subject = "missing-fields";

class WatchedField {
  readonly name: string;
  readonly index: number;
  readonly inner: readonly WatchedField[];
  count = 0;
  longestGap = 0;
  /** The value of `longestGap` in the job's notes. */
  notedGap: number | null = null;
  /** How many records lack the field that are newer than its last value. */
  #gap = 0;
  #gapSinceMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor({ name, type }: Field, index: number, prefix: string) {
    this.name = prefix + name;
    this.index = index;
    this.inner =
      type.kind === "ROW" ? type.fields.map((field, at) => new WatchedField(field, at, `${this.name}.`)) : [];
  }

  get isInGap(): boolean {
    return this.count >= regularCount && this.#gap > this.longestGap;
  }

  get hasStopped(): boolean {
    return this.count >= regularCount && this.#gap >= Math.max(gapMin, gapFactor * this.longestGap);
  }

  /** Times decide what is newer, because the older records of one partition may be read after the newer ones of another. */
  onValue(value: Value, timeMs: number): void {
    if (value === null) {
      // The records from before the field was introduced say nothing about how regular it is.
      if (this.count > 0 && timeMs >= this.#lastMs && this.#gap++ === 0) this.#gapSinceMs = timeMs;
      return;
    }
    this.count++;
    if (timeMs > this.#lastMs) this.#lastMs = timeMs;
    if (this.#gap > 0 && timeMs >= this.#gapSinceMs) {
      this.longestGap = Math.max(this.longestGap, this.#gap);
      this.#gap = 0;
    }
    if (this.inner.length > 0) onFields(this.inner, value as Row, timeMs);
  }
}

function onFields(fields: readonly WatchedField[], row: Row, timeMs: number): void {
  // An iterator would be allocated for each row, until V8 has optimized the loop.
  for (let at = 0; at < fields.length; at++) fields[at]!.onValue(row[fields[at]!.index] ?? null, timeMs);
}

const flattened = (field: WatchedField): WatchedField[] => [field, ...field.inner.flatMap(flattened)];

export class ArrivingFields {
  readonly #table: string;
  readonly #columns: readonly WatchedField[];
  readonly #all: readonly WatchedField[];
  #notes: SourceOutput["notes"];
  /** The fields of the last notice. Null: this run has not looked yet. */
  #noticed: string | null = null;

  /** `columns` has the fields by their places in the rows, and null for the other columns. */
  constructor(table: string, columns: readonly (Field | null)[]) {
    this.#table = table;
    this.#columns = columns.flatMap((column, at) => (column === null ? [] : new WatchedField(column, at, "")));
    this.#all = this.#columns.flatMap(flattened);
  }

  /** The notes of a checkpoint say which fields are regular, since a job is often restarted when its producers change. */
  useNotes(notes: SourceOutput["notes"]): void {
    this.#notes = notes;
    for (const field of this.#all) {
      const longestGap = notes?.get(noteOf(field)) ?? null;
      if (longestGap !== null) Object.assign(field, { count: regularCount, longestGap });
    }
  }

  onRow(row: Row, timeMs: number): void {
    onFields(this.#columns, row, timeMs);
  }

  /** Call this after each batch. Returns null if there is nothing to store. */
  store(board: Pick<NoticeBoard, "raise"> & Partial<NoticeBoard>): Promise<void> | null {
    let names = "";
    for (const field of this.#all) {
      if (field.count >= regularCount && field.notedGap !== field.longestGap) {
        field.notedGap = field.longestGap;
        this.#notes?.set(noteOf(field), field.longestGap);
      }
      if (field.hasStopped) names += names === "" ? field.name : `, ${field.name}`;
    }
    // After a restart, a stored notice stays until the fields have really returned.
    if (names === (this.#noticed ?? "") && (this.#noticed !== null || this.#all.some(({ isInGap }) => isInGap)))
      return null;
    this.#noticed = names;
    if (names === "") return board.list?.().some((each) => each.subject === subject) ? board.withdraw!(subject) : null;
    return board.raise({
      subject,
      kind: "doubtful",
      text: `The newest records of ${this.#table} no longer have a value for ${names}, which the job reads as NULL. If a producer has renamed or removed the field, change the query. If the field is optional, dismiss this notice.`,
    });
  }
}

const noteOf = ({ name }: WatchedField): string => `field/${name}`;
