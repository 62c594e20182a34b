// Tests joins that get updates without the old rows. The planner leaves the old rows out if the sink replaces rows by their key. The results must be right all
// the same.
import { describe, expect, test } from "vitest";
import type { InputItem } from "./test-support/golden-case.ts";
import { runCase } from "./test-support/run-case.ts";

const table = (columns: string, kinds = "'changelog' = 'I,UB,UA,D'"): string =>
  `(${columns}, PRIMARY KEY (a) NOT ENFORCED) WITH ('connector' = 'rows', ${kinds})`;

function changesOf(query: string, sources: Readonly<Record<string, readonly InputItem[]>>, order: readonly string[]) {
  const setup = [
    `CREATE TABLE l ${table("a INT, b STRING")}`,
    `CREATE TABLE r ${table("a INT, c INT")}`,
    `CREATE TABLE o ${table("a INT, c STRING", "'accepts' = 'I,UA,D'")}`,
  ];
  const { error, results } = runCase(
    { id: "", setup, sources, order, statements: [`INSERT INTO o ${query}`] },
    () => [],
  );
  if (error !== null) throw error.cause;
  return results[0]!.sinks!.o!;
}

describe("a row that was updated and then deleted", () => {
  const sources: Readonly<Record<string, readonly InputItem[]>> = {
    l: [["+I", 1, "p"]],
    r: [
      ["+I", 1, 10],
      ["-U", 1, 10],
      ["+U", 1, 12],
      ["-D", 1, 12],
    ],
  };
  const order = ["l", "r", "r", "r", "r"];

  test("leaves nulls in an outer join", () => {
    const query = "SELECT l.a, CAST(c AS STRING) FROM l LEFT JOIN r ON l.a = r.a";
    expect(changesOf(query, sources, order).table).toEqual([[1, null]]);
  });

  test("no longer counts for EXISTS", () => {
    const query = "SELECT a, b FROM l WHERE EXISTS (SELECT * FROM r WHERE r.a = l.a)";
    expect(changesOf(query, sources, order).table).toEqual([]);
  });

  test("is gone after the update if the condition no longer holds", () => {
    const query = "SELECT l.a, CAST(c AS STRING) FROM l LEFT JOIN r ON l.a = r.a AND c < 12";
    expect(changesOf(query, sources, order.slice(0, 4)).table).toEqual([[1, null]]);
  });
});

test("an update that changes a compared column ends the match of the old row", () => {
  const sources: Readonly<Record<string, readonly InputItem[]>> = {
    l: [["+I", 1, "10"]],
    r: [
      ["+I", 1, 10],
      ["-U", 1, 10],
      ["+U", 1, 12],
    ],
  };
  const query = "SELECT l.a, b FROM l JOIN r ON l.a = r.a AND l.b = CAST(r.c AS STRING)";
  expect(changesOf(query, sources, ["l", "r", "r", "r"]).table).toEqual([]);
});
