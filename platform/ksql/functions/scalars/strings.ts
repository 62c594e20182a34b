// Functions of strings.
import { createHash } from "node:crypto";
import { intType, mapType, stringType } from "../../base/types.ts";
import { loose, scalarsOf, strict } from "../base/definition.ts";
import { trimmed } from "../values/cast.ts";
import { checkLength } from "../values/limits.ts";
import { mapFrom } from "../values/maps.ts";
import { split } from "./sequences.ts";

const scalar = scalarsOf("STRING");

type Text = string | null;

const ofString = (name: string, description: string, compute: (text: string) => string) =>
  scalar(name, description, strict({ string: stringType }, stringType, compute));

/** Implements INITCAP. The pattern matches a character that is not white space, at the start or after white space. */
const capitalized = (text: string): string =>
  text.toLowerCase().replace(/(?<![^ \t-\r])[^ \t-\r]/g, (first) => first.toUpperCase());

/** Implements REPLACE. It checks the length while it replaces, so that a result that is too long is never built. */
function replace(text: string, old: string, replacement: string): string {
  let length = text.length;
  return text.replaceAll(old, () => {
    length += replacement.length - old.length;
    if (replacement.length > old.length) checkLength(length);
    return replacement;
  });
}

/**
 * Implements INSTR: returns where the `nth` occurrence of `part` is, counted from 1, or 0. A negative `from` searches
 * backwards.
 */
function position(text: Text, part: Text, from: number | null = 1, nth: number | null = 1): number | null {
  if (from === null || nth === null) return null;
  if (text === null || part === null || from === 0 || nth < 1 || Math.abs(from) > text.length) return 0;
  const step = Math.sign(from);
  // Backwards, the search begins where a match would end at the character that `from` names, counted from the end.
  let at = from > 0 ? from - 1 : text.length + from + 1 - part.length;
  for (let found = 1; at >= 0 && at <= text.length; found++, at += step) {
    at = from > 0 ? text.indexOf(part, at) : text.lastIndexOf(part, at);
    if (at < 0 || found === nth) return at + 1;
  }
  return 0;
}

/** Replaces the escapes such as `\u00e4` in a string, for CHR. Null unless it begins with one. */
const unescaped = (text: string): Text =>
  /^\\u[\da-f]{4}/i.test(text)
    ? text.replace(/\\u([\da-f]{4})/gi, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)))
    : null;

function splitToMap(text: string, entryDelimiter: string, keyDelimiter: string) {
  if (entryDelimiter === "" || keyDelimiter === "") return null;
  const entries = split(text, entryDelimiter).map((entry) => entry.split(keyDelimiter, 2) as [string, string]);
  return mapFrom(
    entries.filter((entry) => entry.length === 2),
    stringType,
  );
}

/** The masks of upper case letters, lower case letters, digits and all other characters. */
const defaultMasks: readonly Text[] = ["X", "x", "n", "-"];
const maskParameters = { upper: stringType, lower: stringType, digit: stringType, other: stringType };

/**
 * Masks a string. `given` has four masks: for upper-case letters, lower-case letters, digits, and all other characters.
 * If it is empty, the default masks are used. A null mask keeps its characters.
 */
function masked(text: string, given: readonly Text[]): string {
  const masks = (given.length === 0 ? defaultMasks : given).map((mask) => {
    if (mask === "") throw new Error("a mask is empty; give one character, or NULL to keep the characters");
    return mask && String.fromCodePoint(mask.codePointAt(0)!);
  });
  return text.replace(
    /(\p{Lu})|(\p{Ll})|(\p{Nd})|./gsu,
    (character, upper, lower, digit) => masks[upper ? 0 : lower ? 1 : digit ? 2 : 3] ?? character,
  );
}

/**
 * Declares MASK_LEFT or MASK_RIGHT, which mask `n` characters at that side. With `keeps`, it declares MASK_KEEP_LEFT or
 * MASK_KEEP_RIGHT, which mask all others.
 */
