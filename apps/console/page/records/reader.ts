// Reads records for a list: page by page in both directions, or as a search that the user can stop and continue. It asks the service for more only while
// somebody looks, so nothing goes on after the page is closed.
import type {
  EndLine,
  Failure,
  FailureLine,
  PlanLine,
  Position,
  RecordsLine,
  RecordsRequest,
  Unsearched,
} from "../../contract/index.ts";
import { failureOf, isAborted, lines } from "../lib/api.ts";
import { createStore, type Store } from "../lib/store.ts";
import { progressOf, type SearchProgress } from "./progress.ts";
import { type Row, rowsOfLines } from "./rows.ts";

export type Query = Omit<RecordsRequest, "position" | "limit" | "waitMs">;

export interface ReaderState {
  /** The rows in the order in which the list shows them. */
  readonly rows: readonly Row[];
  readonly isReading: boolean;
  /** True if the list has reached its end: there are no more records in the direction in which it is read. */
  readonly isComplete: boolean;
  /**
   * Why reading has stopped before its end, if it can go on. `user`: the user has stopped it. `time` and `bytes`: it has reached a limit. `missing`: all that
   * is left are partitions that cannot be read now.
   */
  readonly pause: "user" | "time" | "bytes" | "missing" | null;
  /** When partitions that could not be read are tried again, in milliseconds since 1970; null: no attempt is planned. */
  readonly nextTryMs: number | null;
  readonly plan: PlanLine | null;
  readonly progress: SearchProgress | null;
  /** Partitions that could not be read. */
  readonly troubles: readonly FailureLine[];
  /** Records of which the search cannot tell whether they fit. */
  readonly unsearched: readonly Unsearched[];
  readonly failure: Failure | null;
  /** The position from which the next records of the list are read. */
  readonly position: Position | null;
}

/** How many records the first request asks for, so that its answer comes at once. While somebody scrolls, more are read at a time. */
const firstSize = 100;
const laterSize = 400;
/** After so much time or so many bytes, a search stops and asks the user whether to go on. */
const searchMsMax = 30_000;
const searchBytesMax = 5e9;
/** How long to wait before each new attempt to read partitions that cannot be read. After the last one, the user decides. */
const triesAfterMs = [500, 1000, 2000, 4000, 8000];
/** The most rows that a list of records keeps. The list then ends, and the user can go to a time to see more. */
export const rowsMax = 50_000;

const empty: ReaderState = {
  rows: [],
  isReading: false,
  isComplete: false,
  pause: null,
  nextTryMs: null,
  plan: null,
  progress: null,
  troubles: [],
  unsearched: [],
  failure: null,
  position: null,
};

/**
 * Counts how often records were sent from this page. Each time, the page reads its list of records again, so that users see what they have sent. A list that
 * already shows new records as they are written is not read again.
 */
export const sentHere = createStore(0);

export class RecordReader {
  readonly state: Store<ReaderState> = createStore<ReaderState>(empty);
  readonly query: Query;
  /** Whether this reader continues a search that was stopped before the page was loaded. The records that the search had found by then are not in the list. */
  readonly isResumed: boolean;
  #running: AbortController | null = null;
  /** The ids of the rows that came after `position` in an answer that has not ended yet, or that broke off. The next answer contains these rows again. */
  readonly #unsettled = new Set<string>();
  /**
   * The position from which `earlier` reads the records that come before the first row of the list. It reads in the direction opposite to that of the list.
   */
  #before: Position | null = null;
  #startsAt: Position | undefined;
  /** How far the search had come when the last answer ended. */
  #searched: SearchProgress | null = null;

  /** `position`: where to begin, if this opens a shared link. `stoppedAt`: how far a stopped search had come; it goes on only when the user says so. */
  constructor(query: Query, position?: Position, stoppedAt?: Position) {
    this.query = query;
    this.#startsAt = position;
    this.isResumed = stoppedAt !== undefined && query.filter !== undefined;
    if (this.isResumed) this.#set({ position: stoppedAt, pause: "user" });
  }

  get isSearch(): boolean {
    return this.query.filter !== undefined;
  }

  /**
   * Stops reading. `pause` is the reason to store in the state; by default, the stored reason does not change. If the reason is null, a later call of `more`
   * reads the next page.
   */
  stop(pause = this.state.get().pause): void {
    this.#running?.abort();
    this.#running = null;
    this.#set({ isReading: false, pause, nextTryMs: null });
  }

  /** Reads the next page in the direction of the list. Does nothing while a page is being read, or if there are no more pages. */
  async more(): Promise<void> {
    const { isReading, isComplete, rows, pause } = this.state.get();
    if (isReading || isComplete || pause !== null || rows.length >= rowsMax) return;
    await this.#read(rows.length === 0 || this.isSearch ? firstSize : laterSize);
  }

  async goOn(): Promise<void> {
    this.#set({ pause: null });
    await this.more();
  }

