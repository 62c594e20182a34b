// A timer wheel: many deadlines share one timer. Setting or cancelling a deadline only changes a linked list. A deadline fires at the next tick after it, never
// before it. The timer skips the ticks without deadlines.
import type { Clock, TimerHandle, Timers } from "@blumfeld/core/base";

/**
 * The base class of objects that need a deadline, such as connections. The object itself is put into the wheel, so that no second object has to be created for
 * its deadline.
 */
export abstract class WheelTimer {
  /** The number of the tick at which the deadline fires; -1 if no deadline is set. */
  wheelTick = -1;
  wheelNext: WheelTimer | null = null;
  wheelPrevious: WheelTimer | null = null;
  abstract onDeadline(): void;
}

class SlotHead extends WheelTimer {
  override onDeadline(): void {}
}

export interface TimerWheelOptions {
  readonly tickMs: number;
  /**
   * The number of slots in the wheel. A deadline that is more than this many ticks away shares its slot with nearer ones, and is passed over until the wheel
   * has turned often enough.
   */
  readonly slotCount?: number;
}

export class TimerWheel {
  private readonly timers: Timers;
  private readonly clock: Clock;
  private readonly tickMs: number;
  private readonly slots: SlotHead[] = [];
  private readonly startMs: number;
  /** The last tick that was processed. */
  private handledTick = 0;
  private count = 0;
  private handle: TimerHandle | null = null;
  /** The tick for which `handle` is set. */
  private armedTick = 0;
  private isClosed = false;

  constructor(timers: Timers, clock: Clock, options: TimerWheelOptions) {
    this.timers = timers;
    this.clock = clock;
    this.tickMs = options.tickMs;
    this.startMs = clock.monotonicMs();
    for (let slot = 0; slot < (options.slotCount ?? 256); slot++) {
      const head = new SlotHead();
      head.wheelNext = head;
      head.wheelPrevious = head;
      this.slots.push(head);
    }
  }

  /** The number of timers that have a deadline. */
  get size(): number {
    return this.count;
  }

  /** Calls `timer.onDeadline()` once, after `delayMs` or up to a tick later. Replaces an earlier deadline of the timer. */
  set(timer: WheelTimer, delayMs: number): void {
    this.cancel(timer);
    const elapsedMs = this.clock.monotonicMs() - this.startMs;
    if (this.count === 0) this.handledTick = Math.floor(elapsedMs / this.tickMs);
    const tick = Math.max(Math.ceil((elapsedMs + Math.max(0, delayMs)) / this.tickMs), this.handledTick + 1);
    const head = this.slots[tick % this.slots.length]!;
    timer.wheelTick = tick;
    timer.wheelPrevious = head.wheelPrevious;
    timer.wheelNext = head;
    head.wheelPrevious!.wheelNext = timer;
    head.wheelPrevious = timer;
    this.count++;
    this.arm(tick);
  }

  /** Cancels the timer's deadline. Does nothing if none is set. */
  cancel(timer: WheelTimer): void {
    if (timer.wheelTick < 0) return;
    timer.wheelPrevious!.wheelNext = timer.wheelNext;
    timer.wheelNext!.wheelPrevious = timer.wheelPrevious;
    timer.wheelNext = null;
    timer.wheelPrevious = null;
    timer.wheelTick = -1;
    this.count--;
    // A deadline that was set after `close` must not leave a timer behind, which would keep the process alive.
    if (this.isClosed && this.count === 0) this.disarm();
  }

  /** Cancels all deadlines. */
  close(): void {
    this.isClosed = true;
    this.disarm();
    for (const head of this.slots) {
      while (head.wheelNext !== head) this.cancel(head.wheelNext!);
    }
  }

  private disarm(): void {
    this.handle?.cancel();
    this.handle = null;
  }

  /** Makes the timer fire at `tick` or earlier. */
  private arm(tick: number): void {
    if (this.handle !== null && this.armedTick <= tick) return;
    this.handle?.cancel();
    this.armedTick = tick;
    // At least 1 ms, because rounding may leave a tick a tiny time ahead, and a simulated clock would never get there.
    const delayMs = Math.max(1, this.startMs + tick * this.tickMs - this.clock.monotonicMs());
    this.handle = this.timers.after(delayMs, this.onTimer);
  }

  private readonly onTimer = (): void => {
    this.handle = null;
    this.advance();
    if (this.count > 0) this.arm(this.nextOccupiedTick());
  };

  private nextOccupiedTick(): number {
    for (let tick = this.handledTick + 1; ; tick++) {
      const head = this.slots[tick % this.slots.length]!;
      if (head.wheelNext !== head) return tick;
    }
  }

  private advance(): void {
    const now = Math.floor((this.clock.monotonicMs() - this.startMs) / this.tickMs);
    // After a stall of more than a whole round of the wheel, check each slot only once, and not once for each missed tick.
    const from = Math.max(this.handledTick + 1, now - this.slots.length + 1);
    const due: WheelTimer[] = [];
    for (let tick = from; tick <= now; tick++) {
      const head = this.slots[tick % this.slots.length]!;
      for (let timer = head.wheelNext!; timer !== head;) {
        const next = timer.wheelNext!;
        if (timer.wheelTick <= now) due.push(timer);
        timer = next;
      }
    }
    this.handledTick = Math.max(this.handledTick, now);
    for (const timer of due) {
      // The callback of another timer may have cancelled this one just now, or set it to a later time.
      if (timer.wheelTick < 0 || timer.wheelTick > now) continue;
      this.cancel(timer);
      timer.onDeadline();
    }
  }
}
