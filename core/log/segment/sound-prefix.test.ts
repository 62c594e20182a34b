import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { type PrefixRules, soundPrefix } from "./sound-prefix.ts";

const pair = (baseOffset: number, leaderEpoch = 3) => plainBatch(2, 0, { baseOffset, leaderEpoch });

test.each<[string, Buffer[], Partial<PrefixRules>, number, number, string | null]>([
  ["a start inside a batch", [pair(3), pair(5)], { isGapless: true }, 2, 7, null],
  ["a batch before the start", [pair(2)], {}, 0, 4, "order"],
  ["a gap", [pair(4), pair(7)], {}, 2, 9, null],
  ["a forbidden gap", [pair(4), pair(7)], { isGapless: true }, 1, 6, "order"],
  ["an overlap", [pair(4), pair(5)], {}, 1, 6, "order"],
  ["an overlap behind a gap", [pair(4), pair(7), pair(8)], {}, 1, 6, "order"],
  ["an offset that is no safe integer", [pair(4).fill(0x40, 0, 1)], {}, 0, 4, "order"],
  ["a wrong checksum", [pair(4), pair(6).fill(9, 70)], {}, 1, 6, "checksum"],
  ["a falling epoch", [pair(4), pair(6, 2)], {}, 2, 8, null],
  ["a forbidden falling epoch", [pair(4), pair(6), pair(8, 2)], { leaderEpochMin: 1 }, 2, 8, "order"],
])("the sound prefix with %s", (_name, batches, rules, count, nextOffset, cause) => {
  const sizeBytes = count * pair(0).length;
  expect(soundPrefix(Buffer.concat(batches), { nextOffset: 4, ...rules })).toEqual({ sizeBytes, nextOffset, cause });
});
