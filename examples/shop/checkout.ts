// Takes orders over HTTP. An order and its event are stored together or not at all.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { checkedOrder, database, type Order, orders, outbox, pool } from "./shop.ts";

await pool.query("CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY, customer text, cents bigint)");

function place(order: Order): Promise<void> {
  return database.transaction(async (transaction) => {
    const insertion = "INSERT INTO orders VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
    const { rowCount } = await transaction.query(insertion, [order.id, order.customer, order.cents]);
    // A customer who has got no response may send the same order again.
    if (rowCount === 1) await outbox.send(transaction, { topic: orders, key: order.customer, value: order });
  });
}

const server = createServer(async (request, response) => {
  try {
    await place(checkedOrder(await json(request)));
    response.writeHead(201).end("placed\n");
  } catch (error) {
    const isInvalid = error instanceof TypeError || error instanceof SyntaxError;
    response.writeHead(isInvalid ? 400 : 503).end(`${error}\n`);
  }
});
server.listen(Number(process.env.PORT ?? 3000), "127.0.0.1");
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => server.close());
