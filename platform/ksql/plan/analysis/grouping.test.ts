// What a query with GROUP BY may select, and how its expressions are divided between rows and groups.
import { describe, expect, it } from "vitest";
import { statementsOf } from "../../syntax/index.ts";
import { asInKsqlDb, type Input, PlannedQuery, refusalOf, stream } from "../test-support/planned-query.ts";

const tumbling = "WINDOW TUMBLING (SIZE 1 SECOND)";

it.each([
  ["k, a, COUNT(*) FROM l GROUP BY k", "can differ in the column A"],
  ["a + 1, a, COUNT(*) FROM l GROUP BY a + 1", "can differ in the column A"],
  ["k, COUNT(*) FROM l GROUP BY k HAVING a > 1", "can differ in the column A"],
  ["k, 1 FROM l GROUP BY k", "GROUP BY needs an aggregate"],
  ["k, 1 FROM l GROUP BY k HAVING COUNT(*) > 1", "accepted"],
  ["k, SUM(COUNT(*)) FROM l GROUP BY k", "cannot be used in another aggregate"],
  [`k, MAX(WINDOWEND - a) FROM l ${tumbling} GROUP BY k`, "WINDOWEND is the same for a whole group"],
  ["k, COUNT(*) FROM l GROUP BY k, k", "GROUP BY has L.K twice"],
  ["COUNT(*) FROM l GROUP BY MAP('a' := a)", "MAP"],
  ["k, COUNT(*) FROM l WHERE COUNT(*) > 1 GROUP BY k", "cannot be used in WHERE"],
  ["k, COUNT(*) FROM l GROUP BY k EMIT FINAL", "Add WINDOW"],
  ["k, COUNT(*) FROM l GROUP BY k PARTITION BY a", "both choose the key"],
  [`k, a FROM l ${tumbling}`, "WINDOW groups rows"],
  ["k, a FROM l HAVING a > 1", "HAVING filters groups"],
])("SELECT %s: %s", async (rest, message) => {
  expect(await refusalOf([stream("l")], `SELECT ${rest}`)).toContain(message);
});

describe("the results of a group", () => {
  const inputs: Input[] = [
    ["l", 1, { a: 2, s: "x" }, 10],
    ["l", 5, { a: 2, s: "x" }, 20],
  ];

  it.each([
    ["a, s, a * SUM(k), UCASE(s) FROM l GROUP BY a, s", '{"A":2,"S":"x"} [12,"X"] @20'],
    ["a + 1, (a + 1) * 2, ABS(-COUNT()) FROM l GROUP BY a + 1", "3 [6,2] @20"],
    [
      "a, SUM(a), CORRELATION(k, -k), MAX(s), TOPK(k, s, 1) FROM l GROUP BY a",
      '2 [4,-1,"x",[{"sort_col":5,"col0":"x"}]] @20',
    ],
    ["a, SUM(*), MIN(*) FROM l GROUP BY a", "2 [30,10] @20"],
    ["'2', MAX(a) IN ('2') FROM l GROUP BY '2'", '"2" [true] @20'],
    ["7, COUNT(*) + 7 FROM l GROUP BY 7", "7 [9] @20"],
  ])("of SELECT %s", async (rest, expected) => {
    await using query = await PlannedQuery.of([stream("l")], `SELECT ${rest}`);
    expect((await query.send(...inputs)).at(-1)).toBe(expected);
  });

  it("count for a star the rows that have the first source of a join", async () => {
    const select = "SELECT r.s, COUNT(*), COUNT(1) FROM l RIGHT JOIN r WITHIN 1 DAY ON l.k = r.k GROUP BY r.s";
    await using query = await PlannedQuery.of([stream("l"), stream("r")], select);
    expect(await query.send(["r", 1, { s: "x" }], ["l", 1, {}])).toEqual(['"x" [0,1] @0', '"x" [1,2] @0']);
  });

  it("take the bounds of a source's windows as columns of its rows", async () => {
    const sources = [stream("l", "WINDOW_TYPE='SESSION'")];
    await using query = await PlannedQuery.of(sources, "SELECT k, MAX(l.WINDOWEND) FROM l GROUP BY k");
    expect(await query.send(["l", 1, {}, 0, { start: 2, end: 6, type: "session" }])).toEqual(["1 [6] @0"]);
  });

  it("log what an aggregate drops", async () => {
    const settings = { "ksql.functions.collect_list.limit": "1" };
    await using query = await PlannedQuery.of([stream("l")], "SELECT a, COLLECT_LIST(k) FROM l GROUP BY a", settings);
    await query.send(...inputs);
    expect(query.logged).toEqual([expect.stringMatching(/^Aggregate.Aggregate changed: COLLECT_LIST dropped/)]);
  });
});

it.each([
  ["WHERE s > '' GROUP BY k", true],
  ["WHERE a > 1 AND k > 1 GROUP BY k", false],
])("stores the columns that it uses in ksqlDB, which may refuse %s as a replacement", async (rest, isRefused) => {
  await using query = await PlannedQuery.of([stream("l")], "SELECT k, SUM(a) FROM l GROUP BY k", asInKsqlDb);
  const [part] = statementsOf(`CREATE OR REPLACE TABLE out WITH (FORMAT='JSON') AS SELECT k, SUM(a) FROM l ${rest};`);
  const replaced = query.engine.execute(query.engine.session.parse(part!));
  if (isRefused) await expect(replaced).rejects.toThrow("addition to ksqlDB");
  else await replaced;
});
