// Compares the rows of a table and its copy while both change. One reading of each gives the ranges of keys that
// differ, and a second one their rows. Such a row is equal as soon as the copy has a state that the source was seen to
// have. It differs if it has stayed the same on both sides while the copy has caught up with the source.
//
// These are the steps of a comparison, as `progress` shows them:
//
//   source → copy: both sides are summed at the same time, and the source has ended
//   copy → locating: the rows of one batch of differing ranges are read; those that differ become *suspects*
//   locating → waiting: the suspects are read again, until each is equal or different, or the time is over
//   waiting → locating: all were equal, and another batch is left
import { sum } from "@blumfeld/core/base";
import type { Cell, ComparedColumn, RowsRequest } from "../api/comparison.ts";
import { RetriableError } from "../api/connector.ts";
import { RangeSums, RowChecksum, rangeCount } from "./checksums.ts";
import type { ComparedRows, RowDifference, VerificationProgress } from "./verification.ts";

const sides = ["source", "copy"] as const;
type Side = (typeof sides)[number];

export interface ComparisonOptions extends Record<Side, { read(request: RowsRequest): Promise<void> }> {
  /** The columns of the key come first. */
  readonly columns: readonly ComparedColumn[];
  readonly keyCount: number;
  readonly rowsEstimate: number | null;
  readonly waitMs: number;
  readonly signal: AbortSignal;
  /** Resolves with a function that says why the copy may lack changes until a second ago; null once it has them. */
  mark(): Promise<() => Promise<string | null>>;
  nowMs(): number;
  /** Rejects when `signal` aborts. */
  sleep(ms: number): Promise<void>;
  readonly batchRowsMax?: number;
}

const differencesShownMax = 100;
const batchRowsMaxDefault = 200_000;
const shownCharactersMax = 200;
/** How often the copy may catch up with rows that have changed again meanwhile. */
const roundsMax = 5;
const statesSeenMax = 16;
const markDelayMs = 1000;
const pollMs = 500;
/** While it waits, the comparison rests this many times as long as its last reading took. */
const restFactor = 4;

/** The state of a key on one side is its row's checksum, or one of these. */
const absent = 0;
const repeated = -1;

/** A key whose rows differed, which may only be because a change was still on its way to the copy. */
interface Suspect {
  readonly range: number;
  /** The states that the source has had, the newest last. */
  readonly seen: number[];
  /** The state that the copy had when it was last read. */
  copy: number;
  /** Whether neither side has changed since the last mark. */
  isSteady: boolean;
}

/** What one side has for the suspects, by their keys. */
interface Found {
  readonly states: Map<string, number>;
  /** The cells of a few rows. */
  readonly rows: Map<string, readonly Cell[]>;
}

interface Search {
  /** A 1 for each range whose rows are wanted. */
  readonly ranges: Uint8Array;
  /** If set, only these rows are wanted. */
  readonly keys?: ReadonlyMap<string, unknown>;
  readonly signal: AbortSignal;
  /** `cell` is valid only during the call. */
  onFound(key: string, range: number, state: number, cell: (column: number) => Cell): void;
}

export class Comparison {
  readonly #parts: ComparisonOptions;
  readonly #checksum = new RowChecksum();
  readonly #differences: RowDifference[] = [];
  #differenceCount = 0;
  #step: VerificationProgress["step"] = "source";
  /** How many rows the present step has read. */
  #rows = { source: 0, copy: 0 };
  #rowsEstimate: number | null;
  #waiting: { readonly count: number; readonly reason: string | null } = { count: 0, reason: null };

  constructor(parts: ComparisonOptions) {
    this.#parts = parts;
    this.#rowsEstimate = parts.rowsEstimate;
  }

