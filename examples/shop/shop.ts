// What the shop's programs share: its topics and its database.
import { json, Outbox, pgDatabase, topic } from "@blumfeld/client";
import pg from "pg";

export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly cents: number;
}

/** A schema of Zod or Valibot can take the place of this function. */
export function checkedOrder(given: unknown): Order {
  const { cents, customer, id } = given as Order;
  if (typeof id !== "string" || typeof customer !== "string") throw new TypeError("id and customer must be strings");
  if (!Number.isSafeInteger(cents) || cents <= 0) throw new TypeError("cents must be a positive integer");
  return { id, customer, cents };
}

export const orders = topic("shop-orders", json(checkedOrder));
export const payments = topic("shop-payments", json(checkedOrder));

const connectionString = process.env.DATABASE_URL ?? "postgresql://shop:secret@127.0.0.1/shop";
export const pool = new pg.Pool({ connectionString, allowExitOnIdle: true });
pool.on("error", (error) => console.error(`an idle connection was lost: ${error.message}`));

export const database = pgDatabase(pool);
export const outbox = new Outbox(database);
await outbox.ready();
