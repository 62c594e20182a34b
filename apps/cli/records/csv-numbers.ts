// Reads the numbers in the cells of one table, which has either decimal points or decimal commas.

export const plainNumber = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;
const numberWithComma = /^-?(\d+|[1-9]\d{0,2}(\.\d{3})+)(,\d+)?([eE][+-]?\d+)?$/;
const thousandsOrFraction = /^-?[1-9]\d{0,2}\.\d{3}$/;

export class NumberFormat {
  readonly hasDecimalComma: boolean;
  readonly #isCertain: boolean;
  #hasSeenFraction = false;

  /** `hasDecimalComma` is undefined if the user has not named the format. */
  constructor(separator: string, hasDecimalComma: boolean | undefined) {
    this.hasDecimalComma = hasDecimalComma === true;
    // Spreadsheets separate cells by semicolons where the comma begins a fraction.
    this.#isCertain = hasDecimalComma !== undefined || separator.trim() !== ";";
  }

  /**
   * Whether the cell is like 1.234, and nothing has shown yet if a point begins a fraction or separates thousands.
   * Fractions in other cells show nothing about a column of integers.
   */
  isAmbiguous(cell: string, isInteger: boolean): boolean {
    const isKnown = this.#isCertain || (this.#hasSeenFraction && !isInteger);
    return !isKnown && thousandsOrFraction.test(cell);
  }

  /** Returns the cell as a JSON number, or null. It keeps the digits, because a JavaScript number would round long ones. */
  read(cell: string): string | null {
    const number = this.hasDecimalComma ? withDecimalPoint(cell) : cell;
    if (!plainNumber.test(number)) return null;
    // One fraction with a point, such as 0.5, shows the format of the whole table.
    this.#hasSeenFraction ||= cell.includes(".") && !thousandsOrFraction.test(cell);
    return number;
  }
}

/** Turns 1.234,5 into 1234.5. Returns an empty string for anything else, such as 1.5. */
const withDecimalPoint = (text: string): string =>
  numberWithComma.test(text) ? text.replaceAll(".", "").replace(",", ".") : "";