function partialMask(side: "LEFT" | "RIGHT", keeps: boolean) {
  const compute = (text: Text, n: number | null, ...masks: Text[]): Text => {
    if (text === null || n === null) return null;
    if (n < 0) throw new Error(`n is ${n}, but must be at least 0`);
    const border = side === "LEFT" ? n : Math.max(0, text.length - n);
    const left = text.slice(0, border);
    const right = text.slice(border);
    const masksRightPart = side === "LEFT" ? keeps : !keeps;
    return masksRightPart ? left + masked(right, masks) : masked(left, masks) + right;
  };
  return scalar(
    keeps ? `MASK_KEEP_${side}` : `MASK_${side}`,
    `Like MASK, for ${keeps ? "all but" : "only"} the ${side === "LEFT" ? "first" : "last"} \`n\` characters.`,
    loose({ string: stringType, n: intType }, stringType, compute),
    loose({ string: stringType, n: intType, ...maskParameters }, stringType, compute),
  );
}

const mask = (text: Text, ...masks: Text[]): Text => text && masked(text, masks);

export const stringFunctions = [
  ofString("LCASE", "The string in lower case.", (text) => text.toLowerCase()),
  ofString("UCASE", "The string in upper case.", (text) => text.toUpperCase()),
  ofString("INITCAP", "The string in lower case, with a capital at its start and after white space.", capitalized),
  ofString("TRIM", "Removes spaces and control characters from both ends.", trimmed),
  ofString("MD5", "The MD5 hash of the string's UTF-8, in hexadecimal.", (text) =>
    createHash("md5").update(text).digest("hex"),
  ),
  scalar(
    "REPLACE",
    "Replaces every occurrence of `old`.",
    strict({ string: stringType, old: stringType, new: stringType }, stringType, replace),
  ),
  scalar(
    "INSTR",
    "The position of the `nth` occurrence of the part, from 1. A negative `from` searches backwards from the end. 0 if there is none, or a string is null.",
    loose({ string: stringType, part: stringType, "from?": intType, "nth?": intType }, intType, position),
  ),
  scalar(
    "FIELD",
    "The position of the string among the others, from 1. 0 if it is not there, or null.",
    loose({ string: stringType, "others...": stringType }, intType, (text: Text, ...others: Text[]) =>
      text === null ? 0 : others.indexOf(text) + 1,
    ),
  ),
  scalar(
    "ELT",
    "The `n`th of the strings, from 1. Null if there is none.",
    loose({ n: intType, "strings...": stringType }, stringType, (n: number | null, ...texts: Text[]) =>
      n === null ? null : (texts[n - 1] ?? null),
    ),
  ),
  scalar(
    "CHR",
    "The character with this code point, or with escapes such as `'\\u00e4'`. Null if there is none.",
    strict({ codePoint: intType }, stringType, (point: number) =>
      point >= 0 && point <= 0x10ffff ? String.fromCodePoint(point) : null,
    ),
    strict({ escapes: stringType }, stringType, unescaped),
  ),
  scalar(
    "SPLIT_TO_MAP",
    "Splits the string into entries, and each into key and value. Of equal keys the last counts. Null if a delimiter is empty.",
    strict(
      { string: stringType, entryDelimiter: stringType, keyDelimiter: stringType },
      mapType(stringType, stringType),
      splitToMap,
    ),
  ),
  scalar(
    "MASK",
    "Replaces upper case letters with `X`, lower case letters with `x`, digits with `n` and the rest with `-`, or with the given masks. A null mask keeps its characters.",
    loose({ string: stringType }, stringType, mask),
    loose({ string: stringType, ...maskParameters }, stringType, mask),
  ),
  partialMask("LEFT", false),
  partialMask("RIGHT", false),
  partialMask("LEFT", true),
  partialMask("RIGHT", true),
];
