// Follows the records that are written to a topic. When the page has drawn the records that it got, it asks for the next ones. Following pauses while the user
// has pressed "Pause" or the tab is hidden, and then goes on where it was. If records arrive faster than they can be
// drawn, some are left out, and the page says how many.
import type { EndLine, Failure, PlanLine, Position, Unsearched } from "../../contract/index.ts";
import { failureOf, isAborted, lines, serviceNow } from "../lib/api.ts";
import { createStore, type Store } from "../lib/store.ts";
import { type Query, withUnsearched } from "./reader.ts";
import { type Row, rowsOfLines } from "./rows.ts";

export interface FollowState {
  /** The rows of the list, the newest first. */
  readonly rows: readonly Row[];
  readonly isHeld: boolean;
  /** How many offsets have been written since the user has pressed "Pause", and are not shown yet. */
  readonly newer: number;
  readonly shown: number;
  readonly passed: number;
  readonly unsearched: readonly Unsearched[];
  readonly failure: Failure | null;
}

const keptMax = 5000;
/** If more offsets than this are still to be read, the page jumps to the newest records. */
const aheadMax = 5000;
const pauseMs = 100;
/** The longest pause between two requests while partitions cannot be read. The pause doubles with each answer that has no record. */
const pauseMsMax = 5000;

const recordCount = (rows: readonly Row[]): number => rows.filter((row) => row.kind === "record").length;

export class RecordFollower {
  readonly state: Store<FollowState>;
  readonly #query: Query;
  readonly #ended = new AbortController();
  #position: Position | undefined;
  #wake: (() => void) | null = null;
  /** How many answers in a row had no record because a partition could not be read. */
  #failed = 0;

  constructor(query: Query, position: Position | null, rows: readonly Row[]) {
    this.#query = { ...query, back: false, from: "newest" };
    this.#position = position ?? undefined;
    this.state = createStore<FollowState>({
      rows,
      isHeld: false,
      newer: 0,
      shown: 0,
      passed: 0,
      unsearched: [],
      failure: null,
    });
    document.addEventListener("visibilitychange", () => this.#wake?.(), { signal: this.#ended.signal });
    void this.#run();
  }

  hold(isHeld: boolean): void {
    if (this.state.get().isHeld === isHeld) return;
    this.#set({ isHeld, newer: isHeld ? this.state.get().newer : 0 });
    this.#wake?.();
  }

  end(): void {
    this.#ended.abort();
    this.#wake?.();
  }

  async #run(): Promise<void> {
    while (!this.#ended.signal.aborted) {
      if (document.visibilityState === "hidden") {
        await this.#sleep(3_600_000);
        continue;
      }
      try {
        if (this.state.get().isHeld) {
          await this.#countNewer();
          await this.#sleep(2000);
        } else {
          await this.#next();
          await this.#sleep(Math.min(pauseMsMax, pauseMs * 2 ** this.#failed));
        }
      } catch (error) {
        if (isAborted(error)) continue;
        this.#set({ failure: failureOf(error) });
        await this.#sleep(3000);
      }
    }
  }

  async #next(): Promise<void> {
    const { rows, end, failure } = await this.#ask({ limit: 500, waitMs: 1000 });
    // The user has pressed "Pause" while this request was in flight. So the list stays as it is, and the same records are asked for again later.
    if (end === null || this.state.get().isHeld) return;
    this.#position = end.position;
    this.#add(rows);
    if (failure !== null || end.unsearched !== undefined)
      this.#set({ failure, unsearched: withUnsearched(this.state.get().unsearched, end) });
    // With a filter, the offsets that are still to be read say nothing about how many rows they make.
    if (end.newer > aheadMax && (this.#query.filter === undefined || end.reason === "limit")) await this.#jump();
  }

  /** Jumps to the newest records. The records before them are skipped and counted. */
  async #jump(): Promise<void> {
    const rows: Row[] = [];
    const request = { ...this.#query, back: true, from: "newest" as const, limit: 200, since: this.#position };
    let plan: PlanLine | undefined;
    for await (const batch of lines("api/records", request, this.#ended.signal)) {
      plan ??= batch.find((line) => line.kind === "plan");
      rows.push(...rowsOfLines(batch));
    }
    this.#position = plan?.start ?? this.#position;
    this.#add(rows.reverse(), Math.max(0, (plan?.offsetsSince ?? 0) - recordCount(rows)));
  }

  #add(rows: readonly Row[], passed = 0): void {
    if (rows.length + passed === 0) {
      if (this.state.get().failure !== null) this.#set({ failure: null });
      return;
    }
    const old = this.state.get();
    const lastMs = old.rows.find((row) => row.kind === "record")?.record.timeMs ?? serviceNow();
    const remark: Row[] =
      passed > 0 ? [{ kind: "passed", id: `passed ${old.passed} ${old.shown}`, offsets: passed, fromMs: lastMs }] : [];
    this.#set({
      rows: [...[...rows].reverse(), ...remark, ...old.rows].slice(0, keptMax),
      shown: old.shown + recordCount(rows),
      passed: old.passed + passed,
      failure: null,
    });
  }

  async #countNewer(): Promise<void> {
    const { end } = await this.#ask({ limit: 1 });
    if (end !== null && this.state.get().isHeld) this.#set({ newer: end.newer + (end.reason === "limit" ? 1 : 0) });
  }

  async #ask(options: {
    limit: number;
    waitMs?: number;
  }): Promise<{ rows: Row[]; end: EndLine | null; failure: Failure | null }> {
    const rows: Row[] = [];
    let end: EndLine | null = null;
    let failure: Failure | null = null;
    const request = { ...this.#query, ...options, position: this.#position };
    for await (const batch of lines("api/records", request, this.#ended.signal)) {
      rows.push(...rowsOfLines(batch));
      for (const line of batch) {
        if (line.kind === "end") end = line;
        if (line.kind === "failure")
          failure = { ...line.error, message: `Partition ${line.partition} cannot be read: ${line.error.message}` };
      }
    }
    this.#failed = failure !== null && rows.length === 0 ? this.#failed + 1 : 0;
    return { rows, end, failure };
  }

  #sleep(ms: number): Promise<void> {
    if (this.#ended.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #set(change: Partial<FollowState>): void {
    this.state.set({ ...this.state.get(), ...change });
  }
}
