import { expect, test } from "vitest";
import { parseQuery } from "../syntax/index.ts";
import { planQuery } from "./index.ts";
import { TestSession } from "./test-support/test-session.ts";

const warningsOf = (query: string, settings: readonly (readonly [string, string])[] = []): readonly string[] => {
  const session = new TestSession(new Map(settings));
  session.run("CREATE TABLE t (a INT, b INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'rows')");
  const { abilities, ...context } = session.context;
  return planQuery(parseQuery(query), {
    ...context,
    abilities: (table) => ({ ...abilities(table), isBounded: false }),
  }).warnings;
};

test("a query whose state grows without end is named, with the columns that make it grow", () => {
  expect(warningsOf("SELECT a, COUNT(*) FROM t GROUP BY a")).toEqual([
    expect.stringMatching(/^GroupAggregate keeps a record for each value of a, .*table\.exec\.state\.ttl/),
  ]);
  expect(warningsOf("SELECT x.a FROM t AS x JOIN t AS y ON x.a = y.b")).toEqual([
    expect.stringMatching(/^Join keeps each row of its inputs/),
  ]);
});

test("there is no warning if the state is bounded, is forgotten, or the query ends", () => {
  const grouped = "SELECT a, COUNT(*) FROM t GROUP BY a";
  expect(warningsOf("SELECT COUNT(*) FROM t")).toEqual([]);
  expect(
    warningsOf(
      "SELECT a, COUNT(*) FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY a, window_start, window_end",
    ),
  ).toEqual([]);
  expect(warningsOf("SELECT n, COUNT(*) FROM (VALUES (1), (2)) AS v (n) GROUP BY n")).toEqual([]);
  expect(warningsOf(grouped, [["table.exec.state.ttl", "1 h"]])).toEqual([]);
  const limited = "SELECT a, COUNT(*) FROM (SELECT a FROM t LIMIT 10) GROUP BY a";
  expect(warningsOf(limited, [["execution.runtime-mode", "batch"]])).toEqual([]);
  expect(warningsOf("SELECT /*+ STATE_TTL('t' = '1 h') */ a, COUNT(*) FROM t GROUP BY a")).toEqual([]);
  const joined = (hint: string): string => `SELECT /*+ STATE_TTL(${hint}) */ x.a FROM t AS x JOIN t AS y ON x.a = y.b`;
  expect(warningsOf(joined("'x' = '1 h', 'y' = '1 h'"))).toEqual([]);
  expect(warningsOf(joined("'x' = '1 h'"))).toHaveLength(1);
});
