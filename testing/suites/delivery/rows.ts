// The data that every scenario sends, and the model of what must arrive.

export interface Row {
  readonly id: string;
  readonly text: string;
}

/** A row as it is written, or its deletion if `text` is null. */
export interface Change {
  readonly id: string;
  readonly text: string | null;
}

/** The batch size that adapters give their connectors, so that a scenario's rows take several batches. */
export const batchSize = 10;

/** No id is a part of another, so a proxy can recognize a row by its id. */
export const idOf = (number: number): string => `row-${String(number).padStart(3, "0")}`;

/** The rows with the numbers from `first` to just before `end`. Their text shows a wrong encoding or wrong quoting. */
export function rowsBetween(first: number, end: number): Row[] {
  return Array.from({ length: end - first }, (_, index) => ({
    id: idOf(first + index),
    text: `Köln's "€", no. ${first + index}`,
  }));
}

/** The rows that remain if the last change of each id counts, sorted by id. */
export function latestRows(changes: readonly Change[]): Row[] {
  const texts = new Map(changes.map(({ id, text }) => [id, text]));
  return [...texts.keys()].sort().flatMap((id) => {
    const text = texts.get(id) ?? null;
    return text === null ? [] : [{ id, text }];
  });
}

/** Keeps the first of equal changes. Delivery at least once may repeat a change, but may not reorder first arrivals. */
export function withoutRepeats(changes: readonly Change[]): Change[] {
  return [...new Map(changes.map(({ id, text }) => [`${id} ${text}`, { id, text }])).values()];
}

export const jsonLines = (rows: readonly Row[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join("");

export function rowsInLines(lines: string): Row[] {
  return lines.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as Row]));
}
