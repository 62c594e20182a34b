// Divides the editor's text into the pieces that get a colour, and finds the words that complete the one at the cursor.
import type { Failure, SqlNames, SqlSource } from "../../../contract/index.ts";

export interface Piece {
  readonly text: string;
  readonly start: number;
  readonly kind: "comment" | "string" | "number" | "keyword" | "name" | "other";
}

/** Strings and comments may lack their end, since the user is still typing. */
const piece =
  /(--[^\n]*|\/\*[\s\S]*?(?:\*\/|$))|('(?:[^']|'')*'?)|(\d+(?:\.\d*)?(?:e[+-]?\d+)?(?![\w@]))|([\w@]+|`[^`]*`?|"[^"]*"?)|\s+|./gisu;

export function piecesOf(text: string, keywords: ReadonlySet<string>): Piece[] {
  return Array.from(text.matchAll(piece), (match): Piece => {
    const [whole, comment, string, number, name] = match;
    const word = keywords.has(whole.toUpperCase()) ? "keyword" : "name";
    const kind = comment ? "comment" : string ? "string" : number ? "number" : name ? word : "other";
    return { text: whole, start: match.index, kind };
  });
}

/** The piece at a line and column. After the end of a statement, it is the last piece that can be seen. */
export function pieceAt(pieces: readonly Piece[], text: string, at: NonNullable<Failure["at"]>): Piece | undefined {
  const lines = text.split("\n", at.line - 1);
  const offset = lines.reduce((sum, line) => sum + line.length + 1, at.column - 1);
  return pieces.findLast(({ start, text: own }) => start <= offset && own.trim() !== "");
}

export interface Completion {
  readonly text: string;
  readonly kind: string;
}

const completionsMax = 8;
const bare = (name: string): string => name.replaceAll("`", "").toUpperCase();

/** The sources whose names occur in the text. */
export function namedSources(pieces: readonly Piece[], sources: readonly SqlSource[]): SqlSource[] {
  const named = new Set(pieces.map(({ text }) => bare(text)));
  return sources.filter(({ name }) => named.has(bare(name)));
}

/** Columns are offered for the sources that the text names. */
export function completionsOf(
  typed: Piece,
  pieces: readonly Piece[],
  keywords: ReadonlySet<string>,
  { functions, sources }: SqlNames,
): Completion[] {
  const columns = namedSources(pieces, sources).flatMap(({ columns: own }) => own);
  const groups: [kind: string, texts: readonly string[]][] = [
    ["column", columns],
    ...sources.map(({ kind, name }): [string, string[]] => [kind, [name]]),
    ["keyword", [...keywords]],
    ["function", functions],
  ];
  const start = bare(typed.text);
  const found = new Map<string, Completion>();
  for (const [kind, texts] of groups)
    for (const text of texts) if (bare(text).startsWith(start) && !found.has(text)) found.set(text, { text, kind });
  const isWhole = found.size === 1 && found.has(typed.text.toUpperCase());
  return isWhole ? [] : [...found.values()].slice(0, completionsMax);
}
