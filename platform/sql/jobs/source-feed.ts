// Gives the rows of one source to the query, and knows how far each split of the source was read.

import type { SourceOutput, SourceShare } from "../connectors/connector.ts";
import { newReadProof, type ReadProof } from "../connectors/read-proof.ts";
import { type WorkBudget, withinBudget } from "../operators/base/work-meter.ts";
import { endOfInput, type RowInput, type SplitMark, type Subtask } from "../operators/index.ts";
import { RowRate } from "./row-rate.ts";
import type { PlannedSource } from "./runnable-plan.ts";
import type { StepMarker } from "./step-marker.ts";

interface OpenSplit {
  readonly input: RowInput;
  readonly mark: SplitMark;
  lastRowsMs: number;
  isIdle: boolean;
  /** The time of the last `onCaughtUp`, which is the same for all splits that one request has covered. */
  caughtUpMs?: number;
}

export interface SourceFeedOptions {
  readonly plan: PlannedSource;
  /** The name of the source in the job. The positions of its splits (parts such as Kafka partitions) are stored under this name. */
  readonly name: string;
  /** The positions in all sources of the job, one for each split (such as a partition). This feed writes those of its own source into this map. */
  readonly positions: Map<string, number>;
  /** Returns null if the query takes rows now. Otherwise returns a promise. When it has resolved, the feed must call this again. */
  readonly ready: () => Promise<void> | null;
  /** Resolves when the sinks have room for more rows, and other work has had its turn. */
  readonly settled: () => Promise<void>;
  /** Ends the run with this error. */
  readonly fail: (error: unknown) => void;
  readonly nowMs: () => number;
  readonly budget?: WorkBudget | undefined;
  readonly stepMarker?: StepMarker | undefined;
  /** The subtask that reads, if several read the source together. */
  readonly subtask?: Subtask | undefined;
  /** Returns the source's lag in records, or null if it is not known. */
  readonly pendingRecords: () => number | null;
  readonly provesFreshness?: boolean | undefined;
}

/** How far one subtask has read one source. */
export interface InputFigures extends Readonly<ReadProof> {
  /** The name of the source in the job, which is the same in all subtasks. */
  readonly name: string;
  readonly table: string;
  readonly rows: number;
  readonly droppedCount: number;
  readonly hasEnded: boolean;
}

export interface SourceProgress {
  readonly table: string;
  /** How many rows the source has delivered since the job was last started or restarted. */
  readonly rows: number;
  /** How many rows the source has delivered per second, in the last ten seconds. */
  readonly rowsPerSecond: number;
  /** The source's lag, with Flink's name for it: how many records are still to be read. Null if that is not known. Only Kafka's sources know it. */
  readonly pendingRecords: number | null;
}

/** A split that results of the query wait for, because its watermark counts. */
export interface AwaitedSplit {
  readonly table: string;
  readonly name: string;
  /** −Infinity before its first row. */
  readonly watermark: number;
  /** For how long the split has had no rows. 0: rows are waiting to be read, or the split will become idle. */
  readonly silentMs: number;
}

export class SourceFeed implements SourceOutput {
  readonly #options: SourceFeedOptions;
  readonly #splits = new Map<string, OpenSplit>();
  /** The positions of the splits that have stopped. */
  readonly #stops = new Map<string, number>();
  readonly #rate: RowRate;
  readonly #proof = newReadProof();
  /** When all splits were last confirmed to be quiet, and up to when their watermark has followed the clock. */
  #quiet: { readonly confirmedMs: number; readonly countedMs: number } | null = null;
  #rows = 0;
  #hasEnded = false;
  /** How many records the source has left out, for example because they cannot be decoded. */
  droppedCount = 0;
  /** Whether a row of this source could not be decoded or processed. */
  hasFailed = false;
  readonly share: SourceShare | undefined;
  readonly report: SourceOutput["report"];

