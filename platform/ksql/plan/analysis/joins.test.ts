// Which joins ksqlDB's rules allow, and which key their results have.
import { describe, expect, it } from "vitest";
import { asInKsqlDb, PlannedQuery, refusalOf, stream, table } from "../test-support/planned-query.ts";

const tumbling = "WINDOW_TYPE='TUMBLING', WINDOW_SIZE='1 SECOND'";
const declarations: Record<string, string> = {
  s1: stream("s1"),
  s2: stream("s2"),
  s3: stream("s3"),
  t1: table("t1"),
  t2: table("t2"),
  t3: table("t3"),
  pairs: stream("pairs", "", "a INT KEY, s STRING KEY, k INT"),
  stock: table("stock", "", "s STRING PRIMARY KEY, a INT PRIMARY KEY, k INT"),
  maps: stream("maps", "", "k INT KEY, m MAP<STRING, INT>"),
  w1: stream("w1", tumbling),
  w2: stream("w2", "WINDOW_TYPE='HOPPING', WINDOW_SIZE='2 SECONDS'"),
  sessions: stream("sessions", "WINDOW_TYPE='SESSION'"),
};

const sourcesIn = (from: string): string[] =>
  [...new Set(from.match(/\w+/g))].flatMap((word) => declarations[word] ?? []);

describe("a join is refused", () => {
  it.each([
    ["s1 JOIN s2 ON s1.k = s2.k", "A join of streams needs a window"],
    ["t1 JOIN s1 WITHIN 1 DAY ON t1.k = s1.k", "A table cannot be joined with"],
    ["s1 JOIN t1 WITHIN 1 DAY ON s1.k = t1.k", "has no window. Remove WITHIN"],
    ["s1 JOIN t1 ON s1.k = t1.a", "whole primary key of the table T1, which is K"],
    ["s1 JOIN t1 ON s1.k = t1.k AND s1.a = t1.a", "whole primary key"],
    ["s1 JOIN stock ON s1.s = stock.s", "which is S, A"],
    ["s1 JOIN stock ON s1.s = stock.s AND s1.k = stock.k", "which is S, A"],
    ["s1 RIGHT JOIN t1 ON s1.k = t1.k", "A join of a stream with a table cannot be RIGHT"],
    ["s1 FULL JOIN t1 ON s1.k = t1.k", "A join of a stream with a table cannot be FULL"],
    ["t1 RIGHT JOIN t2 ON t1.a = t2.k", "A join by a foreign key cannot be RIGHT"],
    ["t1 JOIN t2 ON t1.k = t2.k JOIN t3 ON t1.a = t3.k", "must be the first join"],
    ["t1 FULL JOIN t2 ON t1.k = t2.k JOIN t3 ON t1.k = t3.k", "must be the first join"],
    ["t1 JOIN t2 ON t1.a = t2.k JOIN t3 ON t2.k = t3.k", "must be the first join"],
    ["s1 JOIN t1 ON s1.k < t1.k", "ON takes only equalities"],
    ["s1 JOIN t1 ON s1.k = t1.k OR s1.a = t1.k", "ON takes only equalities"],
    ["s1 JOIN t1 ON s1.k = s1.a", "must compare T1 with one of the sources before it"],
    ["s1 JOIN t1 ON t1.k = t1.a", "must compare T1 with one of the sources before it"],
    ["s1 JOIN t1 ON 1 = t1.k", "but 1 uses none"],
    ["s1 JOIN t1 ON s1.k + t1.a = t1.k", "uses S1 and T1"],
    ["s1 JOIN t1 ON t1.k = s1.s", "S1.S is STRING, and T1.K is INTEGER"],
    ["maps JOIN s1 WITHIN 1 DAY ON maps.m = MAP('a' := s1.a)", "The key MAPS.M has the type MAP"],
    ["w1 JOIN s1 WITHIN 1 DAY ON w1.k = s1.k", "W1 have time windows, and those of S1 have no windows"],
    ["sessions JOIN w1 WITHIN 1 DAY ON w1.k = sessions.k", "SESSIONS have sessions, and those of W1 have time windows"],
    ["w1 JOIN w2 WITHIN 1 DAY ON w1.a = w2.k", "only by their keys"],
    ["w1 JOIN w2 WITHIN 1 DAY ON w1.k = w2.a", "only by their keys"],
  ])("%s", async (from, message) => {
    expect(await refusalOf(sourcesIn(from), `SELECT * FROM ${from}`)).toContain(message);
  });

  it("on several columns only in ksqlDB", async () => {
    const from = "s1 JOIN stock ON s1.s = stock.s AND s1.a = stock.a";
    expect(await refusalOf(sourcesIn(from), `SELECT * FROM ${from}`, asInKsqlDb)).toContain("on several columns");
    const single = "s1 JOIN t1 ON s1.k = t1.k";
    expect(await refusalOf(sourcesIn(single), `SELECT * FROM ${single}`, asInKsqlDb)).toBe("accepted");
  });
});

