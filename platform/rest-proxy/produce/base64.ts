// Decodes the base64 of produced records. The bytes go where the string was in the body, so they need no new memory.
import type { JsonPlace, JsonReader } from "../json/json-reader.ts";

/** Returns null if the value is not a string in base64. Both alphabets are accepted, and padding is optional. */
export function decodeBase64({ bytes, text }: JsonReader, { end, start }: JsonPlace): Buffer | null {
  if (text[start] !== '"') return null;
  let encoded = text.slice(start + 1, end - 1);
  if (encoded.includes("\\")) {
    encoded = JSON.parse(text.slice(start, end)) as string;
    // Node.js would take the low byte of such a character.
    if (/[\u0100-\uffff]/.test(encoded)) return null;
  }
  const length = encoded.length - (encoded.endsWith("==") ? 2 : encoded.endsWith("=") ? 1 : 0);
  const count = bytes.write(encoded, start, end - start, "base64");
  // Node.js skips characters that are not base64. It then writes fewer bytes than the length requires.
  return length % 4 !== 1 && count === Math.floor((length * 3) / 4) ? bytes.subarray(start, start + count) : null;
}
