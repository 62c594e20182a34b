// A few seeds of the lake's simulation. `npm run check -- sim lake` runs many.
import { expect, test } from "vitest";
import { runLakeSeed } from "./lake-sim.ts";

test.each([1, 2, 6])("after every commit the table equals the topic at its offsets, with seed %i", async (seed) => {
  const { failure, trace } = await runLakeSeed(seed);
  expect(failure).toBeNull();
  expect(trace).toContain("a.one: replace");
});
