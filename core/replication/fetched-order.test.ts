// Tests which fetched batches a follower believes. Its log ends at offset 10 in epoch 2, and its leader has epoch 5.
import { expect, test } from "vitest";
import { RecordBatchBuilder } from "../model/index.ts";
import { fetchedOrder } from "./fetched-order.ts";

function batchOf(text: string): Buffer {
  const [offset, epoch] = text.split("@");
  const builder = new RecordBatchBuilder();
  builder.append(0, "key", "value");
  const batch = Buffer.from(builder.build());
  batch.writeBigInt64BE(BigInt(offset!));
  batch.writeInt32BE(Number(epoch), 12);
  return batch;
}

test.each([
  ["10@2 11@2", 2, null],
  ["10@2 11@5", 2, null],
  ["12@3 13@3", 2, null],
  ["12@2 15@2", 1, null],
  ["10@2 11@3", 1, null],
  ["10@2 10@2", 1, null],
  ["10@2 75@2 12@2", 1, null],
  ["10@2 11@3 12@2", 1, null],
  ["11@5", 0, "offset 11 in leader epoch 5"],
  ["74@2 11@2", 0, "offset 74 in leader epoch 2"],
  ["9@2 11@2", 0, "offset 9 in leader epoch 2"],
  ["10@1", 0, "offset 10 in leader epoch 1"],
  ["10@6 11@6", 0, "offset 10 in leader epoch 6"],
])("of the batches %s, %i are trusted", (text, count, doubt) => {
  const batches = text.split(" ").map(batchOf);
  const order = fetchedOrder(Buffer.concat(batches), { fetchOffset: 10, lastFetchedEpoch: 2, leaderEpoch: 5 });
  expect(order).toEqual({ trustedBytes: count * batches[0]!.length, doubt });
});
