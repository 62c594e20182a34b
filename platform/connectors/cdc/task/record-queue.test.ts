// Tests when a poll waits for further records.

import type { SourceRecord } from "@blumfeld/connect";
import { systemClock } from "@blumfeld/host/process";
import { expect, onTestFinished, test, vi } from "vitest";
import { StateMarks } from "../resync/state-marks.ts";
import { type ChangeTaskOptions, startChangeTask } from "./change-task.ts";
import { RecordQueue } from "./record-queue.ts";

interface Case extends Partial<Pick<ChangeTaskOptions, "config" | "gatherMsMax">> {
  /** How many polls with one record each come first. */
  readonly pollCount?: number;
  /** How many records arrive 5 ms later. */
  readonly count?: number;
  readonly bytes?: number;
  /** What happens after they have arrived. */
  readonly after?: (queue: RecordQueue) => void;
}

test.each<[string, number, Case]>([
  ["a few changes", 5, { pollCount: 3 }],
  ["a steady stream", 500, {}],
  ["a steady stream of an outbox", 15, { gatherMsMax: 15 }],
  ["a stream that fills a poll", 5, { count: 4, config: { "max.batch.size": "4" } }],
  ["a stream that fills the queue", 5, { count: 4, config: { "max.queue.size": "4" } }],
  ["a large change", 5, { bytes: 600_000 }],
  ["a state that a resync waits for", 5, { after: (queue) => new StateMarks(queue, {}).add({}, {}, () => {}) }],
  ["the end of a snapshot", 5, { after: (queue) => queue.push([{ isMilestone: true } as SourceRecord], 0) }],
  ["the end of the reader", 5, { count: 0, after: (queue) => queue.wake() }],
  ["a short poll.interval.ms", 50, { config: { "poll.interval.ms": "50" } }],
  ["a long poll.interval.ms", 800, { config: { "poll.interval.ms": "800" } }],
  ["a written transaction.boundary", 5, { config: { "transaction.boundary": "poll" } }],
  ["a written linger.ms", 5, { config: { "producer.override.linger.ms": "0" } }],
])(
  "with %s, the records are polled after %i ms",
  async (_, waitMs, { after, bytes = 1, count = 1, pollCount = 11, ...options }) => {
    vi.useFakeTimers();
    const clock = vi.spyOn(systemClock, "monotonicMs").mockImplementation(() => Date.now());
    onTestFinished(() => {
      clock.mockRestore();
      vi.useRealTimers();
    });
    let queue!: RecordQueue;
    const push = (): void => void queue.push([{ sourceOffset: {} } as SourceRecord], bytes);
    const task = startChangeTask({
      reader: {
        run(run) {
          queue = run.queue;
          run.connected();
          return new Promise(() => {});
        },
      },
      config: {},
      from: null,
      signal: new AbortController().signal,
      ...options,
    });
    const beganMs = Date.now();
    for (let polled = 0; polled < pollCount; polled++) await Promise.all([task.poll(), push()]);
    const polling = (async () => {
      do await task.poll();
      while (queue.recordCount > 0);
      return Date.now() - beganMs;
    })();
    await vi.advanceTimersByTimeAsync(5);
    for (let pushed = 0; pushed < count; pushed++) push();
    after?.(queue);
    await vi.advanceTimersByTimeAsync(1000);
    expect(await polling).toBe(waitMs);
  },
);

test("a poll of a task that is ending does not wait", async () => {
  const queue = new RecordQueue({ batchMax: 9, recordsMax: 9, batchBytesMax: 9, bytesMax: 9 });
  expect(await queue.take(3_600_000, AbortSignal.abort())).toEqual([]);
});
