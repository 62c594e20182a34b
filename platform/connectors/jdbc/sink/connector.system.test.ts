// Tests the JDBC sink's task with a stand-in for the database, which can lose the connection at any statement.
import { runSink, schemaOf, struct } from "@blumfeld/connect";
import { recordMaker, startSink } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, test, vi } from "vitest";
import { type Column, DatabaseError, type Session, type SqlParameter } from "../dialect/dialect.ts";
import { jdbcSink } from "./connector.ts";

const { connect } = vi.hoisted(() => ({ connect: vi.fn() }));
vi.mock("../dialect/dialects.ts", async (load) => {
  const { dialectFor } = await load<typeof import("../dialect/dialects.ts")>();
  return { dialectFor: (config: Record<string, string>) => ({ ...dialectFor(config), connect }) };
});

/** A stand-in for a database with transactions. `fault` is called with each inserted value, and may throw. */
function databaseDouble(fault: (value: SqlParameter) => void) {
  const stored: SqlParameter[] = [];
  const open = async (): Promise<Partial<Session>> => {
    let pending: SqlParameter[] | null = null;
    return {
      columns: async () => [{ name: "n", kind: "int32", typeName: "integer" } as Column],
      async run(sql, values = []) {
        if (sql === "BEGIN") pending = [];
        else if (sql === "ROLLBACK") pending = null;
        else if (sql === "COMMIT") {
          stored.push(...pending!);
          pending = null;
        } else {
          for (const value of values) fault(value);
          (pending ?? stored).push(...values);
        }
        return values.length;
      },
      close: async () => {},
    };
  };
  connect.mockImplementation(open);
  return stored;
}

const config = { "connection.url": "jdbc:postgresql://db/shop", "batch.size": "1", "retry.backoff.ms": "1" };
const make = recordMaker("t");
const schema = struct({ n: schemaOf("int32") });
const records = [1, 2, 3, 4].map((n) => make({ n }, { schema }));

test("nothing is inserted twice when the connection is lost at later records", async () => {
  let isLost = false;
  const stored = databaseDouble((value) => {
    if (value !== 3 || isLost) return;
    isLost = true;
    throw new DatabaseError("away", "the connection is lost", null);
  });
  await using sink = await startSink(jdbcSink, config);
  await sink.put(records);
  expect([isLost, stored]).toEqual([true, [1, 2, 3, 4]]);
});

test("nothing is inserted twice when a later record fails the task, and the next run gets all of them again", async () => {
  let isRefused = true;
  const stored = databaseDouble((value) => {
    if (value === 3 && isRefused) throw new DatabaseError("statement", "no right to write", null);
  });
  {
    await using sink = await startSink(jdbcSink, config);
    await expect(sink.put(records)).rejects.toThrow("no right to write");
  }
  isRefused = false;
  await using sink = await startSink(jdbcSink, config);
  await sink.put(records);
  expect(stored).toEqual([1, 2, 3, 4]);
});

test("a commit whose answer is lost raises a notice, because its records are inserted again", async () => {
  const lost = [new DatabaseError("away", "the connection is lost", null)];
  const run = async (sql: string) => (sql === "COMMIT" && lost.length > 0 ? Promise.reject(lost.pop()) : 1);
  connect.mockResolvedValue({
    columns: async () => [{ name: "n", kind: "int32", typeName: "integer" }],
    run,
    close: async () => {},
  });
  const { notices } = await runSink(jdbcSink, config, [{ value: { n: 1 }, valueSchema: schema }]);
  expect(notices).toMatchObject([{ subject: "repeats", text: expect.stringContaining("commit of 1 record") }]);
});
