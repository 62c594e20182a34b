import { expect, test } from "vitest";
import { cutTransactions, type TransactionPart } from "./transaction-cut.ts";

const momentMs = 100;

/** A part of the only producer. `markerMs` is null while it is open. */
function part(partition: string, firstMs: number, markerMs: number | null, markerEpoch = 0): TransactionPart {
  const commit =
    markerMs === null
      ? null
      : {
          offset: 0,
          checkpointIndex: 0,
          atMs: markerMs,
          epoch: markerEpoch,
          isDue: markerMs <= momentMs,
          isSettled: false,
        };
  return { producerId: 1, epoch: 0, partition, firstOffset: 0, firstCheckpoint: 0, firstMs, lastMs: firstMs, commit };
}

const takenOf = (parts: readonly TransactionPart[], isSteady = false): (number | undefined)[] =>
  cutTransactions(parts, () => isSteady).taken.map(({ commit }) => commit?.atMs);

test("a transaction whose markers lie on both sides of the moment is left out whole", () => {
  expect(takenOf([part("a", 10, 20), part("b", 11, 21), part("a", 30, 99), part("b", 31, 101)])).toEqual([20, 21]);
  expect(takenOf([part("a", 30, 99), part("b", 31, null)])).toEqual([]);
});

test("with transactions v2, all parts of an epoch go together", () => {
  expect(takenOf([part("a", 10, 20, 1), part("b", 30, 101, 1)])).toEqual([]);
});

test("the times of old events prove no cut, but a steady producer does", () => {
  const parts = [part("a", 0, 20), part("b", 0, 21), part("a", 0, 120), part("b", 0, 121)];
  expect(takenOf(parts)).toEqual([]);
  expect(takenOf(parts, true)).toEqual([20, 21]);
});

test("a producer whose clock is ahead proves nothing by its timestamps", () => {
  expect(takenOf([part("a", 100, 99), part("b", 100, 101)])).toEqual([]);
});
