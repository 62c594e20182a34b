import { RecordBatchBuilder, RecordBatchView } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { type BatchShape, batchAt } from "../test-support/batches.ts";
import { batchOf, inTransaction } from "../test-support/written-backup.ts";
import { type Moment, MomentScan } from "./moment-scan.ts";

type Row = readonly [checkpointIndex: number, atMs: number, producerId?: number, marker?: BatchShape["marker"]];

const moment: Moment = { atMs: 1_000_500, checkpointIndex: 0, checkpointsMs: [1_000_000, 1_001_000, 1_002_000] };

function scanOf(rows: readonly Row[], changes: Partial<Moment> = {}): MomentScan {
  const scan = new MomentScan({ ...moment, ...changes });
  for (const [offset, [index, atMs, producerId, marker]] of rows.entries())
    scan.read("p", index, batchAt(offset, { atMs, producerId, marker }));
  return scan;
}

const committed = (index: number, atMs: number, producerId = 1): Row[] => [
  [index, atMs, producerId],
  [index, atMs, producerId, "commit"],
];

test("a partition ends before the first batch that may be after the moment, unless a marker proves otherwise", () => {
  const endOf = (...timesMs: number[]) => scanOf(timesMs.map((atMs) => [1, atMs])).endOf("p");
  expect([endOf(), endOf(940_000, 1_000_500, 1_000_501, 1_000_400), endOf(939_999)]).toEqual([-1, 2, -1]);
  expect(scanOf([[1, 0], ...committed(1, 1_000_500), [2, 1_000_500]]).endOf("p")).toBe(3);
  expect(scanOf([...committed(1, 1_000_501), ...committed(1, 1_000_400)]).endOf("p")).toBe(-1);
  expect(scanOf([[1, 1_000_000]], { atMs: 1_000_000 }).endOf("p")).toBe(-1);
});

test("the parts are those of open and committed transactions near the moment", () => {
  const rows: Row[] = [
    [0, 1],
    [0, 1, 2],
    [0, 1, 2, "abort"],
    [0, 5, 1],
    [1, 9, 1],
    [1, 7, 1],
    [1, 1, 3, "commit"],
  ];
  expect(scanOf(rows).parts).toEqual([
    {
      producerId: 1,
      epoch: 0,
      partition: "p",
      firstOffset: 3,
      firstCheckpoint: 0,
      firstMs: 5,
      lastMs: 9,
      commit: null,
    },
  ]);
  const countAfter = (index: number, atMs: number) => scanOf([...committed(index, atMs), [index, 0, 2]]).parts.length;
  expect([countAfter(1, 1_060_500), countAfter(1, 1_060_501), countAfter(0, 1_060_501)]).toEqual([2, 1, 2]);
  const old = [5, 700_499, 6, 700_500].flatMap((atMs) => committed(0, atMs));
  expect(scanOf(old).parts.map(({ commit }) => commit)).toMatchObject([
    { atMs: 700_499, offset: 3, isSettled: true },
    { atMs: 700_500, isSettled: false },
  ]);
});

test("a commit is due if it is before the moment, and the backup must have all of its transaction", () => {
  const isDue = (rows: Row[], changes: Partial<Moment> = {}) => scanOf(rows, changes).parts[0]?.commit?.isDue;
  expect([
    isDue(committed(1, 1_000_500)),
    isDue([
      [1, 1_000_500, 1],
      [1, 1_000_501, 1, "commit"],
    ]),
  ]).toEqual([true, false]);
  const last = { checkpointsMs: [1_000_000] };
  expect([isDue(committed(0, 939_999), last), isDue(committed(0, 940_000), last)]).toEqual([true, false]);
  expect(isDue(committed(0, 5), { checkpointIndex: -1, checkpointsMs: [] })).toBe(true);
});

test("an exact checkpoint settles its commits, and keeps all later ones of producers that store positions", () => {
  const rows = [...committed(0, 1), ...committed(1, 2), ...committed(1, 3)];
  const exactWith = (...ids: number[]) => ({ checkpointIndex: 0, offsetProducers: new Set(ids) });
  const positionLogs = new Set(["p"]);
  const timesOf = (changes: Partial<Moment>) =>
    scanOf(rows, changes)
      .parts.map(({ commit }) => commit?.atMs)
      .join();
  expect(
    [{ exact: exactWith(1) }, { exact: exactWith(), positionLogs }, { exact: exactWith() }, { positionLogs }].map(
      timesOf,
    ),
  ).toEqual(["2,3", "2,3", "3", "3"]);
  expect([scanOf(rows, { exact: exactWith(2), positionLogs }).exact, scanOf(rows).exact]).toEqual([
    exactWith(1, 2),
    null,
  ]);
});

test("a commit is judged by its own checkpoint, and is settled only long before the backup's end", () => {
  const commitOf = (rows: Row[], changes: Partial<Moment> = {}) => scanOf(rows, changes).parts[0]?.commit;
  const checkpointsMs = [1_000_000, 1_001_000];
  expect([940_999, 941_000].map((atMs) => commitOf(committed(1, atMs), { checkpointsMs }))).toMatchObject([
    { isDue: true, checkpointIndex: 1 },
    { isDue: false },
  ]);
  expect([701_999, 702_000].map((atMs) => commitOf(committed(0, atMs), { atMs: 9e6 })?.isSettled)).toEqual([
    true,
    false,
  ]);
  expect([
    commitOf(committed(2, 5)),
    commitOf(committed(0, 5), { checkpointsMs: [] }),
    commitOf([...committed(0, 0), ...committed(0, 0)]),
  ]).toMatchObject([{ isSettled: false }, { isSettled: true }, { offset: 3 }]);
  const scan = scanOf([]);
  const wide = { ...inTransaction, lastOffsetDelta: 1 };
  for (const bytes of [new RecordBatchBuilder().build(wide), batchOf(2, 0, wide)])
    scan.read("p", 0, new RecordBatchView(bytes, 0));
  expect(scan.parts).toMatchObject([{ firstOffset: 2 }]);
});

test("a part is not open if the source has deleted it before its marker was copied", () => {
  function partsOf(startOffset: number, ...later: [offset: number, shape: BatchShape][]) {
    const scan = new MomentScan({ ...moment, starts: new Map([["p", { startOffset }]]) });
    for (const [offset, shape] of [[38, {}], [39, {}], ...later] as const)
      scan.read("p", 0, batchAt(offset, { atMs: 999_000, producerId: 1, ...shape }));
    return scan.parts.map(({ commit, epoch, firstOffset }) => [firstOffset, epoch, commit?.offset]);
  }
  expect(partsOf(39)).toEqual([[38, 0, undefined]]);
  expect(partsOf(40)).toEqual([]);
  expect(partsOf(40, [40, { marker: "commit" }])).toEqual([[38, 0, 40]]);
  expect(partsOf(40, [40, { marker: "commit", producerEpoch: 1 }])).toEqual([[38, 0, 40]]);
  expect(partsOf(50, [50, { marker: "commit", producerEpoch: 2 }])).toEqual([]);
  expect(partsOf(40, [40, {}])).toEqual([[38, 0, undefined]]);
  expect(partsOf(41, [41, { producerEpoch: 1 }], [42, { marker: "commit" }])).toEqual([[41, 1, 42]]);
});
