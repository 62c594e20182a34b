// Tests which stored SQL jobs the doctor misses.
import { expect, test } from "vitest";
import { sqlJobFindings } from "./sql-jobs.ts";

test("jobs are missed if their group's gateway is no member, unless they have ended", () => {
  const records = {
    "gateway/a": { clientId: "one" },
    "gateway/b": { clientId: "two" },
    "job/a/1": { chain: {} },
    "job/b/2": { chain: {} },
    "job/b/3": { chain: {} },
    "job/b/4": { chain: {}, kept: {} },
    "job/b/5": {},
  };
  const textsWith = (clientId: string) =>
    sqlJobFindings(new Map(Object.entries(records)), [{ clientId }]).map(({ text }) => text);
  expect(textsWith("one")).toEqual(["no gateway runs the 2 SQL jobs of the group b"]);
  expect(textsWith("two")).toEqual(["no gateway runs the SQL job of the group a"]);
});
