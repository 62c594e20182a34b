// Encodes integers for Avro's container files.

/**
 * Encodes a number that is not negative in Avro's form of integers: seven bits in each byte, the lowest bits first. The lowest bit of all is for the sign.
 */
export function long(value: number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt(value) * 2n;
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}
