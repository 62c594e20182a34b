// What the next task finds if a task is killed at some moment.
import { VirtualClock } from "@blumfeld/testing/support/mqtt/virtual-clock.ts";
import { expect, test, vi } from "vitest";
import { RetriableError, type SourceOffset } from "../../api/connector.ts";
import type { Position } from "../../api/record.ts";
import type { ConvertedBatch } from "./delivery.ts";
import { burstMarksMax, SentMarks, type SentMarksOptions } from "./sent-marks.ts";

const partition = { server: "a" };

async function lab(first: Position | null) {
  const clock = new VirtualClock();
  let stored = first;
  const warn = vi.fn();
  const write = vi.fn(async (offsets: readonly SourceOffset[]) => {
    stored = offsets[0]!.offset;
  });
  const control = { clock, timers: clock.timersOf({ isAlive: true }), logger: { warn } };
  const options = { control, offsets: { write, newest: async () => [stored] }, timeoutMs: 5000 };
  async function start(task = {}) {
    const marks = new SentMarks(options as unknown as SentMarksOptions);
    const [from] = await marks.newest([partition]);
    const send = (sourceOffset: Position, converted = [{}]) =>
      marks.beforeSend({ polled: [{ sourceOffset }], converted } as unknown as ConvertedBatch, task);
    return { marks, from, send };
  }
  return { ...(await start()), clock, start, warn, write, left: async () => (await start()).marks.inherited };
}

test("a mark is stored before its records, and goes when the offset reaches it", async () => {
  const first = { at: 1, row: 2, file: "f" };
  const { left, marks, send, start } = await lab(first);
  const offset = { at: 2n ** 60n, file: "f" };
  await send(offset);
  expect([(await start()).from, await left()]).toEqual([first, { offset, isExact: true }]);
  await marks.write([{ partition, offset }]);
  expect(await left()).toBeNull();
});

test.each([
  [{}, 1000],
  [{ state: "x".repeat(2988) }, 3000],
])("a busy task stores inexact marks at intervals, until it is quiet (%#)", async (first, intervalMs) => {
  const { clock, left, send, write } = await lab(first);
  for (let at = 0; at <= 99; at++) await send({ at });
  clock.run(intervalMs - 1);
  expect(await left()).toEqual({ offset: { at: burstMarksMax }, isExact: false });
  clock.run(1);
  expect(await left()).toEqual({ offset: { at: 99 }, isExact: false });
  clock.run(9 * intervalMs);
  expect(await left()).toEqual({ offset: { at: 99 }, isExact: true });
  expect(write).toHaveBeenCalledTimes(burstMarksMax + 3);
  await send({ at: 100 });
  expect(await left()).toEqual({ offset: { at: 100 }, isExact: true });
});

test.each([false, true])("the end of a task makes its mark exact, unless it was closed (%s)", async (isClosed) => {
  const { left, marks, send } = await lab({});
  for (let at = 0; at <= 99; at++) await send({ at });
  await marks.write([{ partition, offset: { at: 99 } }]);
  if (isClosed) marks.close();
  await marks.settle();
  expect(await left()).toEqual(isClosed ? { offset: { at: 99 }, isExact: false } : null);
});

test.each([
  [
    { at: 1, "blumfeld.state": "new" },
    { offset: { at: 5 }, isExact: true },
  ],
  [{ at: 6 }, null],
])("an inherited mark stays until the task moves on: %j", async (offset, expected) => {
  const { left, send, start, write } = await lab({ at: 1 });
  await send({ at: 5 });
  const next = await start();
  await next.send(offset, []);
  expect(write).toHaveBeenCalledOnce();
  await next.marks.write([{ partition, offset }]);
  expect(await left()).toEqual(expected);
});

test("a mark needs a stored offset, and a failed write holds its batch back", async () => {
  const { left, marks, send, write } = await lab(null);
  await send({ at: 1 });
  expect(write).not.toHaveBeenCalled();
  await marks.write([{ partition, offset: { at: 1 } }]);
  write.mockRejectedValueOnce(new Error("away"));
  await expect(send({ at: 2 })).rejects.toThrow(RetriableError);
  await send({ at: 2 });
  expect(await left()).toEqual({ offset: { at: 2 }, isExact: true });
});

test("after a failed write at an interval, a busy task sends only when a mark is stored", async () => {
  const { clock, left, send, warn, write } = await lab({});
  for (let at = 0; at <= 99; at++) await send({ at });
  write.mockRejectedValueOnce(new Error("away")).mockRejectedValueOnce(new Error("still away"));
  clock.run(1000);
  await new Promise(setImmediate);
  expect(warn).toHaveBeenCalledExactlyOnceWith({ error: expect.stringContaining("away") }, expect.any(String));
  await expect(send({ at: 100 })).rejects.toThrow("still away");
  await send({ at: 100 });
  await send({ at: 101 });
  expect(await left()).toEqual({ offset: { at: 100 }, isExact: false });
});

test("a write that hangs fails at the timeout", async () => {
  const { clock, send, write } = await lab({});
  write.mockImplementationOnce(
    (_offsets, signal?: AbortSignal) =>
      new Promise<void>((_, reject) => signal!.addEventListener("abort", () => reject(signal!.reason))),
  );
  const sending = send({ at: 1 });
  clock.run(5000);
  await expect(sending).rejects.toThrow("not stored within offset.flush.timeout.ms=5000");
});

test("an offset without a mark is stored as it is, and settling then writes nothing", async () => {
  const { marks, write } = await lab({ at: 1 });
  await marks.write([{ partition, offset: { at: 2 } }]);
  await marks.settle();
  expect(write.mock.calls.map(([offsets]) => offsets)).toEqual([[{ partition, offset: { at: 2 } }]]);
});

test("a later mark does not bring back a removed offset", async () => {
  const { marks, send, start, warn } = await lab({ at: 1 });
  await send({ at: 2 });
  await marks.write([{ partition, offset: null }]);
  await send({ at: 3 });
  expect((await start()).from).toBeNull();
  expect(warn).not.toHaveBeenCalled();
});

test("records at the stored offset replace an inherited mark if the task cannot order offsets", async () => {
  const { left, send, start } = await lab({ at: 1 });
  await send({ at: 5 });
  await (await start()).send({ at: 1 });
  expect(await left()).toBeNull();
});

test("an inherited mark outlasts the records and offsets of a replay", async () => {
  const { left, send, start } = await lab({ at: 1 });
  await send({ at: 5 });
  const next = await start({ isBefore: (offset: Position, sent: Position) => Number(offset.at) < Number(sent.at) });
  await next.send({ at: 3 });
  await next.marks.write([{ partition, offset: { at: 3 } }]);
  expect(await left()).toEqual({ offset: { at: 5 }, isExact: true });
  await next.send({ at: 6 });
  expect(await left()).toEqual({ offset: { at: 6 }, isExact: true });
});

test.each([
  ["blumfeld.tables", 16_384, true],
  ["blumfeld.tables", 16_385, false],
  ["gtids", 16_385, true],
])("a mark has the field %s of %i characters: %s", async (name, length, isInMark) => {
  const { left, send } = await lab({ at: 1, [name]: "former" });
  const value = "x".repeat(length);
  await send({ at: 2, [name]: value });
  expect((await left())?.offset).toEqual({ at: 2, [name]: isInMark ? value : "former" });
});
