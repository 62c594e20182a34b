import { expect, test } from "vitest";
import { differences, faultOf, namesTable } from "./judge.ts";
import { planOf } from "./plan.ts";

const notice = { subject: "s", kind: "missing", text: "shop.t1 was renamed to shop.t2.", sinceMs: 0 } as const;

test("values are equal whatever the database makes of their text, and a missing column is null", () => {
  const source = [{ id: "10", price: "1.50", whole: "20.00", paid: "true", at: "2020-01-10 10:30:00.000", note: null }];
  expect(differences(source, [{ id: 10, price: 1.5, whole: 20, paid: 1, at: "2020-01-10 10:30:00" }])).toEqual([]);
});

test.each([
  ["another value", [{ id: 10, note: "b" }]],
  ["a lost zero", [{ id: 1, note: "" }]],
  ["null for an empty string", [{ id: 10, note: null }]],
  ["a value in a dropped column", [{ id: 10, note: "", dropped: 0 }]],
  ["a missing row", []],
  ["a row that is there twice", [1, 2].map(() => ({ id: 10, note: "" }))],
])("%s is a difference", (_, copy) => {
  expect(differences([{ id: 10, note: "" }], copy)).not.toEqual([]);
});

test("a difference needs a notice, and a notice needs a cause", () => {
  const verdictOf = (id: number, hasNotice: boolean, mayHaveNotice: boolean) =>
    faultOf(
      "t1",
      [{ id: 1 }],
      { title: "the lake", rows: [{ id }], notices: hasNotice ? [notice] : [] },
      mayHaveNotice,
    );
  expect([verdictOf(1, false, false), verdictOf(1, true, true), verdictOf(2, true, true)]).toEqual([null, null, null]);
  expect(verdictOf(2, false, true)).toContain("t1 in the lake is wrong and green");
  expect(verdictOf(1, true, false)).toContain("but has one");
  expect(verdictOf(2, true, false)).toContain("but differs");
});

test("a notice about one table does not excuse another that its text mentions", () => {
  expect(["t1", "t2"].map((table) => namesTable({ ...notice, table: "shop.t1" }, table))).toEqual([true, false]);
  expect(["t1", "t3"].map((table) => namesTable(notice, table))).toEqual([true, false]);
});

test("a seed decides its plan, and the plans have every kind of step and change", () => {
  expect(planOf(7)).toEqual(planOf(7));
  const plans = Array.from({ length: 200 }, (_, seed) => planOf(seed));
  const kills = plans.map(({ rounds }) =>
    rounds.map(({ steps }) => steps.filter(({ kind }) => kind === "kill").length),
  );
  expect(new Set(kills.map(String))).toEqual(new Set(["1,0"]));
  expect(new Set(JSON.stringify(plans).match(/"kind":"[^"]+"/g)).size).toBe(33);
});
