// Limits how much the pages may ask for at the same time. A request beyond a limit is refused at once, and the refusal names the limit.
import { ConsoleError } from "../base/console-error.ts";

const requestsMax = 8;
const searchesMax = 1;
const searchesOfAllMax = 4;

interface Counts {
  requests: number;
  searches: number;
}

export class Limits {
  readonly #counts = new Map<string, Counts>();
  #searches = 0;

  /** Counts a request of this session until the returned function is called. Throws a ConsoleError if too many are in progress. */
  enter(session: string, isSearch: boolean): () => void {
    const counts = this.#counts.get(session) ?? { requests: 0, searches: 0 };
    if (counts.requests >= requestsMax) throw refused(`${requestsMax} requests at a time for each session`);
    if (isSearch && counts.searches >= searchesMax) throw refused(`${searchesMax} search at a time for each session`);
    if (isSearch && this.#searches >= searchesOfAllMax)
      throw refused(`${searchesOfAllMax} searches at a time for all users`);
    this.#counts.set(session, counts);
    counts.requests++;
    if (isSearch) {
      counts.searches++;
      this.#searches++;
    }
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      counts.requests--;
      if (isSearch) {
        counts.searches--;
        this.#searches--;
      }
      if (counts.requests === 0) this.#counts.delete(session);
    };
  }
}

const refused = (limit: string): ConsoleError =>
  new ConsoleError("LIMIT", `the console takes ${limit}`, "wait for the others to end, or stop one");
