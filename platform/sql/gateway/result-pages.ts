// The pages of a statement's result, which clients ask for by number. Only the next page and the one before it are available: a client can repeat a request
// whose answer was lost.

import { OneAtATime } from "@blumfeld/core/base";
import type { Execution, ResultChange } from "../session/execution.ts";

/** How many rows a page has at most, and for how many ms a request waits for the first row. */
const pageRowsMax = 5_000;
const pageWaitMs = 200;

/** The rows of a page. Null: the result has no more rows. */
export type Page = readonly ResultChange[] | null;

export class ResultPages {
  readonly #execution: Execution;
  #next = 0;
  #last: Page = [];
  #failed: Promise<Page> | null = null;
  readonly #requests = new OneAtATime();

  constructor(execution: Execution) {
    this.#execution = execution;
  }

  /**
   * Returns the page with this number: the next page, or once more the page that was returned last. Requests at the same time are answered one after the other.
   * @throws Error if the number is that of any other page.
   */
  page(number: number): Promise<Page> {
    return this.#requests.run(() => this.#page(number));
  }

  async #page(number: number): Promise<Page> {
    const hasEnded = this.#last === null;
    if (number === this.#next - 1) return this.#last;
    if (number !== this.#next || hasEnded) {
      const expected =
        this.#next === 0 ? "0" : hasEnded ? String(this.#next - 1) : `${this.#next} or ${this.#next - 1}`;
      throw new Error(`Expecting token to be ${expected}, but found ${number}.`);
    }
    const taken = this.#failed ?? this.#execution.take(pageRowsMax, pageWaitMs);
    // As in Flink, the first page of a query has its columns, and the failure of its job comes with the next one.
    const postpone = (): Page => {
      this.#failed = taken;
      return [];
    };
    this.#last = await (number === 0 && this.#execution.isQuery ? taken.catch(postpone) : taken);
    this.#next++;
    return this.#last;
  }
}
