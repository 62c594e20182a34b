// Tests jobs with several subtasks in simulated time. Messages between the subtasks take random times, so each seed has another order of rows and checkpoints.

import { type Order, orderOf, World } from "@blumfeld/testing/support/sql-order-world.ts";
import { expect, test, vi } from "vitest";
import { scalarFunction, sql } from "../functions/user/index.ts";
import type { RunningJob } from "../jobs/jobs.ts";
import { isRemoval, StateTable, unacknowledgedBytesMax } from "../operators/index.ts";
import type { SqlEngine } from "./engine.ts";

const primaryKey = ", PRIMARY KEY (a) NOT ENFORCED";

async function start(engine: SqlEngine, query: string, more: readonly string[] = [], key = ""): Promise<Started> {
  const runner = engine.openRunner(
    new Map([
      ["parallelism.default", "4"],
      ["execution.checkpointing.interval", "5 ms"],
    ]),
  );
  const columns = "id INT, city INT, customer STRING, total INT, t TIMESTAMP(3), WATERMARK FOR t AS t";
  await runner.execute(`CREATE TABLE orders (${columns}) WITH ('connector' = 'simulated')`);
  await runner.execute(`CREATE TABLE results (a BIGINT, b BIGINT${key}) WITH ('connector' = 'simulated')`);
  for (const statement of more) await runner.execute(statement);
  const { jobId, warnings = [] } = await runner.execute(`INSERT INTO results ${query}`);
  return { job: engine.jobs.find(jobId!)!, warnings: warnings.filter((text) => text.includes("parallelism")) };
}

interface Started {
  readonly job: RunningJob;
  readonly warnings: readonly string[];
}

/** The rows that are left after all changes, as sorted texts. With a key, a row replaces the one with the same first value. */
function tableOf({ shown }: World, hasKey = false): readonly string[] {
  const rows: (readonly unknown[])[] = [];
  for (const [kind, row] of shown) {
    const at = rows.findIndex((each) => (hasKey ? each[0] === row[0] : `${each}` === `${row}`));
    if (isRemoval(kind)) expect(at, `the row ${row} is removed, but is not there`).toBeGreaterThanOrEqual(0);
    if (at >= 0 && (hasKey || isRemoval(kind))) rows.splice(at, 1);
    if (!isRemoval(kind)) rows.push(row);
  }
  return rows.map(String).sort();
}

function groups<Item, Key>(items: Iterable<Item>, keyOf: (item: Item) => Key): [Key, Item[]][] {
  const found = new Map<Key, Item[]>();
  for (const item of items) found.set(keyOf(item), [...(found.get(keyOf(item)) ?? []), item]);
  return [...found];
}

const sumOf = (orders: readonly Order[]): number => orders.reduce((sum, order) => sum + order[3], 0);
const totalsByCity = (orders: readonly Order[]) =>
  groups(orders, ([, city]) => city).map(([city, own]) => [city, sumOf(own)] as const);

interface Query {
  readonly name: string;
  readonly sql: string;
  readonly expected: (orders: readonly Order[]) => readonly (readonly number[])[];
  readonly hasKey?: true;
  readonly settings?: readonly string[];
}

const totalsOfTotals = {
  sql: "SELECT s, COUNT(*) FROM (SELECT customer, SUM(total) AS s FROM orders GROUP BY customer) GROUP BY s",
  expected: (orders: readonly Order[]) =>
    groups(
      groups(orders, (order) => order[2]),
      ([, own]) => sumOf(own),
    ).map(([sum, same]) => [sum, same.length]),
};

