// Functions that turn texts into bytes or codes, and back: character sets, base64, hexadecimal digits, URL encoding and hashes.

import { createHash } from "node:crypto";
import { javaStringHash } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { bytesType, charType, intType, isCharacter, stringType, varcharType } from "../../types/index.ts";
import type { Value, Whole } from "../../values/value.ts";
import {
  type FunctionDefinition,
  type FunctionGroup,
  type SimpleFunction,
  simpleFunction,
} from "../base/definition.ts";
import { any, bytes, integer, takes, text, textOrNull } from "../base/parameters.ts";

const define = (
  name: string,
  declared: Omit<SimpleFunction, "group">,
  group: FunctionGroup = "text",
): FunctionDefinition => simpleFunction(name, { ...declared, group });

interface Charset {
  encode(value: string): Uint8Array;
  decode(value: Uint8Array): string;
}

const buffer = (value: Uint8Array): Buffer => Buffer.from(value.buffer, value.byteOffset, value.byteLength);

const singleByte = (max: number): Charset => ({
  encode: (value) =>
    Uint8Array.from(Array.from(value), (each) => (each.codePointAt(0)! <= max ? each.codePointAt(0)! : 0x3f)),
  decode: (value) => Array.from(value, (byte) => (byte <= max ? String.fromCharCode(byte) : "\ufffd")).join(""),
});

const swapped = (value: Uint8Array): Buffer => Buffer.from(buffer(value)).swap16();
const wholePairs = (value: Uint8Array): Uint8Array => value.subarray(0, value.length - (value.length % 2));

/**
 * Replaces what is malformed in a text that was read from UTF-16 with U+FFFD, as Java does: a last byte without a second one, a low surrogate alone, and a high
 * surrogate together with whatever stands in the place of its low one.
 */
const wellFormed = (read: string, byteCount: number): string =>
  (byteCount % 2 === 0 ? read : `${read}\ufffd`).replace(
    /([\ud800-\udbff][\udc00-\udfff])|[\ud800-\udbff].?|[\udc00-\udfff]/gs,
    (_, pair: string | undefined) => pair ?? "\ufffd",
  );

const utf16Little: Charset = {
  encode: (value) => Buffer.from(value, "utf16le"),
  decode: (value) => wellFormed(buffer(value).toString("utf16le"), value.length),
};
const utf16Big: Charset = {
  encode: (value) => swapped(Buffer.from(value, "utf16le")),
  decode: (value) => wellFormed(swapped(wholePairs(value)).toString("utf16le"), value.length),
};

const utf32 = (value: string): Uint8Array => {
  const points = Array.from(value, (each) => each.codePointAt(0)!);
  const result = Buffer.alloc(points.length * 4);
  for (const [index, point] of points.entries()) result.writeUInt32BE(point, index * 4);
  return result;
};

/** Reads UTF-32. A number that is no character becomes U+FFFD, and so do bytes that are left at the end. */
function textOfUtf32(value: Uint8Array): string {
  const source = buffer(value);
  let result = "";
  for (let at = 0; at < source.length; at += 4) {
    const point = at + 4 <= source.length ? source.readUInt32BE(at) : null;
    result += point === null || point > 0x10ffff ? "\ufffd" : String.fromCodePoint(point);
  }
  return result;
}

/** The character sets that ENCODE and DECODE know, by their Java names in upper case. */
const charsets: Readonly<Record<string, Charset>> = {
  "UTF-8": { encode: (value) => Buffer.from(value), decode: (value) => buffer(value).toString("utf8") },
  "US-ASCII": singleByte(0x7f),
  "ISO-8859-1": singleByte(0xff),
  "UTF-16LE": utf16Little,
  "UTF-16BE": utf16Big,
  // UTF-16 without LE or BE: Java writes big-endian with a byte order mark, and follows the mark when it reads.
  "UTF-16": {
    encode: (value) =>
      value === "" ? new Uint8Array() : Buffer.concat([Buffer.of(0xfe, 0xff), utf16Big.encode(value)]),
    decode(value) {
      if (value[0] === 0xff && value[1] === 0xfe) return utf16Little.decode(value.subarray(2));
      return utf16Big.decode(value[0] === 0xfe && value[1] === 0xff ? value.subarray(2) : value);
    },
  },
  "UTF-32": { encode: utf32, decode: textOfUtf32 },
};
const aliases: Readonly<Record<string, string>> = {
  UTF8: "UTF-8",
  ASCII: "US-ASCII",
  LATIN1: "ISO-8859-1",
  ISO8859_1: "ISO-8859-1",
};