  get progress(): VerificationProgress {
    const step = this.#step;
    const { copy, source } = this.#rows;
    if (step === "waiting")
      return { step, rows: this.#waiting.count, rowsEstimate: null, waitingFor: this.#waiting.reason };
    const rows = step === "locating" ? source + copy : this.#rows[step];
    return { step, rows, rowsEstimate: this.#rowsEstimate, waitingFor: null };
  }

  /** Runs the comparison. It ends after the first batch of ranges that has a difference or leaves rows in doubt. */
  async run(): Promise<ComparedRows> {
    const sums = await this.#sumBothSides().catch(async (error: unknown) => {
      if (!(error instanceof RetriableError)) throw error;
      // A resync that is still on its way may repair a copy that cannot be read now.
      await this.#untilCaughtUp();
      return this.#sumBothSides();
    });
    const { copy: copyRows, source: sourceRows } = this.#rows;
    this.#rowsEstimate = sourceRows + copyRows;
    const batches = sums.differing(this.#parts.batchRowsMax ?? batchRowsMaxDefault);
    sums.release();
    let unsettled: ComparedRows["unsettled"] = null;
    while (batches.length > 0 && this.#differenceCount === 0 && unsettled === null) {
      const suspects = await this.#locate(batches.shift()!);
      unsettled = await this.#settle(suspects);
    }
    const rangesLeft = sum(batches, ({ length }) => length);
    const differenceCount = this.#differenceCount;
    const differences = this.#differences;
    return { sourceRows, copyRows, differenceCount, differences, unsettled, rangesLeft };
  }

  async #sumBothSides(): Promise<RangeSums> {
    const sums = new RangeSums();
    await this.#onBothSides((side, signal) => this.#sum(side, sums, signal));
    return sums;
  }