const queries: readonly Query[] = [
  { name: "groups of groups", ...totalsOfTotals },
  {
    name: "mini-batches",
    ...totalsOfTotals,
    settings: ["enabled' = 'true", "size' = '5", "allow-latency' = '1 s"].map(
      (rest) => `SET 'table.exec.mini-batch.${rest}'`,
    ),
  },
  {
    name: "a join with groups",
    sql: "SELECT o.id, c.s FROM orders AS o LEFT JOIN (SELECT city, SUM(total) AS s FROM orders GROUP BY city) AS c ON o.city = c.city WHERE o.total = 3",
    expected: (orders) =>
      orders.filter((order) => order[3] === 3).map(([id, city]) => [id, new Map(totalsByCity(orders)).get(city)!]),
  },
  {
    // Each update of a city changes the value by which it is joined. In different subtasks, the old row's deletion could come after the new row.
    name: "upserts that are joined by a value that changes",
    sql: "SELECT c.city, r.n FROM (SELECT city, MOD(SUM(total), 11) AS rest FROM orders GROUP BY city) AS c JOIN (SELECT total, MIN(total) + 100 AS n FROM orders GROUP BY total) AS r ON c.rest = r.total ON CONFLICT DO DEDUPLICATE",
    hasKey: true,
    expected: (orders) => totalsByCity(orders).map(([city, sum]) => [city, (sum % 11) + 100]),
  },
  {
    name: "windows of windows",
    sql: "SELECT COUNT(*), SUM(s) FROM TUMBLE((SELECT SUM(total) AS s, window_time AS w FROM HOP(TABLE orders, DESCRIPTOR(t), INTERVAL '1' SECOND, INTERVAL '2' SECOND) GROUP BY city, window_start, window_end, window_time), DESCRIPTOR(w), INTERVAL '1' SECOND) GROUP BY window_start, window_end",
    expected: (orders) =>
      groups(
        orders.flatMap((order) => [0, 1].map((later) => [Math.floor(order[4] / 1000) + later, order] as const)),
        ([window]) => window,
      ).map(([, rows]) => [new Set(rows.map(([, order]) => order[1])).size, sumOf(rows.map(([, order]) => order))]),
  },
  {
    name: "OVER by time",
    sql: "SELECT id, SUM(total) OVER (PARTITION BY city ORDER BY t) FROM orders",
    expected: (orders) =>
      orders.map(([id, city]) => [id, sumOf(orders.filter((each) => each[1] === city && each[0] <= id))]),
  },
];

test.each(queries)("$name: a job that is rescaled again and again has each result once", async (query) => {
  for (let seed = 1; seed <= 4; seed++) {
    const world = new World(seed);
    const counts = new Set<number>();
    const run = async (): Promise<void> => {
      let engine = world.engine(3);
      let { job } = await start(engine, query.sql, query.settings, query.hasKey && primaryKey);
      for (let round = seed; ; round++) {
        counts.add(job.status.parallelism);
        await Promise.race([job.done, world.sleep(5 + world.random.below(20))]);
        await engine.close();
        if (job.status.state === "FINISHED") return;
        engine = world.engine([2, 1, 4, 3][round % 4]!);
        await engine.continueJobs();
        job = engine.jobs.all()[0]!;
      }
    };
    await world.time.until(run());
    expect(tableOf(world, query.hasKey), `seed ${seed}`).toEqual(query.expected(world.orders).map(String).sort());
    expect(counts.size, `seed ${seed}`).toBeGreaterThan(1);
  }
});

test.each([1, 3])(
  "with %i subtasks and state only in memory, a last checkpoint that fails repeats nothing",
  async (count) => {
    const windows = queries.find(({ name }) => name === "windows of windows")!;
    const world = Object.assign(new World(count), { losesAnswers: true });
    const settings = ["SET 'execution.checkpointing.interval' = '20 ms'"];
    const { job } = await start(world.engine(count, { directory: null }), windows.sql, settings);
    await world.time.until(job.done);
    expect(job.status.restarts).toBeGreaterThan(1);
    expect(tableOf(world)).toEqual(windows.expected(world.orders).map(String).sort());
  },
);

test("a subtask without a split does not hold back the watermark", async () => {
  const world = Object.assign(new World(1), { splitCount: 1, isBounded: false, orderCount: 25 });
  const engine = world.engine(3);
  const windows = "TUMBLE(TABLE orders, DESCRIPTOR(t), INTERVAL '1' SECOND) GROUP BY id / 5, window_start, window_end";
  const { job } = await start(engine, `SELECT id / 5, COUNT(*) FROM ${windows}`);
  await world.time.until(world.sleep(2000));
  expect(tableOf(world)).toEqual(["0,5", "1,5", "2,5", "3,5"]);
  expect(job.status.watermark).toBe(orderOf(24)[4]);
  await world.time.until(engine.close());
});

