// Compares the rows of a table and its copy while both change. One reading of each gives the ranges of keys that
// differ, and a second one their rows. Such a row is equal as soon as the copy has a state that the source was seen to
// have. It differs if it has stayed the same on both sides while the copy has caught up with the source.
import type { Cell, ComparedColumn, RowsRequest } from "../api/comparison.ts";
import { RangeSums, RowChecksum, rangeCount } from "./checksums.ts";
import type { ComparedRows, RowDifference, VerificationProgress } from "./verification.ts";

const sides = ["source", "copy"] as const;
type Side = (typeof sides)[number];

export interface Comparing extends Record<Side, { read(request: RowsRequest): Promise<void> }> {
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

export const differencesShownMax = 100;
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
const [absent, repeated] = [0, -1];

interface Suspect {
  readonly range: number;
  /** The states that the source has had, the newest last. */
  readonly seen: number[];
  copy: number;
  /** Whether neither side has changed since the last mark. */
  isSteady: boolean;
}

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
  readonly #parts: Comparing;
  readonly #checksum = new RowChecksum();
  readonly #differences: RowDifference[] = [];
  #differenceCount = 0;
  #step: VerificationProgress["step"] = "source";
  /** How many rows the present step has read. */
  #rows = { source: 0, copy: 0 };
  #rowsEstimate: number | null;
  #waiting: { readonly count: number; readonly reason: string | null } = { count: 0, reason: null };

