// The workloads of the client. This program is itself counted, so it prepares its records beforehand.
import { equal, ok } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { bootstrapServers, ordersOfStep, runWorkload, setMark } from "./workload.ts";

const topic = "orders";
const records = ordersOfStep(0, 300).map((value, index) => ({
  topic,
  key: `key-${index}`,
  value,
  headers: { source: "shop" },
}));
const producer = new Producer({ bootstrapServers });
const pace = { processes: ["application", "consumer"], stepMs: 10 };

const singleCount = await runWorkload({ ...pace, stepCount: 200, name: "send one record to a group" }, (step) =>
  producer.send(records[step % records.length]!),
);
const listCount = await runWorkload({ ...pace, stepCount: 60, name: "send 300 records to a group" }, () =>
  producer.send(records),
);
const recordCount = singleCount + listCount * records.length;

// The group commits every five seconds.
await sleep(6000);
const committed = await new Admin({ bootstrapServers }).listGroupOffsets("tail");
equal(
  sum(committed, ({ offset }) => offset),
  recordCount,
);

// A response fits into a socket's buffer, so that TCP does not decide how many reads it takes.
const consumer = new Consumer({ bootstrapServers, fetchBytesMax: 128 * 1024 });
await consumer.assignTopics([topic], "beginning");
await runWorkload(
  { processes: ["application"], stepCount: 4, stepMs: 500, name: `read ${recordCount} stored records` },
  async () => {
    consumer.seekToBeginning();
    for (let left = recordCount; left > 0;) {
      const messages = await consumer.poll(1000);
      for (const { value } of messages) ok(value);
      left -= messages.length;
    }
  },
);
await setMark("end");
