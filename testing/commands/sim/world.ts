// One simulated world from one seed: virtual time, the order of events, the faults, and a trace. Nothing waits in real time: time jumps to the next event. All
// promise callbacks that an event causes finish before the next event, so the same seed gives the same run.
import { type Clock, type Logger, seededRandom, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { EventQueue } from "@blumfeld/host/simulated";
import { Trace } from "./trace.ts";

/** How many rounds `settle` may run after one event. If callbacks still add further callbacks then, this counts as an endless loop. */
const turnRoundsMax = 1_000;

/** A simulated process, to which events belong. It can be paused, and it can end. */
export interface SimProcess {
  readonly name: string;
  readonly isAlive: boolean;
  /** The process is stopped, as by SIGSTOP, until this time. */
  readonly pausedUntilMs: number;
  /** How far the process's wall clock is ahead of the simulated time. */
  readonly wallSkewMs: number;
}

/** An invariant that must hold was broken. */
export class InvariantBroken extends Error {
  override name = "InvariantBroken";
}

export class SimWorld {
  readonly seed: number;
  readonly random: ReturnType<typeof seededRandom>;
  readonly trace: Trace;
  nowMs = 0;
  eventCount = 0;
  /** How far the wall clocks of processes have been off. */
  readonly wallSkewsMs = [0];
  /** When the cluster was last recovered from one disk, which fences all transactional producers. */
  recoveredMs = Number.NEGATIVE_INFINITY;
  /** Called after every event. Gets the process to which the event belonged, or null if it belonged to no process. */
  afterEvent: (owner: SimProcess | null) => void = () => {};
  private readonly queue = new EventQueue<SimProcess>();
  private turnEnds: { readonly owner: SimProcess | null; readonly run: () => void }[] = [];

  constructor(seed: number, options: { readonly keepsTrace: boolean }) {
    this.seed = seed;
    this.random = seededRandom(seed);
    this.trace = new Trace(options.keepsTrace, () => this.nowMs);
  }

  // --- random numbers ------------------------------------------------------------------------------------

  below(bound: number): number {
    return this.random.below(bound);
  }

  between(low: number, high: number): number {
    return low + this.random.below(high - low + 1);
  }

  chance(probability: number): boolean {
    return this.random.fraction() < probability;
  }

  pick<Item>(items: readonly Item[]): Item | undefined {
    return items[this.random.below(items.length)];
  }

  // --- time --------------------------------------------------------------------------------------

  /**
   * Schedules an event. `owner`: the process that the event belongs to; null if it belongs to none. Events of a process that has ended are dropped. Events of a
   * paused process run when it continues.
   */
  at(delayMs: number, owner: SimProcess | null, run: () => void): TimerHandle {
    return this.queue.push(this.nowMs + Math.max(delayMs, 0), owner, run);
  }

  timersOf(owner: SimProcess): Timers {
    return {
      housekeepingMsMax: systemTimers.housekeepingMsMax,
      after: (delayMs, callback) => this.at(delayMs, owner, callback),
      atTurnEnd: (callback) => void this.turnEnds.push({ owner, run: callback }),
      nextTurn: (callback) => void this.at(0, owner, callback),
    };
  }

  clockOf(owner: SimProcess): Clock {
    return {
      wallMs: () => 1_700_000_000_000 + Math.floor(this.nowMs) + owner.wallSkewMs,
      monotonicMs: () => this.nowMs,
    };
  }

  loggerOf(owner: SimProcess): Logger {
    const write = (level: string) => (fields: object, message: string) => {
      if (this.trace.isKept)
        this.trace.note(`${owner.name} ${level} ${message} ${JSON.stringify(fields, bigintAsText)}`);
    };
    const logger: Logger = {
      debug() {},
      info: write("info"),
      warn: write("warn"),
      error: write("error"),
      child: () => logger,
    };
    return logger;
  }

  /** Runs events until `endMs` is reached or `isDone` returns true. Throws what an event throws. */
  async runUntil(endMs: number, isDone: () => boolean = () => false): Promise<void> {
    for (;;) {
      const event = this.queue.pop(endMs);
      if (event === null) {
        this.nowMs = Math.max(this.nowMs, endMs);
        return;
      }
      this.nowMs = Math.max(this.nowMs, event.atMs);
      const { owner } = event;
      if (owner !== null) {
        if (!owner.isAlive) continue;
        if (owner.pausedUntilMs > this.nowMs) {
          this.queue.pushAgain(event, owner.pausedUntilMs);
          continue;
        }
      }
      this.eventCount++;
      event.run();
      await this.settle();
      this.afterEvent(owner);
      if (isDone()) return;
    }
  }

  /** Runs promise callbacks, then the callbacks that wait for the end of this round of the event loop, until no new ones are added. */
  private async settle(): Promise<void> {
    for (let round = 0; ; round++) {
      await new Promise<void>((resolve) => void setImmediate(resolve));
      if (this.turnEnds.length === 0) return;
      if (round > turnRoundsMax) throw new InvariantBroken("turn ends go on forever");
      for (const { owner, run } of this.turnEnds.splice(0)) if (owner === null || owner.isAlive) run();
    }
  }
}

function bigintAsText(_key: string, value: unknown): unknown {
  if (value instanceof Error) return value.message;
  return typeof value === "bigint" ? String(value) : value;
}