  constructor(parts: Comparing) {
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

  async run(): Promise<ComparedRows> {
    const sums = new RangeSums();
    await this.#onBothSides((side, signal) => this.#sum(side, sums, signal));
    const { copy: copyRows, source: sourceRows } = this.#rows;
    this.#rowsEstimate = sourceRows + copyRows;
    const batches = sums.differing(this.#parts.batchRowsMax ?? batchRowsMaxDefault);
    sums.release();
    let unsettled: ComparedRows["unsettled"] = null;
    while (batches.length > 0 && this.#differenceCount === 0 && unsettled === null)
      unsettled = await this.#settle(await this.#locate(batches.shift()!));
    const rangesLeft = batches.reduce((sum, { length }) => sum + length, 0);
    const [differenceCount, differences] = [this.#differenceCount, this.#differences];
    return { sourceRows, copyRows, differenceCount, differences, unsettled, rangesLeft };
  }

  /** Reads both at once, so that neither server waits for the other. The failure of one ends the other. */
  async #onBothSides(read: (side: Side, signal: AbortSignal) => Promise<void>): Promise<void> {
    const failing = new AbortController();
    const signal = AbortSignal.any([this.#parts.signal, failing.signal]);
    this.#rows = { source: 0, copy: 0 };
    await Promise.all(sides.map((side) => read(side, signal).catch((error: unknown) => failing.abort(error))));
    failing.signal.throwIfAborted();
  }

  async #sum(side: Side, sums: RangeSums, signal: AbortSignal): Promise<void> {
    const { columns, keyCount } = this.#parts;
    const [checksum, rows, isSource] = [this.#checksum, this.#rows, side === "source"];
    const onRow: RowsRequest["onRow"] = (cell, write) => {
      const range = checksum.begin(keyCount, cell, write);
      checksum.add(keyCount, columns.length, cell, write);
      sums.add(range, checksum, isSource ? 1 : -1);
      if (isSource) rows.source++;
      else rows.copy++;
    };
    await this.#parts[side].read({ columns, signal, onRow });
    if (isSource) [this.#step, this.#rowsEstimate] = ["copy", rows.source];
  }

  #search(side: Side, { keys, onFound, ranges, signal }: Search): Promise<void> {
    const { columns, keyCount } = this.#parts;
    const [checksum, rows, isSource] = [this.#checksum, this.#rows, side === "source"];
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
    const firstCells = keys && Array.from(keys.keys(), (key) => keyCells(key)[0]!);
    return this.#parts[side].read({ columns, signal, onRow, ...(firstCells && { firstCells }) });
  }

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

  /** `kept`: the keys whose cells are wanted. */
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

  /** Checks the suspects again until each is equal or different. Resolves with those that stay in doubt. */
  async #settle(suspects: Map<string, Suspect>): Promise<ComparedRows["unsettled"]> {
    const { mark, nowMs, sleep, waitMs } = this.#parts;
    const deadlineMs = nowMs() + waitMs;
    this.#step = "waiting";
    for (let round = 0; round < roundsMax && suspects.size > 0; round++) {
      this.#waiting = { count: suspects.size, reason: null };
      for (const suspect of suspects.values()) suspect.isSteady = true;
      await sleep(markDelayMs);
      const whyBehind = await mark();
      for (let dueMs = 0; suspects.size > 0; await sleep(pollMs)) {
        const [reason, beganMs] = [await whyBehind(), nowMs()];
        const isLate = beganMs >= deadlineMs;
        if (reason === null || isLate || beganMs >= dueMs) {
          await this.#checkAgain(suspects, reason === null);
          dueMs = nowMs() + Math.max(markDelayMs, restFactor * (nowMs() - beganMs));
        }
        this.#waiting = { count: suspects.size, reason };
        if (reason === null || suspects.size === 0) break;
        if (isLate)
          return { count: suspects.size, reason: `the copy has not caught up in ${waitMs / 1000} s: ${reason}` };
      }
      if (nowMs() >= deadlineMs) break;
    }
    return suspects.size === 0 ? null : { count: suspects.size, reason: "they changed again before each check" };
  }

  async #checkAgain(suspects: Map<string, Suspect>, hasCaughtUp: boolean): Promise<void> {
    const kept = new Set<string>();
    if (hasCaughtUp)
      for (const [key, { isSteady }] of suspects) if (isSteady && kept.size < 2 * differencesShownMax) kept.add(key);
    // The source comes last, so that it shows every change that the copy may have got.
    const copies = await this.#readAgain("copy", suspects, kept);
    const sources = await this.#readAgain("source", suspects, kept);
    for (const [key, suspect] of suspects) {
      const [source, copy] = [sources.states.get(key) ?? absent, copies.states.get(key) ?? absent];
      const { seen } = suspect;
      if (source !== seen.at(-1) || copy !== suspect.copy) suspect.isSteady = false;
      if (source !== seen.at(-1) && seen.push(source) > statesSeenMax) seen.shift();
      suspect.copy = copy;
      if (copy !== repeated && seen.includes(copy)) suspects.delete(key);
      else if (hasCaughtUp && suspect.isSteady) {
        suspects.delete(key);
        this.#differenceCount++;
        if (this.#differences.length === differencesShownMax) continue;
        const kind = kindOf(source, copy);
        const rows = kind === "changed" && kept.has(key) ? [sources.rows.get(key)!, copies.rows.get(key)!] : [[], []];
        this.#differences.push(this.#difference(kind, key, rows[0]!, rows[1]!));
      }
    }
  }

  #difference(kind: RowDifference["kind"], key: string, source: readonly Cell[], copy: readonly Cell[]): RowDifference {
    const { columns } = this.#parts;
    const shown = (at: number, cell: Cell): Cell => (cell === null ? null : columns[at]!.show(cell));
    return {
      kind,
      key: Object.fromEntries(keyCells(key).map((cell, at) => [columns[at]!.name, shown(at, cell)])),
      columns: source.flatMap((cell, at) =>
        cell === copy[at] ? [] : { name: columns[at]!.name, ...excerpts(shown(at, cell), shown(at, copy[at]!)) },
      ),
    };
  }
}

const keyCells = (key: string): Cell[] => JSON.parse(key) as Cell[];
const cellsOf = (cell: (column: number) => Cell, length: number): Cell[] => Array.from({ length }, (_, at) => cell(at));

function flagsOf(ranges: Iterable<number>): Uint8Array {
  const flags = new Uint8Array(rangeCount);
  for (const range of ranges) flags[range] = 1;
  return flags;
}

function kindOf(source: number, copy: number): RowDifference["kind"] {
  if (source === repeated || copy === repeated) return "duplicate";
  return copy === absent ? "missing" : source === absent ? "extra" : "changed";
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
