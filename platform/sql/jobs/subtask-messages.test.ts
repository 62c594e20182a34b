import { failureClassOf, withFailureClass } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { receivedError, sentError } from "./subtask-messages.ts";

test.each(["record", "unavailable", "configuration"] as const)("the class %s reaches the other thread", (given) => {
  const error = new Error("in-0, offset 1: failed", { cause: withFailureClass(new Error("why"), given) });
  expect(failureClassOf(receivedError(structuredClone(sentError(error))))).toBe(given);
});
