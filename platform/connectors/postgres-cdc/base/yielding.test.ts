// When a statement is cancelled for the application, and when it is repeated.
import { expect, test, vi } from "vitest";
import { GaveWay } from "../../cdc/index.ts";
import { type Yielding, yieldingQueries } from "./yielding.ts";

/** The first `slowCount` statements run until the second connection looks at them, and then fail. */
function lab(slowCount: number, waiting: object[]) {
  let fail = (_: Error): void => {};
  const statement = vi.fn(
    () =>
      new Promise((resolve, reject) => {
        fail = reject;
        if (statement.mock.calls.length > slowCount) resolve({ rows: [1] });
      }),
  );
  const close = vi.fn();
  const query = vi.fn(async () => {
    fail(new Error("its own error"));
    return waiting;
  });
  const connect = vi.fn(async () => ({ query, close }));
  const after = (_: number, callback: () => void) => {
    const timer = setImmediate(callback);
    return { cancel: () => clearImmediate(timer) };
  };
  const client = { query: statement, end: () => fail(new Error("ended")) };
  const session = { pid: "42", client, alone: (work: () => unknown) => work() };
  const queries = yieldingQueries({ database: { connect }, session, timers: { after } } as unknown as Yielding);
  return { run: () => queries.query("SELECT"), statement, connect, close, query };
}

test("a statement is repeated after it has given way, and a quick one needs no second connection", async () => {
  const { close, connect, query, run, statement } = lab(2, [{}]);
  expect(await run()).toEqual([1]);
  expect([statement, connect, close].map(({ mock }) => mock.calls.length)).toEqual([3, 2, 2]);
  expect(query).toHaveBeenCalledWith(expect.stringContaining("pg_cancel_backend"), ["42"]);
});

test("the attempts end at their limit, and at any other error", async () => {
  expect(await lab(299, [{}]).run()).toEqual([1]);
  await expect(lab(300, [{}]).run()).rejects.toThrow(GaveWay);
  await expect(lab(1, []).run()).rejects.toThrow("its own error");
});

test("a statement that cannot be watched is ended", async () => {
  const { connect, run } = lab(1, []);
  connect.mockRejectedValue(new Error("too many connections"));
  await expect(run()).rejects.toThrow("too many connections");
});
