// Creates topics with records for the measures of sinks and mirrors, and measures how fast a sink or a mirror processes these records.
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Producer } from "@blumfeld/client";

const silentMsMax = 300_000;
const sentAtOnce = 5_000;

/** An order as JSON of exactly `bytes` bytes, which must be at least 100. */
export function orderJson(id: number, bytes: number): string {
  const start = JSON.stringify({ id, name: `customer ${id % 1000}`, price: id / 4, text: "" }).slice(0, -2);
  return `${start.padEnd(bytes - 2, "some words about the order ")}"}`;
}

/** Creates a topic with one partition and writes `count` orders to it, each with a key and a header. */
export async function createFilledTopic(
  bootstrapServers: string,
  name: string,
  count: number,
  valueBytes: number,
): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopic({ name, partitions: 1 });
  await using producer = new Producer({ bootstrapServers });
  for (let from = 0; from < count; from += sentAtOnce) {
    const size = Math.min(sentAtOnce, count - from);
    await Promise.all(
      Array.from({ length: size }, (_, index) => {
        const id = from + index;
        const headers = { "trace-id": id.toString(16).padStart(16, "0") };
        return producer.send({ topic: name, key: `order-${id}`, value: orderJson(id, valueBytes), headers });
      }),
    );
  }
}

/**
 * Waits until the growing number that `countOf` returns has reached `total`. Returns by how much it grew per second, without its first quarter, in which the
 * JVM and V8 compile what they run. Throws an error if the number does not change for five minutes.
 */
export async function growthPerSecond(total: number, countOf: () => Promise<number>): Promise<number> {
  let begin: { readonly atMs: number; readonly count: number } | null = null;
  let last = { atMs: performance.now(), count: -1 };
  for (; ; await delay(20)) {
    const now = { count: await countOf(), atMs: performance.now() };
    if (now.count >= total) return (now.count - (begin ?? last).count) / ((now.atMs - (begin ?? last).atMs) / 1000);
    if (begin === null && now.count >= total / 4) begin = now;
    if (now.count > last.count) last = now;
    if (now.atMs - last.atMs > silentMsMax)
      throw new Error(`only ${last.count} of ${total} after ${silentMsMax / 1000} s without any more`);
  }
}
