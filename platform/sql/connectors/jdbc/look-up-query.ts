// The query that looks up many keys at once. Only the database knows which keys a row equals, because that depends on
// the column's type and collation. So each row ends with masks, which have a bit for each key.
import { quoteName, type SqlValue } from "@blumfeld/connectors/jdbc";
import { type Field, intType } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import type { ConnectedTable } from "../connector.ts";
import type { JdbcTable } from "./jdbc-options.ts";
import { selectOf } from "./jdbc-reader.ts";

/** A query has one of these numbers of keys, so that a database has to prepare only a few statements. */
const keyCounts = [1, 4, 16, 48, 100];
export const batchKeysMax = keyCounts.at(-1)!;
const maskBits = 25;

type Key = readonly SqlValue[];

export class LookUpQuery {
  readonly #table: ConnectedTable;
  readonly #key: readonly number[];
  readonly #columns: readonly number[];
  readonly #options: JdbcTable;
  readonly #texts = new Map<number, string>();
  /** The places in a key of the parts that are declared as strings. */
  readonly #stringParts: readonly number[];
  /** MySQL converts a string for a column of numbers or dates, so that `abc` equals 0. These parts are selected too, to undo that. */
  readonly #checkedParts: readonly number[];
  /** The columns of the result before its masks. */
  readonly #selected: readonly number[];

  constructor(table: ConnectedTable, key: readonly number[], columns: readonly number[], options: JdbcTable) {
    this.#table = table;
    this.#key = key;
    this.#columns = columns;
    this.#options = options;
    this.#stringParts = [...key.keys()].filter((at) =>
      ["VARCHAR", "CHAR"].includes(table.columns[key[at]!]!.type.kind),
    );
    this.#checkedParts = options.dialect.name === "MySQL" ? this.#stringParts : [];
    const checked = new Set(this.#checkedParts.map((at) => key[at]!));
    this.#selected = [...columns, ...[...checked].filter((column) => !columns.includes(column))];
  }

  /** The parts of these keys that are declared as strings. */
  textsOf(keys: readonly Key[]): string[] {
    return keys.flatMap((key) => this.#stringParts.map((at) => String(key[at])));
  }

  /** The query for these keys, with the columns of its result. */
  of(keys: readonly Key[]): { readonly sql: string; readonly values: SqlValue[]; readonly columns: Field[] } {
    const count = keyCounts.find((each) => each >= keys.length)!;
    if (!this.#texts.has(count)) this.#texts.set(count, this.#textFor(count));
    const values = Array.from({ length: count }, (_, at) => keys[at] ?? keys[0]!).flat();
    const masks = Array.from({ length: maskCountOf(count) }, (_, at) => ({ name: `mask ${at}`, type: intType }));
    const columns = [...this.#selected.map((column) => this.#table.columns[column]!), ...masks];
    return { sql: this.#texts.get(count)!, values: count === 1 ? values : [...values, ...values], columns };
  }

  /** Divides the rows of the result among the keys. */
  rowsByKey(result: readonly Row[], keys: readonly Key[]): (readonly Row[])[] {
    const width = this.#columns.length;
    const firstMask = this.#selected.length;
    const found = keys.map((): Row[] => []);
    for (const row of result) {
      const own = row.slice(0, width);
      const storedAt = (part: number) => row[this.#selected.indexOf(this.#key[part]!)];
      for (const [at, key] of keys.entries()) {
        const mask = keys.length === 1 ? 1 : (row[firstMask + Math.floor(at / maskBits)] as number);
        if (((mask >> (at % maskBits)) & 1) === 0) continue;
        if (!this.#checkedParts.some((part) => isConverted(key[part], storedAt(part)))) found[at]!.push(own);
      }
    }
    return found;
  }

  #textFor(count: number): string {
    const { dialect } = this.#options;
    const names = this.#key.map((column) => quoteName(this.#table.columns[column]!.name, dialect));
    let parameterCount = 0;
    const parameter = (): string => dialect.parameter(parameterCount++);
    const equality = (): string => names.map((name) => `${name} = ${parameter()}`).join(" AND ");
    const each = (length: number, textOf: (at: number) => string) => Array.from({ length }, (_, at) => textOf(at));
    const masks = each(maskCountOf(count), (mask) =>
      each(
        Math.min(maskBits, count - mask * maskBits),
        (bit) => `CASE WHEN ${equality()} THEN ${2 ** bit} ELSE 0 END`,
      ).join(" + "),
    );
    const where =
      names.length === 1 && count > 1
        ? `${names[0]} IN (${each(count, parameter).join(", ")})`
        : each(count, () => `(${equality()})`).join(" OR ");
    const named = masks.map((mask, at) => `${mask} AS blumfeld_mask_${at}`);
    return `${selectOf(this.#table, this.#selected, this.#options, named)} WHERE ${where}`;
  }
}

const maskCountOf = (keyCount: number): number => (keyCount === 1 ? 0 : Math.ceil(keyCount / maskBits));

const isNumber = (text: unknown): boolean => /^\s*[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?\s*$/i.test(String(text));

const isDateOrTime = (text: unknown): boolean =>
  /^(\d{4}-\d\d-\d\d|(\d{4}-\d\d-\d\d[ T]|-)?\d+:\d\d(:\d\d(\.\d+)?)?) *$/i.test(String(text));

const isConverted = (wanted: unknown, stored: unknown): boolean =>
  [isNumber, isDateOrTime].some((hasShape) => hasShape(stored) && !hasShape(wanted));
