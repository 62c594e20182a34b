import type { RecordMetadata } from "@blumfeld/client";
import { expect, test } from "vitest";
import type { WriteFailure, Written } from "./ports.ts";
import { RetainedWrites } from "./retained-writes.ts";

const refusal: WriteFailure = { code: 0x97, isFinal: true, message: "too large" };
const placeOf = (offset: number) => ({ offset }) as RecordMetadata;

/** A log that answers on demand. The value of a copy is that of its message in upper case. */
function setUp() {
  const written: unknown[] = [];
  const answer = new Map<unknown, Written>();
  const results: Parameters<Written>[] = [];
  const writes = new RetainedWrites({
    isFull: false,
    whenRoom: () => {},
    writeUnacknowledged: ({ value }) => void written.push(value),
    write([record], done) {
      written.push(record!.value);
      answer.set(record!.value, done);
    },
  });
  const recordsOf = (value: string) =>
    [
      { topic: "m", value },
      { topic: "r", value: value.toUpperCase() },
    ] as const;
  return {
    written,
    answer,
    results,
    publish: (value: string) => writes.write("t", ...recordsOf(value), (...result) => void results.push(result)),
    publishWithQos0: (value: string) => writes.writeUnacknowledged("t", ...recordsOf(value)),
  };
}

test("a message that its topic refuses is not retained", () => {
  const { answer, publish, results, written } = setUp();
  publish("a");
  answer.get("a")!(refusal, []);
  expect([written, results]).toEqual([["a"], [[refusal, []]]]);
});

test("a message is acknowledged when its copy is written too", () => {
  const { answer, publish, results } = setUp();
  publish("a");
  answer.get("a")!(null, [placeOf(1)]);
  expect(results).toEqual([]);
  answer.get("A")!(null, [placeOf(2)]);
  expect(results).toEqual([[null, [placeOf(1), placeOf(2)]]]);
});

test("the copies keep the order of the messages, whichever is answered first", () => {
  const { answer, publish, publishWithQos0, written } = setUp();
  publish("a");
  publish("b");
  publishWithQos0("c");
  answer.get("b")!(null, [placeOf(1)]);
  expect(written).toEqual(["a", "b", "c"]);
  answer.get("a")!(null, [placeOf(0)]);
  publishWithQos0("d");
  expect(written).toEqual(["a", "b", "c", "A", "B", "C", "d", "D"]);
});
