// Computes the values of text literals and binary literals.
import { SqlError } from "../errors.ts";
import { placeOf, type Token } from "./token.ts";

/**
 * The text that a literal stands for, in any of the forms `'it''s'`, `N'…'`, `_UTF8'…'`, `U&'\00e9'` and `E'\n'`. `escapeCharacter` is the one that UESCAPE
 * names.
 */
export function stringValue(token: Token, escapeCharacter = "\\"): string {
  const opening = token.text.indexOf("'");
  const inner = token.text.slice(opening + 1, -1);
  if (/^e/i.test(token.text)) return unescapeC(inner.replaceAll("''", "'"), token);
  const value = inner.replaceAll("''", "'");
  return /^u&/i.test(token.text) ? unescapeUnicode(value, escapeCharacter, token) : value;
}

/** Resolves the escapes of `U&'\0041'`: after the escape character stand four hexadecimal digits, or the escape character again, which then means itself. */
function unescapeUnicode(value: string, escapeCharacter: string, token: Token): string {
  let result = "";
  for (let i = 0; i < value.length; i++) {
    if (value[i] !== escapeCharacter) {
      result += value[i];
    } else if (value[i + 1] === escapeCharacter) {
      result += escapeCharacter;
      i++;
    } else {
      const digits = value.slice(i + 1, i + 5);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) {
        throw new SqlError(
          "parse",
          `After ${escapeCharacter} this string needs four hexadecimal digits, as in U&'${escapeCharacter}00e9'. Write ${escapeCharacter}${escapeCharacter} for the character itself.`,
          placeOf(token, token),
        );
      }
      result += String.fromCharCode(Number.parseInt(digits, 16));
      i += 4;
    }
  }
  return result;
}

const plainEscapes: Record<string, string> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t" };

function unescapeC(value: string, token: Token): string {
  return value.replace(
    /\\(?:u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|x([0-9a-fA-F]{1,2})|([0-7]{1,3})|([\s\S]))/g,
    (_, ...found: (string | undefined)[]) => {
      const [short, long, hex, octal, other] = found;
      const code = short ?? long ?? hex;
      if (code === undefined)
        return octal === undefined ? (plainEscapes[other!] ?? other!) : String.fromCharCode(Number.parseInt(octal, 8));
      const point = Number.parseInt(code, 16);
      if (point > 0x10ffff)
        throw new SqlError(
          "parse",
          `\\U${code} is not a valid character: the last one is \\U0010FFFF.`,
          placeOf(token, token),
        );
      return String.fromCodePoint(point);
    },
  );
}

/** The bytes of `X'1F'`. As in Flink, an odd number of digits is only refused after the whole statement was parsed, so this error goes to `later`. */
export function binaryValue(token: Token, later: (error: SqlError) => void): Uint8Array {
  const digits = token.text.slice(2, -1);
  if (!/^[0-9a-fA-F]*$/.test(digits))
    throw new SqlError("parse", "A binary has only the digits 0 to 9 and A to F.", placeOf(token, token));
  if (digits.length % 2 === 1)
    later(
      new SqlError("validate", "A binary needs an even number of digits: two for each byte.", placeOf(token, token)),
    );
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}
