// Gives a batch query the last row of each key of a table whose keys may have moved between partitions. In one partition
// the order of the records decides, and between partitions their timestamps.
import { areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";
import { onePerKey } from "../state/record-groups.ts";
import { StateRecord, StateTable } from "../state/state-table.ts";

type Upsert = readonly [row: Row, isDelete: boolean];

/** The last record of a key in each partition. */
class LastUpserts extends StateRecord {
  upserts: readonly Upsert[];

  constructor(upserts: readonly Upsert[]) {
    super();
    this.upserts = upserts;
  }
}

const lastUpsertsOf = (upserts: readonly unknown[]): LastUpserts => new LastUpserts(upserts as readonly Upsert[]);

export class FinalUpserts extends SingleInput {
  readonly #tableName: string;
  readonly #key: readonly number[];
  readonly #keyOf: RowFunction<RowKey>;
  readonly #timeColumn: number;
  readonly #splitColumns: readonly number[];
  readonly #byKey = new Map<RowKey, LastUpserts>();
  readonly #state: StateTable<LastUpserts>;
  /** Whether any key has been in several partitions. */
  #hasMovedKeys = false;

  /** `origin` has the column with a record's timestamp, and then those that name its partition. */
  constructor(tableName: string, key: readonly number[], origin: readonly number[]) {
    super();
    this.#tableName = tableName;
    this.#key = key;
    this.#keyOf = keyOfColumns(key);
    this.#timeColumn = origin[0]!;
    this.#splitColumns = origin.slice(1);
    const keyOf = ([first]: readonly unknown[]): RowKey => this.#keyOf((first as Upsert)[0]);
    this.#state = new StateTable<LastUpserts>(this, {
      ttlMs: 0,
      all: () => this.#byKey.values(),
      save: ({ upserts }) => upserts,
      load: (upserts) => {
        const last = lastUpsertsOf(upserts);
        this.#byKey.set(keyOf(upserts), last);
        return last;
      },
      groups: onePerKey(this.#byKey, keyOf),
    });
  }

  override onRow(kind: RowKind, row: Row): void {
    const key = this.#keyOf(row);
    const upsert: Upsert = [row, isRemoval(kind)];
    this.#state.use(key);
    const known = this.#byKey.get(key);
    if (known === undefined) {
      const last = new LastUpserts([upsert]);
      this.#byKey.set(key, last);
      return this.#state.add(last);
    }
    const elsewhere = known.upserts.filter(([other]) => this.#splitColumns.some((at) => other[at] !== row[at]));
    this.#hasMovedKeys ||= elsewhere.length > 0;
    known.upserts = elsewhere.concat([upsert]);
    this.#state.change(known);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) this.release(this.#sendAll(), time);
    else super.advance(time);
  }

  *#sendAll(): Generator<void, void> {
    // A refusal has to come before the first row.
    if (this.#hasMovedKeys)
      for (const { upserts } of this.#state.everywhere(lastUpsertsOf)) {
        this.#latestOf(upserts);
        yield;
      }
    for (const { upserts } of this.#state.everywhere(lastUpsertsOf)) {
      const [row, isDelete] = this.#latestOf(upserts);
      if (!isDelete) this.output.onRow(rowKinds.insert, row);
      yield;
    }
    this.#state.clear();
  }

  #latestOf(upserts: readonly Upsert[]): Upsert {
    if (upserts.length === 1) return upserts[0]!;
    const timeOf = ([row]: Upsert): number => row[this.#timeColumn] as number;
    const latest = upserts.reduce((one, other) => (timeOf(other) > timeOf(one) ? other : one));
    const rival = upserts.find(
      (other) => other !== latest && timeOf(other) === timeOf(latest) && !this.#agree(other, latest),
    );
    if (rival === undefined) return latest;
    const key = this.#key.map((at) => latest[0][at]).join(", ");
    const splits = [latest, rival].map(([row]) => this.#splitColumns.map((at) => row[at]).join("-"));
    throw new Error(
      `the key (${key}) of the table ${this.#tableName} has different records with the timestamp ${timeOf(latest)} in ${splits.sort().join(" and ")}, so its last row is unknown: write that row again with a later timestamp`,
    );
  }

  #agree([one, isOneDelete]: Upsert, [other, isOtherDelete]: Upsert): boolean {
    if (isOneDelete || isOtherDelete) return isOneDelete === isOtherDelete;
    const valuesOf = (row: Row): Row => row.filter((_, at) => !this.#splitColumns.includes(at));
    return areRowsEqual(valuesOf(one), valuesOf(other));
  }
}
