// Tells when the connector has read the binlog up to some place: that of a mark, or of a reading of a table.

import { unlessAborted } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import { isAtOrBefore, type LogStart, readOffset } from "../position/log-position.ts";
import type { LogReader } from "./log-reader.ts";

export class LogProgress {
  readonly marks = new PendingMarks<Mark & { readonly end: LogStart }>();
  readonly #reader: LogReader;
  readonly #isMariadb: boolean;
  #expected: { readonly place: LogStart; readonly onReached: (at: LogStart) => void } | null = null;
  #isPaused = false;

  constructor(reader: LogReader, isMariadb: boolean) {
    this.#reader = reader;
    this.#isMariadb = isMariadb;
  }

  /** Call this before the reader gets events. */
  onEvents(): void {
    this.#isPaused = false;
  }

  /** Call this when the reader has handled the events that have arrived. */
  onPause(): void {
    this.#isPaused = true;
    const expected = this.#expected;
    if (expected === null || !this.#hasReached(expected.place)) return;
    this.#expected = null;
    expected.onReached(readOffset(this.#reader.position.offset(0)));
  }

  /** Call this after `onPause`. Returns the time of the newest mark that was passed since the last call, if any. */
  passedMs(): number | null {
    const { oldest } = this.marks;
    if (oldest === null || !this.#hasReached(oldest.end)) return null;
    return this.marks.take(({ end }) => this.#hasReached(end))!.timeMs;
  }

  #hasReached(place: LogStart): boolean {
    const { hasCaughtUp, position, readEnd } = this.#reader;
    const at = readOffset(position.offset(0));
    // The first events of a file belong to no transaction, so the offset may stay behind the end of the binlog.
    const read = { file: position.file, position: readEnd, gtids: null, eventsDone: 0, rowsDone: 0 };
    return hasCaughtUp && [at, read].some((each) => isAtOrBefore(place, each, this.#isMariadb));
  }

  /**
   * Resolves with the connector's place when that is not before `place`. `onReached` is called before the next event.
   */
  reach(place: LogStart, signal: AbortSignal, onReached?: () => void): Promise<LogStart> {
    const reached = new Promise<LogStart>((resolve) => {
      this.#expected = {
        place,
        onReached(at) {
          onReached?.();
          resolve(at);
        },
      };
    });
    if (this.#isPaused) this.onPause();
    return unlessAborted(reached, signal);
  }
}
