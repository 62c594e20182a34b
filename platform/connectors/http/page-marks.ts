// Finds out up to when a collection of an API has been read. An API tells no end, so its last page has to be recognized.

export interface Page {
  readonly askedMs: number;
  readonly itemCount: number;
  /** `none`: the next request is the same again. `cursor`: the API has named a next page. `offset`: it is computed. */
  readonly next: "none" | "cursor" | "offset";
}

export class PageMarks {
  completeUpToMs: number | null = null;
  #itemCountMax = 0;

  onPage({ askedMs, itemCount, next }: Page): void {
    // A busy collection has no empty page. One with fewer items than an earlier one had room for more.
    const isShort = next === "offset" && itemCount < this.#itemCountMax;
    if (next === "none" || isShort) this.completeUpToMs = askedMs;
    this.#itemCountMax = Math.max(this.#itemCountMax, itemCount);
  }
}
