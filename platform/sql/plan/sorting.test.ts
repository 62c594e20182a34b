import { expect, test } from "vitest";
import type { GoldenRows } from "./test-support/golden-case.ts";
import { runCase } from "./test-support/run-case.ts";

test("ORDER BY a processing time and another column sorts the rows that come in the same millisecond", () => {
  const { error, results } = runCase(
    {
      id: "",
      setup: ["CREATE TABLE t (a INT, p AS PROCTIME()) WITH ('connector' = 'rows')"],
      sources: { t: [3, 1, 2].map((a) => ["+I", a]) },
      query: "SELECT a FROM t ORDER BY p, a DESC",
    },
    () => [],
  );
  expect(error).toBeNull();
  expect((results[0] as GoldenRows).changelog!.map(([, , a]) => a)).toEqual([3, 2, 1]);
});
