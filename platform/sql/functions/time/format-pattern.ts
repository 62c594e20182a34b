// Parses patterns of Java's DateTimeFormatter, such as `yyyy-MM-dd'T'HH:mm:ss.SSS`.
import { SqlError } from "../../errors.ts";

export type Element =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "field"; readonly letter: string; readonly count: number }
  /** `[…]` in a pattern: a part that a text may leave out. */
  | { readonly kind: "optional"; readonly elements: readonly Element[] };

/** How many times a letter may be repeated in a pattern: `MMMMM`, but not `MMMMMM`. */
const countMax: Readonly<Record<string, number>> = {
  G: 5,
  u: 19,
  y: 19,
  Y: 19,
  D: 3,
  M: 5,
  L: 5,
  d: 2,
  Q: 5,
  q: 5,
  w: 2,
  W: 1,
  E: 5,
  e: 5,
  c: 5,
  F: 1,
  a: 1,
  h: 2,
  K: 2,
  k: 2,
  H: 2,
  m: 2,
  s: 2,
  S: 9,
  A: 19,
  n: 19,
  N: 19,
  X: 5,
  x: 5,
  Z: 5,
  O: 4,
  z: 4,
  V: 2,
};

const wrong = (pattern: string, reason: string): SqlError => new SqlError("run", `the pattern '${pattern}' ${reason}`);

export function parsePattern(pattern: string): readonly Element[] {
  const open: Element[][] = [[]];
  const add = (element: Element): void => {
    open.at(-1)!.push(element);
  };
  for (const [token] of pattern.matchAll(/''|'(?:[^']|'')*'?|([a-zA-Z])\1*|[\s\S]/g)) {
    if (token === "[") open.push([]);
    else if (token === "]") {
      if (open.length === 1) throw wrong(pattern, "has a ] without a [");
      const elements = open.pop()!;
      add({ kind: "optional", elements });
    } else if (token === "''") add({ kind: "text", text: "'" });
    else if (token.startsWith("'")) {
      if (token.length < 2 || !token.endsWith("'")) throw wrong(pattern, "has a quote without a second one");
      add({ kind: "text", text: token.slice(1, -1).replaceAll("''", "'") });
    } else if (/[a-zA-Z]/.test(token)) add(field(pattern, token));
    else if (/[{}#]/.test(token)) throw wrong(pattern, `has ${token}, which must stand in quotes`);
    else add({ kind: "text", text: token });
  }
  while (open.length > 1) {
    const elements = open.pop()!;
    add({ kind: "optional", elements });
  }
  return open[0]!;
}

function field(pattern: string, token: string): Element {
  const letter = token[0]!;
  const max = Object.hasOwn(countMax, letter) ? countMax[letter]! : 0;
  if (max === 0)
    throw wrong(pattern, `has the letter ${letter}, which means nothing for a date and time; write text in quotes`);
  if (token.length > max) throw wrong(pattern, `has ${token.length} times ${letter}; at most ${max} are allowed`);
  if (/^(?:V|OO|OOO)$/.test(token)) throw wrong(pattern, `has ${token}; write VV, O or OOOO`);
  return { kind: "field", letter, count: token.length };
}

export const monthNames = [
  ...["January", "February", "March", "April", "May", "June", "July"],
  ...["August", "September", "October", "November", "December"],
];
export const dayNames = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];
