// Says that a column is a double or a string because of an odd value. No value has changed, but the results of queries do.
import type { NoticeBoard, Schema } from "@blumfeld/connect";
import type { StructType } from "@blumfeld/iceberg/format";
import { fallbacksIn } from "./records/fitted-types.ts";
import type { TableRules } from "./records/table-rows.ts";

export class FallbackNotice {
  readonly #table: string;
  readonly #subject: string;
  readonly #rules: TableRules;
  readonly #board: NoticeBoard | undefined;

  constructor(table: string, rules: TableRules, board: NoticeBoard | undefined) {
    this.#table = table;
    this.#subject = `types ${table}`;
    this.#rules = rules;
    this.#board = rules.isFitting ? board : undefined;
  }

  /** Await this before the table gets these columns for a record with this schema, so that no crash hides the change. */
  async announce(columns: StructType, schema: Schema | null): Promise<void> {
    const table = this.#table;
    const fallbacks = fallbacksIn(columns, schema, this.#rules);
    if (fallbacks.length === 0) return;
    const text = `The table ${table} stores ${fallbacks.join(", ")}, because no decimal or time holds all values, such as NaN or 24:00:00. No value is rounded, but sums of doubles are approximate, and strings need a cast. Dismiss this notice if that is fine. Otherwise correct the values; a resync then gives a table with keys its usual types.`;
    await this.#board?.raise({ subject: this.#subject, kind: "doubtful", text, table });
  }

  /** Makes an open notice agree with the columns that the table has after an attempt to change their types. */
  async settle(columns: StructType, schema: Schema | null): Promise<void> {
    if (!this.#board?.list().some(({ subject }) => subject === this.#subject)) return;
    if (fallbacksIn(columns, schema, this.#rules).length > 0) await this.announce(columns, schema);
    else await this.#board.withdraw(this.#subject);
  }
}
