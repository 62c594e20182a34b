import { ReadCounter } from "@blumfeld/testing/support/counted-work.ts";
import { expect, test } from "vitest";
import { TimedRows } from "./timed-rows.ts";

test("rows are found by their times, and returned in the order of their arrival", () => {
  const rows = new TimedRows<{ id: number; time: number }>();
  for (const [id, time] of [5, 3, 9, 3, 7, 1].entries()) rows.add({ id, time });
  expect(rows.between(3, 7).map(({ id }) => id)).toEqual([0, 1, 3, 4]);
  expect(rows.takeUntil(3).map(({ id }) => id)).toEqual([1, 3, 5]);
  rows.add({ id: 6, time: 2 });
  expect([rows.size, rows.firstTime, [...rows].map(({ time }) => time)]).toEqual([4, 2, [2, 5, 7, 9]]);
});

test("the work for a row hardly grows with the number of rows that wait", () => {
  const readsPerRow = (waiting: number): number => {
    const counter = new ReadCounter();
    const rows = new TimedRows<{ id: number; time: number }>();
    for (let id = 0; id < 2 * waiting; id++) {
      rows.add(counter.watch({ id, time: id }));
      rows.between(id - 1, id);
      rows.takeUntil(id - waiting);
    }
    return counter.count / waiting;
  };
  expect(readsPerRow(2000)).toBeLessThan(2 * readsPerRow(100));
});
