// Gives a batch query the last row of each key of a table whose keys may have moved between partitions. In one partition
// the order of the records decides, and between partitions their timestamps.
import { areRowsEqual, keyOfColumns, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowFunction, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";

interface Upsert {
  readonly row: Row;
  readonly isDelete: boolean;
}

export class FinalUpserts extends SingleInput {
  readonly #tableName: string;
  readonly #key: readonly number[];
  readonly #keyOf: RowFunction<RowKey>;
  readonly #timeColumn: number;
  readonly #splitColumns: readonly number[];
  /** For each key, its last record in each partition. */
  readonly #upserts = new Map<RowKey, readonly Upsert[]>();
  readonly #gauge = this.gaugeOfRows(() => this.#upserts.size);

  /** `origin` has the column with a record's timestamp, and then those that name its partition. */
  constructor(tableName: string, key: readonly number[], origin: readonly number[]) {
    super();
    this.#tableName = tableName;
    this.#key = key;
    this.#keyOf = keyOfColumns(key);
    this.#timeColumn = origin[0]!;
    this.#splitColumns = origin.slice(1);
  }

  override onRow(kind: RowKind, row: Row): void {
    const key = this.#keyOf(row);
    const known = this.#upserts.get(key);
    const elsewhere = known?.filter((other) => this.#splitColumns.some((at) => other.row[at] !== row[at])) ?? [];
    this.#upserts.set(key, elsewhere.concat({ row, isDelete: isRemoval(kind) }));
    if (known === undefined) this.#gauge.onAdded([key, row]);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) {
      // A refusal has to come before the first row.
      const latest = Array.from(this.#upserts.values(), (upserts) => this.#latestOf(upserts));
      this.#upserts.clear();
      for (const { isDelete, row } of latest) if (!isDelete) this.output.onRow(rowKinds.insert, row);
    }
    super.advance(time);
  }

  #latestOf(upserts: readonly Upsert[]): Upsert {
    const timeOf = ({ row }: Upsert): number => row[this.#timeColumn] as number;
    const latest = upserts.reduce((one, other) => (timeOf(other) > timeOf(one) ? other : one));
    const rival = upserts.find(
      (other) => other !== latest && timeOf(other) === timeOf(latest) && !this.#agree(other, latest),
    );
    if (rival === undefined) return latest;
    const key = this.#key.map((at) => latest.row[at]).join(", ");
    const splits = [latest, rival].map(({ row }) => this.#splitColumns.map((at) => row[at]).join("-"));
    throw new Error(
      `the key (${key}) of the table ${this.#tableName} has different records with the timestamp ${timeOf(latest)} in ${splits.sort().join(" and ")}, so its last row is unknown: write that row again with a later timestamp`,
    );
  }

  #agree(one: Upsert, other: Upsert): boolean {
    if (one.isDelete || other.isDelete) return one.isDelete === other.isDelete;
    const valuesOf = ({ row }: Upsert): Row => row.filter((_, at) => !this.#splitColumns.includes(at));
    return areRowsEqual(valuesOf(one), valuesOf(other));
  }
}
