// Tests the metadata that lists the dead letters which were sent although an earlier one was refused.
import { expect, test } from "vitest";
import { metadataOf, progressOf } from "./sent-letters.ts";

test("a large batch of which every third letter was refused fits into Kafka's 4,096 bytes of metadata", () => {
  const reached = 2 ** 40;
  const offsets = Array.from({ length: 20_000 }, (_, at) => reached + at).filter((_, at) => at % 3 !== 0);
  const metadata = metadataOf({ reached, ahead: new Set(offsets.toReversed()) });
  expect(metadata.length).toBeLessThanOrEqual(4096);
  expect([...progressOf(reached, metadata).ahead].join()).toBe(offsets.join());
});

test("letters before the committed offset, and the metadata of other programs, list nothing", () => {
  expect(metadataOf({ reached: 5, ahead: new Set([3, 4]) })).toBe("");
  for (const metadata of [null, "", "host-1"]) expect(progressOf(5, metadata).ahead.size).toBe(0);
});
