// Writes the answers to many records that were stored one after another. They differ only in the offset, so the first one is repeated, and then the digits are
// corrected. This creates no text for each record, which would become garbage.

const zero = 0x30;

/** Returns `start`, an offset and `end`, `count` times, with offsets that begin with `first` and follow each other. If `first` is -1, all offsets are. */
export function offsetLines(start: string, first: number, end: string, count: number): Buffer {
  if (first < 0) return Buffer.from(`${start}-1${end}`.repeat(count));
  const sameLengthCount = 10 ** String(first).length - first;
  if (count > sameLengthCount)
    return Buffer.concat([
      offsetLines(start, first, end, sameLengthCount),
      offsetLines(start, first + sameLengthCount, end, count - sameLengthCount),
    ]);
  const line = Buffer.from(start + first + end);
  const lines = Buffer.allocUnsafe(line.length * count).fill(line);
  const lastDigitAt = line.length - Buffer.byteLength(end) - 1;
  for (let index = 1; index < count; index++) {
    // Adds the index to the first offset, digit by digit.
    for (let at = index * line.length + lastDigitAt, carried = index; carried > 0; at--) {
      const sum = lines[at]! - zero + carried;
      lines[at] = zero + (sum % 10);
      carried = (sum / 10) | 0;
    }
  }
  return lines;
}
