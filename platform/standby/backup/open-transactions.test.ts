import { expect, test } from "vitest";
import { type BatchShape, batchAt } from "../test-support/batches.ts";
import { OpenTransactions } from "./open-transactions.ts";

test("a transaction is open from the file of its first record until its marker", () => {
  const open = new OpenTransactions([
    [1, 2, 7, 4],
    [5, 2, 7, 4],
  ]);
  const read = (sequence: number, ...shapes: BatchShape[]) =>
    open.read(1, 2, Buffer.concat(shapes.map((shape) => batchAt(0, shape).buffer)), sequence);
  read(6, {}, { producerId: 7 }, { producerId: 8 }, { producerId: 9 });
  read(10, { producerId: 9, marker: "abort" }, { producerId: 8 });
  open.forgetTopic(5);
  expect(open.list()).toEqual([
    [1, 2, 7, 4],
    [1, 2, 8, 6],
  ]);
});
