// Delays the changes of a table, so that only the last change of each key is sent: when the key's window has closed, or after a fixed time.

import { IdleClock, type IdleOptions } from "./idle-clock.ts";
import type { KeptTime } from "./kept-time.ts";
import { type Headers, Operator } from "./operator.ts";

/** The changes that wait: at most one for each key, in the order of their times and then of their keys. */
export interface ChangeBuffer {
  /** The lowest `bufferTime` of the changes that wait; Infinity if no change waits. */
  readonly firstTime: number;
  readonly count: number;
  readonly bytes: number;
  /** Adds a change. If another change of the same key waits already, the new one replaces it, but the earlier `bufferTime` stays. */
  put(bufferTime: number, key: unknown, value: unknown, old: unknown, time: number, headers: Headers): void;
  /** Removes the first change from the buffer, and calls the listener with it. */
  release(listener: (key: unknown, value: unknown, old: unknown, time: number, headers: Headers) => void): void;
}

export interface SuppressOptions {
  readonly buffer: ChangeBuffer;
  readonly sendsOld: boolean;
  /** Returns the end of the key's window. The waiting time of a change is counted from this end. Null: it is counted from the change's own time. */
  readonly endOf: ((key: unknown) => number) | null;
  /** How long a change waits after the end of its window, or, without windows, after its own time. */
  readonly waitMs: number;
  readonly countMax: number;
  readonly bytesMax: number;
  /** What happens if more changes wait than `countMax` and `bytesMax` allow: "emit" sends the first ones early, "fail" makes the operator throw. */
  readonly whenFull: "emit" | "fail";
  /** Closes windows by the wall clock if no change comes for `waitMs`. Null: a window closes only when a later change comes. */
  readonly idle: IdleOptions | null;
  /** The highest time of the changes so far. */
  readonly streamTime: KeptTime;
  /** The time up to which the wall clock has closed windows. */
  readonly closedByClock: KeptTime;
}

export class Suppress extends Operator {
  readonly #options: SuppressOptions;
  readonly #idleClock: IdleClock | null;
  /** The highest time of the changes so far. */
  #time = -1;
  /** Windows that end at this time or earlier were closed because the wall clock had moved on. Changes that come for them afterwards are late. */
  #closedByClock = Number.NEGATIVE_INFINITY;

  constructor(options: SuppressOptions) {
    super();
    this.#options = options;
    const { idle, waitMs } = options;
    this.#idleClock =
      idle &&
      new IdleClock(idle, (time) => {
        this.#closedByClock = Math.max(this.#closedByClock, time - waitMs);
        options.closedByClock.set(Math.max(-1, this.#closedByClock));
        this.#releaseUntil(time - waitMs);
      });
  }

  override begin(): void {
    const { closedByClock, streamTime } = this.#options;
    this.#time = streamTime.get();
    if (this.#time >= 0) this.#idleClock?.resume(this.#time);
    if (closedByClock.get() >= 0) this.#closedByClock = closedByClock.get();
  }

  override onChange(key: unknown, value: unknown, old: unknown, time: number, headers: Headers): void {
    const { buffer, endOf, waitMs } = this.#options;
    const bufferTime = endOf === null ? time : endOf(key);
    if (bufferTime <= this.#closedByClock) return this.drop("late");
    this.#idleClock?.onRecord(time);
    if (time > this.#time) {
      this.#time = time;
      this.#options.streamTime.set(time);
    }
    buffer.put(bufferTime, key, value, old, time, headers);
    this.#releaseUntil(this.#time - waitMs);
    if (this.#isFull()) this.#makeRoom();
  }

  #releaseUntil(time: number): void {
    const { buffer } = this.#options;
    while (buffer.firstTime <= time) this.#release();
  }

  #release(): void {
    const { buffer, endOf, sendsOld } = this.#options;
    buffer.release((key, value, old, time, headers) => {
      // If the last change of a window is a deletion, nothing is sent: no earlier result was sent that would have to be deleted.
      if (value !== null || endOf === null) this.forwardChange(key, value, sendsOld ? old : null, time, headers, true);
    });
  }

  #isFull(): boolean {
    const { buffer, bytesMax, countMax } = this.#options;
    return buffer.count > countMax || buffer.bytes > bytesMax;
  }

  #makeRoom(): void {
    const { buffer, bytesMax, countMax, whenFull } = this.#options;
    if (whenFull === "fail")
      throw new Error(
        `${buffer.count} changes of ${buffer.bytes} bytes wait, but the limits are ${countMax} changes and ${bytesMax} bytes. Raise the limits, or let changes wait for a shorter time`,
      );
    while (this.#isFull()) this.#release();
  }
}
