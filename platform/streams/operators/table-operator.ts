// The base of operators whose result is a table. The table may be stored or not.
import { type ChangesUnderWay, changesUnderWay } from "./changes-under-way.ts";
import { type Headers, Operator } from "./operator.ts";
import type { TableState } from "./table-state.ts";

export interface TableOptions {
  /** Where the table's rows are stored. Null: the table is not stored. */
  readonly state: TableState | null;
  /** Whether the old value is sent with each change. */
  readonly sendsOld: boolean;
}

export abstract class TableOperator extends Operator {
  protected readonly state: TableState | null;
  protected readonly sendsOld: boolean;
  /** Whether the store of this table combines several changes of a row into one, and calls back when the combined change is to be sent. */
  readonly #isDeferred: boolean;
  readonly #underWay: ChangesUnderWay | null;

  constructor({ sendsOld, state }: TableOptions) {
    super();
    this.state = state;
    this.sendsOld = sendsOld;
    this.#underWay = state && changesUnderWay(state);
    this.#isDeferred =
      state?.onChange(
        (key, value, old, time, headers) => this.#send(key, value, sendsOld ? old : null, time, headers, true),
        sendsOld,
      ) ?? false;
  }

  /**
   * Writes the changed row to the table's store, if it has one, and sends the change to the outputs. If the store combines changes, it calls back later to send
   * them.
   */
  protected change(
    key: unknown,
    value: unknown,
    old: unknown,
    time: number,
    headers: Headers,
    isLatest: boolean,
  ): void {
    const { state } = this;
    if (state === null) return this.forwardChange(key, value, old, time, headers, isLatest);
    const outcome = state.put(key, value, time);
    if (outcome === "expired" || this.#isDeferred) return;
    this.#send(key, value, old, time, headers, outcome === "latest");
  }

  #send(key: unknown, value: unknown, old: unknown, time: number, headers: Headers, isLatest: boolean): void {
    const { changes, isWatched } = this.#underWay!;
    if (!isWatched) return this.forwardChange(key, value, old, time, headers, isLatest);
    changes.push({ key, old });
    try {
      this.forwardChange(key, value, old, time, headers, isLatest);
    } finally {
      changes.pop();
    }
  }
}
