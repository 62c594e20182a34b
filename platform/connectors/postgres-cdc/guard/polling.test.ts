// The polling of the publication outlasts errors.
import { expect, test, vi } from "vitest";
import { pollPublication } from "./polling.ts";

test("a lost connection is opened again, and a locked table does not keep the next one published", async () => {
  const stop = new AbortController();
  const query = vi
    .fn()
    .mockRejectedValueOnce(new Error("lost"))
    .mockResolvedValueOnce([{ entry: "a" }, { entry: "b" }])
    .mockRejectedValueOnce(new Error("lock timeout"))
    .mockResolvedValue([]);
  const close = vi.fn();
  const connect = vi.fn(async () => ({ query, close, version: 150_000 }));
  const warn = vi.fn();
  const pauses: number[] = [];
  const after = (delayMs: number, callback: () => void) => {
    queueMicrotask(pauses.push(delayMs) < 3 ? callback : () => stop.abort());
    return { cancel() {} };
  };
  await pollPublication({
    database: { connect },
    publication: "own",
    timers: { after },
    logger: { warn },
    signal: stop.signal,
  });
  expect(query).toHaveBeenCalledWith('SET LOCAL lock_timeout = 1200; ALTER PUBLICATION "own" DROP TABLE ONLY b');
  expect([connect, close, warn].map(({ mock }) => mock.calls.length)).toEqual([2, 2, 3]);
  expect(pauses).toEqual([1000, 1000, 1000]);
});
