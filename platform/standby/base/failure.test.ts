import type { KafkaError } from "@blumfeld/client";
import { expect, test } from "vitest";
import { isTransient, someNames, throwFirst } from "./failure.ts";

test("an error is transient if it is retriable, or if the cluster is unavailable", () => {
  const errors = [
    { retriable: true, failureClass: "configuration" },
    { retriable: false, failureClass: "unavailable" },
    { retriable: false, failureClass: "configuration" },
  ] as KafkaError[];
  expect(errors.map(isTransient)).toEqual([true, true, false]);
});

test("an error is thrown although the results before it are fine", () => {
  expect(() => throwFirst([{ error: null }, { error: new Error("second") as KafkaError }])).toThrow("second");
});

test("a message lists five names", () => {
  expect(someNames([..."ABCDEFGH"]).match(/[A-H]/g)).toEqual([..."ABCDE"]);
});
