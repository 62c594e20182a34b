// Converts the rows of a table to records. A record's value is a JSON object with the column names of the header. Cells
// stay strings unless the user names their column, because 007 may not be a number. Rows that do not belong to the
// table, such as titles and totals, never become records silently.

import { InputFailure, type InputPlace } from "@blumfeld/terminal/records/input-failure";
import { NumberFormat, plainNumber } from "./csv-numbers.ts";
import type { CsvRow } from "./csv-rows.ts";

export const totalsChoices = ["stop", "keep", "skip"] as const;

export interface CsvOptions {
  /** The column that contains the keys. */
  readonly keyColumn?: string | undefined;
  /** The key that the user has given for all records. */
  readonly fixedKey?: string | undefined;
  /** The columns whose cells become JSON numbers. An empty cell becomes null. */
  readonly numbers?: readonly string[];
  /** The columns that the topic's schema converts to numbers. */
  readonly schemaNumbers?: ReadonlyMap<string, "integer" | "number"> | undefined;
  /**
   * Whether the numbers have a comma before the fraction, and may have points between thousands. Undefined: the user
   * has not said so.
   */
  readonly hasDecimalComma?: boolean | undefined;
  /** At the end of the table, this gets the other columns that have only numbers, except for that of the keys. */
  readonly textNumbers?: Set<string> | undefined;
  /** What to do with rows that contain totals instead of data. */
  readonly totals: (typeof totalsChoices)[number];
  readonly file?: string | undefined;
  /** Called with a message for each row that is skipped, such as a title or a row of totals. */
  readonly note: (text: string) => void;
}

export interface CsvRecord {
  readonly key: string | null;
  readonly value: string;
  readonly place: InputPlace;
}

/** How many lines before the header may be titles. */
const titleRowsMax = 20;
const totalWord = /^(?:(?:grand|sub)[ -]?)?totals?\b|^(?:sum|summe|gesamt|insgesamt|somme|suma|totale)\b/i;
const formatStep =
  "add --decimal-comma if its point separates thousands, or --no-decimal-comma if it begins a fraction";
const commaStep = "add --decimal-comma if it begins a fraction, or remove it if it separates thousands";
const separatorStep = "correct the line, or name the delimiter of the cells with --separator";

export async function* csvRecords(rows: AsyncIterable<CsvRow>, options: CsvOptions): AsyncGenerator<CsvRecord> {
  let table: Table | null = null;
  /** The first rows, as long as they have only one cell. They are either titles above a wider table or a table with one column. */
  const narrow: CsvRow[] = [];
  try {
    for await (const row of rows) {
      const filledCount = row.cells.filter((cell) => cell.trim() !== "").length;
      if (filledCount === 0) continue;
      if (table !== null) yield* table.recordsOf(row);
      else if (filledCount === 1 && narrow.length < titleRowsMax) narrow.push(row);
      else {
        const isColumn = filledCount === 1;
        if (!isColumn)
          for (const { cells, line } of narrow.splice(0))
            options.note(`line ${line} is above the header and was skipped: ${cells.join(" ").trim()}`);
        const [header, ...rest] = [...narrow, row];
        table = new Table(header!, options);
        for (const one of rest) yield* table.recordsOf(one);
      }
    }
  } catch (error) {
    // The readers of lines and rows do not know the header, without which the rest of the file cannot be sent.
    throw error instanceof InputFailure && table !== null ? error.at({ headerLine: table.headerLine }) : error;
  }
  if (table === null && narrow.length > 0) {
    table = new Table(narrow[0]!, options);
    for (const row of narrow.slice(1)) yield* table.recordsOf(row);
  }
  for (const name of table?.textNumbers ?? []) options.textNumbers?.add(name);
}

class Table {
  readonly #options: CsvOptions;
  readonly #names: readonly string[];
  readonly headerLine: number;
  readonly #keyAt: number;
  readonly #isNumber: readonly boolean[];
  /** For each column, whether all its cells that are not empty were numbers. Undefined: it has had none. */
  readonly #hasOnlyNumbers: (boolean | undefined)[] = [];
  readonly #format: NumberFormat;
  #hasWarned = false;

