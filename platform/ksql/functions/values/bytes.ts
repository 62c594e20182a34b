// Reads BYTES from strings.
import { quotedExcerpt } from "./limits.ts";

/** Returns a Buffer that shares the memory of these bytes. */
export const bufferOf = ({ buffer, byteLength, byteOffset }: Uint8Array): Buffer =>
  Buffer.from(buffer, byteOffset, byteLength);

/** Decodes base64, and throws if it is invalid, which `Buffer.from` would not. Line breaks are allowed, as in MIME. */
export function parseBase64(text: string): Buffer {
  const digits = /^([A-Za-z0-9+/]*)={0,2}$/.exec(text.replace(/[\r\n]/g, ""))?.[1];
  // Four digits make three bytes, and a single digit that is left over is too little for one.
  if (digits === undefined || digits.length % 4 === 1) throw new Error(`${quotedExcerpt(text)} is not valid base64`);
  return Buffer.from(digits, "base64");
}

export function parseHex(text: string): Buffer {
  if (text.length % 2 === 1 || /[^\da-f]/i.test(text))
    throw new Error(`${quotedExcerpt(text)} is not an even number of hexadecimal digits`);
  return Buffer.from(text, "hex");
}
