// Operators that pass rows on without looking into them.
import { type Row, type RowKind, rowKinds } from "./row.ts";
import { type RowInput, SeveralInputs, SingleInput } from "./row-operator.ts";

/** Sends each row to several operators in turn. Each of them finishes with the row before the next one gets it. */
export class SendToAll implements RowInput {
  readonly outputs: RowInput[];

  constructor(outputs: RowInput[]) {
    this.outputs = outputs;
  }

  onRow(kind: RowKind, row: Row): void {
    for (const output of this.outputs) output.onRow(kind, row);
  }

  onWatermark(time: number): void {
    for (const output of this.outputs) output.onWatermark(time);
  }

  onIdle(isIdle: boolean): void {
    for (const output of this.outputs) output.onIdle(isIdle);
  }
}

/** UNION ALL: passes on the rows of all inputs. */
export class Union extends SeveralInputs {
  override onRow(_input: number, kind: RowKind, row: Row): void {
    this.output.onRow(kind, row);
  }
}

/** Leaves out -U, the old rows of updates. Used where the following operators replace rows by their keys and need no old rows. */
export class DropUpdateBefore extends SingleInput {
  override onRow(kind: RowKind, row: Row): void {
    if (kind !== rowKinds.updateBefore) this.output.onRow(kind, row);
  }
}
