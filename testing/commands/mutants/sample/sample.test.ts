import { expect, test } from "vitest";
import { computedAtLoading, countDown, sizeOf, whenReady } from "./sample.ts";

test("countDown", () => expect(countDown(2)).toEqual([2, 1]));
test("sizeOf, but not at its bound", () => expect([sizeOf(1), sizeOf(99)]).toEqual(["small", "large"]));
test("whenReady", () => expect(whenReady()).resolves.toBeUndefined());
test("computedAtLoading, with a failure that has no message", () =>
  computedAtLoading === 8 ? Promise.resolve() : Promise.reject({ computedAtLoading }));
