// Costs may vary a little from round to round.
import { expect, test } from "vitest";
import { grownCosts } from "./costs.ts";

test("names the costs that have grown by more than their noise", () => {
  const before = { sql: { memoryBytes: 50_000_000, descriptors: 100, startBytes: 10_000_000 } };
  const now = { sql: { memoryBytes: 68_000_000, descriptors: 141, startBytes: 1 } };
  expect(grownCosts(before, now)).toEqual(["descriptors of sql has grown from 100 to 141"]);
});
