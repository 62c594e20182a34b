// Holds the answers of a produce stream, and returns them in the order of the stream's records, although Kafka may acknowledge records of different partitions
// in another order. Also tells when no more records may be read from the client, because too many are not acknowledged, or their answers are not read yet.

import { restLimits } from "../base/limits.ts";
import type { MemoryBudget } from "../clients/memory-budget.ts";

interface Entry {
  /** Resolves with the answer for the client. Never rejects. */
  readonly answer: Promise<Buffer>;
  /** The answer, once it is known. */
  known: Buffer | null;
  readonly recordCount: number;
  readonly bytes: number;
}

/** Answers that are known at the same time are sent together, up to about this length: that takes fewer system calls. */
const joinedBytesMax = 256 * 1024;

export class AnswerQueue implements AsyncIterable<Buffer> {
  readonly #budget: MemoryBudget;
  readonly #entries: Entry[] = [];
  #records = 0;
  #bytes = 0;
  #isEnded = false;
  #isLeft = false;
  #wakeReader: (() => void) | null = null;
  #wakeWriter: (() => void) | null = null;

  /** `budget`: the limit for the memory that all streams use together. */
  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  /** Whether the client has disconnected. Further records of its request are then not sent to Kafka. */
  get isLeft(): boolean {
    return this.#isLeft;
  }

  push(answer: Promise<Buffer>, recordCount: number, bytes: number): void {
    if (this.#isLeft) return;
    const entry: Entry = { answer, known: null, recordCount, bytes };
    void answer.then((known) => {
      entry.known = known;
    });
    this.#entries.push(entry);
    this.#records += recordCount;
    this.#bytes += bytes;
    this.#budget.take(bytes);
    this.#wakeReader?.();
  }

  end(): void {
    this.#isEnded = true;
    this.#wakeReader?.();
  }

  /** Resolves when more records may be read from the client. */
  async room(): Promise<void> {
    while (!this.#isLeft && this.#isFull) {
      await new Promise<void>((resolve) => {
        this.#wakeWriter = resolve;
      });
      this.#wakeWriter = null;
    }
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
    try {
      for (;;) {
        const entry = this.#entries.shift();
        if (entry !== undefined) {
          const sent = [entry];
          const answers = [await entry.answer];
          let bytes = answers[0]!.length;
          for (let next = this.#entries[0]; next?.known != null; next = this.#entries[0]) {
            if (bytes >= joinedBytesMax) break;
            answers.push(next.known);
            bytes += next.known.length;
            sent.push(next);
            this.#entries.shift();
          }
          yield answers.length === 1 ? answers[0]! : Buffer.concat(answers, bytes);
          for (const one of sent) this.#release(one);
        } else if (this.#isEnded) return;
        else
          await new Promise<void>((resolve) => {
            this.#wakeReader = resolve;
          });
        this.#wakeReader = null;
      }
    } finally {
      this.#isLeft = true;
      this.#budget.free(this.#bytes);
      this.#bytes = 0;
      this.#wakeWriter?.();
    }
  }

  get #isFull(): boolean {
    const { streamedBytesOpenMax, streamedRecordsOpenMax } = restLimits;
    if (this.#entries.length === 0 && this.#bytes === 0) return false;
    return (
      this.#bytes >= streamedBytesOpenMax || this.#records >= streamedRecordsOpenMax || this.#budget.freeBytes <= 0
    );
  }

  #release({ bytes, recordCount }: Entry): void {
    this.#records -= recordCount;
    this.#bytes -= bytes;
    this.#budget.free(bytes);
    this.#wakeWriter?.();
  }
}
