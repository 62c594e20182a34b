// The rows of a query's result as they are now. A live query adds rows, and takes some away again.
import type { QueryChange } from "../../../contract/index.ts";

export type Cells = QueryChange["cells"];

export interface ResultRow {
  readonly key: string;
  readonly cells: Cells;
}

/** How many different rows of a query's result the page keeps. It counts further rows, but does not show them. */
export const keptRowsMax = 10_000;

export class QueryResult {
  /** Each different row of the result, with the number of times that it occurs. */
  readonly #rows = new Map<string, { readonly cells: Cells; count: number }>();
  /** The keys of a table's rows that are beyond the limit. */
  readonly #hiddenKeys = new Set<string>();
  /** How many rows the result has, including those that are not kept. */
  rowCount = 0;
  changeCount = 0;

  change(changes: readonly QueryChange[]): void {
    this.changeCount += changes.length;
    for (const change of changes) {
      if (change.key === undefined) this.#changeByCells(change);
      else this.#changeByKey(change.key, change);
    }
  }

  #changeByCells({ cells, kind }: QueryChange): void {
    const step = kind.startsWith("+") ? 1 : -1;
    this.rowCount += step;
    const key = JSON.stringify(cells);
    const known = this.#rows.get(key);
    if (known !== undefined) {
      known.count += step;
      if (known.count <= 0) this.#rows.delete(key);
    } else if (step > 0 && this.#rows.size < keptRowsMax) this.#rows.set(key, { cells, count: 1 });
  }

  /** An updated row keeps its place. */
  #changeByKey(key: string, { cells, kind }: QueryChange): void {
    if (this.#rows.has(key) || this.#hiddenKeys.delete(key)) this.rowCount--;
    if (kind === "-D") return void this.#rows.delete(key);
    this.rowCount++;
    if (this.#rows.has(key) || this.#rows.size < keptRowsMax) this.#rows.set(key, { cells, count: 1 });
    else if (kind === "+U") this.#hiddenKeys.add(key);
  }

  rows(): ResultRow[] {
    const rows: ResultRow[] = [];
    for (const [key, { cells, count }] of this.#rows)
      for (let copy = 0; copy < count && rows.length < keptRowsMax; copy++) rows.push({ key: `${copy} ${key}`, cells });
    return rows;
  }
}

const numberTypes = /^(TINYINT|SMALLINT|INTEGER|INT|BIGINT|FLOAT|DOUBLE|DECIMAL)$/;
export const isNumber = (type: string): boolean => numberTypes.test(type);

/**
 * Returns the index of the column whose values are also drawn as bars: the last column with numbers. This needs another column whose values say what each bar
 * stands for, and neither too few nor too many rows. Otherwise returns −1.
 */
export function barColumn(columns: readonly { readonly type: string }[], rowCount: number): number {
  const last = columns.findLastIndex(({ type }) => isNumber(type));
  return last > 0 && rowCount > 1 && rowCount <= 200 && columns.some(({ type }) => !isNumber(type)) ? last : -1;
}
