import { expect, test } from "vitest";
import { nextOrder, nothingHeld, type Order, sorted } from "./held-order.ts";

interface Row {
  readonly name: string;
  readonly behind: number;
}
const order: Order<Row> = { nameOf: (row) => row.name, figureOf: (row) => row.behind, isDown: true };
const rows: readonly Row[] = [
  { name: "a", behind: 1 },
  { name: "b", behind: 9 },
  { name: "c", behind: 9 },
];
const names = (list: readonly Row[]): string => list.map(({ name }) => name).join("");

test("rows are sorted by their figures, equal ones by their names, and starred ones stand on top", () => {
  expect(names(sorted(rows, order))).toBe("bca");
  expect(names(sorted(rows, { ...order, isDown: false }))).toBe("abc");
  expect(names(sorted(rows, { ...order, isFirst: ({ name }) => name === "a" }))).toBe("abc");
});

test("rows keep their places while their figures change, and new ones come last", () => {
  const places = new Map([
    ["b", 0],
    ["c", 1],
    ["a", 2],
  ]);
  const later = [{ name: "a", behind: 50 }, { name: "new", behind: 99 }, ...rows.slice(1)];
  expect(names(sorted(later, order, places))).toBe("bcanew");
});

test("rows that appear after the list has settled keep their places too", () => {
  const options = { by: "behind", isLive: true, isFilling: false };
  const withNew = (behind: number): Row[] => [...rows, { name: "x", behind: 2 }, { name: "y", behind }];
  const first = nextOrder(rows, order, options, nothingHeld, 1000);
  const grown = nextOrder(withNew(0), order, options, first.held, 10_000);
  const changed = nextOrder(withNew(99), order, options, grown.held, 15_000);
  expect([first, grown, changed].map((each) => names(each.rows))).toEqual(["bca", "bcaxy", "bcaxy"]);
  expect(changed.oldSinceMs).toBe(1000);
});
