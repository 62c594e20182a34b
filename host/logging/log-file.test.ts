import { expect, test } from "vitest";
import { LogFile, queuedCharactersMax, slowFileMs, slowLineMs } from "./log-file.ts";

function setUp() {
  const world = {
    nowMs: 0,
    writeMs: 0,
    isDiskSlow: false,
    isCongested: false,
    writes: [] as string[],
    ends: [] as (() => void)[],
  };
  const file = new LogFile({
    monotonicMs: () => world.nowMs,
    isDiskSlow: () => world.isDiskSlow,
    isCongested: () => world.isCongested,
    write(text) {
      world.nowMs += world.writeMs;
      world.writes.push(`now ${text}`);
    },
    writeAsync(text, done) {
      world.writes.push(`later ${text}`);
      world.ends.push(done);
    },
  });
  return { world, file, endWrite: () => world.ends.shift()!() };
}

test("after a slow write, lines go through the thread pool in their order, until the disk has long been fast", () => {
  const { world, file, endWrite } = setUp();
  file.write("a");
  world.writeMs = slowLineMs + 1;
  for (const line of "bcde") file.write(line);
  endWrite();
  endWrite();
  world.nowMs += slowFileMs;
  file.write("f");
  expect(world.writes).toEqual(["now a", "now b", "later c", "later de", "now f"]);
});

test("a slow log directory and a congested page cache are heeded before a line has had to wait", () => {
  const { world, file, endWrite } = setUp();
  world.isDiskSlow = true;
  file.write("a");
  world.isDiskSlow = false;
  file.write("b");
  endWrite();
  endWrite();
  Object.assign(world, { isCongested: true, nowMs: 1_000 });
  file.write("c");
  expect(world.writes).toEqual(["later a", "later b", "later c"]);
});

test("lines that exceed the queue, or wait at the exit, are written at once", () => {
  const { world, file } = setUp();
  world.isCongested = true;
  const long = "x".repeat(queuedCharactersMax);
  for (const line of ["a", "b", long, "c"]) file.write(line);
  file.close();
  file.write("d");
  expect(world.writes).toEqual(["later a", `now b${long}`, "now c", "now d"]);
});
