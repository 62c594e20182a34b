// A unit for fast-check's strings with the same values as "binary". That one builds a map of all 1.1 million code
// points, which stays in the worker and slows down each of its garbage collections.
import fc from "fast-check";

const firstSurrogate = 0xd800;
const surrogateCount = 0x800;

function characterOf(index: number): string {
  return String.fromCodePoint(index < firstSurrogate ? index : index + surrogateCount);
}

/** With this inverse, fast-check also tries strings that often cause trouble, such as `__proto__`. */
function indexOf(character: unknown): number {
  const code = String(character).codePointAt(0) ?? 0;
  const index = code < firstSurrogate ? code : code - surrogateCount;
  if (characterOf(index) !== character) throw new Error(`${character} is not one code point`);
  return index;
}

export const codePoint = fc.nat(0x10ffff - surrogateCount).map(characterOf, indexOf);
