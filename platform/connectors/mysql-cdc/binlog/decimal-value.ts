// The binlog's format of DECIMAL: groups of nine digits in four bytes each, with shorter groups at both ends. The highest bit is 1 for positive numbers, and
// all bytes of a negative number are inverted.
import { Decimal } from "@blumfeld/connect";
import { type LittleEndianReader, MalformedEvent } from "./little-endian-reader.ts";

/** How many bytes a group of 0 to 9 digits takes. */
const groupBytes = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4];

export function decimalBytes(precision: number, scale: number): number {
  const whole = precision - scale;
  return Math.floor(whole / 9) * 4 + groupBytes[whole % 9]! + Math.floor(scale / 9) * 4 + groupBytes[scale % 9]!;
}

export function readDecimal(reader: LittleEndianReader, precision: number, scale: number): Decimal {
  if (scale > precision)
    throw new MalformedEvent(`a decimal has ${precision} digits, ${scale} of them after the point`);
  const whole = precision - scale;
  const start = reader.take(decimalBytes(precision, scale));
  const { buffer } = reader;
  const isNegative = (buffer[start]! & 0x80) === 0;
  let position = start;
  const group = (digits: number): number => {
    let value = 0;
    for (let left = groupBytes[digits]!; left > 0; left--) {
      let byte = buffer[position]!;
      if (position === start) byte ^= 0x80;
      if (isNegative) byte ^= 0xff;
      value = value * 256 + byte;
      position++;
    }
    return value;
  };
  // A JavaScript number holds up to 15 digits exactly, and is much faster than a bigint.
  if (precision <= 15) {
    let unscaled = group(whole % 9);
    for (let left = Math.floor(whole / 9); left > 0; left--) unscaled = unscaled * 1e9 + group(9);
    for (let left = Math.floor(scale / 9); left > 0; left--) unscaled = unscaled * 1e9 + group(9);
    if (scale % 9 > 0) unscaled = unscaled * 10 ** (scale % 9) + group(scale % 9);
    return new Decimal(BigInt(isNegative ? -unscaled : unscaled), scale);
  }
  let unscaled = BigInt(group(whole % 9));
  for (let left = Math.floor(whole / 9); left > 0; left--) unscaled = unscaled * 1_000_000_000n + BigInt(group(9));
  for (let left = Math.floor(scale / 9); left > 0; left--) unscaled = unscaled * 1_000_000_000n + BigInt(group(9));
  if (scale % 9 > 0) unscaled = unscaled * 10n ** BigInt(scale % 9) + BigInt(group(scale % 9));
  return new Decimal(isNegative ? -unscaled : unscaled, scale);
}
