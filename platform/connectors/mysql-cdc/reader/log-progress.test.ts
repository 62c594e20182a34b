// Tests the marks of the binlog: how they are taken, and when they are passed.
import { expect, test, vi } from "vitest";
import { LogPosition } from "../position/log-position.ts";
import { logEndReader } from "./log-end.ts";
import { LogProgress } from "./log-progress.ts";

const at = (position: number, file = "bin.1") => ({ file, position, gtids: null, eventsDone: 0, rowsDone: 0 });

test("a mark is passed when the reader has come to its file and position", () => {
  const reader = { hasCaughtUp: true, position: new LogPosition(at(4), false), readEnd: 99 };
  const progress = new LogProgress(reader as never, false);
  expect(progress.passedMs()).toBeNull();
  for (const [timeMs, end] of [at(100), at(200), at(50, "bin.2")].entries()) progress.marks.add({ timeMs, end });
  expect(progress.passedMs()).toBeNull();
  Object.assign(reader, { readEnd: 200, hasCaughtUp: false });
  expect(progress.passedMs()).toBeNull();
  reader.hasCaughtUp = true;
  expect(progress.passedMs()).toBe(1);
  expect(progress.passedMs()).toBeNull();
});

test("the connection for marks is kept until it fails", async () => {
  const query = vi.fn(async () => [["bin.1", "100"]]).mockRejectedValueOnce(new Error("lost"));
  const sessions = { connect: vi.fn(async () => ({ query }) as never), end: vi.fn() };
  const readEnd = logEndReader(sessions, { isMariadb: false, version: 80_400 } as never);
  await expect(readEnd()).rejects.toThrow("lost");
  expect([await readEnd(), await readEnd()]).toEqual([at(100), at(100)]);
  expect(sessions.connect).toHaveBeenCalledTimes(2);
  expect(sessions.end).toHaveBeenCalledOnce();
});

test("a reading of a table is told once, when the reader has come to its place", async () => {
  const reader = { hasCaughtUp: true, position: new LogPosition(at(4), false), readEnd: 0 };
  const progress = new LogProgress(reader as never, false);
  const calls: number[] = [];
  const reached = progress.reach(at(100), new AbortController().signal, () => calls.push(reader.readEnd));
  for (reader.readEnd of [99, 100, 101]) progress.onPause();
  expect(calls).toEqual([100]);
  expect(await reached).toMatchObject(at(4));
});
