import { seededRandom } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { ByteCollector } from "./byte-collector.ts";

test("bytes in chunks of any size come out as they came", () => {
  const random = seededRandom(7);
  const collector = new ByteCollector();
  for (let round = 0; round < 20; round++) {
    const all = random.bytes(1 + random.below(100_000));
    for (let at = 0; at < all.length;) {
      const end = at + 1 + random.below(random.below(4) === 0 ? 5_000 : 50);
      collector.push(all.subarray(at, end));
      at = end;
    }
    expect(collector.length).toBe(all.length);
    expect(collector.take().equals(all)).toBe(true);
  }
  expect(collector.take()).toHaveLength(0);
});

test("single bytes are not held as single buffers", () => {
  const collector = new ByteCollector();
  for (let count = 0; count < 100_000; count++) collector.push(Buffer.of(count & 0xff));
  expect(collector.partCount).toBeLessThan(30);
});
