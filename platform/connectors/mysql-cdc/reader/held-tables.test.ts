// A waiting migration shows in the lock timeout of a query on another connection.
import { expect, test, vi } from "vitest";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import { HeldTables, yielding } from "./held-tables.ts";

function holding() {
  const query = vi.fn(async (_: string) => []);
  const end = vi.fn();
  const held = new HeldTables({ connect: async () => ({ query }) as unknown as ServerConnection, end });
  held.tables.push({ database: "shop", name: "orders" });
  return { end, held, query };
}

test("only a lock timeout means that a migration waits", async () => {
  const { end, held, query } = holding();
  expect(await held.isBlocking()).toBe(false);
  expect(query.mock.calls.flat()).toEqual(["SET SESSION lock_wait_timeout=0", "SELECT 1 FROM `shop`.`orders` LIMIT 0"]);
  query.mockRejectedValueOnce(new ServerError(1205, "", "timeout"));
  expect(await held.isBlocking()).toBe(true);
  query.mockRejectedValueOnce(new ServerError(1142, "", "denied"));
  await expect(held.isBlocking()).rejects.toThrow("denied");
  held.close();
  expect(end).toHaveBeenCalledOnce();
});

test("a connection that opens after the snapshot's end is closed", async () => {
  const { end, held } = holding();
  await Promise.all([held.isBlocking(), held.close()]);
  expect(end).toHaveBeenCalledOnce();
});

test("all checks share one connection", async () => {
  const { held, query } = holding();
  await held.isBlocking();
  await held.isBlocking();
  expect(query.mock.calls.filter(([sql]) => sql.startsWith("SET SESSION"))).toHaveLength(1);
});

test("a migration of a table that was released during the check does not wait", async () => {
  const { held, query } = holding();
  await held.isBlocking();
  query.mockRejectedValueOnce(new ServerError(1205, "", "timeout"));
  const answer = held.isBlocking();
  held.tables = [];
  expect(await answer).toBe(false);
});

test("a query for which a migration waits is ended on the server too", async () => {
  const query = vi.fn(async (sql: string) =>
    sql.startsWith("SELECT") ? Promise.reject(new ServerError(1205, "", "timeout")) : [],
  );
  const probe = { query, close: vi.fn() } as unknown as ServerConnection;
  const reader = {} as ServerConnection;
  const sessions = { connect: async () => probe, end: (each: ServerConnection) => each.close(), idOf: () => "7" };
  const endless = () =>
    new Promise((_, reject) => {
      reader.close = reject;
    });
  await expect(yielding(sessions, reader, { database: "shop", name: "orders" }, endless)).rejects.toThrow(
    "was waiting",
  );
  expect(query).toHaveBeenLastCalledWith("KILL 7");
  await vi.waitFor(() => expect(probe.close).toHaveBeenCalledOnce());
});
