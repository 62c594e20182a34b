// Checks that keys of every length get the partition that Kafka's own producer chooses by its murmur2 hash.

import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { partitionOf } from "./partitioner.ts";

const recording = "protocol/murmur2.tsv";

describe.skipIf(missingGolden(recording))("partitions of keys", () => {
  const lines = goldenLines(recording).slice(1);

  test("bytes and text give the partition that Java's producer gives", () => {
    expect(lines.length).toBeGreaterThan(10);
    let textCount = 0;
    for (const line of lines) {
      const [hex, , positive, ofSix] = line.split("\t");
      const key = Buffer.from(hex!, "hex");
      expect(partitionOf(key, 6)).toBe(Number(ofSix));
      expect(partitionOf(key, 1000)).toBe(Number(positive) % 1000);
      if (!Buffer.from(key.toString("utf8")).equals(key)) continue;
      textCount++;
      expect(partitionOf(key.toString("utf8"), 6)).toBe(Number(ofSix));
    }
    expect(textCount).toBeGreaterThan(0);
  });
});
