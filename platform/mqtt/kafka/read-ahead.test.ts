// Tests the limit for reading beyond an unacknowledged message.
import { expect, test } from "vitest";
import { ReadAhead } from "./read-ahead.ts";

test("reading pauses when too much was read beyond the oldest unacknowledged record, and goes on in order", () => {
  let isPaused = false;
  const ahead = new ReadAhead(30, {
    pause() {
      isPaused = true;
    },
    resume() {
      isPaused = false;
    },
  });
  const delivered: number[] = [];
  let acknowledgeFirst = (): void => {};
  for (const number of [1, 2, 3, 4, 5])
    ahead.add(10, (done) => {
      delivered.push(number);
      if (number === 1) acknowledgeFirst = done;
      else done();
    });
  expect([delivered, isPaused]).toEqual([[1, 2, 3], true]);
  acknowledgeFirst();
  expect([delivered, isPaused]).toEqual([[1, 2, 3, 4, 5], false]);
});