function charsetOf(name: string): Charset {
  const upper = name.toUpperCase();
  const found = charsets[aliases[upper] ?? upper];
  if (found === undefined || !Object.hasOwn(charsets, aliases[upper] ?? upper))
    throw new SqlError("run", `there is no character set ${name}; use ${Object.keys(charsets).join(", ")}`);
  return found;
}

function fromBase64(value: string): string {
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(value) || value.replace(/=+$/, "").length % 4 === 1)
    throw new SqlError("run", `'${value.slice(0, 60)}' is not valid base64`);
  return Buffer.from(value, "base64").toString("utf8");
}

/** UNHEX. If the number of digits is odd, Flink reads the first digit as 0, whatever it is. */
function unhex(value: string): Uint8Array | null {
  if (!/^[0-9a-fA-F]*$/.test(value)) return null;
  return Buffer.from(value.length % 2 === 1 ? `00${value.slice(1)}` : value, "hex");
}

const unsigned = (value: Whole): bigint => BigInt.asUintN(64, BigInt(value));

function urlEncoded(value: string): string {
  return encodeURIComponent(Buffer.from(value).toString())
    .replace(/[!'()~]/g, (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll("%20", "+");
}

function urlDecoded(value: string): string | null {
  try {
    return decodeURIComponent(value.replaceAll("+", " "));
  } catch {
    // The text has a percent sign without two valid digits after it, so the result is null.
    return null;
  }
}

const hashed = (name: string, algorithm: string, length: number): FunctionDefinition =>
  define(
    name,
    {
      forms: [`${name}(text)`, `${name}(bytes)`],
      about: `The ${name} hash of the string's UTF-8, or of the bytes, as ${length} hexadecimal digits.`,
      takes: [takes([text]), takes([bytes])],
      gives: charType(length),
      make: () => (value: string | Uint8Array) => createHash(algorithm).update(value).digest("hex"),
    },
    "hashes",
  );

function sha2(value: string | Uint8Array, bits: number): string {
  if (![224, 256, 384, 512].includes(bits))
    throw new SqlError("run", `SHA2 has lengths of 224, 256, 384 and 512 bits, not ${bits}`);
  return createHash(`sha${bits}`).update(value).digest("hex");
}

/** The absolute value of Java's String.hashCode, as Java's Math.abs gives it. */
function textHash(value: string): number {
  const hash = javaStringHash(value);
  return Math.abs(hash) | 0;
}

export const encodingFunctions: readonly FunctionDefinition[] = [
  define("ENCODE", {
    forms: ["ENCODE(string, charset)"],
    about: "The bytes of the string in a character set, such as 'UTF-8' or 'UTF-16LE'.",
    takes: [takes([text, text])],
    gives: bytesType,
    make: () => (value: string, charset: string) => charsetOf(charset).encode(value),
  }),
  define("DECODE", {
    forms: ["DECODE(bytes, charset)"],
    about: "The string that the bytes encode in a character set.",
    takes: [takes([bytes, text])],
    gives: stringType,
    make: () => (value: Uint8Array, charset: string) => charsetOf(charset).decode(value),
  }),
  define("TO_BASE64", {
    forms: ["TO_BASE64(text)"],
    about: "The string's UTF-8 in base64.",
    takes: [takes([text])],
    gives: stringType,
    make: () => (value: string) => Buffer.from(value).toString("base64"),
  }),
  define("FROM_BASE64", {
    forms: ["FROM_BASE64(text)"],
    about: "The string that was written in base64.",
    takes: [takes([text])],
    gives: stringType,
    make: () => fromBase64,
  }),
  define("ASCII", {
    forms: ["ASCII(text)"],
    about: "The first byte of the string's UTF-8, from −128 to 127.",
    takes: [takes([text])],
    gives: intType,
    make: () => (value: string) => (value === "" ? 0 : (Buffer.from(value.slice(0, 2))[0]! << 24) >> 24),
  }),
  define("CHR", {
    forms: ["CHR(number)"],
    about: "The character with this number, of which the lowest eight bits count.",
    takes: [takes([integer])],
    gives: stringType,
    nullable: "always",
    make: () => (value: Whole) => (value < 0 ? "" : String.fromCharCode(Number(BigInt(value) & 0xffn))),
  }),
  define("HEX", {
    forms: ["HEX(number)", "HEX(text)"],
    about: "The hexadecimal digits of an integer, or of the string's UTF-8.",
    takes: [takes([integer]), takes([text])],
    gives: stringType,
    make: ([type]) =>
      isCharacter(type!)
        ? (value: string) => Buffer.from(value).toString("hex").toUpperCase()
        : (value: Whole) => unsigned(value).toString(16).toUpperCase(),
  }),
  define("UNHEX", {
    forms: ["UNHEX(text)"],
    about: "The bytes of hexadecimal digits. Null if there are other characters.",
    takes: [takes([textOrNull])],
    gives: bytesType,
    nullable: "always",
    make: () => unhex,
  }),
  define("BIN", {
    forms: ["BIN(number)"],
    about: "The binary digits of an integer.",
    takes: [takes([integer])],
    gives: stringType,
    make: () => (value: Whole) => unsigned(value).toString(2),
  }),
  define("URL_ENCODE", {
    forms: ["URL_ENCODE(text)"],
    about: "The string as part of a URL's query.",
    takes: [takes([textOrNull])],
    gives: stringType,
    nullable: "always",
    make: () => urlEncoded,
  }),
  define("URL_DECODE", {
    forms: ["URL_DECODE(text)"],
    about: "The string that URL_ENCODE was given. Null if it cannot be read.",
    takes: [takes([textOrNull])],
    gives: stringType,
    nullable: "always",
    make: () => urlDecoded,
  }),
  hashed("MD5", "md5", 32),
  hashed("SHA1", "sha1", 40),
  hashed("SHA224", "sha224", 56),
  hashed("SHA256", "sha256", 64),
  hashed("SHA384", "sha384", 96),
  hashed("SHA512", "sha512", 128),
  define(
    "SHA2",
    {
      forms: ["SHA2(string, bits)", "SHA2(bytes, bits)"],
      about: "The SHA-2 hash of the string's UTF-8, or of the bytes, with 224, 256, 384 or 512 bits.",
      takes: [takes([text, integer]), takes([bytes, integer])],
      gives: varcharType(128),
      make: () => sha2,
    },
    "hashes",
  ),
  define(
    "HASH_CODE",
    {
      forms: ["HASH_CODE(value)"],
      about: "An integer that is the same for equal values.",
      takes: [takes([any])],
      gives: intType,
      make: ([type]) => (isCharacter(type!) ? textHash : (value: Value) => textOrNumberHash(value)),
    },
    "hashes",
  ),
];

/** The hash of a value as Java computes it. An integer that fits into 32 bits is its own hash; a larger one is folded to 32 bits. */
function textOrNumberHash(value: Value): number {
  if (typeof value === "number" && Number.isInteger(value) && Math.abs(value) < 2 ** 31) return value;
  if (typeof value === "boolean") return value ? 1231 : 1237;
  if (typeof value === "number" || typeof value === "bigint") {
    const bits = typeof value === "bigint" || Number.isInteger(value) ? unsigned(value) : doubleBits(value);
    return Number(BigInt.asIntN(32, bits ^ (bits >> 32n)));
  }
  return textHash(String(value));
}

function doubleBits(value: number): bigint {
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, value);
  return view.getBigUint64(0);
}
