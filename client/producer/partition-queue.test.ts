// Tests how many batches of a partition may be sent while the oldest one is unacknowledged: at most five, including the oldest, since a leader remembers only a
// producer's last five batches.
import { expect, test } from "vitest";
import { ProducerBatch } from "./batch.ts";
import { PartitionQueue } from "./partition-queue.ts";

const identity = { producerId: 7, producerEpoch: 0 };

function batchOf(queue: PartitionQueue, order = queue.nextOrder()): ProducerBatch {
  const batch = new ProducerBatch({ topic: "t", partition: 0, order }, null, 0, 0);
  batch.isClosed = true;
  batch.recordCount = 1;
  return batch;
}

/** The partition's leader has acknowledged a batch of this producer. It had no records, so sequences still begin at 0. */
function knownQueue(): PartitionQueue {
  const queue = new PartitionQueue("t", 0);
  queue.putBack(Object.assign(batchOf(queue, -1), { recordCount: 0 }));
  const { batch } = queue.take(identity);
  queue.leftWire(batch);
  queue.acknowledged(batch);
  return queue;
}

test("no batch can overtake a partition's first, which a new leader would not notice", () => {
  const queue = new PartitionQueue("t", 0);
  for (let index = 0; index < 2; index++) queue.putBack(batchOf(queue));
  queue.take(identity);
  expect(queue.mayGo(identity)).toBe(false);
});

test("batches that follow one whose fate is unknown stop before its repeat would be forgotten", () => {
  const queue = knownQueue();
  for (let index = 0; index < 12; index++) queue.putBack(batchOf(queue));
  const lost = queue.take(identity).batch;
  // The oldest batch was sent to a broker that has failed since, so its request stays unanswered. The partition's next leader acknowledges the later batches
  // one by one.
  let confirmed = 0;
  while (queue.mayGo(identity)) {
    const { batch } = queue.take(identity);
    queue.leftWire(batch);
    queue.acknowledged(batch);
    confirmed++;
  }
  expect(confirmed).toBe(4);
  // Now the request with the oldest batch has failed too. The oldest batch is sent again first, and alone. After that the later batches continue.
  queue.leftWire(lost);
  queue.putBack(lost);
  expect(queue.take(identity).batch).toBe(lost);
  expect(lost.baseSequence).toBe(0);
  queue.leftWire(lost);
  queue.acknowledged(lost);
  expect(queue.mayGo(identity)).toBe(true);
  expect(queue.take(identity).batch.baseSequence).toBe(5);
});

test("the halves of a split batch count as two", () => {
  const queue = knownQueue();
  for (let index = 0; index < 12; index++) queue.putBack(batchOf(queue));
  queue.putBack(batchOf(queue, 0.5));
  while (queue.mayGo(identity)) queue.take(identity);
  expect(queue.onWire.map(({ order }) => order)).toEqual([0, 0.5, 1, 2, 3]);
});