  /** Resolves when the copy has the source's changes until now, or after `waitMs`. */
  async #untilCaughtUp(): Promise<void> {
    const { mark, nowMs, sleep, waitMs } = this.#parts;
    const deadlineMs = nowMs() + waitMs;
    await sleep(markDelayMs);
    const whyBehind = await mark();
    while (nowMs() < deadlineMs && (await whyBehind()) !== null) await sleep(pollMs);
  }

  /** Reads both at once, so that neither server waits for the other. The failure of one ends the other. */
  async #onBothSides(read: (side: Side, signal: AbortSignal) => Promise<void>): Promise<void> {
    const failing = new AbortController();
    const signal = AbortSignal.any([this.#parts.signal, failing.signal]);
    this.#rows = { source: 0, copy: 0 };
    await Promise.all(sides.map((side) => read(side, signal).catch((error: unknown) => failing.abort(error))));
    failing.signal.throwIfAborted();
  }

  /** Reads all rows of one side, and adds their checksums to the sums of their ranges. */
  async #sum(side: Side, sums: RangeSums, signal: AbortSignal): Promise<void> {
    const { columns, keyCount } = this.#parts;
    const checksum = this.#checksum;
    const rows = this.#rows;
    const isSource = side === "source";
    const onRow: RowsRequest["onRow"] = (cell, write) => {
      const range = checksum.begin(keyCount, cell, write);
      checksum.add(keyCount, columns.length, cell, write);
      sums.add(range, checksum, isSource ? 1 : -1);
      if (isSource) rows.source++;
      else rows.copy++;
    };
    await this.#parts[side].read({ columns, signal, onRow });
    if (!isSource) return;
    this.#step = "copy";
    this.#rowsEstimate = rows.source;
  }

  /** Reads one side, and calls `onFound` for each wanted row. A key is the JSON of its cells. */
  #search(side: Side, { keys, onFound, ranges, signal }: Search): Promise<void> {
    const { columns, keyCount } = this.#parts;
    const checksum = this.#checksum;
    const rows = this.#rows;
    const isSource = side === "source";
    const onRow: RowsRequest["onRow"] = (cell, write) => {
      if (isSource) rows.source++;
      else rows.copy++;
      const range = checksum.begin(keyCount, cell, write);
      if (ranges[range] === 0) return;
      const key = JSON.stringify(cellsOf(cell, keyCount));
      if (keys?.has(key) === false) return;
      checksum.add(keyCount, columns.length, cell, write);
      onFound(key, range, checksum.value, cell);
    };
    // With these values of the first key column, a side may look the rows up instead of reading all.
    const firstCells = keys && Array.from(keys.keys(), (key) => keyCells(key)[0]!);
    return this.#parts[side].read({ columns, signal, onRow, ...(firstCells && { firstCells }) });
  }

  /** Reads the rows of these ranges on both sides, and returns the keys whose rows differ or occur twice. */
  async #locate(differing: Int32Array): Promise<Map<string, Suspect>> {
    this.#step = "locating";
    const ranges = flagsOf(differing);
    const rows = new Map<string, { readonly range: number } & Record<Side, number>>();
    await this.#onBothSides((side, signal) =>
      this.#search(side, {
        ranges,
        signal,
        onFound(key, range, state) {
          const row = rows.get(key) ?? { range, source: absent, copy: absent };
          row[side] = row[side] === absent ? state : repeated;
          rows.set(key, row);
        },
      }),
    );
    const suspects = new Map<string, Suspect>();
    for (const [key, { copy, range, source }] of rows)
      if (source !== copy || copy === repeated) suspects.set(key, { range, seen: [source], copy, isSteady: true });
    return suspects;
  }

  /** Reads the present states of the suspects on one side. For the keys in `kept` it also returns the cells. */
  async #readAgain(side: Side, suspects: ReadonlyMap<string, Suspect>, kept: ReadonlySet<string>): Promise<Found> {
    const { columns, signal } = this.#parts;
    const { rows, states }: Found = { states: new Map(), rows: new Map() };
    await this.#search(side, {
      ranges: flagsOf(Array.from(suspects.values(), ({ range }) => range)),
      keys: suspects,
      signal,
      onFound(key, _, state, cell) {
        states.set(key, states.has(key) ? repeated : state);
        if (kept.has(key)) rows.set(key, cellsOf(cell, columns.length));
      },
    });
    return { rows, states };
  }

  /**
   * Checks the suspects again until each is equal or different. Each round marks the source's position, and waits for
   * the copy to reach it. Resolves with the number of those that stay in doubt and the reason, or with null.
   */
  async #settle(suspects: Map<string, Suspect>): Promise<ComparedRows["unsettled"]> {
    const { nowMs, sleep, waitMs } = this.#parts;
    const deadlineMs = nowMs() + waitMs;
    this.#step = "waiting";
    for (let round = 0; round < roundsMax && suspects.size > 0; round++) {
      this.#waiting = { count: suspects.size, reason: null };
      for (const suspect of suspects.values()) suspect.isSteady = true;
      await sleep(markDelayMs);
      const reason = await this.#waitForCopy(suspects, deadlineMs);
      if (reason !== null)
        return { count: suspects.size, reason: `the copy has not caught up in ${waitMs / 1000} s: ${reason}` };
      if (nowMs() >= deadlineMs) break;
    }
    return suspects.size === 0 ? null : { count: suspects.size, reason: "they changed again before each check" };
  }

  /**
   * Waits until the copy has caught up with the source's present position, and checks the suspects now and then
   * meanwhile. Resolves with null then, or when no suspect is left. At the deadline it resolves with why the copy is
   * behind.
   */
  async #waitForCopy(suspects: Map<string, Suspect>, deadlineMs: number): Promise<string | null> {
    const { mark, nowMs, sleep } = this.#parts;
    const whyBehind = await mark();
    let checkDueMs = 0;
    for (;;) {
      const reason = await whyBehind();
      const beganMs = nowMs();
      const hasCaughtUp = reason === null;
      const isLate = beganMs >= deadlineMs;
      if (hasCaughtUp || isLate || beganMs >= checkDueMs) {
        await this.#checkAgain(suspects, hasCaughtUp);
        checkDueMs = nowMs() + Math.max(markDelayMs, restFactor * (nowMs() - beganMs));
      }
      this.#waiting = { count: suspects.size, reason };
      if (hasCaughtUp || suspects.size === 0) return null;
      if (isLate) return reason;
      await sleep(pollMs);
    }
  }

  /**
   * Reads the suspects again, and removes those that are decided. One is equal if the copy has a state that the source
   * was seen to have. It is different if the copy has caught up, and neither side has changed since the mark.
   */
  async #checkAgain(suspects: Map<string, Suspect>, hasCaughtUp: boolean): Promise<void> {
    // Cells are kept only for a few of the rows that may turn out to be different, so that these can be shown.
    const kept = new Set<string>();
    if (hasCaughtUp)
      for (const [key, { isSteady }] of suspects) if (isSteady && kept.size < 2 * differencesShownMax) kept.add(key);
    // The source comes last, so that it shows every change that the copy may have got.
    const copies = await this.#readAgain("copy", suspects, kept);
    const sources = await this.#readAgain("source", suspects, kept);
    for (const [key, suspect] of suspects) {
      const source = sources.states.get(key) ?? absent;
      const copy = copies.states.get(key) ?? absent;
      observe(suspect, source, copy);
      const isEqual = copy !== repeated && suspect.seen.includes(copy);
      if (isEqual) suspects.delete(key);
      else if (hasCaughtUp && suspect.isSteady) {
        suspects.delete(key);
        this.#addDifference(kindOf(source, copy), key, sources, copies);
      }
    }
  }

  /**
   * Counts a difference, and keeps the first ones for the result. A changed row gets its differing columns, if its
   * cells were kept.
   */
  #addDifference(kind: RowDifference["kind"], key: string, sources: Found, copies: Found): void {
    this.#differenceCount++;
    if (this.#differences.length === differencesShownMax) return;
    const { columns } = this.#parts;
    const source = kind === "changed" ? (sources.rows.get(key) ?? []) : [];
    const copy = copies.rows.get(key) ?? [];
    // A row has one cell for each column, and a key one for each of the first columns.
    const shown = (at: number, cell: Cell): Cell => (cell === null ? null : columns[at]!.show(cell));
    this.#differences.push({
      kind,
      key: Object.fromEntries(keyCells(key).map((cell, at) => [columns[at]!.name, shown(at, cell)])),
      columns: source.flatMap((cell, at) =>
        cell === copy[at] ? [] : { name: columns[at]!.name, ...excerpts(shown(at, cell), shown(at, copy[at]!)) },
      ),
    });
  }
}

