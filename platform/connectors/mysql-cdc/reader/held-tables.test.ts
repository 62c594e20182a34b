// A waiting migration shows in the lock timeout of a query on another connection.
import { expect, test, vi } from "vitest";
import type { ServerConnection } from "../protocol/connection.ts";
import { ServerError } from "../protocol/errors.ts";
import { HeldTables } from "./held-tables.ts";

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
