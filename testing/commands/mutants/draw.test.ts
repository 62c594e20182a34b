import { expect, test } from "vitest";
import { drawMutants } from "./draw.ts";

const mutants = Array.from({ length: 100 }, (_, id) => ({ id, file: "a.ts", line: id, change: "", key: `a.ts ${id}` }));

test("a sample covers the whole code, and depends on the seed but not on the mutants outside of it", () => {
  const sample = drawMutants(mutants, 20, 1);
  expect([sample.length, new Set(sample.map(({ id }) => Math.floor(id / 25))).size]).toEqual([20, 4]);
  expect(drawMutants(mutants, 20, 2)).not.toEqual(sample);
  const edited = mutants.filter((mutant) => mutant.id > 50 || sample.includes(mutant));
  expect(drawMutants(edited, 20, 1)).toEqual(sample);
  expect(drawMutants(mutants, Number.POSITIVE_INFINITY, 1)).toEqual(mutants);
});
