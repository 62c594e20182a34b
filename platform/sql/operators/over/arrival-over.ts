// OVER with ORDER BY a processing time: each row gets its result at once when it arrives, from the rows that came before it.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

export interface ArrivalOverOptions {
  readonly partitionBy: readonly number[];
  readonly aggregates: Aggregates;
  /** How far back the frame goes from the current row, in rows (ROWS) or milliseconds (RANGE). Infinity: UNBOUNDED PRECEDING. */
  readonly preceding: number;
  readonly unit: "ROWS" | "RANGE";
  readonly ttlMs: number;
}

class Partition extends StateRecord {
  readonly key: RowKey;
  accumulators: Accumulators;
  /** The rows of the frame with the times at which they came, the oldest first. Empty if the frame has no bound, because no row ever leaves it. */
  frame: (readonly [time: number, row: Row])[];

  constructor(key: RowKey, accumulators: Accumulators, frame: (readonly [number, Row])[]) {
    super();
    this.key = key;
    this.accumulators = accumulators;
    this.frame = frame;
  }
}

export class ArrivalOver extends SingleInput {
  readonly #options: ArrivalOverOptions;
  readonly #keyOf: RowFunction<RowKey>;
  readonly #partitions = new Map<RowKey, Partition>();
  readonly #state: StateTable<Partition>;

  constructor(options: ArrivalOverOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    this.#state = new StateTable<Partition>(this, {
      ttlMs: options.ttlMs,
      all: () => this.#partitions.values(),
      save: ({ accumulators, frame, key }) => [key, accumulators, frame],
      keyOf: ([key]) => key,
      load: ([key, accumulators, frame]) => {
        const partition = new Partition(key as RowKey, accumulators as Accumulators, frame as [number, Row][]);
        this.#partitions.set(partition.key, partition);
        return partition;
      },
      forget: ({ key }) => this.#partitions.delete(key),
    });
  }

  override onRow(_kind: RowKind, row: Row): void {
    const { aggregates, preceding, unit } = this.#options;
    const key = this.#keyOf(row);
    let partition = this.#partitions.get(key);
    if (partition !== undefined && this.#state.hasExpired(partition)) {
      this.#state.remove(partition);
      partition = undefined;
    }
    if (partition === undefined) {
      partition = new Partition(key, aggregates.create(), []);
      this.#partitions.set(key, partition);
      this.#state.add(partition);
    } else this.#state.change(partition);
    const { accumulators, frame } = partition;
    aggregates.add(accumulators, row);
    if (preceding < Number.POSITIVE_INFINITY) {
      const now = this.host.now();
      frame.push([now, row]);
      let goneCount = unit === "ROWS" ? frame.length - preceding - 1 : 0;
      if (unit === "RANGE") while (now - frame[goneCount]![0] > preceding) goneCount++;
      for (const [, old] of frame.splice(0, Math.max(goneCount, 0))) aggregates.retract(accumulators, old);
    }
    const result = row.slice();
    for (let call = 0; call < aggregates.calls.length; call++) result.push(aggregates.result(accumulators, call));
    this.output.onRow(rowKinds.insert, result);
  }
}