  async #read(wanted: number): Promise<void> {
    const running = new AbortController();
    this.#running = running;
    this.#set({ isReading: true, failure: null, pause: null });
    const startedAt = performance.now();
    const bytesBefore = this.#searched?.bytes ?? 0;
    let found = 0;
    let tries = 0;
    try {
      for (;;) {
        const position = this.state.get().position ?? this.#startsAt;
        const request = { ...this.query, position, limit: wanted - found, isSearch: this.isSearch };
        let end: EndLine | null = null;
        const answered: string[] = [];
        for await (const batch of lines("api/records", request, running.signal)) {
          const all = rowsOfLines(batch);
          const rows = all.filter(({ id }) => !this.#unsettled.has(id));
          for (const { id } of all) {
            answered.push(id);
            this.#unsettled.add(id);
          }
          found += rows.length;
          end = this.#take(batch, rows) ?? end;
        }
        // This answer is complete, so its rows will not come again, and their ids can be forgotten. An earlier answer that broke off may have had rows that are
        // not in this one. Their ids stay, because a later answer will have these rows.
        if (end !== null) for (const id of answered) this.#unsettled.delete(id);
        if (end === null) throw new Error("The response broke off before its end");
        if (end.isComplete || found >= wanted) break;
        if (end.reason === "all") {
          // All that is left are partitions that cannot be read now. They are tried again after a pause.
          const waitMs = triesAfterMs[tries++];
          if (waitMs === undefined) {
            this.#set({ pause: "missing" });
            break;
          }
          this.#set({ nextTryMs: Date.now() + waitMs });
          await wait(waitMs, running.signal);
          this.#set({ nextTryMs: null });
          continue;
        }
        tries = 0;
        const isLong = performance.now() - startedAt > searchMsMax;
        if (isLong || (this.#searched?.bytes ?? 0) - bytesBefore > searchBytesMax) {
          this.#set({ pause: isLong ? "time" : "bytes" });
          break;
        }
      }
    } catch (error) {
      if (isAborted(error) || running.signal.aborted) return;
      this.#set({ failure: failureOf(error) });
    }
    if (this.#running === running) this.#set({ isReading: false });
  }

  #take(batch: readonly RecordsLine[], rows: readonly Row[]): EndLine | null {
    const old = this.state.get();
    const next: { -readonly [Key in keyof ReaderState]?: ReaderState[Key] } = {};
    let end: EndLine | null = null;
    for (const line of batch) {
      if (line.kind === "plan") {
        next.plan = old.plan ?? line;
        // Each answer names all partitions that it could not read, so those of the previous answer are forgotten.
        next.troubles = [];
        this.#before ??= line.start;
      } else if (line.kind === "progress") next.progress = progressOf(next.plan ?? old.plan, this.#searched, line);
      else if (line.kind === "failure")
        next.troubles = [...withoutPartition(next.troubles ?? old.troubles, line), line];
      else if (line.kind === "end") {
        end = line;
        next.position = line.position;
        next.isComplete = line.isComplete;
        next.unsearched = withUnsearched(old.unsearched, line);
        this.#searched = next.progress ?? old.progress;
      }
    }
    if (rows.length > 0) next.rows = [...old.rows, ...rows];
    this.#set(next);
    return end;
  }

  /** Reads records that come before the first row, and adds them to the rows. Returns false if there are none. */
  async earlier(): Promise<boolean> {
    let position = this.#before;
    if (position === null) return false;
    const { untilMs: _, ...query } = this.query;
    const startedAt = performance.now();
    const rows: Row[] = [];
    let end: EndLine | null = null;
    // A search may need several answers to find a record.
    do {
      const request: RecordsRequest = {
        ...query,
        back: !query.back,
        position,
        limit: firstSize,
        isSearch: this.isSearch,
      };
      end = null;
      for await (const batch of lines("api/records", request)) {
        rows.push(...rowsOfLines(batch));
        for (const line of batch) if (line.kind === "end") end = line;
      }
      if (end !== null) this.#set({ unsearched: withUnsearched(this.state.get().unsearched, end) });
      position = end?.position ?? position;
      this.#before = position;
    } while (rows.length === 0 && end?.reason === "time" && performance.now() - startedAt < searchMsMax);
    if (rows.length > 0) this.#set({ rows: [...rows.reverse(), ...this.state.get().rows] });
    return rows.length > 0 || end?.isComplete !== true;
  }

  /** If the user begins to follow the topic, new records are read from this position on. It is where the partitions ended when the list was read. */
  get before(): Position | null {
    return this.#before;
  }

  #set(change: Partial<ReaderState>): void {
    this.state.set({ ...this.state.get(), ...change });
  }
}

const reasonsMax = 100;

/** Adds what an answer could not search to what the earlier ones could not. */
export function withUnsearched(before: readonly Unsearched[], { unsearched = [] }: EndLine): readonly Unsearched[] {
  if (unsearched.length === 0) return before;
  const all = [...before];
  for (const one of unsearched) {
    const same = all.findIndex(({ reason, topic }) => reason === one.reason && topic === one.topic);
    const at = same < 0 && all.length > reasonsMax ? reasonsMax : same;
    const known = all[at];
    if (known === undefined) all.push(one);
    else all[at] = { ...known, count: known.count + one.count, reason: same < 0 ? "other reasons" : one.reason };
  }
  return all;
}

/** Resolves after `ms` milliseconds. Rejects if the signal aborts before that. */
function wait(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, ms);
    signal.addEventListener("abort", () => {
      clearTimeout(timer);
      reject(signal.reason);
    });
  });
}

const withoutPartition = (
  troubles: readonly FailureLine[],
  { topic, partition }: FailureLine,
): readonly FailureLine[] => troubles.filter((trouble) => trouble.topic !== topic || trouble.partition !== partition);
