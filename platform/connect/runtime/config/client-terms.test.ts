import { KafkaError, Producer, producerOptionsFromProperties } from "@blumfeld/client";
import { ErrorCode, type ErrorName } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { Secrets } from "./secrets.ts";

const traceOf = (error: unknown): string => new Secrets([]).trace(error).replace(/^\s+at .*\n?/gm, "");

test("no next step of the client names one of its options", () => {
  const own = ["DELIVERY_TIMEOUT", "BUFFER_FULL", "RECORD_TOO_LARGE", "NO_POSITION", "LOG_TRUNCATED"];
  const traces = [...Object.keys(ErrorCode), ...own.map((name) => `CLIENT_${name}`)].map((code) =>
    traceOf(new KafkaError({ code: code as ErrorName, message: "failed (SOME_CODE)", retriable: false })),
  );
  expect(traces.join("\n").match(/\b[a-z]+[A-Z]\w*/g)).toBeNull();
  expect(traces.at(-3)).toContain("raise producer.override.max.request.size and the topic's max.message.bytes");
});

test("a message names the properties that were set", () => {
  const { options } = producerOptionsFromProperties({ "bootstrap.servers": "127.0.0.1:1", "delivery.timeout.ms": "5" });
  expect(() => {
    try {
      new Producer(options);
    } catch (error) {
      throw new Error(traceOf(error));
    }
  }).toThrow("producer.override.delivery.timeout.ms=5 is below producer.override.linger.ms + request.timeout.ms");
});

test("the names of a user's fields stay", () => {
  expect(traceOf(new Error("the field groupId is missing"))).toContain("groupId");
});
