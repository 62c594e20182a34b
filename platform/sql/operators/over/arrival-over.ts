// OVER with ORDER BY a processing time: each row gets its result at once when it arrives, from the rows that came before it.
import type { Accumulators, Aggregates } from "../aggregates/aggregates.ts";
import { LargeParts } from "../aggregates/large-parts.ts";
import { finish } from "../base/backlog.ts";
import { keyOfColumns, type RowKey } from "../base/keys.ts";
import { type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { RowsByTime } from "../state/rows-by-time.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";
import { Detached } from "../state/value-codec.ts";

export interface ArrivalOverOptions {
  readonly partitionBy: readonly number[];
  readonly aggregates: Aggregates;
  /** How far back the frame goes from the current row, in rows (ROWS) or milliseconds (RANGE). Infinity: UNBOUNDED PRECEDING. */
  readonly preceding: number;
  readonly unit: "ROWS" | "RANGE";
  readonly ttlMs: number;
}

type ArrivedRow = readonly [time: number, row: Row];

class LaterRow extends StateRecord {
  readonly arrived: ArrivedRow;
  /** The clock may go back, so only the ids order these rows. */
  readonly time = 0;

  constructor(arrived: ArrivedRow) {
    super();
    this.arrived = arrived;
  }
}

class Partition extends StateRecord {
  readonly key: RowKey;
  accumulators: Accumulators;
  /** The oldest rows of the frame, in their order. Empty if the frame has no bound, because no row ever leaves it. */
  frame: ArrivedRow[];
  /** How many further rows of a long frame are records of their own. */
  laterCount = 0;

  constructor(key: RowKey, accumulators: Accumulators, frame: ArrivedRow[]) {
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
  readonly #later: RowsByTime<LaterRow>;
  readonly #large: LargeParts;

  constructor(options: ArrivalOverOptions) {
    super();
    this.#options = options;
    this.#keyOf = keyOfColumns(options.partitionBy);
    const make = ([key, accumulators, frame, later]: readonly unknown[]): Partition => {
      const partition = new Partition(key as RowKey, accumulators as Accumulators, frame as ArrivedRow[]);
      partition.laterCount = (later as Detached | undefined)?.number ?? 0;
      this.#large.attach(partition.accumulators, () => partition.key);
      return partition;
    };
    this.#state = new StateTable<Partition>(this, {
      ttlMs: options.ttlMs,
      all: () => this.#partitions.values(),
      save: ({ accumulators, frame, key, laterCount }) =>
        laterCount === 0 ? [key, accumulators, frame] : [key, accumulators, frame, new Detached(laterCount)],
      make,
      load: (values) => {
        const partition = make(values);
        this.#partitions.set(partition.key, partition);
        return partition;
      },
      forget: (partition) => this.#forget(partition),
      groups: { ...onePerKey(this.#partitions, ([key]) => key as RowKey), mayBeLarge: true },
    });
    this.#later = RowsByTime.open<LaterRow>(this, {
      save: ({ arrived }) => arrived,
      make: (arrived) => new LaterRow(arrived as ArrivedRow),
      keyOf: ({ arrived: [, row] }) => this.#keyOf(row),
    });
    this.#large = new LargeParts(this, options.aggregates, { merges: false });
  }

  override onRow(_kind: RowKind, row: Row): void {
    const { aggregates, preceding } = this.#options;
    const key = this.#keyOf(row);
    this.#state.use(key);
    let partition = this.#partitions.get(key);
    if (partition !== undefined && this.#state.hasExpired(partition)) {
      this.#forget(partition);
      this.#state.remove(partition);
      partition = undefined;
    }
    if (partition === undefined) {
      partition = new Partition(key, aggregates.create(), []);
      this.#partitions.set(key, partition);
      this.#state.add(partition);
    } else this.#state.change(partition);
    const { accumulators } = partition;
    aggregates.add(accumulators, row);
    if (preceding < Number.POSITIVE_INFINITY) this.#moveFrame(partition, row);
    finish(this.#large.adjust(accumulators, key));
    const result = row.slice();
    for (let call = 0; call < aggregates.calls.length; call++) result.push(aggregates.result(accumulators, call));
    this.output.onRow(rowKinds.insert, result);
  }

  #moveFrame(partition: Partition, row: Row): void {
    const { aggregates, preceding, unit } = this.#options;
    const { accumulators, frame, key } = partition;
    const now = this.host.now();
    if (partition.laterCount === 0 && frame.length < this.inlineCountMax) frame.push([now, row]);
    else {
      this.#later.add(key, new LaterRow([now, row]));
      partition.laterCount++;
    }
    for (;;) {
      const later = frame.length > 0 ? null : this.#later.first(key)!;
      const [time, oldest] = later?.arrived ?? frame[0]!;
      const age = unit === "ROWS" ? frame.length + partition.laterCount - 1 : now - time;
      if (age <= preceding) return;
      aggregates.retract(accumulators, oldest);
      if (later === null) frame.shift();
      else {
        this.#later.remove(key, later);
        partition.laterCount--;
      }
    }
  }

  #forget({ accumulators, key, laterCount }: Partition): void {
    this.#partitions.delete(key);
    if (laterCount > 0) for (const later of this.#later.until(key, 0)) this.#later.remove(key, later);
    finish(this.#large.release(accumulators));
  }
}
