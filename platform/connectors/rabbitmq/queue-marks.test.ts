// Tests up to when queues count as read.
import { expect, test } from "vitest";
import { QueueMarks } from "./queue-marks.ts";

test("a time is proven when each queue's delivered and ready messages of then are polled", async () => {
  const marks = new QueueMarks(["busy", "quiet"]);
  const checkQueue = async (queue: string) => ({ queue, consumerCount: 1, messageCount: queue === "busy" ? 1 : 0 });
  marks.onDelivered("busy");
  await marks.take({ checkQueue }, { wallMs: () => 100 });
  for (const queue of ["quiet", "busy", "busy"]) marks.onDelivered(queue);
  await marks.take({ checkQueue }, { wallMs: () => 200 });
  marks.onDelivered("busy");
  for (const expected of [null, null, 100, 100, 200]) {
    marks.onPolled(1);
    expect(marks.completeUpToMs()).toBe(expected);
  }
});

test.each([true, false])(
  "a queue hides its end until it delivers, and then if it is a stream: %s",
  async (isStream) => {
    const marks = new QueueMarks(["events", "quiet"]);
    const checkQueue = async (queue: string) => ({ queue, consumerCount: 1, messageCount: queue === "events" ? 5 : 0 });
    await marks.take({ checkQueue }, { wallMs: () => 100 });
    expect(marks.isEndHidden).toBe(true);
    marks.onDelivered("events", isStream);
    expect(marks.isEndHidden).toBe(isStream);
  },
);
