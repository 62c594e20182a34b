// Watches how much of their state the operators of a subtask have in memory. Fails the job if too much of it cannot be
// evicted to disk.
import { mebibyte, sum } from "@blumfeld/core/base";
import { SqlError } from "../errors.ts";
import { Match, type RowOperator, type StateGauge } from "../operators/index.ts";
import { type ScratchSpace, StateCache } from "./state-cache.ts";
import { bytesLimitSetting, type HeapUser, recordsLimitSetting, type SharedHeap } from "./state-limit.ts";
import type { WaitingResults } from "./waiting-results.ts";

export interface StateMemoryOptions {
  readonly operators: readonly RowOperator[];
  readonly results?: WaitingResults | undefined;
  readonly isPassing: boolean;
  readonly isBatch?: boolean | undefined;
  readonly scratch?: ScratchSpace | undefined;
  /** How many records the operators may have in memory. Default: any number. */
  readonly recordsMax?: number | undefined;
  /** How many bytes these may take. Default: as many as the heap has. */
  readonly bytesMax?: number | undefined;
  /** Whether records are evicted to keep these two limits. Default: false, so that a job which reaches one fails. */
  readonly evictsAtLimits?: boolean;
  readonly heap: SharedHeap;
  readonly owner?: string | null | undefined;
  /** Ends the run with this error. */
  readonly fail: (error: SqlError) => void;
}

export class StateMemory implements HeapUser {
  readonly cache: StateCache;
  readonly #options: StateMemoryOptions;
  readonly #gauges: readonly StateGauge[];
  readonly #recordsMax: number;
  readonly #bytesMax: number;
  #hasGrown = false;
  #failure: SqlError | null = null;

  constructor(options: StateMemoryOptions) {
    this.#options = options;
    this.#gauges = options.operators.flatMap(({ gauges }) => gauges);
    this.#recordsMax = options.recordsMax ?? Number.POSITIVE_INFINITY;
    this.#bytesMax = options.bytesMax ?? options.heap.heap.bytesMax;
    this.cache = new StateCache({
      operators: options.operators,
      scratch: options.scratch,
      isPassing: options.isPassing,
      recordsMax: options.evictsAtLimits === true ? this.#recordsMax : Number.POSITIVE_INFINITY,
      bytesMax: options.evictsAtLimits === true ? this.#bytesMax : Number.POSITIVE_INFINITY,
      evictsLargeGroups: options.evictsAtLimits === true,
      shareOfHeap: (bytes) => options.heap.cacheBytesMax(this, bytes),
    });
  }

