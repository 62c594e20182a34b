// A record whose schema cannot be fetched waits if the registry is unavailable.
import { type Message, string } from "@blumfeld/client";
import { withFailureClass } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { fetchFailures } from "../task/fetching-serdes.ts";
import { RecordPreparation } from "./record-preparation.ts";

test.each([
  ["unavailable", Number.POSITIVE_INFINITY, [0, 300, 900], false],
  ["unavailable", 300, [0, 300], true],
  ["unavailable", 0, [0], true],
  ["configuration", Number.POSITIVE_INFINITY, [0], true],
] as const)("the class %s with the limit %d is tried at %j", async (failureClass, outageMsMax, timesMs, hasFailed) => {
  let nowMs = 0;
  const askedMs: number[] = [];
  const error = withFailureClass(new Error("failed"), failureClass);
  const prepareRead = () => (askedMs.push(nowMs) < 3 ? Promise.reject(error) : null);
  const topology = { nodes: new Map([["in", { kind: "source", name: "in", topics: /a/, serdes: {} }]]) };
  const streams = { applicationId: "app", defaultKeySerde: string(), defaultValueSerde: { ...string(), prepareRead } };
  const options = { clock: { monotonicMs: () => nowMs }, logger: silentLogger, outageMsMax };
  const preparation = new RecordPreparation(topology as never, streams as never, options);
  const message = { topic: "a", partition: 0, key: null, value: Buffer.of(0) } as Message;
  const ready = [...preparation.next([message])];
  while (nowMs < 1000) {
    await new Promise(setImmediate);
    nowMs += 100;
    ready.push(...preparation.next([]));
  }
  expect([ready, askedMs, fetchFailures.has(message)]).toEqual([[message], timesMs, hasFailed]);
});