test.each([1, 2, 3])("a full sink stops the sources of all subtasks, but not a checkpoint: seed %i", async (seed) => {
  const world = Object.assign(new World(seed), { orderCount: 40_000, batchRowsMax: 100 });
  let makeRoom = (): void => {};
  world.room = new Promise((resolve) => {
    makeRoom = resolve;
  });
  const rowBytes = 1000;
  const wide = `SELECT id, REPEAT(customer, ${rowBytes / 10}) AS text FROM orders`;
  const query = `SELECT id, CHAR_LENGTH(MAX(text)) FROM (${wide}) GROUP BY id`;
  const { job } = await start(world.engine(3), query, ["SET 'execution.checkpointing.interval' = '1 d'"]);
  await world.time.until(world.sleep(60_000));
  // The first subtask, which has the sink, acknowledges nothing. It gets a third of the rows of the two others, and these stop after one more batch.
  expect(world.deliveredCount * rowBytes).toBeLessThan((2 * 3 + 1) * unacknowledgedBytesMax);
  const { deliveredCount } = world;
  await world.time.until(job.savepoint("savepoints"));
  await world.time.until(world.sleep(60_000));
  expect([world.shown.length, world.deliveredCount]).toEqual([deliveredCount, deliveredCount]);
  world.room = null;
  makeRoom();
  await world.time.until(job.done);
  expect(world.shown).toHaveLength(world.orderCount);
});

test("a sink that fails while it is full fails the job, and nothing else", async () => {
  const world = new World(1);
  world.room = world.sleep(50).then(() => Promise.reject(new Error("the disk is full")));
  const { job } = await start(world.engine(3), "SELECT id, city FROM orders", ["SET 'restart-strategy.type' = 'none'"]);
  await expect(world.time.until(job.done)).rejects.toThrow("the disk is full");
});

test("when a table has rows again after it was idle, the results of all subtasks reach the next window", async () => {
  const world = Object.assign(new World(1), { splitCount: 1, isBounded: false, orderCount: 10 });
  const engine = world.engine(3);
  const tumble = (rows: string, time: string) => `TUMBLE(${rows}, DESCRIPTOR(${time}), INTERVAL '1' SECOND)`;
  const byId = `(SELECT window_time AS w FROM ${tumble("TABLE orders", "t")} GROUP BY id, window_start, window_end, window_time)`;
  const query = `SELECT 0, COUNT(*) FROM ${tumble(byId, "w")} GROUP BY window_start, window_end`;
  const { job } = await start(engine, query, ["SET 'table.exec.source.idle-timeout' = '100 ms'"]);
  await world.time.until(world.sleep(1500));
  world.orderCount++;
  await world.time.until(world.sleep(1500));
  expect([tableOf(world), job.status.dropped]).toEqual([["0,10"], []]);
  await world.time.until(engine.close());
});

test("after a rescaling, the watermark of one subtask does not make the rows of another one late", async () => {
  const world = Object.assign(new World(1), { splitCount: 2, isBounded: false, orderCount: 40, stalledSplit: 1 });
  const first = world.engine(2);
  await start(first, "SELECT id, city FROM orders WHERE CURRENT_WATERMARK(t) IS NULL OR t > CURRENT_WATERMARK(t)");
  await world.time.until(world.sleep(500).then(() => first.close()));
  world.stalledSplit = -1;
  const second = world.engine(1);
  await world.time.until(second.continueJobs().then(() => world.sleep(500)));
  expect(world.shown).toHaveLength(world.orderCount);
  await world.time.until(second.close());
});

