// Writes JSON with the escapes of the programs whose output ours must equal byte for byte.
import { JsonNumber, type JsonTree } from "./tree.ts";

const shortEscapes: Readonly<Record<string, string>> = {
  '"': '\\"',
  "\\": "\\\\",
  "/": "\\/",
  "\b": "\\b",
  "\f": "\\f",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
};

/**
 * Returns a function that quotes a string, and escapes the characters that `special` matches. The hexadecimal digits of
 * characters below `capitalsBelow` are capital letters.
 */
function quoter(special: RegExp, capitalsBelow: number): (text: string) => string {
  const allSpecial = new RegExp(special, `${special.flags}g`);
  const escaped = (unit: string): string => {
    const code = unit.charCodeAt(0);
    const digits = code.toString(16).padStart(4, "0");
    return shortEscapes[unit] ?? `\\u${code < capitalsBelow ? digits.toUpperCase() : digits}`;
  };
  return (text) => `"${special.test(text) ? text.replace(allSpecial, escaped) : text}"`;
}

/** Quotes as Jackson does when it writes a string: like JSON.stringify, but a control character is `\u001F`. */
export const jsonString = quoter(/[^ !#-[\]-\ud7ff\ue000-\u{10ffff}]/u, 0x20);

/** Quotes as Jackson does when it writes UTF-8: a character beyond U+FFFF becomes two escapes, `\uD83D\uDE00`. */
export const utf8JsonString = quoter(/[^ !#-[\]-\ud7ff\ue000-\uffff]/, 0x1_0000);

/** Quotes as Flink's JSON_QUOTE does: it escapes slashes and all that is not ASCII, but not all control characters. */
export const asciiJsonString = quoter(/["\\/\b\f\n\r\t\u0080-\uffff]/, 0);

export interface JsonStyle {
  /** Whether the keys of all objects are sorted. */
  readonly isSorted?: boolean;
  /** Writes a value of JavaScript's type `number`. Default: `String`. */
  readonly number?: (value: number) => string;
}

/** Writes a tree without white space. */
export function writeJson(json: JsonTree<JsonNumber | bigint | number>, style: JsonStyle = {}): string {
  if (typeof json === "string") return jsonString(json);
  if (typeof json === "number" && style.number !== undefined) return style.number(json);
  if (json instanceof JsonNumber) return json.text;
  if (Array.isArray(json)) return `[${json.map((item) => writeJson(item, style)).join(",")}]`;
  if (!(json instanceof Map)) return String(json);
  const members = style.isSorted === true ? [...json].sort(([a], [b]) => (a < b ? -1 : 1)) : [...json];
  return `{${members.map(([key, member]) => `${jsonString(key)}:${writeJson(member, style)}`).join(",")}}`;
}

/** The reverse of `parseExact`: writes plain objects as JSON.stringify does, and bigints with all their digits. */
export function writeExact(value: unknown): string {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(writeExact).join(",")}]`;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([key, member]) => `${JSON.stringify(key)}:${writeExact(member)}`).join(",")}}`;
}
