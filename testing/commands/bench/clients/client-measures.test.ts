import { expect, test } from "vitest";
import { type ClientName, tableOf } from "./client-measures.ts";

/** The line for producing 1 KiB, if the clients have taken these times for a record. */
function lineOf(micros: Partial<Record<ClientName, number>>): string | undefined {
  const results = new Map(Object.entries(micros).map(([name, cpuMicros]) => [`${name} produce 1024`, [{ cpuMicros }]]));
  const lines = tableOf(Object.keys(micros) as ClientName[], results).split("\n");
  return lines.find((line) => line.startsWith("produce 1 KiB, CPU"));
}

test("CPU time is judged against the best of the other clients for Node.js", () => {
  const others = { kafkajs: 20, platformatic: 8, "node-rdkafka": 4, librdkafka: 1 };
  expect(lineOf({ blumfeld: 2, ...others })).toMatch(/: 0\.50 × of node-rdkafka, met$/);
  expect(lineOf({ blumfeld: 2.2, ...others })).toMatch(/: 0\.55 × of node-rdkafka, missed$/);
  expect(lineOf({ blumfeld: 2, kafkajs: 20 })).toMatch(/of kafkajs, met without platformatic and node-rdkafka$/);
  expect(lineOf({ blumfeld: 2 })).toMatch(/for Node\.js$/);
});
