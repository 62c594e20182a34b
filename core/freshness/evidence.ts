// What one task has proven about its output. It outlives the task's restarts, but not its process.
import type { Clock } from "../base/index.ts";
import { type Mark, markIntervalMs } from "./marks.ts";
import { type Proof, withProof } from "./proofs.ts";

export interface TaskEvidence {
  readonly proofs: readonly Proof[];
  readonly startedMs: number;
  /** When the task last came closer to its next proof. */
  readonly movedMs: number;
  /** By how much the task's settings delay its proofs: the interval of its commits, or of its polls. */
  readonly intervalMs: number;
  /** What the next proof waits for, as a sentence. */
  readonly waitReason: string | null;
  /** How many records the task has dropped since it last kept more than a tenth of what it read. */
  readonly droppedInRow: number;
  /**
   * How many records the task has dropped in rows of at least `droppedInRowMin`. Good records do not reset this total,
   * so whoever looks at it only now and then misses no row.
   */
  readonly droppedInBulk?: number;
}

/** A few faulty records among good ones are what an error policy is for. */
export const droppedInRowMin = 10;
const droppedShareMin = 0.9;

export class Evidence {
  intervalMs = 0;
  waitReason: string | null = null;
  readonly #clock: Pick<Clock, "wallMs">;
  #proofs: readonly Proof[] = [];
  #startedMs: number;
  #movedMs: number;
  #droppedInRow = 0;
  #droppedInBulk = 0;
  #totals = { read: 0, dropped: 0 };

  constructor(clock: Pick<Clock, "wallMs">) {
    this.#clock = clock;
    this.#startedMs = this.#nowMs();
    this.#movedMs = this.#startedMs;
  }

  /** Call this when readers of the output can see the results of all input before the mark. */
  prove({ partitions, timeMs }: Mark): void {
    const provenMs = this.#nowMs();
    const proof = { timeMs: Math.floor(timeMs), provenMs, ...(partitions && { partitions }) };
    const last = this.#proofs.findLast((each) => each.provenMs <= provenMs);
    // A mark from the future was taken before the clock stepped back.
    if (proof.timeMs > provenMs || (last !== undefined && proof.timeMs <= last.timeMs)) return;
    this.#proofs = withProof(this.#proofs, proof, this.intervalMs + 3 * markIntervalMs);
    this.#movedMs = provenMs;
  }

  /** Call this when the task works towards its next proof. That tells a task with a backlog from one that is stuck. */
  onProgress(): void {
    this.#movedMs = this.#nowMs();
  }

  /** Takes the task's totals of records. `dropped` counts faulty and late ones, and not those that a filter removes. */
  onTotals(read: number, dropped: number): void {
    const before = this.#totals;
    // Either total may begin anew with a restart.
    const readCount = read < before.read ? read : read - before.read;
    const droppedCount = dropped < before.dropped ? dropped : dropped - before.dropped;
    this.#totals = { read, dropped };
    const countedBefore = this.#droppedInRow < droppedInRowMin ? 0 : this.#droppedInRow;
    this.#droppedInRow =
      droppedCount < droppedShareMin * readCount ? 0 : this.#droppedInRow + Math.min(droppedCount, readCount);
    if (this.#droppedInRow >= droppedInRowMin) this.#droppedInBulk += this.#droppedInRow - countedBefore;
  }

  get droppedInBulk(): number {
    return this.#droppedInBulk;
  }

  /** Whether the newest proof is as young as that of a task which proves regularly. */
  get isRecent(): boolean {
    const last = this.#proofs.at(-1);
    return last !== undefined && this.#nowMs() - last.timeMs <= this.intervalMs + 3 * markIntervalMs;
  }

  report(): TaskEvidence {
    const nowMs = this.#nowMs();
    // Otherwise a task would count as new, or as moving, until a clock that has stepped back reaches these times again.
    this.#startedMs = Math.min(this.#startedMs, nowMs);
    this.#movedMs = Math.min(this.#movedMs, nowMs);
    this.#proofs = this.#proofs.filter(({ provenMs }) => provenMs <= nowMs);
    return {
      proofs: this.#proofs,
      startedMs: this.#startedMs,
      movedMs: this.#movedMs,
      intervalMs: this.intervalMs,
      waitReason: this.waitReason,
      droppedInRow: this.#droppedInRow,
      droppedInBulk: this.#droppedInBulk,
    };
  }

  #nowMs(): number {
    return Math.floor(this.#clock.wallMs());
  }
}
