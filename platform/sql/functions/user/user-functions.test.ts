import { expect, expectTypeOf, test } from "vitest";
import { compile, emptyScope, typeAggregate, typeExpression } from "../../expressions/index.ts";
import { parseQuery } from "../../syntax/index.ts";
import type { PlacedCall, SelectNode } from "../../syntax/tree.ts";
import { typeText } from "../../types/index.ts";
import { aggregateFunction, scalarFunction, sql, tableFunction } from "./index.ts";

const context = { now: () => 0, random: Math.random, timeZone: "UTC", watermark: () => null };
const parse = (text: string): PlacedCall =>
  (parseQuery(`SELECT ${text}`).body as SelectNode).items[0]!.value as PlacedCall;

const discount = scalarFunction({
  takes: [sql.decimal(10, 2), sql.nullable(sql.string)],
  returns: sql.row({ price: sql.decimal(10, 2), at: sql.nullable(sql.date) }),
  call(price, code) {
    expectTypeOf(price).toEqualTypeOf<string>();
    expectTypeOf(code).toEqualTypeOf<string | null>();
    return { price: code === "half" ? (Number(price) / 2).toFixed(2) : price, at: null };
  },
});

function value(text: string): unknown {
  const scope = { ...emptyScope, function: () => discount };
  const typed = typeExpression(parse(text), scope);
  return [typeText(typed.type), compile(typed, context)([])];
}

test("a scalar function gets its arguments as TypeScript values", () => {
  const type = "ROW<`price` DECIMAL(10, 2) NOT NULL, `at` DATE>";
  expect(value("discount(5, 'half')")).toEqual([`${type} NOT NULL`, [250, null]]);
  expect(value("discount(5.25, NULL)")).toEqual([`${type} NOT NULL`, [525, null]]);
  expect(value("discount(CAST(NULL AS INT), 'x')")).toEqual([type, null]);
  expect(() => value("discount('x', 'y')")).toThrow("takes DECIMAL(10, 2), STRING, not CHAR(1), CHAR(1)");
});

test("a table function returns rows", () => {
  const words = tableFunction({
    takes: [sql.string],
    returns: sql.row({ word: sql.string, length: sql.int }),
    call: (text) => text.split(" ").map((word) => ({ word, length: word.length })),
  });
  const { fields, rows } = words.call([typeExpression(parse("'a bc'"), emptyScope)], parse("f()").at);
  expect(fields.map(({ name }) => name)).toEqual(["word", "length"]);
  expect([...rows(["a bc"])]).toEqual([
    ["a", 1],
    ["bc", 2],
  ]);
  expect([...rows([null])]).toEqual([]);
});

test("an aggregate function keeps a state with a type", () => {
  const product = aggregateFunction({
    takes: [sql.int],
    state: sql.double,
    returns: sql.double,
    create: () => 1,
    add: (state, factor) => state * factor,
    retract: (state, factor) => state / factor,
    result: (state) => state,
  });
  const { make, type } = typeAggregate(parse("product(7)"), emptyScope, product.definition);
  const fn = make(true);
  const state = fn.retract!(fn.add(fn.add(fn.add(fn.create(), [3]), [null]), [7]), [3]);
  expect([typeText(type), fn.result(state)]).toEqual(["DOUBLE NOT NULL", 7]);
});

test("errors of a user's function have a place", () => {
  const failing = scalarFunction({ takes: [], returns: sql.int, call: () => 1.5 });
  const typed = typeExpression(parse("failing()"), { ...emptyScope, function: () => failing });
  expect(() => compile(typed, context)([])).toThrow("1.5 is not a valid INT");
});
