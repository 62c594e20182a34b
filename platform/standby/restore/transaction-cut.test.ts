import { expect, test, vi } from "vitest";
import { type Commit, cutTransactions, exactCheckpointOf, type TransactionPart } from "./transaction-cut.ts";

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

test("a later part in the same log, or two checkpoints later, is of another transaction", () => {
  expect(takenOf([part("a", 0, 120), part("a", 0, 20)])).toEqual([20]);
  const withFirstAt = (firstCheckpoint: number) =>
    takenOf([part("a", 0, 20), { ...part("b", 20, 120), firstCheckpoint }]);
  expect([withFirstAt(1), withFirstAt(2)]).toEqual([[], [20]]);
});

const withCommit = (one: TransactionPart, fields: Partial<Commit>) => ({
  ...one,
  commit: { ...one.commit!, ...fields },
});

test("steadiness counts only between the markers on both sides", () => {
  const parts = [20, 21, 120, 121].map((atMs, at) =>
    withCommit(part(`${at}`, 0, atMs), { checkpointIndex: [3, 2, 8, 7][at] }),
  );
  const isSteady = vi.fn(() => true);
  cutTransactions(parts, isSteady);
  expect(isSteady.mock.calls).toEqual([[1, 3, 6]]);
});

test("without a proof after a settled part, the cut is guessed at a late and long pause", () => {
  const cutOf = (...timesMs: number[]) => {
    const parts = timesMs.map((atMs, at) => withCommit(part(`${at}`, 0, atMs), { isSettled: at === 0 }));
    const { taken, unproven } = cutTransactions(parts, () => false);
    return `${taken.length} [${unproven}]`;
  };
  expect([cutOf(10, 70, 100, 101), cutOf(9, 70, 100, 101), cutOf(10, 11, 101), cutOf(10, 11)]).toEqual([
    "2 [1]",
    "1 [1]",
    "2 [1]",
    "2 []",
  ]);
});

test("no transaction is taken after one of its producer that is left out", () => {
  const next = { ...part("b", 0, 99, 2), epoch: 1 };
  expect([takenOf([next, part("a", 0, 101, 1)]), takenOf([next, part("a", 0, null)])]).toEqual([[], [99]]);
  const other = { ...next, producerId: 2 };
  const exact = { checkpointIndex: 0, offsetProducers: new Set([1]) };
  expect(cutTransactions([next, other], () => false, exact)).toEqual({ leftOut: [next], taken: [other], unproven: [] });
});

test("the groups come from the last exact checkpoint, unless that is long ago", () => {
  const at = (atMs: number, isExact: boolean) => ({ atMs, cut: { isExact, offsetProducers: [atMs] } });
  const checkpoints = [
    at(1, true),
    at(2, true),
    at(300_002, false),
    at(300_003, false),
    at(300_004, true),
    { atMs: 300_005 },
  ];
  const indexes = [-1, 0, 1, 2, 3, 4, 5].map(
    (last) => exactCheckpointOf(checkpoints, last, true)?.checkpointIndex ?? null,
  );
  expect(indexes).toEqual([null, 0, 1, 1, null, 4, null]);
  const producersOf = (hasGroups: boolean) => [
    ...exactCheckpointOf(checkpoints.slice(0, 3), 1, hasGroups)!.offsetProducers,
  ];
  expect([producersOf(true), producersOf(false)]).toEqual([[2, 300_002], []]);
});

test("a cut is not proven by a part that is left out itself, nor before a settled part", () => {
  expect(takenOf([part("a", 0, 20), part("b", 0, 21), part("a", 0, 120)])).toEqual([]);
  expect([20, 21].map((lastMs) => takenOf([{ ...part("a", 10, 20), lastMs }, part("b", 30, 120)]))).toEqual([[20], []]);
  const settled = [part("a", 1, 2), part("b", 3, 9)].map((one) => withCommit(one, { isSettled: true }));
  const cutWith = (...later: TransactionPart[]) => cutTransactions([...settled, ...later], () => false);
  expect([cutWith(part("c", 3, 9), part("d", 3, null)), cutWith(part("c", 10, 120))]).toMatchObject([
    { taken: settled, unproven: [1] },
    { taken: settled, unproven: [] },
  ]);
  expect(cutWith(part("c", 3, 9), part("d", 3, 10), part("e", 3, null)).taken).toHaveLength(3);
  expect(cutTransactions([part("a", 0, null)], () => false).unproven).toEqual([]);
  expect(takenOf([part("a", 10, 20, 3), part("b", 30, 120, 3)].map((one) => ({ ...one, epoch: 3 })))).toEqual([20]);
  const checkpoints = [true, false].map((isExact, atMs) => ({ atMs, cut: { isExact, offsetProducers: [atMs] } }));
  expect([
    exactCheckpointOf(checkpoints, 1, true)?.offsetProducers,
    exactCheckpointOf(checkpoints.slice(1), 0, true),
  ]).toEqual([new Set([0, 1]), null]);
});
