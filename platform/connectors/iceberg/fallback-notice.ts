// Says that a column is a double or a string because of an odd value. No value has changed, but the results of queries do.
import type { NoticeBoard } from "@blumfeld/connect";
import { kindOf, recordNameOf, type StructType } from "@blumfeld/iceberg/format";
import type { Change } from "./records/change.ts";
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

  /** Await this before the table gets these columns instead of the `former` ones, so that no crash hides that. */
  async announce(columns: StructType, change: Change, former: StructType | null): Promise<void> {
    const table = this.#table;
    const fallbacks = this.#fallbacks(columns, change, former);
    if (fallbacks.length === 0) return;
    const text = `The table ${table} stores ${fallbacks.join(", ")}, because no decimal or time holds all values, such as NaN or 24:00:00. No value is rounded, but sums of doubles are approximate, and strings need a cast. Dismiss this notice if that is fine. Otherwise correct the values; a resync then gives a table with keys its usual types.`;
    await this.#board?.raise({ subject: this.#subject, kind: "doubtful", text, table });
  }

  /** Makes an open notice agree with the columns that the table has after an attempt to change their types. */
  async settle(columns: StructType, change: Change): Promise<void> {
    if (this.#openText === undefined) return;
    if (this.#fallbacks(columns, change, columns).length > 0) await this.announce(columns, change, columns);
    else await this.#board?.withdraw(this.#subject);
  }

  get #openText(): string | undefined {
    return this.#board?.list().find(({ subject }) => subject === this.#subject)?.text;
  }

  #fallbacks(columns: StructType, { decimals, schema }: Change, former: StructType | null): string[] {
    if (decimals === undefined) return fallbacksIn(columns, schema, this.#rules);
    const { nameKey } = this.#rules;
    const openText = this.#openText;
    return columns.fields.flatMap((column) => {
      const { name, type } = column;
      if (type !== "double" && type !== "string") return [];
      const fallback = `${name} as a ${type}`;
      // Documents have no schema and may lack a field, so only the notice remembers the earlier fallbacks.
      if (["stores", ","].some((before) => openText?.includes(`${before} ${name} as a `))) return fallback;
      const formerType = former?.fields.find((field) => field.name === name)?.type;
      const wasDecimal = formerType !== undefined && kindOf(formerType) === "decimal";
      const getsDecimal = decimals.some((field) => nameKey(field) === nameKey(recordNameOf(column)));
      return wasDecimal || (getsDecimal && formerType !== type) ? fallback : [];
    });
  }
}
