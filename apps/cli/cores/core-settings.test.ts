// What each core's broker gets from the settings of its machine, and what the doctor reads on the machine's page.
import { resolve } from "node:path";
import { findingsIn } from "@blumfeld/operations/doctor/processes";
import { configureNode } from "blumfeld";
import { expect, test } from "vitest";
import { planCores } from "./core-settings.ts";

const machine = {
  listeners: "PLAINTEXT://:9092,CONTROLLER://:9093",
  "advertised.listeners": "PLAINTEXT://kafka1:19092",
  "log.dirs": "/a/,/b",
  "log.cleaner.io.max.bytes.per.second": 4_000,
};
const plan = (more: object) => planCores(configureNode({ properties: { ...machine, ...more } }).settings, 4);

test("ids, ports and directories follow the first broker's, and limits are divided", () => {
  const [first, , third] = plan({ "blumfeld.cores.port.step": 10 });
  const limits = { "log.cleaner.io.max.bytes.per.second": "1000", "log.cleaner.dedupe.buffer.size": `${2 ** 25}` };
  expect(first).toMatchObject({ nodeId: 1, properties: limits });
  expect(third!.properties).toMatchObject({
    ...limits,
    "node.id": "2001",
    "process.roles": "broker",
    listeners: "PLAINTEXT://:9112",
    "advertised.listeners": "PLAINTEXT://kafka1:19112",
    "log.dirs": `${resolve("/a-core-2")},${resolve("/b-core-2")}`,
  });
  expect(third!.properties).not.toHaveProperty(["leader.replication.throttled.rate"]);
});

test("ports that would meet, or that do not exist, are refused", () => {
  expect(() => plan({})).toThrow("PLAINTEXT of core 1 would have port 9093, as the listener CONTROLLER does");
  expect(() => plan({ "blumfeld.cores.port.step": 20_000 })).toThrow("core 3 would have port 69092, above 65535");
});

test("the doctor names the broker whose event loop is overloaded", () => {
  const page = 'nodejs_eventloop_utilization{broker="1"} 0.8\nnodejs_eventloop_utilization{broker="1001"} 0.93\n';
  expect(findingsIn("kafka1", page).map(({ text }) => text)).toEqual(["kafka1, broker 1001 is busy 93 % of the time"]);
});
