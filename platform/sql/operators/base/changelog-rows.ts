// TO_CHANGELOG and FROM_CHANGELOG: turn the kind of a change into a text in a column, such as INSERT, and back.

import type { Row, RowKind } from "./row.ts";
import { rowKinds } from "./row.ts";
import { RowError } from "./row-error.ts";
import { SingleInput } from "./row-operator.ts";

/** The names of the kinds of changes. A kind's number is its index here. */
const operations = ["INSERT", "UPDATE_BEFORE", "UPDATE_AFTER", "DELETE"] as const;

/** TO_CHANGELOG: sends each change as an inserted row whose first column says what the change was. Changes for which `names` has no text are left out. */
export class ToChangelog extends SingleInput {
  readonly #texts: readonly (string | undefined)[];

  /** `names` maps the name of an operation, such as INSERT, to the text in the result. */
  constructor(names: ReadonlyMap<string, string>) {
    super();
    this.#texts = operations.map((operation) => names.get(operation));
  }

  override onRow(kind: RowKind, row: Row): void {
    const text = this.#texts[kind];
    if (text !== undefined) this.output.onRow(rowKinds.insert, [text, ...row]);
  }
}

/** FROM_CHANGELOG: one column of each row says what kind of change the row is. Sends the row as this change. */
export class FromChangelog extends SingleInput {
  readonly #kinds: ReadonlyMap<unknown, RowKind>;
  readonly #operation: number;
  readonly #taken: readonly number[];

  /**
   * `operation` is the index of the column that says what kind of change a row is. `names` maps the texts in this column to names such as INSERT. `taken` has
   * the indexes of the input columns that are passed on.
   */
  constructor(names: ReadonlyMap<string, string>, operation: number, taken: readonly number[]) {
    super();
    this.#kinds = new Map(
      [...names].map(([text, name]) => [text, operations.indexOf(name as (typeof operations)[number]) as RowKind]),
    );
    this.#operation = operation;
    this.#taken = taken;
  }

  override onRow(_kind: RowKind, row: Row): void {
    const text = row[this.#operation];
    const kind = this.#kinds.get(text);
    if (kind === undefined)
      throw new RowError(
        `FROM_CHANGELOG: '${text}' is not a valid operation. It knows ${[...this.#kinds.keys()].join(", ")}; op_mapping adds others`,
      );
    this.output.onRow(
      kind,
      this.#taken.map((column) => row[column]),
    );
  }
}
