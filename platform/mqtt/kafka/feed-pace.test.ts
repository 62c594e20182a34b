// Tests when the consumer of all messages makes a pause, in virtual time.

import { VirtualClock } from "@blumfeld/testing/support/mqtt/virtual-clock.ts";
import { expect, test } from "vitest";
import { batchBytesMax, batchCountMin, FeedPace, pauseMs } from "./feed-pace.ts";

function paced(hasSubscribers: boolean): { clock: VirtualClock; pace: FeedPace; calls: string[] } {
  const clock = new VirtualClock();
  const calls: string[] = [];
  const consumer = { pause: () => void calls.push("pause"), resume: () => void calls.push("resume") };
  const timers = clock.timersOf({ isAlive: true });
  return { clock, calls, pace: new FeedPace({ clock, timers, consumer, hasSubscribers: () => hasSubscribers }) };
}

test("many small batches without a subscriber cause one pause, after the fetched batches are handed out", () => {
  const { calls, clock, pace } = paced(false);
  for (let count = 0; count < 2 * batchCountMin; count++) pace.onBatch(100);
  expect(calls).toEqual([]);
  clock.run(10 * pauseMs);
  expect(calls).toEqual(["pause", "resume"]);
});

test.each([
  { what: "a client subscribes", hasSubscribers: true, bytes: 100, gapMs: 0 },
  { what: "batches are rare", hasSubscribers: false, bytes: 100, gapMs: pauseMs },
  { what: "batches are large", hasSubscribers: false, bytes: batchBytesMax, gapMs: 0 },
])("there is no pause if $what", ({ bytes, gapMs, hasSubscribers }) => {
  const { calls, clock, pace } = paced(hasSubscribers);
  for (let count = 0; count < 2 * batchCountMin; count++) {
    pace.onBatch(bytes);
    if (gapMs > 0) clock.run(gapMs);
  }
  clock.run(10 * pauseMs);
  expect(calls).toEqual([]);
});

test("a consumer that was closed during its pause is not resumed", () => {
  const { calls, clock, pace } = paced(false);
  for (let count = 0; count < batchCountMin; count++) pace.onBatch(100);
  clock.run(pauseMs / 2);
  pace.close();
  clock.run(10 * pauseMs);
  expect(calls).toEqual(["pause"]);
});
