// Divides the bytes of a file into records. In CSV files, a line break inside a quoted field is part of a value. The
// rule for quotes is that of `formats/csv/line.ts`: a quote has a meaning only at the start of a field.
import type { CsvStyle } from "../../formats/csv/line.ts";

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

/** What ends a record besides LF and CRLF: nothing for `raw`, CR between two values for `json`, any unquoted CR for CSV. */
export type LineStyle = "raw" | "json" | CsvStyle;

export interface FoundLine {
  readonly bytes: Buffer;
  /** Where the next record begins in the chunk: after this one and its line break. */
  readonly end: number;
  /** How many lines of the file the record takes. */
  readonly count: number;
}

/** The chunk ends before the record does. */
const incomplete = -1;
/** A quoted field is never closed, or text follows its closing quote. */
const malformed = -2;

/** A character as the bytes of its UTF-8, one to a character, as it appears in a chunk that is decoded as Latin-1. */
const asBytes = (character: string | null): string | null =>
  character === null ? null : Buffer.from(character).toString("latin1");

/** The records of a chunk from `from` on. With `isLast`, the rest of the chunk is a record even without a line break. */
export function splitLines(chunk: Buffer, from: number, style: LineStyle, isLast: boolean): FoundLine[] {
  const text = chunk.toString("latin1");
  const endOf = endFinder(text, style, isLast);
  const lines: FoundLine[] = [];
  for (let at = from; at < chunk.length;) {
    const { end, count } = endOf(at);
    // A CR at the end of the chunk may be the first half of CRLF.
    if (end === incomplete || (!isLast && end === chunk.length - 1 && chunk[end] === carriageReturn)) break;
    const next = Math.min(chunk.length, end + (chunk[end] === carriageReturn && chunk[end + 1] === lineFeed ? 2 : 1));
    lines.push({ bytes: chunk.subarray(at, end), end: next, count });
    at = next;
  }
  return lines;
}

/** Returns the function that finds the next `part` in the text, or Infinity. It remembers its last answer. */
function finder(text: string, part: string | null): (from: number) => number {
  if (part === null) return () => Number.POSITIVE_INFINITY;
  let start = 0;
  let found = -1;
  return (from) => {
    if (from >= start && from <= found) return found;
    start = from;
    found = text.indexOf(part, from);
    if (found < 0) found = Number.POSITIVE_INFINITY;
    return found;
  };
}

function endFinder(text: string, style: LineStyle, isLast: boolean): (at: number) => { end: number; count: number } {
  const nextLf = finder(text, "\n");
  const nextCr = finder(text, "\r");
  const orLast = (end: number): number => (end < text.length ? end : isLast ? text.length : incomplete);
  if (typeof style === "string") {
    // In JSON, CR may also be white space inside a value.
    const isBetweenValues = (at: number, cr: number): boolean =>
      /(?:^|[}\]])\s*$/.test(text.slice(Math.max(at, cr - 80), cr)) && !/^\s*[,}\]]/.test(text.slice(cr, cr + 80));
    const endsRecord = (at: number, cr: number): boolean =>
      text[cr + 1] === "\n" || cr + 1 === text.length || (style === "json" && isBetweenValues(at, cr));
    return (at) => {
      const lf = nextLf(at);
      let cr = nextCr(at);
      while (cr < lf && !endsRecord(at, cr)) cr = nextCr(cr + 1);
      return { end: orLast(Math.min(cr, lf)), count: 1 };
    };
  }
  const marks = { delimiter: asBytes(style.delimiter)!, quote: asBytes(style.quote), escaping: asBytes(style.escape) };
  const nextQuote = finder(text, marks.quote);
  const nextEscape = finder(text, marks.escaping);
  /** Whether each quote before `end` belongs to a pair around a whole field, as in most lines that have quotes. */
  const hasOnlyPairs = (at: number, end: number): boolean => {
    const { delimiter, quote } = marks;
    for (let open = nextQuote(at); open < end;) {
      const after = nextQuote(open + 1) + quote!.length;
      if (after > end || (open > at && !text.endsWith(delimiter, open))) return false;
      if (after < end && !text.startsWith(delimiter, after)) return false;
      open = nextQuote(after);
    }
    return true;
  };
  return (at) => {
    const first = Math.min(nextLf(at), nextCr(at));
    const isPlain = nextEscape(at) >= first && hasOnlyPairs(at, Math.min(first, text.length));
    if (isPlain || (style.hasComments && /^\s*#/.test(text.slice(at, first)))) return { end: orLast(first), count: 1 };
    const end = csvEnd(text, at, marks, isLast);
    // A malformed record ends with its first line. The format refuses that line, and the following ones are not lost.
    if (end === malformed) return { end: orLast(first), count: 1 };
    return { end, count: end > first ? text.slice(at, end).split(/\r\n?|\n/).length : 1 };
  };
}

interface Marks {
  readonly delimiter: string;
  readonly quote: string | null;
  readonly escaping: string | null;
}

function csvEnd(text: string, from: number, { delimiter, escaping, quote }: Marks, isLast: boolean): number {
  let at = from;
  const doubled = quote?.repeat(2) ?? null;
  const takes = (mark: string | null): boolean => {
    if (mark === null || !text.startsWith(mark, at)) return false;
    at += mark.length;
    return true;
  };
  const skipSpaces = (): void => {
    while (text[at] === " " && delimiter !== " ") at++;
  };
  const isAtEnd = (): boolean => at >= text.length || text[at] === "\n" || text[at] === "\r";
  do {
    skipSpaces();
    if (takes(quote)) {
      for (;;) {
        if (at >= text.length) return isLast ? malformed : incomplete;
        if (takes(doubled)) continue;
        if (takes(quote)) break;
        takes(escaping);
        at++;
      }
      skipSpaces();
      if (!isAtEnd() && !text.startsWith(delimiter, at)) return isLast || at + 4 < text.length ? malformed : incomplete;
    }
    for (; !isAtEnd() && !text.startsWith(delimiter, at); at++) takes(escaping);
  } while (takes(delimiter));
  return at < text.length ? at : isLast ? text.length : incomplete;
}
