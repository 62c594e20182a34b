// Many tests assert by waiting, so a wait must never pass if its condition has not held.
import { expect, test } from "vitest";
import { eventually, poll, until } from "./waiting.ts";

const briefly = { timeout: 0, interval: 1 };
const fail = () => Promise.reject(new Error("not yet"));

test("a wait ends with the first attempt that succeeds", async () => {
  let count = 0;
  await until(async () => ++count >= 3);
  expect(count).toBe(3);
  expect(await eventually(async () => (++count < 6 ? fail() : count))).toBe(6);
});

test("a wait whose time is over reports what it last saw", async () => {
  await expect(until(async () => false, { ...briefly, what: () => "a leader" })).rejects.toThrow("0 s: a leader");
  await expect(eventually(fail, briefly)).rejects.toThrow("not yet");
  expect(await poll(() => 0, Boolean, briefly)).toBe(0);
});

test("a condition that throws is not tried again", () => expect(until(fail)).rejects.toThrow("not yet"));
