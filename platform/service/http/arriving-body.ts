// Passes on a request's body as it arrives. All chunks that have arrived while the last ones were handled are passed on together, which costs much less for
// each than one after another.
import type { Timers } from "@blumfeld/core/base";
import type { IncomingMessage } from "@blumfeld/host/http";

/** If more than this has arrived and is not taken yet, no more is accepted from the client. The reader can allow more. */
const waitingBytesMax = 128 * 1024;

export class ArrivingBody implements AsyncIterableIterator<readonly Buffer[]> {
  readonly #request: IncomingMessage;
  readonly #timers: Timers;
  #chunks: Buffer[] = [];
  #bytes = 0;
  #extraBytes = 0;
  #isEnded = false;
  #isListening = false;
  #error: Error | null = null;
  #wake: (() => void) | null = null;

  constructor(request: IncomingMessage, timers: Timers) {
    this.#request = request;
    this.#timers = timers;
  }

  /**
   * Begins to read. Until then Node.js itself handles the request: if it is refused without its body being read, Node.js reads the rest of the body and drops
   * it.
   */
  #listen(): void {
    const request = this.#request;
    this.#isListening = true;
    if (request.destroyed) this.#fail(clientGone());
    request.on("data", (chunk: Buffer) => {
      this.#chunks.push(chunk);
      this.#bytes += chunk.length;
      if (this.#bytes > waitingBytesMax + this.#extraBytes) request.pause();
      // More chunks may have arrived already, which Node.js reads next.
      if (this.#chunks.length === 1) this.#timers.atTurnEnd(() => this.#wake?.());
    });
    request.on("end", () => {
      this.#isEnded = true;
      this.#wake?.();
    });
    request.on("error", (error) => this.#fail(error));
    request.on("close", () => {
      // An error is expensive, and its stack trace keeps the request alive.
      if (!this.#isEnded) this.#fail(clientGone());
    });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /**
   * Rejects if the client has gone before the body was complete. `extraBytes`: how much more than usual may arrive and wait, until the next call. The caller
   * accounts for that memory.
   */
  async next(extraBytes = 0): Promise<IteratorResult<readonly Buffer[], undefined>> {
    this.#extraBytes = extraBytes;
    if (!this.#isListening) this.#listen();
    while (this.#chunks.length === 0) {
      if (this.#isEnded) return { done: true, value: undefined };
      if (this.#error !== null) throw this.#error;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = null;
    }
    const value = this.#chunks;
    this.#chunks = [];
    this.#bytes = 0;
    if (this.#request.isPaused()) this.#request.resume();
    return { done: false, value };
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.#wake?.();
  }
}

/** The error's code tells the service that the client has disconnected, so the service logs no error. */
const clientGone = (): Error =>
  Object.assign(new Error("the request ended before its body was complete"), { code: "ERR_STREAM_PREMATURE_CLOSE" });
