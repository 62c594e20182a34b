// Tests which variances of a NOT NULL column are NOT NULL themselves.
import { expect, test } from "vitest";
import { runCase } from "../test-support/run-case.ts";

test("the variance of a group is NOT NULL, but not that of a sample, which is null for one row", () => {
  const setup = ["CREATE TABLE t (a INT NOT NULL, b INT) WITH ('connector' = 'rows')"];
  const query = "SELECT VAR_POP(a), STDDEV_POP(a), VAR_SAMP(a), STDDEV_SAMP(a) FROM t GROUP BY b";
  const [answer] = runCase({ id: "", setup, sources: { t: [["+I", 1, 1]] }, query }, () => []).results;
  expect(answer!.schema!.map(([, type]) => type)).toEqual(["INT NOT NULL", "INT NOT NULL", "INT", "INT"]);
  expect(answer!.table).toEqual([[0, 0, null, null]]);
});
