// Tests steps of correlated subqueries that compute something from several rows. For each outer row, they must see only the rows that fit it.
import { describe, expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";
import type { InputItem } from "./test-support/golden-case.ts";

const orders = [
  [1, 10],
  [1, 11],
  [1, 12],
  [2, 20],
  [2, 21],
  [3, 30],
].map(([city, id]): InputItem => ["+I", city!, id!]);
const cities = [1, 2, 3, 4].map((city): InputItem => ["+I", city]);

const answer = (query: string, mode: "streaming" | "batch"): unknown =>
  finalRows(
    query,
    {
      cities: ["(city INT) WITH ('connector' = 'rows')", ...cities],
      orders: ["(city INT, id INT) WITH ('connector' = 'rows')", ...orders],
    },
    mode,
  );

/** Joins each city with the rows of a subquery. */
const lateral = (query: string): string => `SELECT c.city, o.* FROM cities c, LATERAL (${query}) o`;

describe.each(["streaming", "batch"] as const)("in %s mode", (mode) => {
  test.each([
    [
      "LIMIT",
      lateral("SELECT id FROM orders WHERE city = c.city ORDER BY id LIMIT 2"),
      [
        [1, 10],
        [1, 11],
        [2, 20],
        [2, 21],
        [3, 30],
      ],
    ],
    [
      "OFFSET with LIMIT",
      lateral("SELECT id FROM orders WHERE city = c.city ORDER BY id DESC LIMIT 1 OFFSET 1"),
      [
        [1, 11],
        [2, 20],
      ],
    ],
    [
      "LIMIT in a value",
      "SELECT city, (SELECT id FROM orders o WHERE o.city = c.city ORDER BY id DESC LIMIT 1) FROM cities c",
      [
        [1, 12],
        [2, 21],
        [3, 30],
        [4, null],
      ],
    ],
    [
      "LIMIT with a computed value in the condition",
      lateral("SELECT id FROM orders WHERE MOD(city, 2) = c.city ORDER BY id DESC LIMIT 1"),
      [[1, 30]],
    ],
    [
      "COUNT with a computed value in the condition",
      "SELECT city, (SELECT COUNT(*) FROM orders o WHERE MOD(o.city, 2) = c.city) FROM cities c",
      [
        [1, "4"],
        [2, "0"],
        [3, "0"],
        [4, "0"],
      ],
    ],
    [
      "ROW_NUMBER",
      lateral("SELECT id, ROW_NUMBER() OVER (ORDER BY id) AS n FROM orders WHERE city = c.city"),
      [
        [1, 10, "1"],
        [1, 11, "2"],
        [1, 12, "3"],
        [2, 20, "1"],
        [2, 21, "2"],
        [3, 30, "1"],
      ],
    ],
  ])("%s applies to the rows of each outer row", (_name, query, wanted) => {
    expect(answer(query, mode)).toEqual(wanted);
  });

  test("a condition that divides the rows into no groups is refused", () => {
    const query = lateral("SELECT id FROM orders WHERE city + c.city = 4 ORDER BY id LIMIT 1");
    expect(() => answer(query, mode)).toThrow("cannot be planned");
  });
});
