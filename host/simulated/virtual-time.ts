// A simulated clock and timers. Time either stands still and advances only when told to, or flows at the machine's pace and can be advanced as well.
// Advancing calls every timer on the way in order, and completes all work that a timer causes before it calls the next.
import { type Clock, OneAtATime, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { systemClock } from "../process/system-clock.ts";
import { systemTimers } from "../process/system-timers.ts";
import { EventQueue } from "./event-queue.ts";

/** The owner of timers, such as a simulated process. Timers of a process that has ended are not called. */
export interface TimedProcess {
  readonly isAlive: boolean;
}

export interface VirtualTimeOptions {
  /** True: time flows at the machine's pace. False, the default: time stands still and advances only when told to. */
  readonly flows?: boolean;
  /** The wall clock at the start, in ms since 1970. Default: a time in 2023. */
  readonly startWallMs?: number;
}

/** The first value of the monotonic clock. Not 0, as if the process had been running for a while. */
const startMs = 1_000_000;
const startWallMsDefault = 1_700_001_000_000;
/**
 * The simulated time may advance only when nothing is left to do at the present time. This is assumed after this many turns of the event loop in a row in which
 * no work was waiting for the turn's end (see `atTurnEnd`).
 */
const quietTurnsMin = 2;

export class VirtualTime<Owner extends TimedProcess = TimedProcess> implements Clock, Timers {
  readonly housekeepingMsMax = systemTimers.housekeepingMsMax;
  readonly #queue = new EventQueue<Owner>();
  #wallOffsetMs: number;
  #atMs = startMs;
  #flows: boolean;
  /**
   * What the machine's clock showed when the simulated time was `#atMs`. Since then, both have advanced by the same amount. Null while simulated time stands
   * still.
   */
  #anchorMs: number | null = null;
  #alarm: { readonly atMs: number; readonly handle: TimerHandle } | null = null;
  #turnEndCount = 0;
  readonly #moves = new OneAtATime();
  #moverCount = 0;

  constructor({ flows = false, startWallMs = startWallMsDefault }: VirtualTimeOptions = {}) {
    this.#wallOffsetMs = startWallMs - startMs;
    this.#flows = flows;
    this.#flowOn();
  }

  get nowMs(): number {
    return this.#anchorMs === null ? this.#atMs : this.#atMs + (systemClock.monotonicMs() - this.#anchorMs);
  }

  wallMs(): number {
    return Math.floor(this.#wallOffsetMs + this.nowMs);
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  /** Sets the wall clock. Timers are not affected. */
  setWallMs(wallMs: number): void {
    this.#wallOffsetMs = wallMs - this.nowMs;
  }

  /** The number of timers that are still to fire. */
  get pendingCount(): number {
    return this.#queue.size;
  }

  after(delayMs: number, callback: () => void): TimerHandle {
    return this.at(delayMs, null, callback);
  }

  atTurnEnd(callback: () => void): void {
    this.#turnEndCount++;
    systemTimers.atTurnEnd(() => {
      this.#turnEndCount--;
      callback();
    });
  }

  nextTurn(callback: () => void): void {
    this.after(0, callback);
  }

  /** Like `after`, but the timer belongs to the simulated process `owner`. If this process has ended, the timer does not fire. */
  at(delayMs: number, owner: Owner | null, run: () => void): TimerHandle {
    const handle = this.#queue.push(this.nowMs + Math.max(0, delayMs), owner, run);
    this.#setAlarm();
    return handle;
  }

  timersOf(owner: Owner): Timers {
    return {
      housekeepingMsMax: this.housekeepingMsMax,
      after: (delayMs, callback) => this.at(delayMs, owner, callback),
      atTurnEnd: (callback) =>
        this.atTurnEnd(() => {
          if (owner.isAlive) callback();
        }),
      nextTurn: (callback) => void this.at(0, owner, callback),
    };
  }

  // --- pausing and resuming ----------------------------------------------------------------------

  pause(): void {
    this.#flows = false;
    this.#flowOff();
    this.#setAlarm();
  }

  resume(): void {
    this.#flows = true;
    this.#flowOn();
  }

  #flowOff(): void {
    this.#atMs = this.nowMs;
    this.#anchorMs = null;
    this.#alarm?.handle.cancel();
    this.#alarm = null;
  }

  #flowOn(): void {
    if (this.#flows && this.#moverCount === 0) this.#anchorMs ??= systemClock.monotonicMs();
    this.#setAlarm();
  }

  /** Sets one real timer for the earliest simulated one. Timers that are due now run in the next turn of the event loop. */
  #setAlarm(): void {
    if (this.#moverCount > 0) return;
    const atMs = this.#queue.nextMs;
    if (atMs === null || (this.#alarm !== null && this.#alarm.atMs <= atMs)) return;
    const delayMs = atMs - this.nowMs;
    if (delayMs > 0 && this.#anchorMs === null) return;
    this.#alarm?.handle.cancel();
    this.#alarm = { atMs, handle: delayMs > 0 ? systemTimers.after(delayMs, this.#onAlarm) : nextTurn(this.#onAlarm) };
  }

  readonly #onAlarm = (): void => {
    this.#alarm = null;
    try {
      // The time is read only once, so this turn of the event loop runs only the timers that are due by now. While simulated time flows, a callback may set a
      // timer that is due a moment later. That timer has to wait for another turn, so that sockets are served in between.
      const endMs = this.nowMs;
      for (let event = this.#queue.pop(endMs); event !== null; event = this.#queue.pop(endMs))
        if (event.owner?.isAlive !== false) event.run();
    } finally {
      this.#setAlarm();
    }
  };

  // --- advancing the time ------------------------------------------------------------------------

  /** Waits until all work is done that needs no simulated time to pass. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < quietTurnsMin;) {
      await new Promise<void>((resolve) => void setImmediate(resolve));
      quiet = this.#turnEndCount > 0 ? 0 : quiet + 1;
    }
  }

  /** Advances by `ms`, stopping at each timer on the way. Concurrent calls run one after another. */
  advance(ms: number): Promise<void> {
    return this.#move(async () => {
      const endMs = this.#atMs + ms;
      await this.#runUntil(endMs, () => false);
      this.#atMs = Math.max(this.#atMs, endMs);
      await this.settle();
    });
  }

  /** Advances as fast as the machine can, until `promise` settles. Rejects after `msMax` of simulated time. */
  async until<Result>(promise: Promise<Result>, msMax = 600_000): Promise<Result> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    const endMs = this.nowMs + msMax;
    await this.#move(() => this.#runUntil(endMs, () => isSettled));
    // If no simulated timer is left, only something outside the simulation, such as a socket, can settle `promise`. Wait for that only if simulated time flows
    // at the machine's pace. If it stands still, throw an error.
    const isWaitedFor = this.#flows && this.#queue.nextMs === null;
    if (!isSettled && !isWaitedFor) throw new Error(`not settled within ${msMax} ms of virtual time`);
    return promise;
  }

  async #runUntil(endMs: number, isDone: () => boolean): Promise<void> {
    await this.settle();
    while (!isDone()) {
      const event = this.#queue.pop(endMs);
      if (event === null) return;
      this.#atMs = Math.max(this.#atMs, event.atMs);
      if (event.owner?.isAlive === false) continue;
      event.run();
      await this.settle();
    }
  }

  #move(work: () => Promise<void>): Promise<void> {
    this.#moverCount++;
    const since = { atMs: this.nowMs, machineMs: systemClock.monotonicMs() };
    this.#flowOff();
    return this.#moves.run(work).finally(() => {
      this.#moverCount--;
      // If simulated time flows with the machine's clock, it never falls behind that clock, however long `work` took.
      if (this.#flows) this.#atMs = Math.max(this.#atMs, since.atMs + systemClock.monotonicMs() - since.machineMs);
      this.#flowOn();
    });
  }
}

function nextTurn(callback: () => void): TimerHandle {
  const immediate = setImmediate(callback);
  return { cancel: () => clearImmediate(immediate) };
}
