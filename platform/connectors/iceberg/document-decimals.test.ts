// MongoDB's Decimal128 in the lake: which column it gets, and that no digit is lost.
import { expect, test } from "vitest";
import { following } from "./test-support/change-lab.ts";
import { SinkLab } from "./test-support/sink-lab.ts";

const typed = { ...following, "iceberg.tables.database-types-enabled": "true" };
const fitted = { ...typed, "iceberg.tables.fitted-types-enabled": "true" };

/** A string stands for a Decimal128. Returns the column and its stored values. */
async function stored(prices: readonly (string | number)[], config: Record<string, string>, lab = new SinkLab()) {
  for (const [_id, price] of prices.entries()) {
    const after = JSON.stringify({ _id, price: typeof price === "string" ? { $numberDecimal: price } : price });
    lab.produce({ op: "c", source: { connector: "mongodb" }, after }, { key: { id: String(_id) } });
  }
  await (await lab.start(config)).catchUp();
  return [lab.columns()[1], ...(await lab.rows()).map(([, price]) => price)];
}

const fallbacksOf = (lab: SinkLab) => lab.notices.list().map(({ text }) => /stores (.*), because/.exec(text)?.[1]);

const tenth = 10n ** 17n;

test.each<[(string | number)[], string, unknown[]]>([
  [["1.50", "-2E+1", 3, 0.1], "decimal(38, 18)", [15n * tenth, -200n * tenth, 30n * tenth, tenth]],
  [[3, "0.1"], "decimal(38, 18)", [30n * tenth, tenth]],
  [[0.1, "0.100000000000000001"], "decimal(38, 18)", [tenth, tenth + 1n]],
  [["0.1", "1E-20"], "decimal(38, 20)", [100n * tenth, 1n]],
  [["1E-30", 10_000_000_000], "string", [`0.${"0".repeat(29)}1`, "10000000000"]],
  [["1E+30"], "decimal(38, 1)", [10n ** 31n]],
  [["0.1", "NaN", "-Infinity"], "double", [0.1, Number.NaN, Number.NEGATIVE_INFINITY]],
  [["0.100000000000000001", "NaN"], "string", ["0.100000000000000001", "NaN"]],
  [["NaN", "0.1"], "double", [Number.NaN, 0.1]],
  [["1E+6000"], "string", ["1E+6000"]],
])("%j get the type %s", async (prices, type, values) => {
  const lab = new SinkLab();
  expect(await stored(prices, fitted, lab)).toEqual([`price: ${type}?`, ...values]);
  expect(fallbacksOf(lab)).toEqual(type.startsWith("decimal") ? [] : [`price as a ${type}`]);
});

test("without fitted types, a Decimal128 stays a string", async () => {
  expect(await stored(["1.50"], typed)).toEqual(["price: string?", "1.50"]);
});

test("the notice names only decimals, and outlasts a document without them", async () => {
  const lab = new SinkLab();
  const nan = { $numberDecimal: "NaN" };
  for (const [_id, fields] of [{ a: nan, count: 1, note: "x" }, { b: nan }, { count: 1.5 }].entries()) {
    const after = JSON.stringify({ _id, ...fields });
    lab.produce({ op: "c", source: { connector: "mongodb" }, after }, { key: { id: String(_id) } });
    await (await lab.start(fitted)).catchUp();
  }
  expect(fallbacksOf(lab)).toEqual(["a as a double, b as a double"]);
});
