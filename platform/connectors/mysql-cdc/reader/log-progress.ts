// Lets a reading of a table wait until the connector has read the binlog up to some place.
import { unlessAborted } from "@blumfeld/core/base";
import { isAtOrBefore, type LogStart, readOffset } from "../position/log-position.ts";
import type { LogReader } from "./log-reader.ts";

export class LogProgress {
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
    if (expected === null || !this.#reader.hasCaughtUp) return;
    const { position, readEnd } = this.#reader;
    const at = readOffset(position.offset(0));
    // The first events of a file belong to no transaction, so the offset may stay behind the end of the binlog.
    const read = { file: position.file, position: readEnd, gtids: null, eventsDone: 0, rowsDone: 0 };
    if (![at, read].some((each) => isAtOrBefore(expected.place, each, this.#isMariadb))) return;
    this.#expected = null;
    expected.onReached(at);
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