  constructor(options: SourceFeedOptions) {
    this.#options = options;
    this.#rate = new RowRate(options.nowMs());
    if (options.provesFreshness === true) this.report = (news) => void Object.assign(this.#proof, news);
    const { subtask } = options;
    this.share = subtask && { index: subtask.index, count: subtask.count, onOpened: () => this.#onOpened() };
  }

  readonly notes = {
    get: (name: string): number | null => this.#options.positions.get(`${this.#options.name} ${name}`) ?? null,
    set: (name: string, value: number): void =>
      void this.#options.positions.set(`${this.#options.name} ${name}`, value),
  };

  get isAwaited(): boolean {
    return this.#options.plan.isAwaited === true;
  }

  get isWindowed(): boolean {
    return this.#options.plan.isWindowed === true;
  }

  get progress(): SourceProgress {
    const { nowMs, pendingRecords, plan } = this.#options;
    return {
      table: plan.table.path.join("."),
      rows: this.#rows,
      rowsPerSecond: this.#rate.perSecond(nowMs()),
      pendingRecords: pendingRecords(),
    };
  }

  get figures(): InputFigures {
    const { name, plan } = this.#options;
    const table = plan.table.path.at(-1)!;
    return { ...this.#proof, name, table, rows: this.#rows, droppedCount: this.droppedCount, hasEnded: this.#hasEnded };
  }

  open(split: string): number | null {
    if (this.#splits.has(split)) throw new Error(`the split ${split} of ${this.#options.name} is open already`);
    const mark = { time: this.#options.positions.get(this.#markKeyOf(split)) ?? Number.NEGATIVE_INFINITY };
    const query = this.#options.plan.openSplit(mark);
    const input: RowInput = {
      onRow: (kind, row) => {
        this.#rows++;
        query.onRow(kind, row);
      },
      onWatermark: (time) => query.onWatermark(time),
      onIdle: (isIdle) => query.onIdle(isIdle),
      kept: query.kept,
    };
    this.#splits.set(split, { input, mark, lastRowsMs: this.#options.nowMs(), isIdle: false });
    return this.positionOf(split);
  }

  /** How far the split was read; null if it is new. */
  positionOf(split: string): number | null {
    return this.#options.positions.get(this.#keyOf(split)) ?? null;
  }

  /** Notes where a new split begins, whichever subtask reads it. */
  beginAt(split: string, position: number): void {
    this.#options.positions.set(this.#keyOf(split), position);
  }

  async #onOpened(): Promise<void> {
    for (let wait = this.#options.ready(); wait !== null; wait = this.#options.ready()) await wait;
    this.#options.plan.rest?.();
  }

  async deliver(split: string, position: number, push: (input: RowInput) => void): Promise<void> {
    for (let wait = this.#options.ready(); wait !== null; wait = this.#options.ready()) await wait;
    const open = this.#splits.get(split);
    if (open === undefined) throw new Error(`the split ${split} of ${this.#options.name} is not open`);
    open.lastRowsMs = this.#options.nowMs();
    this.#quiet = null;
    if (open.isIdle) {
      open.isIdle = false;
      open.input.onIdle(false);
    }
    const rowsBefore = this.#rows;
    const work = (): void => this.#work(() => push(open.input));
    const { stepMarker } = this.#options;
    if (stepMarker === undefined) work();
    else stepMarker.run(this.#keyOf(split), this.positionOf(split) ?? -1, position, work);
    this.#rate.add(this.#rows - rowsBefore, open.lastRowsMs);
    this.#options.positions.set(this.#keyOf(split), this.#stops.get(split) ?? position);
    if (Number.isFinite(open.mark.time)) this.#options.positions.set(this.#markKeyOf(split), open.mark.time);
    await this.#options.settled();
  }

  async onCaughtUp(split: string, timeMs: number): Promise<void> {
    for (let wait = this.#options.ready(); wait !== null; wait = this.#options.ready()) await wait;
    const open = this.#splits.get(split);
    if (open === undefined) return;
    open.caughtUpMs = timeMs;
    if (this.#options.plan.advanceTo === undefined) this.#work(() => open.input.onWatermark(timeMs));
    else if ([...this.#splits.values()].every((each) => each.isIdle && each.caughtUpMs === timeMs)) this.#advance();
  }

  /**
   * Adds the quiet time to a table's watermark. It is not set to the clock, because the rows may be behind that, or in
   * an unknown time zone. A confirmation was requested after the previous one, so it proves the silence up to that.
   */
  #advance(): void {
    const { nowMs, plan, positions } = this.#options;
    const now = Math.floor(nowMs());
    const { confirmedMs, countedMs } = this.#quiet ?? { confirmedMs: now, countedMs: now };
    this.#quiet = { confirmedMs: now, countedMs: confirmedMs };
    const [name, { mark }] = [...this.#splits].reduce((one, other) =>
      other[1].mark.time > one[1].mark.time ? other : one,
    );
    if (!Number.isFinite(mark.time)) return;
    mark.time += confirmedMs - countedMs;
    positions.set(this.#markKeyOf(name), mark.time);
    this.#work(() => plan.advanceTo?.(mark.time));
  }

  stopAt(split: string, position: number): void {
    this.#stops.set(split, position);
  }

  async end(split: string): Promise<void> {
    for (let wait = this.#options.ready(); wait !== null; wait = this.#options.ready()) await wait;
    this.#end(split);
  }

  /** Ends the splits that are still open, and then the source. */
  async endAll(): Promise<void> {
    for (let wait = this.#options.ready(); wait !== null; wait = this.#options.ready()) await wait;
    const { budget, plan, stepMarker } = this.#options;
    const work = (): void => {
      for (const split of [...this.#splits.keys()]) this.#end(split);
      withinBudget(budget, () => plan.end());
    };
    if (stepMarker === undefined) work();
    else stepMarker.resume(work);
    this.#hasEnded = true;
  }

  #end(split: string): void {
    const open = this.#splits.get(split);
    this.#splits.delete(split);
    this.#work(() => open?.input.onWatermark(endOfInput));
  }

  /**
   * An error ends the run at once, and not only when the source has closed its connections. A checkpoint in between
   * would store the effects of some rows together with a position before them.
   */
  #work(work: () => void): void {
    try {
      withinBudget(this.#options.budget, work);
    } catch (error) {
      this.hasFailed = true;
      this.#options.fail(error);
      throw error;
    }
  }

  /**
   * Marks splits as idle if they have had no rows since this time. A split is a part of a source, such as a Kafka partition. The query's watermark does not
   * wait for an idle split. A split is no longer idle when its next row comes.
   */
  idleSince(ms: number, hasBacklog?: (split: string) => boolean | undefined): void {
    for (const [name, split] of this.#splits) {
      if (split.isIdle || split.lastRowsMs > ms || hasBacklog?.(name) === true) continue;
      split.isIdle = true;
      split.input.onIdle(true);
    }
  }

  /** The watermark of each open split; −Infinity before its first row. */
  get watermarks(): ReadonlyMap<string, number> {
    return new Map(Array.from(this.#splits, ([name, { mark }]) => [name, mark.time]));
  }

  /** The open splits, if results wait for their watermarks. `willGoOn`: whether a split's silence will end by itself. */
  awaitedSplits(willGoOn: (split: string) => boolean): readonly AwaitedSplit[] {
    const { nowMs, plan } = this.#options;
    if (plan.isAwaited !== true) return [];
    return Array.from(this.#splits, ([name, { lastRowsMs, mark }]) => ({
      table: plan.table.path.at(-1)!,
      name,
      watermark: mark.time,
      silentMs: willGoOn(name) ? 0 : nowMs() - lastRowsMs,
    }));
  }

  /** The watermark of a split is stored among the positions, under a name that no split has. */
  #markKeyOf(split: string): string {
    return `${this.#options.name} watermark/${split}`;
  }

  #keyOf(split: string): string {
    return `${this.#options.name}/${split}`;
  }
}