const keyCells = (key: string): Cell[] => JSON.parse(key) as Cell[];
const cellsOf = (cell: (column: number) => Cell, length: number): Cell[] => Array.from({ length }, (_, at) => cell(at));

/** Notes the states that both sides have now. A change on either side means that the suspect is not steady. */
function observe(suspect: Suspect, source: number, copy: number): void {
  const { seen } = suspect;
  const hasSourceChanged = source !== seen.at(-1);
  if (hasSourceChanged || copy !== suspect.copy) suspect.isSteady = false;
  if (hasSourceChanged) seen.push(source);
  if (seen.length > statesSeenMax) seen.shift();
  suspect.copy = copy;
}

/** Returns a table over all ranges, with a 1 for each of these. */
function flagsOf(ranges: Iterable<number>): Uint8Array {
  const flags = new Uint8Array(rangeCount);
  for (const range of ranges) flags[range] = 1;
  return flags;
}

/** Names the difference between two states of a key. */
function kindOf(source: number, copy: number): RowDifference["kind"] {
  if (source === repeated || copy === repeated) return "duplicate";
  if (copy === absent) return "missing";
  return source === absent ? "extra" : "changed";
}

/** Cuts long values so that the first difference is in sight. */
function excerpts(source: Cell, copy: Cell): Record<Side, Cell> {
  let same = 0;
  while (source !== null && copy !== null && same < source.length && source[same] === copy[same]) same++;
  const isLong = Math.max(source?.length ?? 0, copy?.length ?? 0) > shownCharactersMax;
  const start = isLong ? Math.max(0, same - 10) : 0;
  const end = start + shownCharactersMax;
  const cut = (text: Cell): Cell =>
    text === null ? null : `${start > 0 ? "…" : ""}${text.slice(start, end)}${text.length > end ? "…" : ""}`;
  return { source: cut(source), copy: cut(copy) };
}
