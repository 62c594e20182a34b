// Decompresses a zstd frame (RFC 8878) in TypeScript. Its checksum is not verified: a record batch has its own.
import { Output } from "./output.ts";
import {
  BackwardBits,
  blockBytesMax,
  blockKinds,
  type FseTable,
  highestBit,
  literalCounts,
  matchCounts,
  offsets,
  readFseTable,
  recentOffsetCount,
  type SequenceField,
} from "./zstd-entropy.ts";
import { LiteralsReader } from "./zstd-literals.ts";

const tableModes = { predefined: 0, oneSymbol: 1, described: 2 } as const;

/** The caller has checked the frame's structure, and limits the number of its blocks. */
export function decompressZstd(frame: Buffer): Buffer {
  const descriptor = frame.readUInt8(4);
  const windowBytes = (descriptor & 0x20) === 0 ? 1 : 0;
  const sizeBytes = [1 - windowBytes, 2, 4, 8][descriptor >>> 6]!;
  let at = 5 + windowBytes + [0, 1, 2, 4][descriptor & 3]! + sizeBytes;
  const declared =
    sizeBytes === 0 ? null : frame.readUIntLE(at - sizeBytes, Math.min(sizeBytes, 6)) + (sizeBytes === 2 ? 256 : 0);
  const output = new Output(4 * frame.length);
  const blocks = new BlockDecoder(output);
  for (let isLast = false; !isLast;) {
    const header = frame.readUIntLE(at, 3);
    const kind = (header >>> 1) & 3;
    const size = header >>> 3;
    isLast = (header & 1) === 1;
    at += 3;
    if (kind === blockKinds.raw) output.append(frame, at, size);
    else if (kind === blockKinds.repeated) output.append(Buffer.alloc(size, frame.readUInt8(at)));
    else blocks.decode(frame.subarray(at, at + size));
    at += kind === blockKinds.repeated ? 1 : size;
  }
  if (declared !== null && declared !== output.length) throw new Error("the frame does not have its declared size");
  return output.result();
}

/** Decodes the compressed blocks of one frame. They share their tables and their recent offsets. */
class BlockDecoder {
  readonly #output: Output;
  readonly #literals = new LiteralsReader();
  readonly #tables = new Map<SequenceField, FseTable>();
  readonly #recentOffsets = [1, 4, 8];
  /** The unread part of the current block. */
  #rest: Buffer = Buffer.alloc(0);

  constructor(output: Output) {
    this.#output = output;
  }

  decode(block: Buffer): void {
    const endMax = this.#output.length + blockBytesMax;
    const { byteCount, literals } = this.#literals.read(block);
    this.#rest = block.subarray(byteCount);
    const count = this.#readSequenceCount();
    const usedCount = count === 0 ? 0 : this.#decodeSequences(count, literals, endMax);
    this.#output.append(literals, usedCount);
    if (this.#output.length > endMax) throw new Error("a block is too large");
  }

  /** Returns how many of the literals the sequences have used. */
  #decodeSequences(count: number, literals: Buffer, endMax: number): number {
    const modes = this.#readByte();
    const literalTable = this.#readTable(literalCounts, modes >>> 6);
    const offsetTable = this.#readTable(offsets, (modes >>> 4) & 3);
    const matchTable = this.#readTable(matchCounts, (modes >>> 2) & 3);
    const bits = new BackwardBits(this.#rest);
    const firstState = (table: FseTable) => table[bits.read(highestBit(table.length))]!;
    const readValue = ({ bases, extraBits }: SequenceField, symbol: number) =>
      bases[symbol]! + bits.read(extraBits[symbol]!);
    let literalState = firstState(literalTable);
    let offsetState = firstState(offsetTable);
    let matchState = firstState(matchTable);
    let usedCount = 0;
    for (let left = count; left > 0; left--) {
      const offsetValue = readValue(offsets, offsetState.symbol);
      const matchCount = readValue(matchCounts, matchState.symbol);
      const literalCount = readValue(literalCounts, literalState.symbol);
      if (this.#output.length + literalCount + matchCount > endMax) throw new Error("a block is too large");
      this.#output.append(literals, usedCount, literalCount);
      this.#output.repeat(this.#offsetOf(offsetValue, literalCount), matchCount);
      usedCount += literalCount;
      if (left === 1) break;
      literalState = literalTable[literalState.base + bits.read(literalState.bitCount)]!;
      matchState = matchTable[matchState.base + bits.read(matchState.bitCount)]!;
      offsetState = offsetTable[offsetState.base + bits.read(offsetState.bitCount)]!;
    }
    if (bits.left !== 0) throw new Error("a bit stream does not end with its sequences");
    return usedCount;
  }

  /** Resolves a reference to a recent offset, and moves the result to the front of the recent offsets. */
  #offsetOf(value: number, literalCount: number): number {
    const recent = this.#recentOffsets;
    // Without literals, the latest offset would only continue the last match, so the references are shifted by one.
    const rank = literalCount === 0 ? value : value - 1;
    if (value <= recentOffsetCount && rank === 0) return recent[0]!;
    const offset = value > recentOffsetCount ? value - recentOffsetCount : (recent[rank] ?? recent[0]! - 1);
    if (rank > 1) recent[2] = recent[1]!;
    recent[1] = recent[0]!;
    recent[0] = offset;
    return offset;
  }

  #readTable(field: SequenceField, mode: number): FseTable {
    if (mode === tableModes.predefined) this.#tables.set(field, field.predefined);
    if (mode === tableModes.oneSymbol) this.#tables.set(field, [{ symbol: this.#readByte(), bitCount: 0, base: 0 }]);
    if (mode === tableModes.described) {
      const { byteCount, table } = readFseTable(this.#rest, field.logMax, field.bases.length);
      this.#rest = this.#rest.subarray(byteCount);
      this.#tables.set(field, table);
    }
    const table = this.#tables.get(field);
    if (table === undefined || table[0]!.symbol >= field.bases.length) throw new Error("sequences have no valid table");
    return table;
  }

  #readSequenceCount(): number {
    const first = this.#readByte();
    if (first < 128) return first;
    if (first < 255) return ((first - 128) << 8) + this.#readByte();
    return this.#readByte() + (this.#readByte() << 8) + 0x7f00;
  }

  #readByte(): number {
    const byte = this.#rest.readUInt8(0);
    this.#rest = this.#rest.subarray(1);
    return byte;
  }
}
