// Raw snappy blocks in TypeScript.
import { sequencesOf } from "./matches.ts";
import { Output } from "./output.ts";

/** The lowest two bits of an element's first byte. */
const kinds = { literals: 0, shortCopy: 1, copy: 2 } as const;
/** Up to this many literals are counted in the first byte. Its higher values say how many bytes the count has. */
const inlineLiteralsMax = 60;
const copyBytesMax = 64;

export function compressSnappy(input: Buffer): Buffer {
  const output = new Output(input.length >>> 1);
  let size = input.length;
  for (; size >= 0x80; size >>>= 7) output.integer((size & 0x7f) | 0x80);
  output.integer(size);
  const writeLiterals = (start: number, count: number): void => {
    if (count === 0) return;
    const countBytes = count <= inlineLiteralsMax ? 0 : Math.ceil((32 - Math.clz32(count - 1)) / 8);
    output.integer((countBytes === 0 ? count - 1 : inlineLiteralsMax - 1 + countBytes) << 2);
    if (countBytes > 0) output.integer(count - 1, countBytes);
    output.append(input, start, count);
  };
  const { rest, sequences } = sequencesOf(input);
  for (const { literalCount, matchCount, offset, start } of sequences) {
    writeLiterals(start, literalCount);
    for (let left = matchCount; left > 0; left -= copyBytesMax) {
      output.integer(((Math.min(left, copyBytesMax) - 1) << 2) | kinds.copy);
      output.integer(offset, 2);
    }
  }
  writeLiterals(rest, input.length - rest);
  return output.result();
}

/** The caller has checked that the declared size is possible and within its limit. */
export function decompressSnappy(input: Buffer): Buffer {
  let at = 0;
  const read = (byteCount: number): number => {
    at += byteCount;
    return input.readUIntLE(at - byteCount, byteCount);
  };
  let size = 0;
  for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
    byte = read(1);
    size += (byte & 0x7f) * scale;
  }
  const output = new Output(size);
  while (at < input.length && output.length <= size) {
    const tag = read(1);
    const kind = tag & 3;
    const high = tag >>> 2;
    if (kind === kinds.literals) {
      const count = 1 + (high < inlineLiteralsMax ? high : read(high - inlineLiteralsMax + 1));
      output.append(input, at, count);
      at += count;
    } else if (kind === kinds.shortCopy) output.repeat(((high >>> 3) << 8) | read(1), (high & 7) + 4);
    else output.repeat(read(kind === kinds.copy ? 2 : 4), high + 1);
  }
  if (output.length !== size) throw new Error("the block does not have its declared size");
  return output.result();
}
