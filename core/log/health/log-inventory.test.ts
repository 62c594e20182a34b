import { pairBytes, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test } from "vitest";
import type { Offset } from "../../model/index.ts";
import {
  exceedsInventory,
  runningInventory,
  shortSegments,
  stoppedInventory,
  withShortAborted,
} from "./log-inventory.ts";

const listed = { segments: [10, 20].map((baseOffset) => [baseOffset, 100]), endOffset: 30 };
const stateOf = (sizes: Record<number, number>) =>
  ({ segments: Object.entries(sizes).map(([base, sizeBytes]) => ({ baseOffset: Number(base), sizeBytes })) }) as never;

test.each<[Record<number, number>, boolean, boolean]>([
  [{ 0: 9, 10: 100, 20: 99, 30: 0 }, false, false],
  [{ 10: 101 }, true, true],
  [{ 15: 1 }, true, true],
  [{ 30: 1 }, false, true],
])("the files %j exceed the inventory of a running log: %s; of a stopped one: %s", (sizes, ...expected) => {
  expect([listed, { ...listed, stop: {} }].map((one) => exceedsInventory(stateOf(sizes), one as never))).toEqual(
    expected,
  );
});

test.each<[Record<number, number>, number, number, number[]]>([
  [{ 10: 100, 20: 100 }, 0, 30, []],
  [{ 10: 99 }, 19, 30, [10, 20]],
  [{}, 20, 30, [20]],
  [{}, 0, 29, [10]],
])("of the files %j, between %i and %i, %j are short", (sizes, from, upTo, short) => {
  expect(shortSegments(stateOf(sizes), listed as never, from, upTo)).toEqual(short);
});

test.each([
  [24, 15, false, true],
  [8, 24, false, true],
  [7, 24, false, false],
  [24, 24, true, false],
])(
  "a log synced to %i and committed to %i (compacted: %s) lists a segment: %s",
  async (recoveryPoint, highWatermark, compact, isListed) => {
    const { log } = await TestReplica.filled({ cleanupPolicy: { compact, delete: true } });
    Object.assign(log.forCleaner, { recoveryPoint, highWatermark });
    const inventory = expect.objectContaining({ segments: [[0, 4 * pairBytes]], endOffset: 8 });
    expect(runningInventory(log.forCleaner)).toEqual(isListed ? inventory : null);
  },
);

test("the transaction indexes of closed segments are listed, and those of merged ones add up", async () => {
  const replica = await new TestReplica({ cleanupPolicy: { compact: true, delete: false } }).start();
  const state = replica.log.forCleaner;
  expect(stoppedInventory(state)).toBeNull();
  replica.transact("dc|dada|da").log.flush();
  const inventory = runningInventory(state)!;
  expect([inventory.segments, inventory.aborted, withShortAborted(state, inventory)]).toEqual([[], [[2, 68]], []]);
  const aborted = [2, 3, 4].map((baseOffset) => [baseOffset as Offset, 34] as const);
  expect(withShortAborted(state, { ...inventory, aborted }).map(({ baseOffset }) => baseOffset)).toEqual([2]);
});