test("state on disk leaves the memory even if only other subtasks read rows", async () => {
  using evictions = vi.spyOn(StateTable.prototype, "evict");
  const world = Object.assign(new World(1), { splitCount: 2, isBounded: false, orderCount: 400, stalledSplit: 0 });
  const engine = world.engine(2);
  const settings = {
    "state.backend.type": "rocksdb",
    "blumfeld.state.records.max": "100",
    "execution.checkpointing.interval": "1 d",
  };
  const sets = Object.entries(settings).map(([name, value]) => `SET '${name}' = '${value}'`);
  const { job } = await start(engine, "SELECT id, COUNT(*) FROM orders GROUP BY id", sets);
  await world.time.until(world.sleep(2000));
  expect([job.status.state, evictions.mock.calls.length > 1]).toEqual(["RUNNING", true]);
  await world.time.until(engine.close());
  expect(world.shown).toHaveLength(world.orderCount / 2);
});

test("the status adds up the rows, the state and the dropped rows of all subtasks", async () => {
  const world = new World(1);
  const { job } = await start(world.engine(4), "SELECT NULLIF(city, 4), COUNT(*) FROM orders GROUP BY city", [
    "ALTER TABLE results MODIFY a BIGINT NOT NULL",
    "SET 'table.exec.sink.not-null-enforcer' = 'DROP'",
  ]);
  await world.time.until(job.done);
  const { dropped, sources, steps } = job.status;
  expect(sources).toMatchObject([{ rows: world.orderCount }]);
  expect(steps.find(({ name }) => name === "GroupAggregate")).toMatchObject({ parallelism: 4, kept: 4 });
  expect(steps.at(-1)).toMatchObject({ name: "Sink", parallelism: 1 });
  // The first order of the city is an insert, and each other one an update with its old row.
  expect(dropped).toMatchObject([{ count: 2 * world.orders.filter(([, city]) => city === 4).length - 1 }]);
});

test("an error in any subtask fails the job with its message", async () => {
  for (const id of [0, 1, 2]) {
    const world = new World(id);
    const { job } = await start(world.engine(3), `SELECT id, 1 / (id - ${id}) FROM orders`, [
      "SET 'restart-strategy.type' = 'none'",
    ]);
    await expect(world.time.until(job.done)).rejects.toMatchObject({ name: "SqlError", stage: "run", message: /zero/ });
  }
});

test("in batch mode, a LIMIT that is reached ends the sources of all subtasks", async () => {
  const world = Object.assign(new World(1), { orderCount: 100_000 });
  const { job } = await start(world.engine(3), "SELECT id, city FROM orders LIMIT 30", [
    "SET 'execution.runtime-mode' = 'batch'",
  ]);
  await world.time.until(job.done);
  expect(world.shown).toHaveLength(30);
  expect(world.deliveredCount).toBeLessThan(1000);
});

test.each([
  [3, "SELECT id, city FROM orders", "parallelism 3 instead of 4: this machine has 3 cores."],
  [1, "SELECT city, COUNT(*) FROM orders GROUP BY city, total ON CONFLICT DO NOTHING", "ON CONFLICT DO NOTHING must"],
  [1, "SELECT n, n FROM generated", "none of its steps can be divided"],
  [1, "SELECT id, twice(city) FROM orders", "cannot call the program's function twice"],
  [
    1,
    "SELECT n, COUNT(*) FROM TUMBLE((SELECT o.id AS n, PROCTIME() AS p FROM orders AS o JOIN orders AS q ON o.id = q.total), DESCRIPTOR(p), INTERVAL '1' SECOND) GROUP BY n, window_start, window_end",
    "a window over processing time",
  ],
])("a job that gets %i subtasks instead of 4 says why: %s", async (parallelism, query, why) => {
  const world = new World(1);
  const generated = "CREATE TABLE generated (n INT) WITH ('connector' = 'datagen', 'number-of-rows' = '1')";
  const twice = scalarFunction({ takes: [sql.int], returns: sql.int, call: (value) => 2 * value });
  const { job, warnings } = await start(
    world.engine(3, { functions: { twice } }),
    query,
    [generated],
    query.includes("ON CONFLICT") ? primaryKey : "",
  );
  await world.time.until(job.done);
  expect(job.status.parallelism).toBe(parallelism);
  expect(warnings).toEqual([expect.stringContaining(why)]);
});
