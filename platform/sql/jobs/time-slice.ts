// Makes a query that works without a pause give other work in the process its turn.
import type { Clock, Timers } from "@blumfeld/core/base";

export const sliceMs = 10;

export interface TimeSlicePorts {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "atTurnEnd" | "nextTurn">;
}

export class TimeSlice {
  readonly #ports: TimeSlicePorts;
  #endsMs = 0;
  #hasWorkedInTurn = false;

  constructor({ clock, timers }: TimeSlicePorts) {
    // A waiting callback holds this object. It must not hold the caller's options too, and with them the state of a
    // run that has ended, because the next run may need that memory in the same turn of the event loop.
    this.#ports = { clock, timers };
  }

  /** Call this before each piece of work. A query that has waited for its input has let others run, and begins a new slice. */
  onWork(): void {
    if (this.#hasWorkedInTurn) return;
    this.#hasWorkedInTurn = true;
    this.#begin();
    this.#ports.timers.atTurnEnd(() => {
      this.#hasWorkedInTurn = false;
    });
  }

  /** Returns null while the slice lasts, and otherwise a promise for the beginning of the next one. */
  giveTurn(): Promise<void> | null {
    const { clock, timers } = this.#ports;
    if (clock.monotonicMs() < this.#endsMs) return null;
    return new Promise<void>((resolve) => timers.nextTurn(resolve)).then(() => this.#begin());
  }

  #begin(): void {
    this.#endsMs = this.#ports.clock.monotonicMs() + sliceMs;
  }
}
