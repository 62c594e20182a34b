// A small HTTP service on Kafka. POST /orders responds when the order is stored. GET /total/CUSTOMER responds with a total that a consumer has computed. The
// handlers would be the same with Express or Fastify.
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { Admin, Consumer, json, KafkaError, Producer, topic } from "@blumfeld/client";

interface Order {
  readonly customer: string;
  readonly amount: number;
}

/** Checks incoming orders. An order that this function rejects is never stored. */
function checkedOrder(parsed: unknown): Order {
  const { amount, customer } = parsed as Partial<Order>;
  if (typeof customer !== "string" || typeof amount !== "number")
    throw new TypeError("an order has a customer and an amount");
  return { customer, amount };
}

const bootstrapServers = process.env.BOOTSTRAP_SERVERS ?? "localhost:9092";
/** A topic for this run only, deleted at the end. A real service would have a fixed topic. */
const orders = topic<Order>(`orders-${Date.now().toString(36)}`, json(checkedOrder));
const admin = new Admin({ bootstrapServers });
await admin.createTopic({ name: orders.name, partitions: 2 });

const producer = new Producer({ bootstrapServers });
const consumer = new Consumer({ bootstrapServers });
const totals = new Map<string, number>();
await consumer.assignTopics([orders], "beginning");
const counting = (async () => {
  for await (const { value } of orders.messages(consumer))
    totals.set(value.customer, (totals.get(value.customer) ?? 0) + value.amount);
})();

async function readBody(request: IncomingMessage): Promise<string> {
  let text = "";
  for await (const chunk of request) {
    text += chunk;
    if (text.length > 65_536) throw new RangeError("an order is small");
  }
  return text;
}

const server = createServer(async (request, response) => {
  const answer = (status: number, body: object): void => {
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  };
  try {
    if (request.method === "POST" && request.url === "/orders") {
      const value = checkedOrder(JSON.parse(await readBody(request)));
      const { offset, partition } = await producer.send({ topic: orders, key: value.customer, value });
      return answer(201, { partition, offset });
    }
    const customer = /^\/total\/(\w+)$/.exec(request.url ?? "")?.[1];
    if (customer === undefined) return answer(404, { error: "POST /orders or GET /total/CUSTOMER" });
    answer(200, { customer, total: totals.get(customer) ?? 0 });
  } catch (error) {
    // A retriable error is temporary, so the caller may send the order again. Any other error is the caller's mistake.
    const isBusy = error instanceof KafkaError && error.retriable;
    answer(isBusy ? 503 : 400, { error: (error as Error).message });
  }
});
await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));

// From here on the program calls its own service.
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const post = async (order: object): Promise<number> =>
  (await fetch(`${url}/orders`, { method: "POST", body: JSON.stringify(order) })).status;
console.log(
  await post({ customer: "ada", amount: 3 }),
  await post({ customer: "ada", amount: 4 }),
  await post({ amount: 5 }),
);
const total = async (): Promise<number> =>
  ((await (await fetch(`${url}/total/ada`)).json()) as { total: number }).total;
while ((await total()) < 7) await new Promise((resolve) => setTimeout(resolve, 10));
console.log(`ada's total: ${await total()}`);

server.closeAllConnections();
server.close();
await producer.close();
await consumer.close();
await counting;
await admin.deleteTopic(orders.name);
await admin.close();

// prints
// 201 201 400
// ada's total: 7
