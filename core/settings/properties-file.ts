// Parses and writes Java's `.properties` syntax, which Kafka's configuration files and meta.properties use. Works on text and bytes; the caller reads and
// writes the files.

import { decodeText } from "@blumfeld/core/base";

export interface Pair {
  readonly name: string;
  readonly value: string;
  /** The number of the line where the setting begins, from 1; missing for settings that do not come from a file. */
  readonly line?: number;
}

const simpleEscapes: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

/**
 * The settings in a properties file, in their order. Bytes are decoded by their byte order mark. Without one, they are decoded as UTF-8 if they are valid
 * UTF-8, otherwise as ISO 8859-1, the encoding that Java and Kafka always use. If a name occurs twice, the result has both values, and the last one counts.
 */
export function parseProperties(source: Uint8Array | string): Pair[] {
  const pairs: Pair[] = [];
  for (const { text, line } of logicalLines(decodeText(source))) {
    const end = nameEnd(text);
    const rest = text.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, "");
    pairs.push({ name: unescaped(text.slice(0, end)), value: unescaped(rest), line });
  }
  return pairs;
}

/** A setting that Java would read differently from the same file, because it contains a non-ASCII letter. */
export interface UnlikeInJava {
  readonly name: string;
  /** The number of the line that contains the first non-ASCII letter, counted from 1. */
  readonly line: number;
  /** The first non-ASCII letter of the setting. */
  readonly letter: string;
}

/**
 * The settings that Java would read differently: it reads every file as ISO 8859-1, so UTF-8 letters become other letters there. Returns nothing for a file
 * with a byte order mark, for one that is not valid UTF-8, and for letters that are written as escapes.
 */
export function pairsUnlikeInJava(source: Uint8Array): UnlikeInJava[] {
  const text = decodeText(source);
  if (text.length === source.length || Buffer.byteLength(text) !== source.length) return [];
  const lines = text.split(lineEnd);
  const found: UnlikeInJava[] = [];
  for (const pair of logicalLines(text)) {
    const letter = foreignLetter(pair.text);
    if (letter === null) continue;
    let { line } = pair;
    while (foreignLetter(lines[line - 1]!) === null) line += 1;
    found.push({ name: unescaped(pair.text.slice(0, nameEnd(pair.text))), line, letter });
  }
  return found;
}

function foreignLetter(text: string): string | null {
  return /[^\0-\x7f]/u.exec(text)?.[0] ?? null;
}

const lineEnd = /\r\n|\r|\n/;

/** Drops comments and blank lines, and joins continued lines without their leading blanks. */
function* logicalLines(source: string): Generator<{ text: string; line: number }> {
  const lines = source.split(lineEnd);
  for (let at = 0; at < lines.length; at++) {
    const line = at + 1;
    let text = lines[at]!.replace(/^[ \t\f]+/, "");
    if (text === "" || text.startsWith("#") || text.startsWith("!")) continue;
    while (endsInBackslash(text) && at + 1 < lines.length) {
      at += 1;
      text = text.slice(0, -1) + lines[at]!.replace(/^[ \t\f]+/, "");
    }
    yield { text: endsInBackslash(text) ? text.slice(0, -1) : text, line };
  }
}

function endsInBackslash(text: string): boolean {
  let count = 0;
  while (text[text.length - 1 - count] === "\\") count++;
  return count % 2 === 1;
}

/** The position where the setting's name ends: at the first `=`, `:` or blank that does not follow a backslash. */
function nameEnd(text: string): number {
  for (let at = 0; at < text.length; at++) {
    if (text[at] === "\\") at += 1;
    else if (/[=: \t\f]/.test(text[at]!)) return at;
  }
  return text.length;
}

function unescaped(text: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|([\s\S]))/g, (_all, hex: string | undefined, char: string | undefined) =>
    hex !== undefined ? String.fromCharCode(Number.parseInt(hex, 16)) : (simpleEscapes[char!] ?? char!),
  );
}

/** Writes the pairs as Java's `Properties.store` does, in the caller's order. */
export function formatProperties(
  pairs: Iterable<readonly [name: string, value: string]>,
  comments: readonly string[] = [],
): string {
  const lines = comments.map((comment) => `#${comment}`);
  for (const [name, value] of pairs) lines.push(`${escaped(name, true)}=${escaped(value, false)}`);
  return `${lines.join("\n")}\n`;
}

function escaped(text: string, isName: boolean): string {
  const all = text.replace(/[\\\t\n\r\f=:#!]|[^\x20-\x7e]/g, (char) => {
    const simple = { "\t": "\\t", "\n": "\\n", "\r": "\\r", "\f": "\\f" }[char];
    if (simple !== undefined) return simple;
    if (char.length === 1 && char > "\x1f" && char < "\x7f") return `\\${char}`;
    return `\\u${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
  });
  return isName ? all.replaceAll(" ", "\\ ") : all.replace(/^ /, "\\ ");
}
