// A query refuses a NULL without CAST as a column; see the golden cases. INSERT takes it.
import { expect, test } from "vitest";
import { runCase } from "../test-support/run-case.ts";

test("a NULL in INSERT … SELECT gets the type of the sink's column", () => {
  const setup = ["t", "s"].map((name) => `CREATE TABLE ${name} (a INT, b STRING) WITH ('connector' = 'rows')`);
  const statements = ["INSERT INTO s SELECT a, NULL FROM t"];
  const { error, results } = runCase({ id: "", setup, sources: { t: [["+I", 1, "x"]] }, statements }, () => []);
  expect(error).toBeNull();
  expect(results[0]!.sinks!.s!.table).toEqual([[1, null]]);
});
