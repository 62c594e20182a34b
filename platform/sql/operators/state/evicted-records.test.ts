// Tests operators whose state is larger than what they may keep in memory. restart.system.test.ts compares their results with those of operators in memory.
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import {
  Aggregates,
  type Aggregation,
  GroupAggregate,
  plainOnly,
  type Row,
  restoreStates,
  rowKinds,
  ScratchStore,
  takeStateChanges,
} from "../index.ts";

const count: Aggregation = {
  create: () => 0,
  add: (total) => (total as number) + 1,
  retract: (total) => (total as number) - 1,
  merge: (one, other) => (one as number) + (other as number),
  result: (total) => total,
};

class Counted {
  readonly store = new MemoryStore();
  readonly scratchStore = new MemoryStore();
  readonly scratch = new ScratchStore(this.scratchStore, plainOnly);
  readonly sent: Row[] = [];
  now = 0;
  operator = this.open();

  open(ttlMs = 100): GroupAggregate {
    const operator = new GroupAggregate({
      groupBy: [0],
      aggregates: new Aggregates([{ aggregation: count, args: [], filter: null }]),
      retracts: true,
      sendsBefore: false,
      ttlMs,
      isBatch: false,
    });
    operator.host = { now: () => this.now, onDropped() {} };
    operator.output = { onRow: (_, row) => this.sent.push(row), onWatermark() {}, onIdle() {} };
    restoreStates([operator], this.store, plainOnly);
    return operator;
  }

  get table() {
    return this.operator.tables[1]!;
  }

  add(...keys: readonly unknown[]): void {
    for (const key of keys) this.operator.onRow(rowKinds.insert, [key]);
  }

  evict(): void {
    Array.from(this.table.evict(this.scratch));
  }

  checkpoint(): void {
    this.store.write(takeStateChanges([this.operator], plainOnly));
  }

  /** The counts of these keys after a restart from the last checkpoint. */
  restoredCounts(...keys: readonly unknown[]): unknown[] {
    const operator = this.open();
    this.sent.length = 0;
    for (const key of keys) operator.onRow(rowKinds.insert, [key]);
    return this.sent.splice(0).map(([, total]) => (total as number) - 1);
  }
}

test("groups leave the memory and come back, whatever their keys are", () => {
  const counted = new Counted();
  const long = "long ".repeat(100);
  const keys = [
    0,
    -1.5,
    2 ** 48,
    2 ** 47,
    Number.NaN,
    "",
    "a",
    long,
    `${long}\ud800`,
    `${long}\ud801`,
    null,
    true,
    10n ** 30n,
  ];
  for (const round of [1, 2, 3]) {
    counted.add(...keys);
    expect(counted.sent.splice(0)).toEqual(keys.map((key) => [key, round]));
    counted.evict();
    expect([counted.table.countInMemory, counted.table.count]).toEqual([0, keys.length]);
  }
  counted.add(-0);
  expect(counted.sent).toEqual([[0, 4]]);
});

test("the first checkpoint has the evicted records", () => {
  const counted = new Counted();
  counted.add("evicted", "back");
  counted.evict();
  counted.add("back", "new");
  counted.checkpoint();
  expect(counted.restoredCounts("evicted", "back", "new")).toEqual([1, 2, 1]);
});

test("a later checkpoint has the last change of each record, wherever it was made", () => {
  const counted = new Counted();
  counted.add("unchanged", "changed", "twice", "removed");
  counted.checkpoint();
  counted.add("changed", "twice", "new", "passing");
  counted.evict();
  counted.add("twice");
  for (const key of ["removed", "passing"]) counted.operator.onRow(rowKinds.delete, [key]);
  expect(counted.restoredCounts("changed", "removed", "new")).toEqual([1, 1, 0]);
  counted.checkpoint();
  const keys = ["unchanged", "changed", "twice", "removed", "new", "passing"];
  expect(counted.restoredCounts(...keys)).toEqual([1, 2, 3, 0, 1, 0]);
  counted.evict();
  expect([...takeStateChanges([counted.operator], plainOnly)]).toEqual([]);
  expect([...counted.scratchStore.range()]).toHaveLength(4);
});

test("the first checkpoint after an upgrade deletes the index of groups, which release 0.5 would trust", () => {
  const counted = new Counted();
  counted.add("a");
  counted.checkpoint();
  const index = [Buffer.of(0, 0, 0x81), Buffer.of(0, 0, 0x81, 7, 1, 97)];
  counted.store.write(index.map((key) => ({ key, value: Buffer.of(1) })));
  counted.operator = counted.open();
  counted.checkpoint();
  expect([index.map((key) => counted.store.get(key)), counted.restoredCounts("a")]).toEqual([[null, null], [1]]);
});

test("expired records on disk are removed although no row asks for them", () => {
  const counted = new Counted();
  counted.add(1, 2, 3);
  counted.checkpoint();
  counted.now = 60;
  counted.add(3);
  counted.evict();
  counted.now = 120;
  counted.table.sweepDisk(true);
  counted.checkpoint();
  counted.now = 0;
  expect([counted.table.count, counted.restoredCounts(1, 2, 3)]).toEqual([1, [0, 0, 2]]);
});

test("expired records leave the disk within their time to live, however many there are", () => {
  const counted = new Counted();
  counted.add(...Array(14_000).keys());
  counted.evict();
  counted.now = 100;
  counted.table.sweepDisk(true);
  expect(counted.table.count).toBe(12_000);
  for (; counted.now < 200; counted.now += 25) counted.table.sweepDisk(false);
  counted.table.sweepDisk(false);
  expect(counted.table.count).toBe(0);
});

test("the only record on disk expires too", () => {
  const counted = new Counted();
  counted.add(1);
  counted.evict();
  counted.now = 100;
  counted.table.sweepDisk(true);
  expect(counted.table.count).toBe(0);
});

test.each([false, true])(
  "a cleared table leaves no record in the next checkpoint; with an earlier one: %s",
  (hasEarlier) => {
    const counted = new Counted();
    counted.add("evicted");
    counted.evict();
    counted.add("in memory");
    if (hasEarlier) counted.checkpoint();
    counted.table.clear();
    counted.checkpoint();
    expect(counted.restoredCounts("evicted", "in memory")).toEqual([0, 0]);
    counted.add("evicted", "in memory");
    expect(counted.sent.map(([, total]) => total)).toEqual([1, 1]);
  },
);
