// Compares the throughput of producers whose records the broker checks by their schemas with that of producers whose records it does not check. All write the
// same Avro records of 1 KiB to the same broker, in turn.

import { startRegistry } from "@blumfeld/registry";
import { parseAvro } from "@blumfeld/schemas/avro/index.ts";
import { freePort } from "../../compat/runner/process.ts";
import { createTopic, deleteTopic, produce } from "../load/drive.ts";
import { readyBatchOf } from "../load/frames.ts";
import { type Figure, median } from "../measure.ts";
import { startSubject } from "../subject.ts";

const levels = ["off", "id", "value"] as const;
const connections = { partitionCount: 4, connectionCount: 4, inFlight: 5, acks: 1 };

export const validationFigures: readonly Figure[] = [
  { name: "produce, 16 KiB batches of 1 KiB records", unit: "MB/s", better: "higher" },
  { name: "the same with blumfeld.schema.validation=id", unit: "× off", better: "higher" },
  { name: "the same with blumfeld.schema.validation=value", unit: "× off", better: "higher", least: 0.7 },
];

const schema = JSON.stringify({
  type: "record",
  name: "Order",
  fields: [
    { name: "id", type: "string" },
    { name: "customer", type: "long" },
    { name: "total", type: "double" },
    { name: "note", type: ["null", "string"] },
    {
      name: "items",
      type: {
        type: "array",
        items: {
          type: "record",
          name: "Item",
          fields: [
            { name: "sku", type: "string" },
            { name: "title", type: "string" },
            { name: "count", type: "int" },
            { name: "price", type: "double" },
          ],
        },
      },
    },
  ],
});

function orderOf(bytes: number): Buffer {
  const items = Array.from({ length: 10 }, (_, index) => ({
    sku: `A-${1000 + index}`,
    title: "A lamp for the desk, with a switch and a cable",
    count: index,
    price: 19.99,
  }));
  const order = { id: "o-2026-000123", customer: 8_812_345_678, total: 199.9, note: "", items };
  const codec = parseAvro(schema).codec();
  const missing = bytes - codec.encode(order).length;
  return codec.encode({ ...order, note: "x".repeat(missing) });
}

const roundCount = 5;
/** The most bytes that are written in one round of a measurement. More would fill the page cache. */
const bytesMax = 500e6;

/**
 * Measures how fast the broker takes records without schema validation, with validation of the schema ids, and with validation of the values: each for
 * `seconds` at most, in several rounds. Returns a value for each of `validationFigures`.
 */
export async function measureValidation(seconds: number, command: string | undefined): Promise<number[]> {
  const port = await freePort();
  const properties = { "confluent.schema.registry.url": `http://127.0.0.1:${port}` };
  const subject = await startSubject("blumfeld", { command, properties });
  const { target } = subject;
  const registry = await startRegistry({ bootstrapServers: `${target.host}:${target.port}`, port });
  try {
    for (const level of levels) {
      const request = { method: "POST", body: JSON.stringify({ schema }) };
      await fetch(`${registry.url}/subjects/${level}-value/versions`, request);
    }
    // Every value begins with a zero byte and the id of its schema. The id is 1, because the registry is new.
    const prefix = Buffer.from([0, 0, 0, 0, 1]);
    const batch = readyBatchOf(16_384, Buffer.concat([prefix, orderOf(1024 - prefix.length)]));
    const throughputOf = async (level: string): Promise<number> => {
      await createTopic(target, level, connections.partitionCount, { "blumfeld.schema.validation": level });
      const load = { ...connections, batch, topic: level, bytesMax, secondsMax: seconds / roundCount };
      await produce(target, { ...load, secondsMax: 0.5 });
      const done = await produce(target, load);
      await deleteTopic(target, level);
      return done.bytes / 1e6 / done.seconds;
    };
    const rounds: number[][] = [];
    for (let round = 0; round < roundCount; round++) {
      const throughputs: number[] = [];
      for (const level of levels) throughputs.push(await throughputOf(level));
      rounds.push(throughputs);
    }
    // The throughput without validation is returned in MB/s. For validation of the schema ids and of the values, the result is the throughput divided by the
    // one without validation in the same round, because the machine's speed changes between rounds.
    return levels.map((_, index) => median(rounds.map((one) => (index === 0 ? one[0]! : one[index]! / one[0]!))));
  } finally {
    await registry.close();
    await subject.stop();
  }
}
