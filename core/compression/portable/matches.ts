// Finds repeated bytes for the three portable compressors, greedily and with one candidate for each hash.

/** Literals, followed by a copy of earlier bytes. */
export interface Sequence {
  readonly start: number;
  readonly literalCount: number;
  readonly offset: number;
  readonly matchCount: number;
}

export const matchBytesMin = 4;
const offsetMax = 0xffff;
const hashBits = 13;
/** LZ4 allows no match to begin in a block's last 12 bytes, or to cover its last 5. The other formats do not mind. */
const unmatchedStartBytes = 12;
const unmatchedEndBytes = 5;

/** `rest` is the position of the literals after the last match. */
export function sequencesOf(input: Buffer): { readonly sequences: Sequence[]; readonly rest: number } {
  const positions = new Int32Array(1 << hashBits).fill(-1);
  const sequences: Sequence[] = [];
  let start = 0;
  let at = 0;
  while (at < input.length - unmatchedStartBytes) {
    const word = input.readInt32LE(at);
    const hash = Math.imul(word, 0x9e3779b1) >>> (32 - hashBits);
    const earlier = positions[hash]!;
    positions[hash] = at;
    if (earlier < 0 || at - earlier > offsetMax || input.readInt32LE(earlier) !== word) {
      at++;
      continue;
    }
    const countMax = input.length - unmatchedEndBytes - at;
    let matchCount = matchBytesMin;
    while (matchCount < countMax && input[at + matchCount] === input[earlier + matchCount]) matchCount++;
    sequences.push({ start, literalCount: at - start, offset: at - earlier, matchCount });
    at += matchCount;
    start = at;
  }
  return { sequences, rest: start };
}
