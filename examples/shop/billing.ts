// Charges each order once. The charge, its event and the worker's position are one transaction.
import { readFileSync } from "node:fs";
import { Consumer, consumerOptionsFromProperties } from "@blumfeld/client";
import { database, orders, outbox, payments, pool } from "./shop.ts";

const { BLUM_COMMAND_CONFIG: loginFile, BOOTSTRAP_SERVERS: bootstrapServers = "127.0.0.1:9092" } = process.env;
const centsMax = Number(process.env.CENTS_MAX ?? 100_000);

await pool.query("CREATE TABLE IF NOT EXISTS charges (order_id text, cents bigint)");

const login = loginFile === undefined ? "" : readFileSync(loginFile, "utf8");
const consumer = new Consumer({
  ...consumerOptionsFromProperties(`${login}\nbootstrap.servers=${bootstrapServers}`).options,
  groupId: "shop-billing",
  isolationLevel: "read_committed",
  autoOffsetReset: "earliest",
});
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void consumer.close());

consumer.subscribe([orders]);
await consumer.run({
  database,
  outputs: [payments],
  retry: { delays: [100, 1000], deadLetter: "shop-billing-dead" },
  eachMessage: orders.handler(async ({ value: order }, { transaction }) => {
    if (order.cents > centsMax) throw new Error(`${order.cents} cents are above the limit of ${centsMax}`);
    await transaction.query("INSERT INTO charges VALUES ($1, $2)", [order.id, order.cents]);
    await outbox.send(transaction, { topic: payments, key: order.customer, value: order });
  }),
});
