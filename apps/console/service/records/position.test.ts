import { expect, test } from "vitest";
import { offsetsBetween, positionText } from "./position.ts";

const at = (offsets: readonly (number | null)[], id = "first"): string => positionText([{ topic: "t", id, offsets }]);

test("the offsets between two positions are those of every partition that both know", () => {
  expect(offsetsBetween(at([10, 0, 7]), at([110, 1936, 7]))).toBe(2036);
  expect(offsetsBetween(at([10, null, 7]), at([11, 500, null, 40]))).toBe(1);
  expect(offsetsBetween(at([10]), at([500], "created again"))).toBe(0);
});
