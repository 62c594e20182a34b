import { seededRandom } from "@blumfeld/core/base";
import { MemoryStore } from "@blumfeld/state";
import { ReadCounter } from "@blumfeld/testing/support/counted-work.ts";
import { expect, test } from "vitest";
import { finish } from "../base/backlog.ts";
import { byArrival, RowsByTime } from "./rows-by-time.ts";
import { ScratchStore } from "./scratch-store.ts";
import { StateRecord } from "./state-table.ts";
import { TimedRows } from "./timed-rows.ts";
import { plainOnly } from "./value-codec.ts";

class Reading extends StateRecord {
  readonly time: number;

  constructor(time: number) {
    super();
    this.time = time;
  }
}

test("rows are found by their times, whether they are in memory or on disk", () => {
  const random = seededRandom(3);
  const scratch = new ScratchStore(new MemoryStore(), plainOnly);
  const rows = RowsByTime.open<Reading>(
    { host: { now: () => 0 }, tables: [] },
    { save: ({ time }) => [time], make: ([time]) => new Reading(time as number), keyOf: () => "key" },
  );
  const idsOf = (found: Iterable<{ id: number }>): number[] => Array.from(found, ({ id }) => id);
  const someTime = (): number => random.below(400) / 2 - 100;
  let all: { id: number; time: number }[] = [];
  for (let id = 0; id < 3000; id++) {
    const time = someTime();
    rows.add("key", new Reading(time));
    all.push({ id, time });
    if (id % 1400 === 1399) finish(rows.table.evict(scratch));
    if (id % 50 > 0) continue;
    const from = someTime();
    const within = all.filter((row) => row.time >= from && row.time <= from + 2);
    const ordered = all.toSorted((one, other) => one.time - other.time);
    expect(idsOf(byArrival(rows.between("key", from, from + 2)))).toEqual(idsOf(within));
    expect(rows.first("key")?.id).toBe(ordered[0]?.id);
    expect(rows.first("key", from)?.id).toBe(ordered.find((row) => row.time >= from)?.id);
    expect(rows.lastUntil("key", from)?.id).toBe(ordered.findLast((row) => row.time <= from)?.id);
    for (const row of rows.between("key", from, from + 2)) rows.remove("key", row);
    all = all.filter((row) => !within.includes(row));
  }
  expect([rows.table.count, rows.first("other")]).toEqual([all.length, undefined]);
});

test("the work for a row hardly grows with the number of rows that wait", () => {
  const readsPerRow = (waiting: number): number => {
    const counter = new ReadCounter();
    const rows = new TimedRows({ id: -1, time: -1 });
    for (let id = 0; id < 2 * waiting; id++) {
      rows.add(counter.watch({ id, time: id }));
      rows.between(id - 1, id);
      if (id >= waiting) rows.remove(rows.first!);
    }
    return counter.count / waiting;
  };
  expect(readsPerRow(2000)).toBeLessThan(2 * readsPerRow(100));
});
