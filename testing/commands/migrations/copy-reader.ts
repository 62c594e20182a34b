// Reads the copies of the application's accounts all the time. No account is ever added or deleted, so a copy that has
// been whole once must have all of them at each later look.
import { accountCount, accountsTable } from "./changes.ts";
import type { Copy } from "./copies.ts";
import { Repeater } from "./repeater.ts";

const pauseMsMin = 500;
/** All seeds share DuckDB. So each rests this many times as long as its look has taken. */
const restFactor = 15;

type ReadCopy = Pick<Copy, "title" | "rowsOf">;

export class CopyReader {
  /** How often it has read a copy that had to be whole. */
  lookCount = 0;
  readonly repeater = new Repeater(async () => {
    const startMs = performance.now();
    await this.look();
    return pauseMsMin + restFactor * (performance.now() - startMs);
  });
  readonly #copies: readonly ReadCopy[];
  readonly #whole = new Set<ReadCopy>();

  constructor(copies: readonly ReadCopy[]) {
    this.#copies = copies;
  }

  /** Resolves with whether all copies have been filled. */
  async look(): Promise<boolean> {
    for (const copy of this.#copies) {
      const wasWhole = this.#whole.has(copy);
      const rows = await copy.rowsOf(accountsTable);
      const count = new Set(rows.map(({ id }) => id)).size;
      if (wasWhole) this.lookCount++;
      if (count === accountCount && rows.length === count) this.#whole.add(copy);
      else if (wasWhole)
        throw new Error(`a reader of ${copy.title} sees ${count} of ${accountCount} accounts, in ${rows.length} rows`);
    }
    return this.#whole.size === this.#copies.length;
  }
}
