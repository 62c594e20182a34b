import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { settledOrAborted, sleep, timedOut, unlessAborted, within } from "./waiting.ts";

/** Timers that fire only when the test says so. */
function heldTimers() {
  const pending = new Set<() => void>();
  const after = (_: number, callback: () => void) => {
    pending.add(callback);
    return { cancel: () => void pending.delete(callback) };
  };
  return { after, pending, fire: () => [...pending].map((callback) => callback()) };
}
const never = new Promise<never>(() => {});

test("a wait that has ended leaves no listener on the signal", async () => {
  const { signal } = new AbortController();
  const timers = heldTimers();
  const sleeps = Array.from({ length: 20 }, () => sleep(timers, 1, signal));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  timers.fire();
  await Promise.all(sleeps);
  await settledOrAborted(Promise.resolve(), signal);
  await expect(settledOrAborted(Promise.reject(new Error("no schema")), signal)).rejects.toThrow("no schema");
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

test("an abort ends the waits that began before it and after it, and cancels their timers", async () => {
  const stop = new AbortController();
  const timers = heldTimers();
  const waits = () => [
    sleep(timers, 60_000, stop.signal),
    settledOrAborted(never, stop.signal),
    unlessAborted(never, stop.signal).catch((reason: unknown) => reason),
  ];
  const before = waits();
  stop.abort("stopped");
  expect(await Promise.all(before)).toEqual([undefined, undefined, "stopped"]);
  expect(await Promise.all(waits())).toEqual([undefined, undefined, "stopped"]);
  expect(timers.pending.size).toBe(0);
});

test("`within` gives the work's result or error, or says that the time is over", async () => {
  const timers = heldTimers();
  expect(await within(timers, 5, Promise.resolve(null))).toBeNull();
  await expect(within(timers, 5, Promise.reject(new Error("refused")))).rejects.toThrow("refused");
  expect(timers.pending.size).toBe(0);
  const late = within(timers, 5, never);
  timers.fire();
  expect(await late).toBe(timedOut);
});
