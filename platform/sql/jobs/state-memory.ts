// Watches how much of their state the operators of a subtask have in memory. Fails the job if it is too much, and frees
// memory if the state is on disk.
import { mebibyte } from "@blumfeld/core/base";
import { SqlError } from "../errors.ts";
import { Match, type RowOperator, type StateGauge } from "../operators/index.ts";
import { bytesLimitSetting, type HeapUser, recordsLimitSetting, type SharedHeap } from "./state-limit.ts";
import type { WaitingResults } from "./waiting-results.ts";

/**
 * A job whose state is on disk keeps some of the state's records in memory too. If there are more than this, or if they
 * take more than `heapShareInUse`, a checkpoint is taken early. After it, records that are not in use can leave the memory.
 */
const recordsInUseMax = 200_000;
const heapShareInUse = 0.3;

export interface StateMemoryOptions {
  readonly operators: readonly RowOperator[];
  readonly results?: WaitingResults | undefined;
  readonly isPassing: boolean;
  readonly isOnDisk: boolean;
  /** How many records the operators may have in memory. Default: any number. */
  readonly recordsMax?: number | undefined;
  /** How many bytes these may take. Default: as many as the heap has. */
  readonly bytesMax?: number | undefined;
  readonly heap: SharedHeap;
  readonly owner?: string | null | undefined;
  /** Ends the run with this error. */
  readonly fail: (error: SqlError) => void;
}

export class StateMemory implements HeapUser {
  /** Whether records that were not used lately leave the memory, and are read from the store when they are needed. */
  readonly isOnDisk: boolean;
  readonly #options: StateMemoryOptions;
  readonly #gauges: readonly StateGauge[];
  readonly #recordsMax: number;
  readonly #bytesMax: number;
  /** When `#use` is above this, the job takes a checkpoint at once. */
  #checkpointAt = 1;
  #hasGrown = false;
  #failure: SqlError | null = null;

  constructor(options: StateMemoryOptions) {
    this.#options = options;
    this.isOnDisk = options.isOnDisk;
    this.#gauges = options.operators.flatMap(({ gauges }) => gauges);
    this.#recordsMax = options.recordsMax ?? Number.POSITIVE_INFINITY;
    this.#bytesMax = options.bytesMax ?? options.heap.heap.bytesMax;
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
      if (!this.isOnDisk && this.#bytes > this.#bytesMax) this.check();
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
    this.#options.heap.leave(this);
  }

  /** Returns a promise if the job must wait for room in the heap before it reads more rows. */
  room(): Promise<void> | null {
    return this.#options.heap.room(this);
  }

  /** Whether the job should take a checkpoint before its time, so that records can leave the memory. */
  get needsCheckpoint(): boolean {
    return this.isOnDisk && this.#use > this.#checkpointAt;
  }

  get owner(): string | null {
    return this.#options.owner ?? null;
  }

  get isPassing(): boolean {
    return this.#options.isPassing;
  }

  get dueBytes(): number {
    return this.#sum((gauge) => gauge.dueBytes);
  }

  /**
   * Frees memory after a checkpoint of a state on disk. First removes the records from memory that were not used since the last call. If that is not enough,
   * removes all others too.
   */
  dropUnused(): void {
    for (let round = 0; round < 2 && this.#use > 0.5; round++)
      for (const { tables } of this.#options.operators) for (const table of tables) table.dropUnused();
    // If the operators still need many records in memory, raise the limit. Otherwise the next checkpoint would begin at once.
    this.#checkpointAt = Math.max(1, this.#use + 0.5);
  }

  /** Renews the estimate of the state's bytes, if the operators have written much since the last time. */
  refresh(): void {
    if (this.#hasGrown) this.measureHeap();
  }

  /** Fails the run if the operators have more in memory than the settings allow. */
  check(): void {
    if (this.#records > this.#recordsMax) return this.#fail(`${recordsLimitSetting} allows ${this.#recordsMax}`);
    if (this.#bytes <= this.#bytesMax) return;
    this.measureHeap();
    if (this.#bytes > this.#bytesMax) this.#fail(`${bytesLimitSetting} allows ${sizeText(this.#bytesMax)}`);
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
    // The rows of a pattern have no time to live, and are never on disk.
    if (this.#patterns.reduce((sum, { heldRowCount }) => sum + heldRowCount, 0) > records / 2)
      return "Most are rows that MATCH_RECOGNIZE holds. Let its matches end sooner with WITHIN, make sure that the watermark advances";
    const forget = "Let it forget old ones with 'table.exec.state.ttl' = '1 d'";
    return this.isOnDisk ? forget : `${forget}, keep them on disk with 'state.backend.type' = 'rocksdb'`;
  }

  /** How much a state on disk has in memory. 1: as much as it should have at most. */
  get #use(): number {
    const bytesMax = Math.min(heapShareInUse * this.#options.heap.heap.bytesMax, this.#bytesMax / 2);
    return Math.max(this.#records / Math.min(recordsInUseMax, this.#recordsMax / 2), this.#heapBytes / bytesMax);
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
    return this.#sum((gauge) => gauge.heapBytes);
  }

  /** One large sample can make the estimate much too high, but the state cannot be larger than all that the heap holds. */
  get #bytes(): number {
    const estimated = this.#heapBytes;
    const packed = this.#sum((gauge) => gauge.packedBytes);
    const isSmall = estimated + packed < this.#bytesMax / 2;
    return packed + (isSmall ? estimated : Math.min(estimated, this.#options.heap.heap.usedBytes()));
  }

  #sum(bytesOf: (gauge: StateGauge) => number): number {
    let sum = 0;
    for (const gauge of this.#gauges) sum += bytesOf(gauge);
    return sum;
  }
}

const sizeText = (bytes: number): string =>
  bytes < 10 * mebibyte ? `${Math.round(bytes / 1024)} kB` : `${Math.round(bytes / mebibyte)} MB`;
