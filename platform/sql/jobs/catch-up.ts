// The work of a subtask that its sources wait for: it works off the backlogs of operators that have paused, and evicts
// records when the cache is full. Both happen in short steps, between which other work of the process has its turn.
import { type Clock, unlessAborted } from "@blumfeld/core/base";
import { type WorkBudget, withinBudget } from "../operators/base/work-meter.ts";
import { Backlogs, sendHeldBack } from "../operators/index.ts";
import type { RunnablePlan } from "./runnable-plan.ts";
import type { StateMemory } from "./state-memory.ts";
import type { StepMarker } from "./step-marker.ts";

export interface CatchUpOptions {
  readonly plan: RunnablePlan;
  readonly memory: StateMemory;
  readonly budget: WorkBudget | undefined;
  readonly stepMarker: StepMarker | undefined;
  readonly clock: Clock;
  /** Aborts when the run ends. */
  readonly signal: AbortSignal;
  /** Ends the run with this error. */
  readonly fail: (error: unknown) => void;
  /** Whether a checkpoint has begun. */
  readonly isPaused: () => boolean;
  /** Lets other work run if it is time for that. Rejects if the run has ended. */
  readonly turn: () => Promise<void>;
  /** Waits a moment for the answers of lookups. */
  readonly moment: () => Promise<void>;
  /** Resolves when the sinks take more rows. */
  readonly room: () => Promise<void>;
}

/** How often the size of growing records is estimated again. */
const measureMs = 100;

export class CatchUp {
  readonly #options: CatchUpOptions;
  readonly #backlogs = new Backlogs();
  #running: Promise<void> | null = null;
  /** The work that has come during an eviction. Null: there is no eviction at present. */
  #postponed: (() => void)[] | null = null;
  /** The work of timers that waits for the backlogs' end. A busy job may have a backlog whenever a timer fires. */
  readonly #dueWork = new Set<() => void>();
  #measureAtMs = 0;

  constructor(options: CatchUpOptions) {
    const { plan } = options;
    this.#options = options;
    // Subtasks that each wait for the other's backlog would never go on.
    if (plan.canPause === true && plan.divided === undefined)
      for (const { backlog } of plan.operators) backlog.all = this.#backlogs;
  }

  /** Null if nothing is under way. The promise does not reject: a failure ends the run. */
  get running(): Promise<void> | null {
    return this.#running;
  }

  get isIdle(): boolean {
    return this.#running === null && this.#backlogs.isEmpty;
  }

  /** Begins if there is a backlog or the cache is full, and returns `running`. Must not be called while a checkpoint takes the state. */
  begin(): Promise<void> | null {
    if (this.#running !== null) return this.#running;
    this.#backlogs.resetCount();
    if (this.#options.signal.aborted || (this.#backlogs.isEmpty && !this.#isCacheFull())) return null;
    this.#running = this.#run();
    return this.#running;
  }

  /** Like `begin`, but only for a backlog. A checkpoint has none when it takes the state, so this may always be called. */
  finish(): Promise<void> | null {
    return this.#backlogs.isEmpty ? this.#running : this.begin();
  }

  /** Does work for the operators, at once or after the present eviction. An error ends the run. */
  work(work: () => void): void {
    const { budget, fail, signal } = this.#options;
    if (signal.aborted) return;
    if (this.#postponed !== null) return void this.#postponed.push(work);
    try {
      withinBudget(budget, work);
    } catch (error) {
      fail(error);
    }
  }

  /** Does the work of a timer when no operator has a backlog. The same function is not kept twice. */
  whenIdle(work: () => void): void {
    if (this.isIdle) this.work(work);
    else this.#dueWork.add(work);
    void this.finish();
  }

  /** Runs steps that load records, and evicts them whenever the cache is full. Call this before the first row. */
  async restore<Result>(steps: Iterator<void, Result>): Promise<Result> {
    const { memory, turn } = this.#options;
    for (;;) {
      const step = steps.next();
      if (step.done === true) {
        await this.#inTurns(memory.cache.finishRestoring());
        return step.value;
      }
      if (this.#isCacheFull()) await this.#inTurns(memory.cache.evict());
      await turn();
    }
  }

  async #run(): Promise<void> {
    const { budget, fail, isPaused, memory, room, signal, turn } = this.#options;
    try {
      for (;;) {
        // This also lets the caller end its present work first.
        await turn();
        if (this.#isCacheFull()) await this.#evict();
        for (const work of this.#dueWork) {
          if (isPaused() || !this.#backlogs.isEmpty) break;
          this.#dueWork.delete(work);
          this.work(work);
        }
        if (this.#backlogs.isEmpty) return;
        await room();
        const wait = memory.room() ?? budget?.ready() ?? null;
        if (wait !== null) await unlessAborted(wait, signal);
        else this.work(() => this.#resumeNext());
      }
    } catch (error) {
      fail(error);
    } finally {
      this.#running = null;
    }
  }

  #resumeNext(): void {
    const { stepMarker } = this.#options;
    if (stepMarker === undefined) this.#backlogs.resumeNext();
    else stepMarker.resume(() => this.#backlogs.resumeNext());
  }

  #isCacheFull(): boolean {
    const { clock, memory } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs >= this.#measureAtMs) {
      memory.refresh();
      this.#measureAtMs = nowMs + measureMs;
    }
    return memory.cache.isFull;
  }

  async #evict(): Promise<void> {
    const { budget, memory, moment, plan } = this.#options;
    const postponed: (() => void)[] = [];
    this.#postponed = postponed;
    // What operators hold back refers to their records, and the answers of lookup joins would make them work meanwhile.
    do {
      while (plan.waitingCount > 0) await moment();
      withinBudget(budget, () => sendHeldBack(plan.operators));
    } while (plan.waitingCount > 0);
    await this.#inTurns(memory.cache.evict());
    this.#postponed = null;
    for (const work of postponed) this.work(work);
  }

  async #inTurns(steps: Iterator<void>): Promise<void> {
    while (steps.next().done !== true) await this.#options.turn();
  }
}
