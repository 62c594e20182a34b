// Tests functions with OVER where no answer of Flink is recorded.
import { describe, expect, test } from "vitest";
import { parseQuery } from "../syntax/index.ts";
import { planQuery } from "./index.ts";
import { finalRows } from "./test-support/final-rows.ts";
import type { InputItem } from "./test-support/golden-case.ts";
import { TestSession } from "./test-support/test-session.ts";

describe("ranks in the order of a column that is no time attribute", () => {
  const rows: InputItem[] = [3, 1, 2, 1, 3].map((a, id) => ["+I", id, a]);
  const ranks = (name: string, mode: "streaming" | "batch"): unknown =>
    finalRows(
      `SELECT id, ${name}() OVER (ORDER BY a) FROM t`,
      { t: ["(id INT, a INT) WITH ('connector' = 'rows')", ...rows] },
      mode,
    );

  test.each([
    ["RANK", ["4", "1", "3", "1", "4"]],
    ["DENSE_RANK", ["3", "1", "2", "1", "3"]],
  ])("%s is the same in streaming and batch mode", (name, wanted) => {
    const result = wanted.map((rank, id) => [id, rank]);
    expect(ranks(name, "streaming")).toEqual(result);
    expect(ranks(name, "batch")).toEqual(result);
  });
});

test.each(["a", "a DESC", "a NULLS LAST", "a DESC NULLS FIRST"])(
  "with ORDER BY %s, a RANGE with a distance has no rows with NULL",
  (order) => {
    const rows: InputItem[] = [3, null, 2, 1].map((a, id) => ["+I", id, a]);
    const frame = "RANGE BETWEEN 5 PRECEDING AND 5 FOLLOWING";
    const counts = finalRows(
      `SELECT id, COUNT(*) OVER (ORDER BY ${order} ${frame}) FROM t`,
      { t: ["(id INT, a INT) WITH ('connector' = 'rows')", ...rows] },
      "batch",
    );
    expect(counts).toEqual([3, 1, 3, 3].map((count, id) => [id, String(count)]));
  },
);

test.each([
  "ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING",
  "ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
  "ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING",
  "ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING",
])("EXPLAIN shows the frame %s as it was written", (frame) => {
  const session = new TestSession(new Map([["execution.runtime-mode", "batch"]]));
  session.run("CREATE TABLE t (a INT) WITH ('connector' = 'rows')");
  const query = parseQuery(`SELECT SUM(a) OVER (ORDER BY a ${frame}) FROM t`);
  expect(planQuery(query, session.context).explain()).toContain(frame);
});

describe("ORDER BY with several columns", () => {
  const table =
    "CREATE TABLE t (a INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, p AS PROCTIME()) WITH ('connector' = 'rows')";
  const planned = (mode: string, select: string) => (): unknown => {
    const session = new TestSession(new Map([["execution.runtime-mode", mode]]));
    session.run(table);
    return planQuery(parseQuery(`SELECT ${select} FROM t`), session.context);
  };

  // Flink refuses this too: "The window can only be ordered by a single time column."
  test.each(["ts, a", "p, a"])("OVER (ORDER BY %s) is refused in streaming mode", (order) => {
    expect(planned("streaming", `SUM(a) OVER (ORDER BY ${order})`)).toThrow("no other column in ORDER BY");
    expect(planned("batch", `SUM(a) OVER (ORDER BY ${order})`)).not.toThrow();
  });

  // Flink refuses this too: "RANGE clause cannot be used with compound ORDER BY clause".
  test("RANGE with a distance is refused", () => {
    const frame = "RANGE BETWEEN 1 PRECEDING AND CURRENT ROW";
    expect(planned("batch", `SUM(a) OVER (ORDER BY a, ts ${frame})`)).toThrow("RANGE with a distance");
    expect(planned("batch", "SUM(a) OVER (ORDER BY a, ts RANGE UNBOUNDED PRECEDING)")).not.toThrow();
  });
});
