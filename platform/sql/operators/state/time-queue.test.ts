import { expect, test } from "vitest";
import { TimeQueue } from "./time-queue.ts";

test("things that do not wait any more leave the queue long before their time", () => {
  const last = new Map<string, number>();
  const queue = new TimeQueue<string>({ isWaiting: (name, time) => last.get(name) === time });
  // Each element replaces the timer of its key by a later one. Programs do this to notice when a key gets no more elements.
  for (let time = 0; time < 50_000; time++) {
    const name = `key ${time % 10}`;
    last.set(name, time);
    queue.add(time, name);
  }
  expect(queue.size).toBeLessThan(2_000);
  const due = [...queue.takeUntil(50_000)].filter(({ time, what }) => last.get(what) === time);
  expect(due.map(({ time }) => time)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map((each) => 49_990 + each));
});
