// Compares the portable codecs with the native packages: each reads what the other writes.
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { requireInstalled } from "../../base/index.ts";
import { lz4 } from "../lz4.ts";
import { zstd } from "../zstd.ts";
import { compressLz4, decompressLz4 } from "./lz4.ts";
import { compressSnappy, decompressSnappy } from "./snappy.ts";
import { decompressZstd } from "./zstd-decoder.ts";
import { compressZstd } from "./zstd-encoder.ts";

type Convert = (input: Buffer) => Buffer;
const snappy = requireInstalled("snappy") as { compressSync: Convert; uncompressSync: Convert };
const limit = { outputBytesMax: 1 << 24 };

const pieces = fc.oneof(
  fc.uint8Array({ maxLength: 400, size: "max" }),
  fc.uint8Array({ max: 7, maxLength: 400, size: "max" }),
  fc.lorem({ maxCount: 80 }).map((text) => Buffer.from(text)),
  fc.nat(3000).map((count) => Buffer.alloc(count, count)),
);
const inputs = fc
  .tuple(fc.array(pieces, { minLength: 1, maxLength: 8 }), fc.array(fc.nat(), { maxLength: 20 }))
  .map(([parts, picks]) => Buffer.concat(picks.map((pick) => parts[pick % parts.length]!)));
/** Several blocks, which share tables and offsets. */
const orders = Buffer.from(
  Array.from({ length: 9000 }, (_, id) => JSON.stringify({ id, price: (id * 7919) % 1013, unit: "apples" })).join(),
);

describe.each<[string, Convert, Convert, (input: Buffer, level: number) => Buffer, (input: Buffer) => unknown]>([
  ["snappy", compressSnappy, decompressSnappy, (input) => snappy.compressSync(input), snappy.uncompressSync],
  ["lz4", compressLz4, decompressLz4, (input) => lz4.compress(input), (input) => lz4.decompress(input, limit)],
  ["zstd", compressZstd, decompressZstd, zstd.compress, (input) => zstd.decompress(input, limit)],
])("%s", (_name, compress, decompress, compressNatively, decompressNatively) => {
  function compare(input: Buffer, level: number): void {
    expect(decompress(compressNatively(input, level)).equals(input)).toBe(true);
    expect(input.equals(decompressNatively(compress(input)) as Buffer)).toBe(true);
  }

  test("agrees with the native package", () => {
    fc.assert(fc.property(inputs, fc.constantFrom(-5, 1, 3, 9), compare));
    for (const level of [1, 9])
      for (const input of [orders, Buffer.alloc(300_000), Buffer.alloc(0)]) compare(input, level);
  });

  test("compresses", () => {
    expect(compress(orders).length).toBeLessThan(orders.length / 2);
  });

  test("refuses input that is cut off", () => {
    const whole = compressNatively(orders.subarray(0, 2000), 3);
    for (const length of [whole.length >>> 1, whole.length - 5])
      expect(() => decompress(whole.subarray(0, length))).toThrow();
  });
});
