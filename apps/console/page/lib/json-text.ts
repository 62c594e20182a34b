// Colours JSON and lays it out in lines, without ever parsing it, so that no number is rounded. Text that turns out not to be JSON stays as it is.

export type JsonKind = "name" | "string" | "number" | "word" | "plain";

export interface JsonPiece {
  readonly kind: JsonKind;
  readonly text: string;
}

const token = /"(?:[^"\\]|\\.)*"?|-?\d[\d.eE+-]*|true|false|null|[{}[\],:]|\s+|[^\s"{}[\],:]+/gy;

/**
 * Divides JSON into pieces, each with one colour. Together, their texts are the input, except that `isLaidOut` changes the white space: then each field stands
 * on its own line.
 */
export function jsonPieces(text: string, isLaidOut: boolean): JsonPiece[] {
  const pieces: JsonPiece[] = [];
  let depth = 0;
  let before = "";
  const add = (kind: JsonKind, piece: string): void => {
    const last = pieces.at(-1);
    if (last !== undefined && last.kind === kind && kind === "plain")
      pieces[pieces.length - 1] = { kind, text: last.text + piece };
    else pieces.push({ kind, text: piece });
  };
  const newLine = (): void => add("plain", `\n${"  ".repeat(Math.min(depth, 40))}`);
  token.lastIndex = 0;
  for (let match = token.exec(text); match !== null; match = token.exec(text)) {
    const piece = match[0];
    if (/^\s/.test(piece)) {
      if (!isLaidOut) add("plain", piece);
      continue;
    }
    const isClosing = piece === "}" || piece === "]";
    if (isClosing) depth = Math.max(0, depth - 1);
    if (isLaidOut && ((isClosing && before !== "{" && before !== "[") || (!isClosing && /^[{[,]$/.test(before))))
      newLine();
    add(kindOf(piece, text, token.lastIndex), piece);
    if (isLaidOut && piece === ":") add("plain", " ");
    if (piece === "{" || piece === "[") depth += 1;
    before = piece;
  }
  return pieces;
}

function kindOf(piece: string, text: string, end: number): JsonKind {
  const first = piece[0] ?? "";
  if (first === '"') {
    let next = end;
    while (/\s/.test(text[next] ?? "")) next += 1;
    return text[next] === ":" ? "name" : "string";
  }
  if (/[-\d]/.test(first)) return "number";
  return piece === "true" || piece === "false" || piece === "null" ? "word" : "plain";
}

export const laidOut = (text: string): string =>
  jsonPieces(text, true)
    .map((piece) => piece.text)
    .join("");

/** Puts JSON on one line, without any white space between its parts. Text that is not JSON stays as it is. */
export function onOneLine(text: string): string {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  return [...text.matchAll(token)].map(([piece]) => (/^\s/.test(piece) ? "" : piece)).join("");
}
