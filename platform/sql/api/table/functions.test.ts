// Tests functions of whole tables and asynchronous functions, with the Table API and in SQL.
import { afterAll, expect, test } from "vitest";
import { asyncScalarFunction, processTableFunction, sql, tableAggregateFunction } from "../../functions/user/index.ts";
import { call, declareTable, interval, TableEnvironment } from "./index.ts";

const env = TableEnvironment.create();
afterAll(() => env.close());

const bids = env.fromValues({ item: sql.string, price: sql.int }, [
  { item: "tea", price: 3 },
  { item: "rum", price: 20 },
  { item: "tea", price: 5 },
  { item: "tea", price: 4 },
]);
env.createTemporaryView("bids", bids);

const highest = tableAggregateFunction({
  takes: [sql.int],
  returns: sql.row({ price: sql.int, place: sql.int }),
  create: (): readonly number[] => [],
  add: (best, price) => [...best, price].sort((one, other) => other - one).slice(0, 2),
  emit: (best) => best.map((price, index) => ({ price, place: index + 1 })),
});

const growth = processTableFunction({
  reads: sql.row({ price: sql.int }),
  takes: [sql.int],
  returns: sql.row({ by: sql.int }),
  create: () => ({ last: null as number | null }),
  onRow({ send, state }, { price }, factor) {
    if (state.last !== null) send({ by: (price - state.last) * factor });
    state.last = price;
  },
});

/** Runs the query of a table, and returns the rows that are left after all changes, as texts. */
async function left(table: {
  execute(): { changes(): AsyncIterable<{ kind: string; row: object }> };
}): Promise<string[]> {
  const rows: string[] = [];
  for await (const { kind, row } of table.execute().changes()) {
    const text = Object.values(row).join(" ");
    if (kind.startsWith("+")) rows.push(text);
    else rows.splice(rows.indexOf(text), 1);
  }
  return rows.sort();
}

test("table aggregates give several rows for each group, and replace them", async () => {
  const best = bids.groupBy("item").flatAggregate(highest, (bid) => [bid.price]);
  expect(await left(best)).toEqual(["rum 20 1", "tea 4 2", "tea 5 1"]);
  env.createTemporarySystemFunction("highest", highest);
  expect(await left(env.sqlQuery("SELECT price FROM highest(TABLE bids PARTITION BY item)"))).toEqual(["20", "4", "5"]);
  // @ts-expect-error The function takes a number.
  expect(() => bids.groupBy("item").flatAggregate(highest, (bid) => [bid.item])).toThrow("must be INT");
});

test("process table functions keep state for each partition", async () => {
  const grown = bids.process(growth, { partitionBy: ["item"], args: [10] });
  expect(await left(grown)).toEqual(["tea -10", "tea 20"]);
  env.createTemporarySystemFunction("growth", growth);
  expect(await left(env.sqlQuery("SELECT * FROM growth(TABLE bids PARTITION BY item, 1)"))).toEqual([
    "tea -1",
    "tea 2",
  ]);
  // @ts-expect-error The table has no column price.
  expect(() => bids.select("item").process(growth, { args: [1] })).toThrow("the table has no column price");
  expect(() => env.sqlQuery("SELECT growth(1)")).toThrow("processes a table");
});

test("process table functions set timers by event time", async () => {
  env.createTable(
    declareTable(
      "ticks",
      { n: sql.nullable(sql.int), ts: sql.nullable(sql.timestamp(3)) },
      {
        with: {
          connector: "datagen",
          "number-of-rows": 3,
          "fields.n.kind": "sequence",
          "fields.n.start": 1,
          "fields.n.end": 3,
        },
        watermark: { column: "ts", delay: interval(1, "SECOND") },
      },
    ),
  );
  const last = processTableFunction({
    reads: sql.row({ n: sql.nullable(sql.int) }),
    returns: sql.string,
    create: () => ({ seen: [] as (number | null)[] }),
    onRow(call, { n }) {
      call.state.seen.push(n);
      call.setTimer(call.time! + 3_600_000, "end");
    },
    onTimer: ({ send, state }, name) => send(`${name}: ${state.seen.join("+")}`),
  });
  const ended = env.from("ticks").process(last, { onTime: "ts" }) as unknown as typeof bids;
  expect((await left(ended)).map((row) => row.slice(0, 10))).toEqual(["end: 1+2+3"]);
});

test("asynchronous functions are called for many rows at the same time", async () => {
  let running = 0;
  let runningMax = 0;
  const nameOf = asyncScalarFunction({
    takes: [sql.string],
    returns: sql.string,
    async call(item) {
      runningMax = Math.max(runningMax, ++running);
      await expect.poll(() => runningMax).toBeGreaterThanOrEqual(3);
      running--;
      return `${item}!`;
    },
  });
  const named = bids
    .where((bid) => bid.price.isLess(10))
    .select((bid) => ({ name: call(nameOf, call(nameOf, bid.item)), price: bid.price }));
  const rows: unknown[] = [];
  for await (const row of named.execute().collect()) rows.push(row);
  expect(rows).toEqual([3, 5, 4].map((price) => ({ name: "tea!!", price })));
  expect(runningMax).toBe(3);
  expect(await left(bids.where((bid) => call(nameOf, bid.item).isEqual("rum!")))).toEqual(["rum 20"]);
  const failing = asyncScalarFunction({
    takes: [sql.int],
    returns: sql.int,
    call: () => Promise.reject(new Error("no answer")),
  });
  env.set("restart-strategy.type", "none");
  await expect(left(bids.select((bid) => ({ x: call(failing, bid.price) })))).rejects.toThrow("no answer");
  await expect(left(bids.select((bid) => ({ x: call(failing, bid.price).sum() })))).rejects.toThrow(
    "only be called in SELECT and WHERE",
  );
});
