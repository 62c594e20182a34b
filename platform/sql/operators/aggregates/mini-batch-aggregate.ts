// GROUP BY with mini-batches: if a group changes several times in a short while, its result is sent only once. This saves work in all later operators.
import type { RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowKind, rowKinds } from "../base/row.ts";
import { type Group, GroupAggregate, type GroupAggregateOptions } from "./group-aggregate.ts";

export interface MiniBatchOptions extends GroupAggregateOptions {
  /** A batch ends after this many rows. */
  readonly rowsMax: number;
  /**
   * Whether Flink would compute the aggregates in two phases. A batch can then take more than `rowsMax` rows, as in Flink: after every `rowsMax` rows, the
   * different groups among these rows are counted, and the batch ends when the counts add up to `rowsMax`. False: a batch ends after `rowsMax` rows.
   */
  readonly hasTwoPhases: boolean;
  /** A batch ends when this much time has passed since its first row, even if it could take more rows. */
  readonly latencyMs: number;
}

/** A group that has changed in the current batch. */
interface ChangedGroup {
  group: Group;
  /** The result row that was sent for the group before this batch. Null: none was sent. */
  readonly before: Row | null;
}

export class MiniBatchAggregate extends GroupAggregate {
  readonly #options: MiniBatchOptions;
  readonly #changed = new Map<RowKey, ChangedGroup>();
  #rowCount = 0;
  readonly #keysOfPhase = new Set<RowKey>();
  #resultCount = 0;
  #key: RowKey = null;
  /** When the first row of the batch came, by the wall clock. */
  #startedAt = 0;

  constructor(options: MiniBatchOptions) {
    super(options);
    this.#options = options;
  }

  protected override apply(key: RowKey, group: Group | undefined, kind: RowKind, row: Row): void {
    this.#key = key;
    if (this.#changed.size === 0) this.#startedAt = this.host.now();
    if (group === undefined) {
      if (isRemoval(kind)) return;
      this.begin(key, row);
    } else {
      if (!this.#changed.has(key)) this.#changed.set(key, { group, before: group.row });
      this.addTo(group, kind, row);
    }
    this.#count(key);
  }

  protected override advance(time: number): void {
    this.flush();
    super.advance(time);
  }

  override onClock(now: number): void {
    if (this.#changed.size > 0 && now - this.#startedAt >= this.#options.latencyMs) this.flush();
  }

  override sendHeldBack(): boolean {
    if (this.#changed.size === 0) return false;
    this.flush();
    return true;
  }

  /** Ends the batch: sends one change for each of its groups. */
  flush(): void {
    const changed = [...this.#changed];
    this.#changed.clear();
    this.#rowCount = 0;
    this.#resultCount = 0;
    this.#keysOfPhase.clear();
    for (const [key, { before, group }] of changed) {
      if (this.options.retracts && group.count === 0) {
        this.remove(key, group);
        if (before !== null) this.output.onRow(rowKinds.delete, before);
      } else if (before === null) {
        group.row = this.resultOf(group, group.row);
        this.output.onRow(rowKinds.insert, group.row);
      } else this.sendChange(group, before);
    }
  }

  protected override sendFirst(group: Group): void {
    const known = this.#changed.get(this.#key);
    if (known === undefined) this.#changed.set(this.#key, { group, before: null });
    else known.group = group;
  }

  #count(key: RowKey): void {
    const { hasTwoPhases, rowsMax } = this.#options;
    this.#rowCount++;
    if (hasTwoPhases) {
      this.#keysOfPhase.add(key);
      if (this.#rowCount < rowsMax) return;
      this.#resultCount += this.#keysOfPhase.size;
      this.#rowCount = 0;
      this.#keysOfPhase.clear();
      if (this.#resultCount >= rowsMax) this.flush();
    } else if (this.#rowCount >= rowsMax) this.flush();
  }
}
