// Writes CSV for spreadsheets.

/** Writes a cell of a CSV file. If a spreadsheet would take it for a formula, it gets an apostrophe in front, unless it is a number. */
export function csvCell(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: spreadsheets skip these characters before a formula
  const isFormula = /^[=+\-@\t\r\u0000]/.test(text) && !/^[+-]?\d+(\.\d+)?([eE][+-]?\d+)?$/.test(text);
  const safe = isFormula ? `'${text}` : text;
  return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
