import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { finish } from "../base/backlog.ts";
import {
  Backlogs,
  KeepFirstArrival,
  plainOnly,
  type RowOperator,
  restoreStates,
  rowKindNames,
  rowKinds,
  ScratchStore,
  TopN,
  type TopNOptions,
  takeStateChanges,
} from "../index.ts";

function observed<Operator extends RowOperator>(operator: Operator) {
  const clock = { now: 0 };
  const sent: string[] = [];
  const scratch = new ScratchStore(new MemoryStore(), plainOnly);
  operator.host = { now: () => clock.now, onDropped() {} };
  operator.output = { onRow: (kind, row) => sent.push(rowKindNames[kind] + row.join()), onWatermark() {}, onIdle() {} };
  return { clock, operator, sent, evict: (table: number) => finish(operator.tables[table]!.evict(scratch)) };
}

/** The lowest two values of the first column. */
function lowestTwo(inlineCountMax: number, more: Partial<TopNOptions> = {}) {
  const order: TopNOptions["order"] = (one, other) => (one[0] as number) - (other[0] as number);
  const range = { first: 1, last: 2, hasNumber: false, sendsBefore: false };
  const options = { ...range, partitionBy: [], order, strategy: "retract", uniqueKey: [], ttlMs: 0, ...more } as const;
  return observed(Object.assign(new TopN(options), { inlineCountMax }));
}

const tail = 2;

test("a long partition of an earlier release is divided with pauses, in which its tail can be evicted", () => {
  const earlier = lowestTwo(Number.POSITIVE_INFINITY).operator;
  for (let value = 1; value <= 1000; value++) earlier.onRow(rowKinds.insert, [value]);
  const store = new MemoryStore();
  store.write(takeStateChanges([earlier], plainOnly));
  const { evict, operator, sent } = lowestTwo(4);
  const backlogs = new Backlogs(100);
  operator.backlog.all = backlogs;
  restoreStates([operator], store, plainOnly);
  for (let value = 1; value <= 20; value++) operator.onRow(rowKinds.delete, [value]);
  const table = operator.tables[tail]!;
  expect([table.count, operator.backlog.isInMiddle, table.isNeverHeld]).toEqual([100, true, true]);
  for (; !backlogs.isEmpty; backlogs.resumeNext()) evict(tail);
  expect([sent.length, ...sent.slice(-2)]).toEqual([40, "-D20", "+I22"]);
});

test("the rows of a tail keep their time to live", () => {
  const { clock, evict, operator, sent } = lowestTwo(1, { ttlMs: 100 });
  for (const value of [10, 11, 12]) operator.onRow(rowKinds.insert, [value]);
  clock.now = 60;
  for (const value of [1, 2, 3, 20]) operator.onRow(rowKinds.insert, [value]);
  evict(tail);
  clock.now = 120;
  operator.tables[tail]!.sweepDisk(true);
  expect(operator.tables[tail]!.count).toBe(1);
  for (const value of [1, 2]) operator.onRow(rowKinds.delete, [value]);
  expect(sent.slice(-4)).toEqual(["-D1", "+I3", "-D2", "+I20"]);
});

test("a row that moves up renumbers those that it passes", () => {
  const { operator, sent } = lowestTwo(1, { strategy: "update", uniqueKey: [1], hasNumber: true });
  operator.onRow(rowKinds.insert, [5, "a"]);
  operator.onRow(rowKinds.insert, [6, "b"]);
  operator.onRow(rowKinds.updateAfter, [4, "b"]);
  expect(sent.slice(2)).toEqual(["+U4,b,1", "+U5,a,2"]);
});

test("an evicted first row is forgotten only after its time to live", () => {
  const { clock, evict, operator } = observed(new KeepFirstArrival([0], 100));
  for (clock.now of [0, 60]) operator.onRow(rowKinds.insert, [clock.now]);
  evict(1);
  clock.now = 120;
  operator.tables[1]!.sweepDisk(true);
  expect(operator.tables[1]!.count).toBe(1);
});
