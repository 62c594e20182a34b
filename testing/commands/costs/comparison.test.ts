// Tests how strace's lines are counted, and which growth fails the check.
import { expect, test } from "vitest";
import { type Cost, compare, tableOf } from "./comparison.ts";
import type { Counts } from "./counted-process.ts";
import { countTrace } from "./trace.ts";

const costWith = (changed: Partial<Counts>): Cost => ({
  workload: "produce",
  process: "broker",
  stepCount: 100,
  counts: {
    calls: { read: 600, write: 400 },
    fetches: 0,
    wakeUps: 100,
    heapBytes: 150_000,
    bufferBytes: 50_000,
    ...changed,
  },
});

test.each<[Partial<Counts>, string[]]>([
  [{ heapBytes: 170_000, calls: { read: 700, write: 400 } }, []],
  [{ heapBytes: 170_001 }, ["allocated bytes"]],
  [{ bufferBytes: 70_001 }, ["allocated bytes"]],
  [{ calls: { read: 600, write: 400, statx: 101 } }, ["system calls"]],
  [{ calls: { writev: 1000 }, heapBytes: 0, bufferBytes: 200_000, wakeUps: 200, fetches: 100 }, []],
])("%j fails %j", (changed, names) => {
  const { figures } = compare(costWith({}), costWith(changed));
  expect(figures.filter(({ hasFailed }) => hasFailed).map(({ name }) => name)).toEqual(names);
});

test("a fixed bound for the fetch rounds holds even if the other build exceeds it", () => {
  const hasFailed = (fetches: number) =>
    compare(costWith({ fetches: 100 }), { ...costWith({ fetches }), fetchRoundsMax: 0.5 }).figures.at(-1)!.hasFailed;
  expect([50, 51].map(hasFailed)).toEqual([false, true]);
});

test("the table has the figures for each step, and omits rare calls", () => {
  const table = tableOf(compare(costWith({}), costWith({ calls: { read: 600, writev: 599, close: 1 } })));
  expect(table.trim().replace(/ +/g, " ").split("\n").toSpliced(1, 1)).toEqual([
    "broker: produce",
    "allocated bytes 2,000 2,000 0.0 %",
    " buffers 500.00 500.00 0.0 %",
    "system calls 10.00 12.00 +20.0 % FAILED: above 10 %",
    " read 6.00 6.00 0.0 %",
    " write 4.00 0.00 -100.0 %",
    " writev 0.00 5.99 new",
    "wake-ups 1.00 1.00 0.0 %",
  ]);
});

test("an interrupted call counts once, and only a Fetch request is a fetch", () => {
  const trace = String.raw`71    read(27, "\x00\x00\x00\x2c\x00\x01\x00\x12"..., 65536) = 48
71    read(27, "\x00\x00\x00\x2c\x00\x00\x00\x0c"..., 65536) = 48
71    writev(27, [{iov_base="\x00\x00\x00\x2c\x00\x01\x00\x0b"..., iov_len=48}], 1) = 48
72    fsync(9 <unfinished ...>
71    pwrite64(9, "\x00\x00\x00\x00\x00\x01\x00\x12"..., 80, 0) = 80
72    <... fsync resumed>) = 0
72    +++ exited with 0 +++
`;
  expect(countTrace(trace)).toEqual({ calls: { read: 2, writev: 1, fsync: 1, pwrite64: 1 }, fetches: 2 });
});
