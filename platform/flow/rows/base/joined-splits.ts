// Combines the splits of a source, such as the partitions of a topic, into one input. Each split has its own order of rows and its own watermark.
import type { Row, RowKind } from "./row.ts";
import { endOfInput, type RowInput } from "./row-operator.ts";

class Split implements RowInput {
  watermark = Number.NEGATIVE_INFINITY;
  isIdle = false;
  readonly #owner: JoinedSplits;

  constructor(owner: JoinedSplits) {
    this.#owner = owner;
  }

  onRow(kind: RowKind, row: Row): void {
    this.#owner.output.onRow(kind, row);
  }

  onWatermark(time: number): void {
    this.watermark = time;
    this.#owner.onChange(this);
  }

  onIdle(isIdle: boolean): void {
    this.isIdle = isIdle;
    this.#owner.onChange(this);
  }
}

/**
 * Sends the rows of all splits, which are the parts of a source, such as Kafka partitions. The watermark that it sends is the lowest one of the splits that are
 * open and not idle.
 */
export class JoinedSplits {
  readonly output: RowInput;
  readonly #splits = new Set<Split>();
  #watermark = Number.NEGATIVE_INFINITY;
  #isIdle = false;
  #hasEnded = false;

  constructor(output: RowInput) {
    this.output = output;
  }

  /** Adds a split, which is a part of a source, such as a Kafka partition. The split ends when it gets the watermark `endOfInput`. */
  open(): RowInput {
    const split = new Split(this);
    this.#splits.add(split);
    this.#combine();
    return split;
  }

  /** Says that no further splits will be opened. The source then ends with its last split. */
  end(): void {
    this.#hasEnded = true;
    this.#combine();
  }

  /** Marks the source as idle if it has no split, because other subtasks read all of them. It is active again when a split is opened. */
  rest(): void {
    if (this.#splits.size > 0 || this.#isIdle) return;
    this.#isIdle = true;
    this.output.onIdle(true);
  }

  onChange(split: Split): void {
    if (split.watermark === endOfInput) this.#splits.delete(split);
    this.#combine();
  }

  #combine(): void {
    let lowest = endOfInput;
    let isIdle = this.#splits.size > 0;
    for (const split of this.#splits) {
      if (split.isIdle) continue;
      isIdle = false;
      if (split.watermark < lowest) lowest = split.watermark;
    }
    // Otherwise the watermark would depend on the order in which the splits have become idle.
    if (isIdle) lowest = Math.max(...[...this.#splits].map(({ watermark }) => watermark));
    if (lowest > this.#watermark && (lowest < endOfInput || (this.#hasEnded && this.#splits.size === 0))) {
      this.#watermark = lowest;
      this.output.onWatermark(lowest);
    }
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    this.output.onIdle(isIdle);
  }
}
