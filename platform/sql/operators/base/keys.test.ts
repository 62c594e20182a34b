import { expect, test } from "vitest";
import { keyOfValue } from "./keys.ts";

test("values of a program have the same key only if they are equal", () => {
  const day = (number: number): Date => new Date(Date.UTC(2026, 2, number));
  const different = [
    { day: day(1) },
    { day: day(2) },
    { day: null },
    { keys: 1 },
    { keys: 2 },
    new Set(["a"]),
    new Set(["a", "b"]),
    new Map([["a", 1]]),
    new Map([["a", 2]]),
  ];
  expect(new Set(different.map(keyOfValue)).size).toBe(different.length);
  expect(keyOfValue({ a: 1, b: day(1) })).toBe(keyOfValue({ b: day(1), a: 1 }));
  expect(keyOfValue({ day: undefined })).toBe(keyOfValue({ day: null }));
  expect(keyOfValue(new Set(["b", "a"]))).toBe(keyOfValue(new Set(["a", "b"])));
});
