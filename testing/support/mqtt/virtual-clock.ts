// A clock that a simulation moves. All work that is due runs in one loop, so a simulated hour takes as long as its work.
import type { Clock, TimerHandle, Timers } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { EventQueue } from "@blumfeld/host/simulated";

export interface Process {
  isAlive: boolean;
}

export class VirtualClock implements Clock {
  private readonly queue = new EventQueue<Process>();
  private readonly turnEnd: { readonly owner: Process; readonly run: () => void }[] = [];
  private nowMs = 1_000_000;

  wallMs(): number {
    return 1_700_000_000_000 + this.nowMs;
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  at(delayMs: number, owner: Process, run: () => void): TimerHandle {
    return this.queue.push(this.nowMs + delayMs, owner, run);
  }

  timersOf(owner: Process): Timers {
    return {
      housekeepingMsMax: systemTimers.housekeepingMsMax,
      after: (delayMs, run) => this.at(delayMs, owner, run),
      atTurnEnd: (run) => void this.turnEnd.push({ owner, run }),
      nextTurn: (run) => void this.at(0, owner, run),
    };
  }

  /** Runs everything that is due within the next `ms`, or until `isDone` returns true. */
  run(ms: number, isDone: () => boolean = () => false): void {
    const endMs = this.nowMs + ms;
    this.endTurn();
    while (!isDone()) {
      const event = this.queue.pop(endMs);
      if (event === null) break;
      this.nowMs = Math.max(this.nowMs, event.atMs);
      if (event.owner?.isAlive !== false) event.run();
      this.endTurn();
    }
    if (!isDone()) this.nowMs = endMs;
  }

  private endTurn(): void {
    for (let next = this.turnEnd.shift(); next !== undefined; next = this.turnEnd.shift())
      if (next.owner.isAlive) next.run();
  }
}
