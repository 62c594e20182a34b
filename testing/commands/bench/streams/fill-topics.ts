// Writes the records that the measured applications read.
import { Admin, Producer, type ProducerRecord } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { customersTopic, ordersTopic, resultsTopic } from "./topologies.ts";

const partitions = 4;
const customerCount = 1_000_000;
const statuses = ["paid", "open", "sent", "back"];
const filler = "x".repeat(80);
/** How many orders have the same timestamp. A window of a minute then has 1.2 million of them. */
const ordersPerMs = 20;
const listLength = 10_000;
const listsAtOnce = 4;

export const keyOf = (number: number): string => `customer-${String(number).padStart(9, "0")}`;

export async function send(
  bootstrap: string,
  count: number,
  recordOf: (index: number) => ProducerRecord,
): Promise<void> {
  await using producer = new Producer({ bootstrapServers: bootstrap, batchBytes: 64 * 1024 });
  const sending: Promise<unknown>[] = [];
  for (let start = 0; start < count; start += listLength) {
    const length = Math.min(listLength, count - start);
    sending.push(producer.send(Array.from({ length }, (_, index) => recordOf(start + index))));
    if (sending.length === listsAtOnce) await sending.shift();
  }
  await Promise.all(sending);
}

export async function createTopics(bootstrap: string): Promise<void> {
  await using admin = new Admin({ bootstrapServers: bootstrap });
  await admin.createTopics([ordersTopic, customersTopic, resultsTopic].map((name) => ({ name, partitions })));
}

export function fillCustomers(bootstrap: string): Promise<void> {
  return send(bootstrap, customerCount, (number) => {
    return { topic: customersTopic, key: keyOf(number), value: `name of ${number}`, timestamp: 1 };
  });
}

/** Writes orders. A tenth of the customers has half of the orders, so the applications' caches help with some orders and not with others. */
export async function fillOrders(bootstrap: string, orderCount: number): Promise<void> {
  const random = seededRandom(1);
  await send(bootstrap, orderCount, (number) => ({
    topic: ordersTopic,
    key: keyOf(Math.floor((random.below(customerCount) / customerCount) ** 3 * customerCount)),
    value: `${statuses[number % statuses.length]} ${number} ${filler}`,
    timestamp: 2 + Math.floor(number / ordersPerMs),
  }));
}

/** Creates the changelog topic of a store that has a count for each key. The topic gets one record for each of these keys. */
export async function fillChangelog(bootstrap: string, topic: string, keyCount: number): Promise<void> {
  await using admin = new Admin({ bootstrapServers: bootstrap });
  await admin.createTopic({ name: topic, partitions, configs: { "cleanup.policy": "compact" } });
  const value = Buffer.alloc(8, 1);
  // The keys come in an order that looks random, as in a changelog that was written by an application.
  await send(bootstrap, keyCount, (index) => ({
    topic,
    key: keyOf((index * 7_919_999) % keyCount),
    value,
    timestamp: 2,
  }));
}
