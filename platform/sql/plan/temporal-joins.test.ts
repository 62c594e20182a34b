// Tests joins with FOR SYSTEM_TIME AS OF whose right side is a view with a filter.
import { expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";
import type { InputItem } from "./test-support/golden-case.ts";

const at = (second: number): string => `2020-01-01 00:00:0${second}.000`;
const prices: InputItem[] = [
  ["+I", 1, 5, at(1)],
  ["-U", 1, 5, at(1)],
  ["+U", 1, 500, at(3)],
  ["-U", 1, 500, at(3)],
  ["+U", 1, 7, at(5)],
];
const orders = [2, 4, 6].map((second): InputItem => ["+I", 1, at(second)]);

const joined = (view: string, type: string, changelog: string): unknown =>
  finalRows(
    `WITH cheap AS (${view}) SELECT o.ts, c.price FROM orders o ${type} JOIN cheap FOR SYSTEM_TIME AS OF o.ts AS c ON o.id = c.id`,
    {
      orders: ["(id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'rows')", ...orders],
      prices: [
        `(id INT, price INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, PRIMARY KEY (id) NOT ENFORCED)
          WITH ('connector' = 'rows', 'changelog' = '${changelog}')`,
        ...prices.filter(([kind]) => changelog.includes("UB") || kind !== "-U"),
      ],
    },
  );

test.each(["I,UB,UA,D", "I,UA,D"])("a version that the filter leaves out ends the one before it (%s)", (changelog) => {
  const found = [
    [at(2), 5],
    [at(6), 7],
  ];
  const filtered = "SELECT id, price, ts FROM prices WHERE price < 100";
  expect(joined(filtered, "", changelog)).toEqual(found);
  expect(joined(filtered, "LEFT", changelog)).toEqual([found[0], [at(4), null], found[1]]);
  const computed = "SELECT id, price + 1 AS price, ts FROM prices WHERE MOD(price, 100) > 0";
  expect(joined(computed, "", changelog)).toEqual([
    [at(2), 6],
    [at(6), 8],
  ]);
});
