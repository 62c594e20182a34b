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
  /** For each part of the key, whether it is declared as a string. */
  readonly #areStrings: readonly boolean[];
  /** MySQL converts a string for a numeric column, so that `abc` equals 0. The masks then compare the column's text. */
  readonly #comparesTexts: boolean;

  constructor(table: ConnectedTable, key: readonly number[], columns: readonly number[], options: JdbcTable) {
    this.#table = table;
    this.#key = key;
    this.#columns = columns;
    this.#options = options;
    this.#areStrings = key.map((column) => ["VARCHAR", "CHAR"].includes(table.columns[column]!.type.kind));
    this.#comparesTexts = options.dialect.name === "MySQL" && this.#areStrings.includes(true);
  }

  /** The parts of these keys that are declared as strings. */
  textsOf(keys: readonly Key[]): string[] {
    return keys.flatMap((key) => key.filter((_, at) => this.#areStrings[at]).map(String));
  }

  #countFor(keyCount: number): number {
    return keyCounts.find((each) => each >= Math.max(keyCount, this.#comparesTexts ? 2 : 1))!;
  }

  /** The query for these keys, with the columns of its result. */
  of(keys: readonly Key[]): { readonly sql: string; readonly values: SqlValue[]; readonly columns: Field[] } {
    const count = this.#countFor(keys.length);
    if (!this.#texts.has(count)) this.#texts.set(count, this.#textFor(count));
    const values = Array.from({ length: count }, (_, at) => keys[at] ?? keys[0]!).flat();
    const masks = Array.from({ length: maskCountOf(count) }, (_, at) => ({ name: `mask ${at}`, type: intType }));
    const columns = [...this.#columns.map((column) => this.#table.columns[column]!), ...masks];
    return { sql: this.#texts.get(count)!, values: count === 1 ? values : [...values, ...values], columns };
  }

  /** Divides the rows of the result among the keys. */
  rowsByKey(result: readonly Row[], keyCount: number): (readonly Row[])[] {
    if (this.#countFor(keyCount) === 1) return [result];
    const width = this.#columns.length;
    const found = Array.from({ length: keyCount }, (): Row[] => []);
    for (const row of result) {
      const own = row.slice(0, width);
      for (let at = 0; at < keyCount; at++)
        if (((row[width + Math.floor(at / maskBits)] as number) >> (at % maskBits)) & 1) found[at]!.push(own);
    }
    return found;
  }

  #textFor(count: number): string {
    const { dialect } = this.#options;
    const names = this.#key.map((column) => quoteName(this.#table.columns[column]!.name, dialect));
    let parameterCount = 0;
    const parameter = (): string => dialect.parameter(parameterCount++);
    const compared = names.map((name, at) => (this.#comparesTexts && this.#areStrings[at] ? `CONCAT(${name})` : name));
    const equality = (sides = names): string => sides.map((side) => `${side} = ${parameter()}`).join(" AND ");
    const each = (length: number, textOf: (at: number) => string) => Array.from({ length }, (_, at) => textOf(at));
    const masks = each(maskCountOf(count), (mask) =>
      each(
        Math.min(maskBits, count - mask * maskBits),
        (bit) => `CASE WHEN ${equality(compared)} THEN ${2 ** bit} ELSE 0 END`,
      ).join(" + "),
    );
    const where =
      names.length === 1 && count > 1
        ? `${names[0]} IN (${each(count, parameter).join(", ")})`
        : each(count, () => `(${equality()})`).join(" OR ");
    const named = masks.map((mask, at) => `${mask} AS blumfeld_mask_${at}`);
    return `${selectOf(this.#table, this.#columns, this.#options, named)} WHERE ${where}`;
  }
}

const maskCountOf = (keyCount: number): number => (keyCount === 1 ? 0 : Math.ceil(keyCount / maskBits));
