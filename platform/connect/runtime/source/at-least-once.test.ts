// Tests how much a source task may send before Kafka has answered, with a producer that answers when the test says so.
import { expect, test } from "vitest";
import type { SourceRecord } from "../../api/record.ts";
import { AtLeastOnce, type AtLeastOnceOptions } from "./at-least-once.ts";
import { activeBytesMax } from "./delivery.ts";

test("a task with large records waits for Kafka long before it has sent many", async () => {
  const answers: ((places: readonly never[]) => void)[] = [];
  const delivery = new AtLeastOnce({
    producer: { send: () => new Promise((resolve) => answers.push(resolve)), close: async () => {} },
    listener: { wantsRecords: false },
  } as unknown as AtLeastOnceOptions);
  const polled = [{ sourcePartition: { server: "a" }, sourceOffset: { at: 1 } }] as unknown as readonly SourceRecord[];
  const converted = [{ topic: "t", value: Buffer.alloc(activeBytesMax / 4) }];
  const rooms = Array.from({ length: 5 }, () => delivery.send({ polled, converted, dropped: [] }));
  expect(rooms.map((room) => room === null)).toEqual([true, true, true, true, false]);
  for (const answer of answers.slice(0, 3)) answer([]);
  await rooms[4];
  expect(delivery.activeCount).toBe(2);
  expect(delivery.send({ polled, converted, dropped: [] })).toBeNull();
});

test("the offset of a milestone is stored as soon as Kafka has all records up to it", async () => {
  const answers: ((places: readonly never[]) => void)[] = [];
  const stored: unknown[] = [];
  const delivery = new AtLeastOnce({
    producer: { send: () => new Promise((resolve) => answers.push(resolve)) },
    listener: { wantsRecords: false, onOffsetCommit() {} },
    offsets: { write: async (offsets: readonly unknown[]) => void stored.push(...offsets) },
    control: { clock: { monotonicMs: () => 0 }, timers: { after: () => ({ cancel() {} }) } },
  } as unknown as AtLeastOnceOptions);
  const send = (at: number, isMilestone: boolean) => {
    const polled = [{ sourcePartition: { server: "a" }, sourceOffset: { at }, isMilestone }];
    const converted = [{ topic: "t", value: Buffer.alloc(1) }];
    return delivery.send({ polled: polled as unknown as readonly SourceRecord[], converted, dropped: [] });
  };
  expect(send(1, false)).toBeNull();
  const flushed = send(2, true);
  for (const answer of answers.toReversed()) answer([]);
  await flushed;
  expect(stored).toEqual([{ partition: { server: "a" }, offset: { at: 2 } }]);
});

test("an error of the task's `committed` fails the task, and is no unhandled rejection", async () => {
  const error = new Error("the channel is closed");
  const results = Promise.resolve([]);
  const onCommitted = (): never => {
    throw error;
  };
  const delivery = new AtLeastOnce({
    producer: { send: () => results },
    listener: { wantsRecords: true, onCommitted },
  } as unknown as AtLeastOnceOptions);
  const polled = [{ sourcePartition: { server: "a" }, sourceOffset: { at: 1 } }] as unknown as readonly SourceRecord[];
  delivery.send({ polled, converted: [{ topic: "t", value: Buffer.alloc(1) }], dropped: [] });
  await results;
  expect(() => delivery.afterPoll()).toThrow(error);
});
