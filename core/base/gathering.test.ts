import { expect, test } from "vitest";
import { fetchGatherMs, Gathering } from "./gathering.ts";

/** Returns how long each record waits, if all that wait go in one batch. */
function waitsOf(gathering: Gathering, arrivalsMs: readonly number[]): number[] {
  let batchMs = -1;
  return arrivalsMs.map((arrivalMs) => {
    if (arrivalMs > batchMs) {
      batchMs = Math.max(arrivalMs, gathering.endMs);
      gathering.onBatch(batchMs);
    }
    return batchMs - arrivalMs;
  });
}

const every = (stepMs: number, count: number) => Array.from({ length: count }, (_, at) => at * stepMs);

test("a few records in a row, and a record after a pause, go at once", () => {
  const waits = waitsOf(new Gathering(100, 2), [0, 1, 2, 3, 50, 1000, 1001]);
  expect(waits).toEqual([0, 0, 0, 97, 50, 0, 0]);
});

test("a steady stream has one batch for each pause, and no record waits longer", () => {
  const arrivals = every(7, 2000);
  const waits = waitsOf(new Gathering(200), arrivals);
  expect(Math.max(...waits)).toBeLessThanOrEqual(200);
  expect(new Set(waits.map((wait, at) => wait + arrivals[at]!)).size).toBe(14_000 / 200 + 11);
});

test("a step does not delay batches that an earlier step has gathered for longer", () => {
  expect(Math.max(...waitsOf(new Gathering(100, 0), every(200, 50)))).toBe(0);
});

test("batches that could not wait do not lengthen the next pause", () => {
  const gathering = new Gathering(100);
  for (const nowMs of every(1, 500)) gathering.onBatch(nowMs);
  expect(gathering.endMs).toBe(499 + 100);
});

test("fetches gather no longer than the user lets them wait", () => {
  const options = [{}, { fetchBytesMin: 1 }, { fetchWaitMsMax: 20 }, { fetchWaitMsMax: 500 }];
  expect(options.map(fetchGatherMs)).toEqual([100, 0, 20, 100]);
});
