// When a snapshot gives up its locks, with timers that fire at once.
import { expect, test } from "vitest";
import { GaveWay, type LockHolder, watchingLocks } from "./lock-watch.ts";

/** Watches a snapshot that takes a minute. Returns how and when it has ended, and the warnings. */
async function watched(behaviour: (nowMs: () => number) => Partial<LockHolder>) {
  let nowMs = 0;
  let end = (_: Error): void => {};
  const warnings: string[] = [];
  const holder: LockHolder = {
    timers: {
      after(delayMs, callback) {
        nowMs += delayMs;
        queueMicrotask(nowMs < 60_000 ? callback : () => end(new Error("its own end")));
        return { cancel() {} };
      },
    },
    logger: {
      warn(_, message) {
        warnings.push(message);
      },
    },
    isBlocking: async () => true,
    isRepeatable: () => false,
    rowCount: () => nowMs,
    giveWay: () => end(new Error("closed")),
    ...behaviour(() => nowMs),
  };
  const snapshot = new Promise<never>((_, reject) => {
    end = reject;
  });
  const error = await watchingLocks(holder, () => snapshot).catch((cause: Error) => cause);
  await new Promise(setImmediate);
  return [error instanceof GaveWay ? "gave way" : error.message, nowMs, warnings.length];
}

test("a repeatable snapshot gives way as soon as a statement waits", async () => {
  const outcome = await watched((nowMs) => ({ isRepeatable: () => true, isBlocking: async () => nowMs() > 200 }));
  expect(outcome).toEqual(["gave way", 300, 1]);
});

test("another gives way when statements have waited for half a second in all", async () => {
  expect(await watched(() => ({}))).toEqual(["gave way", 500, 1]);
  expect(await watched((nowMs) => ({ isBlocking: async () => nowMs() % 1000 === 0 }))).toEqual(["gave way", 5000, 1]);
  expect(await watched(() => ({ isBlocking: async () => false }))).toEqual(["its own end", 60_000, 0]);
});

test("one that is to keep its locks does so until it has read no row for ten seconds", async () => {
  expect(await watched(() => ({ keepsLocks: true }))).toEqual(["its own end", 60_000, 0]);
  const stalled = await watched((nowMs) => ({ keepsLocks: true, rowCount: () => Number(nowMs() >= 5000) }));
  expect(stalled).toEqual(["gave way", 15_000, 1]);
});

test("a check that fails is logged once and repeated, and a snapshot that stalls meanwhile gives way", async () => {
  const isBlocking = () => Promise.reject(new Error("too many connections"));
  expect(await watched(() => ({ isRepeatable: () => true, isBlocking }))).toEqual(["its own end", 60_100, 1]);
  expect(await watched(() => ({ rowCount: () => 0, isBlocking }))).toEqual(["gave way", 10_100, 2]);
  const recovered = await watched((nowMs) => ({
    isRepeatable: () => true,
    isBlocking: async () => (nowMs() === 100 ? isBlocking() : nowMs() > 2100),
  }));
  expect(recovered).toEqual(["gave way", 2200, 2]);
});
