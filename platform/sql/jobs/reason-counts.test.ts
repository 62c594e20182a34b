import { expect, test } from "vitest";
import { ReasonCounts, reasonCountMax } from "./reason-counts.ts";

test("reasons beyond the bound are counted together, and the known ones go on", () => {
  const counts = new ReasonCounts();
  for (let number = 0; number < reasonCountMax + 5; number++) counts.add(`reason ${number}`, `${number}`);
  counts.add("reason 0", "again");
  expect(counts.all).toHaveLength(reasonCountMax + 1);
  expect(counts.all[0]).toEqual({ reason: "reason 0", count: 2, sample: "again" });
  expect(counts.all.at(-1)).toEqual({ reason: "other reasons", count: 5, sample: `${reasonCountMax + 4}` });
});
