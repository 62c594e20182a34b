// The workloads of a Connect worker: a source and a sink on files, with JsonConverter and a transform.
import { equal, ok } from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createTopics, ordersInStep, recordCountOf, sendOrders } from "./order-topics.ts";
import { ordersOfStep, runWorkload, serviceUrl, setMark } from "./workload.ts";

async function startConnector(kind: "Source" | "Sink", settings: Readonly<Record<string, string>>): Promise<void> {
  const response = await fetch(`${serviceUrl}/connectors/${kind}/config`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({
      "connector.class": `org.apache.kafka.connect.file.FileStream${kind}Connector`,
      "value.converter": "org.apache.kafka.connect.json.JsonConverter",
      "value.converter.schemas.enable": "false",
      ...settings,
    }),
  });
  ok(response.ok, await response.text());
  await sleep(5000);
}

const processes = ["connect"];
await createTopics("orders", "lines");

const output = resolve("output.txt");
await startConnector("Sink", { topics: "orders", file: output });
const sinkStepCount = await runWorkload(
  { name: `write ${ordersInStep} records to a file`, processes, stepCount: 40, stepMs: 25, fetchRoundsMax: 0.5 },
  (step) => sendOrders("orders", step),
);
await sleep(200);
equal(readFileSync(output, "utf8").split("\n").length - 1, sinkStepCount * ordersInStep);

const input = resolve("input.txt");
const linesInStep = 2000;
writeFileSync(input, "");
await startConnector("Source", {
  topic: "lines",
  file: input,
  // The two builds must do the same work, and their default guarantees may differ.
  "blumfeld.exactly.once": "false",
  transforms: "hoist",
  "transforms.hoist.type": "org.apache.kafka.connect.transforms.HoistField$Value",
  "transforms.hoist.field": "line",
});
// The source looks at its file every 200 ms.
const sourceStepCount = await runWorkload(
  { name: `read ${linesInStep} lines of a file`, processes, stepCount: 12, stepMs: 200 },
  (step) => appendFileSync(input, `${ordersOfStep(step, linesInStep).join("\n")}\n`),
);
await sleep(200);
equal(await recordCountOf("lines"), sourceStepCount * linesInStep);
await setMark("end");
