// The clock of a test's cluster. It runs with the machine's clock until a test pauses it. A test can also move it forward: the brokers and the cluster's
// clients then do at once, in the right order, everything that was due in that time.
import { sleep } from "@blumfeld/core/base";
import type { VirtualTime } from "@blumfeld/host/simulated";
import type { TestProcess } from "./machine.ts";

export class ClusterClock {
  readonly #time: VirtualTime<TestProcess>;
  #isPaused = false;

  /** @internal */
  constructor(time: VirtualTime<TestProcess>) {
    this.#time = time;
  }

  /** Milliseconds since 1970, as `Date.now()`. */
  now(): number {
    return this.#time.wallMs();
  }

  /** Stops the clock until `resume`; only `advance` and `until` move it. Brokers still answer requests, but nothing that waits for time to pass continues. */
  pause(): void {
    this.#isPaused = true;
    this.#time.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#time.resume();
  }

  /** Moves the clock forward by `ms`. Resolves when everything that was due in that time is done. An hour takes about a second; for longer times use `set`. */
  advance(ms: number): Promise<void> {
    if (!Number.isFinite(ms) || ms < 0) throw new RangeError(`ms=${ms} is not a time of 0 or more`);
    return this.#time.advance(ms);
  }

  /**
   * Changes the date of the clock, as an operator would. Timers do not run because of it, but ages that are computed from dates change, such as those of
   * records.
   */
  set(date: Date): void {
    this.#time.setWallMs(date.getTime());
  }

  /**
   * Moves the clock forward, as fast as the machine can, until the promise settles. Returns what the promise returns. Rejects after `msMax` of the cluster's
   * time (default: ten minutes).
   * @example await expect(cluster.clock.until(producer.send(record))).rejects.toThrow("REQUEST_TIMED_OUT")
   */
  until<Result>(promise: Promise<Result>, msMax?: number): Promise<Result> {
    return this.#time.until(promise, msMax);
  }

  /** Resolves after `ms` of the cluster's time. */
  sleep(ms: number): Promise<void> {
    return sleep(this.#time, ms);
  }

  /** @internal For the test kit's own requests: waits for the promise, and moves the clock forward if a test has paused it. */
  pass<Result>(promise: Promise<Result>): Promise<Result> {
    return this.#isPaused ? this.until(promise) : promise;
  }
}
