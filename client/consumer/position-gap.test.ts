// Tests how a moved position is described.
import { expect, test } from "vitest";
import { gapBetween } from "./position-gap.ts";

test.each([
  [false, 15, "deleted"],
  [false, 0, "beyondEnd"],
  [false, 10, undefined],
  [true, 10, "recreated"],
])("from offset 10, recreated: %s, to offset %i", (isRecreated, nextOffset, reason) => {
  expect(gapBetween({ topic: "a", partition: 0 }, { offset: 10, isRecreated }, nextOffset)?.reason).toBe(reason);
});
