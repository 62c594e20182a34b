// Tests how the calls of asynchronous functions run: how many at a time, how long, and how often a failed one is tried again.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { asyncScalarFunction, asyncTableFunction, sql } from "../functions/user/index.ts";
import { SqlEngine } from "./engine.ts";

class Service {
  /** How many calls run now, and how many have run at the same time at most. */
  running = 0;
  most = 0;
  calls = 0;
  /** How many calls of `ask` with the same number fail before one succeeds. */
  failures = 0;
  readonly #tries = new Map<number, number>();

  async ask(number: number): Promise<number> {
    this.calls++;
    this.most = Math.max(this.most, ++this.running);
    // The larger the number, the sooner its answer comes. So the answers do not come in the order of the calls.
    for (let turn = number; turn < 10; turn++) await nextTurn();
    this.running--;
    const tries = (this.#tries.get(number) ?? 0) + 1;
    this.#tries.set(number, tries);
    if (tries <= this.failures) throw new Error(`no answer for ${number}`);
    return number * 10;
  }
}

/** Runs a query whose functions ask the service, and returns its rows. */
async function answer(service: Service, query: string, settings: Readonly<Record<string, string>>): Promise<unknown[]> {
  const functions = {
    ask: asyncScalarFunction({ takes: [sql.int], returns: sql.int, call: (number) => service.ask(number) }),
    parts: asyncTableFunction({
      takes: [sql.nullable(sql.int)],
      returns: sql.row({ part: sql.int }),
      call: async (number) => {
        const whole = number === null ? 0 : await service.ask(number);
        return number === 2 ? [] : [{ part: whole + 1 }, { part: whole + 2 }];
      },
    }),
  };
  const engine = new SqlEngine({ functions });
  const runner = engine.openRunner(new Map(Object.entries({ "restart-strategy.type": "none", ...settings })));
  try {
    const execution = await runner.execute(query);
    const rows: unknown[] = [];
    for (;;) {
      const changes = await execution.take(100, 1000);
      if (changes === null) return rows;
      rows.push(...changes.map(({ row }) => row));
    }
  } finally {
    await runner.close();
    await engine.close();
  }
}

const numbers = "(VALUES (1), (2), (3), (4), (5), (6)) AS t (n)";

test("results keep the order of the rows, and no more calls run at a time than allowed", async () => {
  const service = new Service();
  const query = `SELECT n, ask(n) FROM ${numbers}`;
  const rows = await answer(service, query, { "table.exec.async-scalar.max-concurrent-operations": "3" });
  expect(rows).toEqual([1, 2, 3, 4, 5, 6].map((number) => [number, number * 10]));
  expect(service.most).toBe(3);
});

test("a failed call is tried again, as often as allowed", async () => {
  const service = new Service();
  service.failures = 2;
  const settings = { "table.exec.async-scalar.retry-delay": "1 ms", "table.exec.async-scalar.max-attempts": "2" };
  expect(await answer(service, "SELECT ask(4)", settings)).toEqual([[40]]);
  expect(service.calls).toBe(3);
  service.failures = 99;
  await expect(answer(service, "SELECT ask(5)", settings)).rejects.toThrow("no answer for 5");
  expect(service.calls).toBe(6);
  const once = { "table.exec.async-scalar.retry-strategy": "no_retry" };
  await expect(answer(service, "SELECT ask(6)", once)).rejects.toThrow("no answer for 6");
  expect(service.calls).toBe(7);
});

test("a call that takes too long ends the query, with all its repetitions counted", async () => {
  const service = new Service();
  service.failures = 99;
  const settings = {
    "table.exec.async-scalar.timeout": "60 ms",
    "table.exec.async-scalar.retry-delay": "1 ms",
    "table.exec.async-scalar.max-attempts": "1000",
  };
  await expect(answer(service, "SELECT ask(1)", settings)).rejects.toThrow("has not responded for 60 ms");
  await expect(answer(service, "SELECT ask(1)", { "table.exec.async-scalar.timeout": "soon" })).rejects.toThrow(
    "table.exec.async-scalar.timeout is 'soon': it must be a time",
  );
});

test("an asynchronous table function stands in FROM, and LEFT JOIN keeps the rows for which it has none", async () => {
  const service = new Service();
  const settings = { "table.exec.async-table.max-concurrent-operations": "2" };
  const some = "(VALUES (1), (2), (CAST(NULL AS INT))) AS t (n)";
  expect(await answer(service, `SELECT n, part FROM ${some}, LATERAL TABLE(parts(n))`, settings)).toEqual([
    [1, 11],
    [1, 12],
    [null, 1],
    [null, 2],
  ]);
  expect(service.most).toBe(2);
  const left = `SELECT n, part FROM ${some} LEFT JOIN LATERAL TABLE(parts(n)) ON part <> 11`;
  expect(await answer(service, left, settings)).toEqual([
    [1, 12],
    [2, null],
    [null, 1],
    [null, 2],
  ]);
});
