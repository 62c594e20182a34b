// V8 does not copy a long substring, but refers to the whole string. So a column's text would keep the text of its whole record in memory, for as long
// as a query's state has the column.

/** V8 copies parts of a string that are shorter than this. */
const referringLengthMin = 13;

/** Returns an equal text that does not keep in memory the longer text from which `part` was cut. */
export function ownText(part: string): string {
  // To cut the joined text, V8 first has to copy it into one piece. The result refers to that copy.
  return part.length < referringLengthMin ? part : ` ${part}`.slice(1);
}
