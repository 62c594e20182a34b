import { expect, test } from "vitest";
import { backoffMs, clientBackoffMs } from "./backoff.ts";

test("the delay doubles up to the maximum, and stays a number after any count of attempts", () => {
  expect([0, 1, 2, 3, 4, 5000].map((attempt) => backoffMs(100, 1000, attempt))).toEqual([
    100, 200, 400, 800, 1000, 1000,
  ]);
  expect(backoffMs(0, 1000, 5000)).toBe(0);
});

test("a client's delay lies within 20 % of the plain one, as KIP-580 says", () => {
  const delayAt = (drawn: number, maxMs: number): number =>
    Math.round(clientBackoffMs({ initialMs: 100, maxMs }, 2, { uint32: () => drawn, bytes: Buffer.alloc }));
  expect([0, 2 ** 31, 2 ** 32 - 1].map((drawn) => delayAt(drawn, 1000))).toEqual([320, 400, 480]);
  expect(delayAt(2 ** 31, 50)).toBe(100);
});
