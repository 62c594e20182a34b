// Sets of code points, and the classes that Java's patterns know by name. A set is written out as ranges, because
// JavaScript and RE2 differ from Java and from each other in intersections, named classes and letter case.

type Range = readonly [from: number, to: number];
/** Sorted ranges that do not touch each other. */
export type CharacterSet = readonly Range[];

export const codePointMax = 0x10ffff;

export function union(ranges: readonly Range[]): CharacterSet {
  const merged: [number, number][] = [];
  for (const [from, to] of ranges.toSorted((one, other) => one[0] - other[0])) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last[1] + 1) last[1] = Math.max(last[1], to);
    else merged.push([from, to]);
  }
  return merged;
}

export function complement(set: CharacterSet): CharacterSet {
  const starts = [0, ...set.map(([, to]) => to + 1)];
  return starts.map((from, at): Range => [from, (set[at]?.[0] ?? codePointMax + 1) - 1]).filter(([a, b]) => a <= b);
}

export const intersection = (sets: readonly CharacterSet[]): CharacterSet =>
  complement(union(sets.flatMap(complement)));

/** Writes a set in the syntax that JavaScript and RE2 share, except that RE2 writes `\x{…}` for `\u{…}`. */
export function setSource(set: CharacterSet): string {
  if (set.length === 1 && set[0]![0] === set[0]![1]) return pointSource(set[0]![0]);
  const isNegated = set.length === 0 || (set.at(-1)![1] === codePointMax && (set.length > 1 || set[0]![0] > 0));
  const ranges = (isNegated ? complement(set) : set).map(([from, to]) =>
    from === to ? pointSource(from) : `${pointSource(from)}-${pointSource(to)}`,
  );
  return `[${isNegated ? "^" : ""}${ranges.join("")}]`;
}

const pointSource = (point: number): string =>
  point < 0x80 && /\w/.test(String.fromCharCode(point)) ? String.fromCharCode(point) : `\\u{${point.toString(16)}}`;

const scanned = new Map<string, CharacterSet>();

/** The set of a JavaScript class, given without its brackets. Throws a SyntaxError for an unknown property. */
function setOf(body: string): CharacterSet {
  let set = scanned.get(body);
  if (set === undefined) {
    const member = new RegExp(`[${body}]`, "u");
    // A class without a property has no member beyond U+3000, so most of Unicode need not be tried.
    const end = body.includes("\\p") ? codePointMax : 0x3000;
    const ranges: [number, number][] = [];
    for (let from = 0, to = 0; from <= end; from = to + 1) {
      // The planes 4 to 13 are unassigned, so one code point speaks for all of them.
      to = from === 0x40000 ? 0xdffff : from;
      if (!member.test(String.fromCodePoint(from))) continue;
      if (ranges.at(-1)?.[1] === from - 1) ranges.at(-1)![1] = to;
      else ranges.push([from, to]);
    }
    set = ranges;
    scanned.set(body, set);
  }
  return set;
}

const asciiCases = new Map([..."abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"].map(otherCase));
let unicodeCases: Map<number, number[]> | undefined;

function otherCase(letter: string): [number, number[]] {
  return [letter.charCodeAt(0), [letter.charCodeAt(0) ^ 0x20]];
}

/** For each letter of Unicode, the letters that differ from it only in case. */
function findUnicodeCases(): Map<number, number[]> {
  const groups = new Map<string, number[]>();
  const single = (mapped: string, letter: string): string => ([...mapped].length === 1 ? mapped : letter);
  for (const [from, to] of setOf("\\p{Changes_When_Casemapped}"))
    for (let point = from; point <= to; point++) {
      const letter = String.fromCodePoint(point);
      const key = single(letter.toUpperCase(), letter).toLowerCase();
      groups.set(key, [...(groups.get(key) ?? []), point]);
    }
  return new Map([...groups.values()].flatMap((group) => group.map((point) => [point, group])));
}

