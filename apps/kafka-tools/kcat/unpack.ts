// kcat's option `-s`: converts bytes to numbers and text according to a format like that of Python's `struct`: `>i`, `<Q s`, `h$`. `<` is little-endian, as
// kcat's help says; kcat 1.7.1 itself reads big-endian there.
import { usage } from "./flags.ts";

const letters = " <>bBhHiIqQcs$";

export type Unpack = (bytes: Buffer) => string | Buffer;

export function unpackerOf(format: string): Unpack {
  const unknown = [...format].find((letter) => !letters.includes(letter));
  if (format === "" || unknown !== undefined)
    throw usage(`-s ${format}: ${unknown ?? "an empty format"} names nothing`, `use letters of "${letters}"`);
  return (bytes) => unpack(format, bytes);
}

const numbers: Readonly<Record<string, readonly [size: number, big: keyof Buffer, little: keyof Buffer]>> = {
  b: [1, "readInt8", "readInt8"],
  B: [1, "readUInt8", "readUInt8"],
  h: [2, "readInt16BE", "readInt16LE"],
  H: [2, "readUInt16BE", "readUInt16LE"],
  i: [4, "readInt32BE", "readInt32LE"],
  I: [4, "readUInt32BE", "readUInt32LE"],
  q: [8, "readBigInt64BE", "readBigInt64LE"],
  Q: [8, "readBigUInt64BE", "readBigUInt64LE"],
};

function unpack(format: string, bytes: Buffer): Buffer {
  const parts: (string | Buffer)[] = [];
  let at = 0;
  let isLittle = false;
  for (const letter of format) {
    const number = numbers[letter];
    if (number !== undefined) {
      const [size, big, little] = number;
      if (at + size > bytes.length)
        throw usage(`${size} bytes are wanted for ${letter}, ${bytes.length - at} are left`, "see -s");
      const read = bytes[isLittle ? little : big] as (position: number) => number | bigint;
      parts.push(String(read.call(bytes, at)));
      at += size;
    } else if (letter === "<" || letter === ">") isLittle = letter === "<";
    else if (letter === " ") parts.push(" ");
    else if (letter === "c") parts.push(bytes.subarray(at, ++at));
    else if (letter === "s") {
      parts.push(bytes.subarray(at));
      at = bytes.length;
    } else if (at < bytes.length) throw usage(`${bytes.length - at} bytes are left where the end should be`, "see -s");
  }
  return Buffer.concat(parts.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
}