describe("the key of a join", () => {
  it.each([
    ["s1 JOIN t1 ON t1.k = s1.a", "S1.A or T1.K"],
    ["s1 JOIN t1 ON s1.a + s1.k = t1.k", "T1.K"],
    ["s1 JOIN s2 WITHIN 1 DAY ON s1.a + 1 = s2.a + 1", "ROWKEY"],
    ["s1 FULL JOIN s2 WITHIN 1 DAY ON s1.k = s2.k", "ROWKEY"],
    ["w1 JOIN w2 WITHIN 1 DAY ON w1.k = w2.k", "W1.K or W2.K"],
    ["t1 JOIN t2 ON t1.a = t2.k", "T1.K"],
    ["t1 JOIN t2 ON t1.a = t2.k JOIN t3 ON t1.k = t3.k", "T1.K or T3.K"],
    ["t1 JOIN t2 ON t1.k = t2.k LEFT JOIN t3 ON t2.k = t3.k", "T1.K or T2.K or T3.K"],
    ["s1 JOIN t1 ON s1.k = t1.k JOIN t2 ON t1.a = t2.k", "T1.A or T2.K"],
    ["s1 FULL JOIN s2 WITHIN 1 DAY ON s1.k = s2.k JOIN t1 ON s1.k = t1.k", "S1.K or T1.K"],
  ])("%s is %s", async (from, names) => {
    const refusal = await refusalOf(sourcesIn(from), `SELECT 1 AS one FROM ${from}`);
    expect(/(?:^|: )([^:]*) is a part of the result's key/.exec(refusal)?.[1]).toBe(names);
  });

  const within = "WITHIN 1 DAY";
  it.each([
    [`pairs JOIN s1 ${within} ON pairs.s = s1.s AND pairs.a = s1.a`, "A INTEGER KEY, S STRING KEY", ["Join-right"]],
    [`s1 JOIN pairs ${within} ON pairs.s = s1.s AND pairs.a = s1.a`, "A INTEGER KEY, S STRING KEY", ["Join-left"]],
    ["pairs JOIN stock ON pairs.a = stock.a AND pairs.s = stock.s", "S STRING KEY, A INTEGER KEY", ["Join"]],
    [
      `pairs JOIN s1 ${within} ON pairs.s = s1.s AND pairs.k = s1.a`,
      "S STRING KEY, K INTEGER KEY",
      ["Join-left", "Join-right"],
    ],
    [
      `pairs JOIN s1 ${within} ON pairs.a = s1.a AND pairs.k = s1.k`,
      "A INTEGER KEY, K INTEGER KEY",
      ["Join-left", "Join-right"],
    ],
    [`pairs JOIN s1 ${within} ON pairs.a = s1.k`, "A INTEGER KEY", ["Join-left"]],
    [
      `s1 JOIN s2 ${within} ON s1.k = s2.k AND (s1.s = s2.s AND s1.a = s2.a)`,
      "K INTEGER KEY, S STRING KEY, A INTEGER KEY",
      ["Join-left", "Join-right"],
    ],
  ])("%s has the order of a key that a side has", async (from, key, repartitions) => {
    const first = from.split(" ")[0];
    const names = key.split(", ").map((column) => `${first}.${column[0]} AS ${column[0]}`);
    await using query = await PlannedQuery.of(sourcesIn(from), `SELECT ${names.sort()}, 1 AS one FROM ${from}`);
    expect(query.schema).toBe(`${key}, ONE INTEGER`);
    expect(query.repartitions).toEqual(repartitions);
  });
});