/** Adds the other case of each letter. Java does so only for ASCII, unless the pattern has the flag `u`. */
export function withBothCases(set: CharacterSet, isUnicode: boolean): CharacterSet {
  if (isUnicode) unicodeCases ??= findUnicodeCases();
  const cases = isUnicode ? unicodeCases! : asciiCases;
  const ranges = [...set];
  for (const [from, to] of set)
    for (const point of from === to ? [from] : cases.keys())
      if (point >= from && point <= to)
        for (const other of cases.get(point) ?? []) if (other < from || other > to) ranges.push([other, other]);
  return union(ranges);
}

/** The POSIX classes and `\w`: their members in ASCII, and with the flag `U` or the prefix `Is`. */
const posixClasses: ReadonlyMap<string, readonly [ascii: string, unicode: string]> = new Map([
  ["lower", ["a-z", "\\p{Lowercase}"]],
  ["upper", ["A-Z", "\\p{Uppercase}"]],
  ["ascii", ["\\0-\\x7f", "\\0-\\x7f"]],
  ["alpha", ["a-zA-Z", "\\p{Alphabetic}"]],
  ["digit", ["0-9", "\\p{Nd}"]],
  ["alnum", ["a-zA-Z0-9", "\\p{Alphabetic}\\p{Nd}"]],
  ["punct", ["!-/:-@\\[-`{-~", "\\p{P}"]],
  ["graph", ["!-~", "^\\p{Z}\\p{Cc}\\p{Cs}\\p{Cn}"]],
  ["print", [" -~", "^\\p{Zl}\\p{Zp}\\p{Cc}\\p{Cs}\\p{Cn}"]],
  ["blank", [" \\t", "\\t\\p{Zs}"]],
  ["cntrl", ["\\0-\\x1f\\x7f", "\\p{Cc}"]],
  ["xdigit", ["0-9a-fA-F", "\\p{Nd}\\p{Hex_Digit}"]],
  ["space", [" \\t-\\r", "\\p{White_Space}"]],
  ["word", ["\\w", "\\p{Alphabetic}\\p{M}\\p{Nd}\\p{Pc}\\p{Join_Control}"]],
]);

const otherClasses: ReadonlyMap<string, string> = new Map([
  ["javaLowerCase", "\\p{Lowercase}"],
  ["javaUpperCase", "\\p{Uppercase}"],
  ["javaAlphabetic", "\\p{Alphabetic}"],
  ["javaLetter", "\\p{L}"],
  ["javaDigit", "\\p{Nd}"],
  ["javaLetterOrDigit", "\\p{L}\\p{Nd}"],
  ["javaSpaceChar", "\\p{Z}"],
  ["javaWhitespace", "\\t-\\r\\x1c-\\x20\\u1680\\u2000-\\u2006\\u2008-\\u200a\\u2028\\u2029\\u205f\\u3000"],
  ["IsWhiteSpace", "\\p{White_Space}"],
  ["\\h", " \\t\\xa0\\u1680\\u180e\\u2000-\\u200a\\u202f\\u205f\\u3000"],
  ["\\v", "\\n-\\r\\x85\\u2028\\u2029"],
]);

/** The class of `\p{name}`, or of `\h` and `\v`. Null if JavaScript has none for it, as for Unicode's blocks. */
export function namedSet(name: string, isUnicode: boolean): CharacterSet | null {
  const bare = name.replace(/^Is/, "");
  const own = otherClasses.get(name) ?? posixClasses.get(bare.toLowerCase())?.[isUnicode || bare !== name ? 1 : 0];
  if (own !== undefined) return setOf(own);
  const property = bare.replace(/^(?:script|sc|general_category|gc)=/i, "");
  if (!/^\w+$/.test(property)) return null;
  const script = property.toLowerCase().replace(/(?:^|_)[a-z]/g, (start) => start.toUpperCase());
  for (const body of [`\\p{${property}}`, `\\p{${script}}`, `\\p{Script=${script}}`])
    try {
      return setOf(body);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  return null;
}