  /** Begins to check the state while the operators work, because one row or watermark can add any amount to it. */
  watch(): void {
    const throwIfFailed = (): void => {
      if (this.#failure !== null) throw this.#failure;
    };
    const watcher = (): void => {
      this.#hasGrown = true;
      this.#options.heap.check(this);
      if (this.#options.heap.isFillingFast) for (const gauge of this.#gauges) gauge.hurry();
      if (this.#bytes > this.#bytesMax) this.check();
      throwIfFailed();
    };
    for (const gauge of this.#gauges) gauge.watcher = watcher;
    if (this.#options.results !== undefined) this.#options.results.watcher = watcher;
    for (const pattern of this.#patterns)
      pattern.limitHeldRows(this.#recordsMax, () => {
        this.check();
        throwIfFailed();
      });
    this.#options.heap.enter(this);
  }

  /** Call this when the run has ended. */
  release(): void {
    // V8's compiled code may keep the operators alive until another job runs the same code.
    for (const { tables } of this.#options.operators) for (const table of tables) table.discard();
    this.#options.heap.leave(this);
  }

  /** Returns a promise if the job must wait for room in the heap before it reads more rows. */
  room(): Promise<void> | null {
    return this.#options.heap.room(this);
  }

  get owner(): string | null {
    return this.#options.owner ?? null;
  }

  get isPassing(): boolean {
    return this.#options.isPassing;
  }

  get dueBytes(): number {
    return sum(this.#gauges, ({ dueBytes }) => dueBytes);
  }

  /** Renews the estimate of the state's bytes, if the operators have written much since the last time. */
  refresh(): void {
    if (this.#hasGrown) this.measureHeap();
  }

  /** Fails the run if the operators have more in memory than the settings allow. */
  check(): void {
    if (this.#limitedRecords > this.#recordsMax) return this.#fail(`${recordsLimitSetting} allows ${this.#recordsMax}`);
    if (this.#limitedBytes <= this.#bytesMax) return;
    this.measureHeap();
    if (this.#limitedBytes > this.#bytesMax) this.#fail(`${bytesLimitSetting} allows ${sizeText(this.#bytesMax)}`);
  }

  measureHeap(): number {
    this.#hasGrown = false;
    for (const gauge of this.#gauges) gauge.measure();
    return this.#heapBytes + (this.#options.results?.heapBytes ?? 0);
  }

  onHeapFull(): void {
    const { heap, results } = this.#options;
    const size = sizeText(heap.heap.bytesMax);
    const remedy = "enlarge the heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES";
    if (results !== undefined && results.heapBytes > this.#heapBytes)
      this.#failure ??= new SqlError(
        "plan",
        `The query makes more result rows at once than fit into the heap of ${size}, which all jobs share. Make its joins more selective, or ${remedy}.`,
      );
    this.cache.probe();
    this.#fail(`the heap of ${size}, which limits ${bytesLimitSetting} for all jobs together, is almost full`, remedy);
    results?.discard();
  }

  #fail(limit: string, remedy = "allow more"): void {
    const records = this.#records;
    const kept = `The query has ${records} records of its state in memory, which take about ${sizeText(this.#bytes)}`;
    // The error has the stage "plan", so the job is not restarted. After a restart, its state would soon be too large again.
    this.#failure ??= new SqlError("plan", `${kept}, and ${limit}. ${this.#advice(records)}, or ${remedy}.`);
    this.#options.fail(this.#failure);
  }

  #advice(records: number): string {
    // The rows of a pattern have no time to live.
    if (this.#patterns.reduce((sum, { heldRowCount }) => sum + heldRowCount, 0) > records / 2)
      return "Most are rows that MATCH_RECOGNIZE holds. Let its matches end sooner with WITHIN, make sure that the watermark advances";
    const { isBatch, operators, scratch } = this.#options;
    const { obstacle } = this.cache;
    if (obstacle !== null)
      return `They stay in memory because ${obstacle}. Make room there, choose another folder with io.tmp.dirs or state.dir`;
    // A time to live would make the result of a batch query wrong.
    const shrink =
      isBatch === true
        ? "Let it read fewer rows or columns"
        : "Let it forget old ones with 'table.exec.state.ttl' = '1 d'";
    const areMost = (tables: StateCache["tables"]): boolean =>
      sum(tables, ({ gauge }) => gauge.heapBytes) > this.#heapBytes / 2;
    if (areMost(this.cache.tables)) return shrink;
    if (!areMost(operators.flatMap(({ tables }) => tables.filter(({ isEvictable }) => isEvictable))))
      return `The state of data streams, and lists of all values of a group, must fit into memory. ${shrink}`;
    if (scratch === undefined) return "The job has no folder to which it could move them. Choose one with io.tmp.dirs";
    return `Rows need these large groups too often to read them from disk. Use more groups with fewer values each. ${shrink}`;
  }

  get #evictedAtLimits(): StateCache["tables"] {
    return this.#options.evictsAtLimits === true ? this.cache.tables : [];
  }

  get #limitedRecords(): number {
    return this.#records - sum(this.#evictedAtLimits, ({ countInMemory }) => countInMemory);
  }

  get #limitedBytes(): number {
    // The heap's size is only the default of the limit, and the cache keeps far below it.
    const tables = this.#options.bytesMax === undefined ? this.cache.tables : this.#evictedAtLimits;
    const cached = new Set<unknown>(tables.map(({ gauge }) => gauge));
    return this.#bytesOf(this.#gauges.filter((gauge) => !cached.has(gauge)));
  }

  get #patterns(): readonly Match[] {
    return this.#options.operators.filter((operator) => operator instanceof Match);
  }

  get #records(): number {
    let records = 0;
    for (const { recordsInMemory } of this.#options.operators) records += recordsInMemory;
    return records;
  }

  get #heapBytes(): number {
    return sum(this.#gauges, ({ heapBytes }) => heapBytes);
  }

  get #bytes(): number {
    return this.#bytesOf(this.#gauges);
  }

  /** One large sample can make the estimate much too high, but the state cannot be larger than all that the heap holds. */
  #bytesOf(gauges: readonly StateGauge[]): number {
    const estimated = sum(gauges, ({ heapBytes }) => heapBytes);
    const packed = sum(gauges, ({ packedBytes }) => packedBytes);
    const isSmall = estimated + packed < this.#bytesMax / 2;
    return packed + (isSmall ? estimated : Math.min(estimated, this.#options.heap.heap.usedBytes()));
  }
}

const sizeText = (bytes: number): string =>
  bytes < 10 * mebibyte ? `${Math.round(bytes / 1024)} kB` : `${Math.round(bytes / mebibyte)} MB`;
