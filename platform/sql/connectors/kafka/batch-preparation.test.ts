// Tests which failures of a preparation are held against a record.
import { withFailureClass } from "@blumfeld/core/base";
import { expect, test } from "vitest";
import { BatchPreparation } from "./batch-preparation.ts";
import { failedRecordOf } from "./failed-record.ts";

test("a record's own failure is kept for its offset, whether it is thrown or comes later", async () => {
  const preparation = new BatchPreparation();
  preparation.add(0, () => null);
  expect(preparation.ended()).toBeNull();
  preparation.add(1, () => JSON.parse("{"));
  preparation.add(2, () => Promise.reject(new RangeError("no such schema")));
  preparation.add(3, () => Promise.resolve());
  await preparation.ended();
  expect(Object.fromEntries(preparation.failures)).toEqual({ 1: expect.any(SyntaxError), 2: expect.any(RangeError) });
});

test.each(["unavailable", "configuration"] as const)("no record can be skipped for the class %s", async (given) => {
  const cause = withFailureClass(new Error("failed"), given);
  const preparation = new BatchPreparation();
  preparation.add(0, () => Promise.reject(cause));
  await expect(preparation.ended()).rejects.toBe(cause);
  expect(failedRecordOf(new Error("a-0, offset 0: failed", { cause }))).toBeNull();
});
