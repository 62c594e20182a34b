import { expect, test } from "vitest";
import { Notices } from "./notices.ts";

test("each line of the notices knows its tables", () => {
  const notices = new Notices();
  notices.set("gone", "withdrawn", ["x"]);
  notices.set("all", "general");
  notices.set("two", "first\nsecond", ["a", "b"]);
  notices.set("gone", null);
  expect(notices.tablesByLine).toEqual([[], ["a", "b"], ["a", "b"]]);
});

test("the line about further notices concerns what they concern", () => {
  const notices = new Notices();
  for (const table of "abcdefghijkl")
    notices.lose({ table, about: "log", needs: "rows", kind: "missing", text: table });
  expect(notices.tablesByLine.slice(9)).toEqual([["j"], ["k", "l"]]);
  notices.set("all", "general");
  expect(notices.tablesByLine.at(-1)).toEqual([]);
});
