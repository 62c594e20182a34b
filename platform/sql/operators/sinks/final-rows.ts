// Turns the changes of a table into the rows that are left after all of them. A query in batch mode takes only inserts.
import { keyOfRow, type RowKey } from "../base/keys.ts";
import { isRemoval, type Row, type RowKind, rowKinds } from "../base/row.ts";
import { endOfInput, SingleInput } from "../base/row-operator.ts";

export class FinalRows extends SingleInput {
  readonly #rows = new Map<RowKey, { readonly row: Row; count: number }>();
  readonly #gauge = this.gaugeOfRows(() => this.#rows.size);

  override onRow(kind: RowKind, row: Row): void {
    const key = keyOfRow(row);
    const known = this.#rows.get(key) ?? { row, count: 0 };
    known.count += isRemoval(kind) ? -1 : 1;
    if (known.count === 0) this.#rows.delete(key);
    else this.#rows.set(key, known);
    if (known.row === row) this.#gauge.onAdded([key, row]);
  }

  protected override advance(time: number): void {
    if (time === endOfInput) {
      for (const { count, row } of this.#rows.values())
        for (let sent = 0; sent < count; sent++) this.output.onRow(rowKinds.insert, row);
      this.#rows.clear();
    }
    super.advance(time);
  }
}
