// The input and the queries of the run with kills, and what a plain computation makes of that input.
import assert from "node:assert/strict";
import { Consumer, type Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";

const customerCount = 60;
const regionCount = 12;
const windowMs = 60_000;

export const shopStatements = `
  SET 'auto.offset.reset' = 'earliest';
  CREATE STREAM orders (id STRING KEY, customer STRING, region STRING, amount INT)
    WITH (KAFKA_TOPIC='orders', PARTITIONS=4, VALUE_FORMAT='JSON');
  CREATE TABLE customers (id STRING PRIMARY KEY, name STRING)
    WITH (KAFKA_TOPIC='customers', PARTITIONS=4, VALUE_FORMAT='JSON');`;

export const shopQueries = `
  SET 'auto.offset.reset' = 'earliest';
  CREATE STREAM large AS SELECT id, amount FROM orders WHERE amount >= 500;
  CREATE TABLE totals AS SELECT region, COUNT(*) AS n, SUM(amount) AS amount FROM orders GROUP BY region;
  CREATE TABLE windows AS SELECT region, COUNT(*) AS n, SUM(amount) AS amount
    FROM orders WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY region;
  CREATE STREAM named AS SELECT o.customer, o.id AS order_id, c.name
    FROM orders o JOIN customers c ON o.customer = c.id;`;

export const sinks = ["LARGE", "TOTALS", "WINDOWS", "NAMED"] as const;
export type Sink = (typeof sinks)[number];
export type Row = readonly unknown[];

interface Order {
  readonly id: string;
  readonly customer: number;
  readonly region: string;
  readonly amount: number;
  readonly timestamp: number;
}

export class Shop {
  readonly orders: Order[] = [];
  readonly #producer: Producer;
  readonly #random: ReturnType<typeof seededRandom>;
  /** Recent, because the topics of windows delete old records. */
  readonly #startMs = (Math.floor(Date.now() / windowMs) - 60) * windowMs;

  constructor(producer: Producer, seed: number) {
    this.#producer = producer;
    this.#random = seededRandom(seed);
  }

  /** The customers are older than all orders, so the join reads them first. */
  async writeCustomers(): Promise<void> {
    const records = Array.from({ length: customerCount }, (_, customer) => ({
      topic: "customers",
      key: `c${customer}`,
      value: JSON.stringify({ name: `name ${customer}` }),
      timestamp: this.#startMs - 1,
    }));
    await this.#producer.send(records);
  }

  /** The timestamps are out of order, and some orders have an unknown customer. */
  async writeOrders(count: number): Promise<void> {
    const random = this.#random;
    const added = Array.from({ length: count }, (_, index) => ({
      id: `o${this.orders.length + index}`,
      customer: random.below(customerCount + 5),
      region: `r${random.below(regionCount)}`,
      amount: random.below(1000),
      timestamp: this.#startMs + (this.orders.length + index) * 50 + random.below(windowMs),
    }));
    this.orders.push(...added);
    await this.#producer.send(
      added.map(({ amount, customer, id, region, timestamp }) => ({
        topic: "orders",
        key: id,
        value: JSON.stringify({ customer: `c${customer}`, region, amount }),
        timestamp,
      })),
    );
  }

  /** The records of a stream, or the rows of a table, as `SELECT *` gives them. */
  expected(sink: Sink): Row[] {
    const { orders } = this;
    if (sink === "LARGE") return orders.filter(({ amount }) => amount >= 500).map(({ amount, id }) => [id, amount]);
    if (sink === "NAMED")
      return orders
        .filter(({ customer }) => customer < customerCount)
        .map(({ customer, id }) => [`c${customer}`, id, `name ${customer}`]);
    const groups = new Map<string, { readonly key: Row; count: number; sum: number }>();
    for (const { amount, region, timestamp } of orders) {
      const start = timestamp - (timestamp % windowMs);
      const key = sink === "TOTALS" ? [region] : [region, start, start + windowMs];
      const group = groups.get(key.join()) ?? { key, count: 0, sum: 0 };
      groups.set(key.join(), { key, count: group.count + 1, sum: group.sum + amount });
    }
    return [...groups.values()].map(({ count, key, sum }) => [...key, count, sum]);
  }
}

/** What a sink's topic has committed, in the form of `Shop.expected`. Throws if a table's count does not grow. */
export async function committedRows(bootstrapServers: string, sink: Sink): Promise<Row[]> {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([sink], "beginning");
  const rows = new Map<unknown, Row>();
  for await (const message of consumer.messages({ until: "end" })) {
    const values: number[] = Object.values(JSON.parse(message.valueText()!));
    const key = keyOf(sink, Buffer.from(message.key!));
    const id = sink === "LARGE" || sink === "NAMED" ? rows.size : key.join();
    const before = rows.get(id);
    assert(before === undefined || values[0]! > Number(before.at(-2)), `${sink} has ${values} after ${before}`);
    rows.set(id, [...key, ...values]);
  }
  return [...rows.values()];
}

function keyOf(sink: Sink, bytes: Buffer): Row {
  if (sink !== "WINDOWS") return [bytes.toString()];
  const start = Number(bytes.readBigInt64BE(bytes.length - 8));
  return [bytes.subarray(0, -8).toString(), start, start + windowMs];
}

/** Throws unless both have the same rows equally often, in any order. */
export function assertSameRows(what: string, actual: readonly Row[], expected: readonly Row[]): void {
  const surplus = new Map<string, number>();
  const add = (row: Row, step: number) =>
    surplus.set(JSON.stringify(row), (surplus.get(JSON.stringify(row)) ?? 0) + step);
  for (const row of actual) add(row, 1);
  for (const row of expected) add(row, -1);
  const [extra, missing] = [1, -1].map((sign) => [...surplus].flatMap(([row, count]) => (count * sign > 0 ? row : [])));
  const some = (rows: readonly string[]) => `${rows.length} (${rows.slice(0, 3).join(" ")})`;
  assert(extra!.length + missing!.length === 0, `${what}: extra rows ${some(extra!)}, missing rows ${some(missing!)}`);
}
