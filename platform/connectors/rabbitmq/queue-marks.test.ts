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
