import type { ListedJob } from "@blumfeld/sql/client";
import { expect, test } from "vitest";
import { troubleOf } from "./table-warnings.ts";

const job = (change: Partial<ListedJob>): ListedJob => ({
  jid: "1",
  name: "totals",
  state: "RUNNING",
  "start-time": 2,
  "materialized-table": "totals",
  tables: [{ use: "write", topics: ["totals"] }],
  ...change,
});

test.each<[Partial<ListedJob>, string]>([
  [{ state: "RESTARTING", error: "no number\n  at line" }, "because its job is failing: no number"],
  [{ restarts: 8, "checkpoint-time": null }, "because its job is failing."],
  [{ state: "SUSPENDED" }, "because its job is suspended."],
  [{ notices: [{ text: "2 values were changed." }] as never }, "has a notice: 2 values were changed."],
])("a reader is told of %j", (change, end) => {
  expect(troubleOf([job(change)], "totals").map((line) => line.slice(-end.length))).toEqual([end]);
});

test("only the newest job that writes the table counts", () => {
  const reader = job({ state: "FAILED", "start-time": 3, tables: [{ use: "read", topics: ["totals"] }] });
  expect(troubleOf([job({ state: "FAILED", "start-time": 1 }), job({}), reader], "totals")).toEqual([]);
});
