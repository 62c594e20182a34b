// Tests the short names that Flink takes for fields of rows and for the column of UNNEST.
import { expect, test } from "vitest";
import { finalRows } from "../test-support/final-rows.ts";

const columns = "(id INT, p ROW<id INT, k INT, deep ROW<k INT, z INT>>, q ROW<z2 INT>, r ROW<z2 INT>, tags ARRAY<INT>)";
const tables = { t: [`${columns} WITH ('connector' = 'rows')`, ["+I", 1, [2, 3, [4, 5]], [6], null, [7, 8]]] } as const;

test.each<[string, unknown]>([
  ["SELECT id, k, z, t.k, deep.k FROM t", [[1, 3, 5, 3, 4]]],
  ["SELECT k, COUNT(*) FROM t GROUP BY p.k", [[3, "1"]]],
  ["SELECT t.p.deep.*, q.*, r.* FROM t", [[4, 5, 6, null]]],
  ["SELECT tag, tag.tag, `EXPR$0` FROM t, UNNEST(tags) AS tag WHERE tag > 7", [[8, 8, 8]]],
  ["SELECT n FROM UNNEST(ARRAY[9]) AS n", [[9]]],
])("%s", (query, rows) => {
  expect(finalRows(query, tables)).toEqual(rows);
});

test.each([
  ["SELECT z2 FROM t", "write q.z2 or r.z2"],
  ["SELECT id.* FROM t", "no column of type ROW is named id"],
  ["SELECT /*+ OPTIONS('a' = 'b') */ id FROM t", "after a table's name"],
  ["WITH w AS (SELECT id FROM t) SELECT * FROM w /*+ OPTIONS('a' = 'b') */", "w has no options"],
])("%s is refused", (query, message) => {
  expect(() => finalRows(query, tables)).toThrow(message);
});

test("a group window takes the event time of a DISTINCT", () => {
  const times = ["00:00:01", "00:00:01", "00:00:02", "00:00:07"].map(
    (time) => ["+I", `2026-01-01 ${time}.000`] as const,
  );
  const definition = "(ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND) WITH ('connector' = 'rows')";
  const query = "SELECT COUNT(*) FROM (SELECT DISTINCT ts FROM c) GROUP BY TUMBLE(ts, INTERVAL '5' SECOND)";
  expect((finalRows(query, { c: [definition, ...times] }) as string[][]).flat().sort()).toEqual(["1", "2"]);
});