  constructor({ cells, line, separator }: CsvRow, options: CsvOptions) {
    const { fixedKey, keyColumn, numbers = [] } = options;
    this.#options = options;
    this.headerLine = line;
    this.#format = new NumberFormat(separator, options.hasDecimalComma);
    this.#names = cells.map((cell) => cell.trim());
    const twice = this.#names.find((name, at) => name !== "" && this.#names.indexOf(name) !== at);
    if (twice !== undefined) this.#refuse(line, `two columns are named ${twice}`, "rename one of them");
    this.#keyAt = keyColumn === undefined ? -1 : this.#names.indexOf(keyColumn);
    this.#isNumber = this.#names.map((name) => numbers.includes(name));
    const unknown = [keyColumn, ...numbers].find((name) => name !== undefined && !this.#names.includes(name));
    if (unknown !== undefined)
      this.#refuse(line, `no column is named ${unknown}`, `the columns are ${this.#names.filter(Boolean).join(", ")}`);
    if (keyColumn === undefined && fixedKey && this.#names.includes(fixedKey))
      options.note(`every record gets the key "${fixedKey}"; --key-column ${fixedKey} takes the keys from that column`);
  }

  get textNumbers(): string[] {
    return this.#names.filter((_, at) => this.#hasOnlyNumbers[at] === true && at !== this.#keyAt);
  }

  /** Yields the row's record, or nothing for a row of totals that is left out. */
  *recordsOf({ cells, line }: CsvRow): Generator<CsvRecord> {
    const names = this.#names;
    const stray = cells.findIndex((cell, at) => cell.trim() !== "" && !names[at]);
    if (names[stray] === "")
      this.#refuse(
        line,
        `the cell ${cells[stray]} has no column name above it`,
        `name column ${stray + 1} in line ${this.headerLine}, or remove it (pandas omits its index with index=False)`,
      );
    if (stray >= 0) this.#refuse(line, `the cell ${cells[stray]} has no column name above it`, separatorStep);
    if (names.slice(cells.length).some(Boolean))
      this.#refuse(line, `the line has ${cells.length} cells, but the header has ${names.length}`, separatorStep);
    if (this.#options.totals !== "keep" && isTotal(cells)) return this.#leaveOut(cells, line);
    // The JSON is built as text, because a JavaScript object would put a column named 2024 before all others.
    const members = names.flatMap((name, at) =>
      name === "" ? [] : [`${JSON.stringify(name)}:${this.#jsonOf(cells[at]!, at, line)}`],
    );
    const place = { file: this.#options.file, line, headerLine: this.headerLine };
    yield { key: this.#keyAt < 0 ? null : cells[this.#keyAt]!, value: `{${members.join(",")}}`, place };
  }

  #jsonOf(cell: string, at: number, line: number): string {
    const name = this.#names[at]!;
    if (this.#isNumber[at]) return this.#numberOf(cell.trim(), name, line);
    if (this.#options.schemaNumbers?.has(name) === true) return JSON.stringify(this.#forSchema(cell, name, line));
    if (cell !== "" && this.#hasOnlyNumbers[at] !== false) this.#hasOnlyNumbers[at] = plainNumber.test(cell);
    return JSON.stringify(cell);
  }

  #numberOf(cell: string, column: string, line: number): string {
    if (cell === "") return "null";
    if (this.#format.isAmbiguous(cell, this.#isInteger(column)))
      this.#refuse(line, ambiguityOf(cell, column), formatStep);
    const number = this.#format.read(cell);
    if (number !== null) return number;
    const form = this.#format.hasDecimalComma ? "-1.234,5" : "-1234.5, or add --decimal-comma for -1.234,5";
    const nextStep = `write it without leading zeros like ${form}; or omit the column from --numbers`;
    return this.#refuse(line, `the cell ${cell} of the column ${column} is not a number`, nextStep);
  }

  /** A cell that is not a number stays as it is, because the field may also take a date, or a number with leading zeros. */
  #forSchema(cell: string, column: string, line: number): string {
    const text = cell.trim();
    if (this.#format.isAmbiguous(text, this.#isInteger(column))) {
      const problem = ambiguityOf(text, column);
      if (this.#isInteger(column)) this.#refuse(line, problem, formatStep);
      // Earlier releases read a fraction here, which is right for many files. So their imports must still succeed.
      if (!this.#hasWarned) this.#options.note(`line ${line}: ${problem}, but is read as a fraction; ${formatStep}`);
      this.#hasWarned = true;
    }
    const number = this.#format.read(text);
    if (number === null && !this.#format.hasDecimalComma && /^-?\d[\d.]*,\d+$/.test(text))
      this.#refuse(line, `the cell ${text} of the column ${column} has a comma`, commaStep);
    if (number === null && this.#format.hasDecimalComma && /^-?\d+\.\d+$/.test(text))
      this.#refuse(line, `the cell ${text} of the column ${column} has a decimal point`, "omit --decimal-comma");
    return number ?? cell;
  }

  #isInteger(column: string): boolean {
    return this.#options.schemaNumbers?.get(column) === "integer";
  }

  #leaveOut(cells: readonly string[], line: number): void {
    const text = cells.filter((cell) => cell.trim() !== "").join(" ");
    const nextStep = "skip such rows with --totals skip, or send them with --totals keep";
    if (this.#options.totals === "stop") this.#refuse(line, `this looks like a row of totals: ${text}`, nextStep);
    this.#options.note(`line ${line} is a row of totals and was skipped: ${text}`);
  }

  #refuse(line: number, problem: string, nextStep: string): never {
    throw new InputFailure({ file: this.#options.file, line, headerLine: this.headerLine }, problem, nextStep);
  }
}

/** Whether this is a row of totals and not, for example, a row about a company named Total. Only a row of totals has empty cells. */
function isTotal(cells: readonly string[]): boolean {
  const first = cells.find((cell) => cell.trim() !== "")?.trim() ?? "";
  return totalWord.test(first) && cells.some((cell) => cell.trim() === "");
}

const ambiguityOf = (cell: string, column: string): string =>
  `the cell ${cell} of the column ${column} may mean ${cell.replace(".", "")}`;
