// Shows that the lake's simulation reaches a merge of files. `npm run check -- sim lake` runs many seeds.
import { expect, test } from "vitest";
import { runLakeSeed } from "./lake-sim.ts";

test("after every commit the table equals the topic at its offsets, also after a merge", async () => {
  const { failure, trace } = await runLakeSeed(1);
  expect(failure).toBeNull();
  expect(trace).toContain("a.one: replace");
});
