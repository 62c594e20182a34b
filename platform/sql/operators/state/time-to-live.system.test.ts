import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { MemoryStore } from "@blumfeld/state";
import { describe, expect, test } from "vitest";
import {
  Aggregates,
  ArrivalOver,
  GroupAggregate,
  Join,
  KeepFirstArrival,
  KeepLast,
  Normalize,
  ProcessRows,
  plainOnly,
  type Row,
  type RowInput,
  type RowOperator,
  rowKinds,
  TemporalJoin,
  takeStateChanges,
  ValueOver,
} from "../index.ts";

const ttlMs = 1000;
const aggregates = new Aggregates([]);
const joinSide = {
  key: [0],
  nullsMatch: [false],
  uniqueKey: null,
  isInsertOnly: false,
  columnCount: 2,
  ttlMs,
};
const inputsOf = (operator: RowOperator): readonly RowInput[] =>
  "inputs" in operator ? (operator.inputs as RowInput[]) : [operator as unknown as RowInput];

/** Counts the rows of each partition (PARTITION BY). Sends the count with each row, and once more when the row's timer is due, 100 ms after the row. */
const counting = (): ProcessRows =>
  new ProcessRows({
    function: {
      createState: () => [0],
      onRow(call) {
        call.state[0] = (call.state[0] as number) + 1;
        call.send(["row", call.state[0]]);
        call.setTimer(call.time! + 100, "later");
      },
      onTimer: (call) => call.send(["timer", call.state[0]]),
    },
    inputs: [{ partitionBy: [0], timeOf: (row) => row[1] as number }],
    resultOf: (_partition, row) => row,
    ttlMs,
  });

describe("when a row comes for a key whose state has expired, the new state replaces the old in the state store", () => {
  const operators: Readonly<Record<string, () => RowOperator>> = {
    GroupAggregate: () =>
      new GroupAggregate({ groupBy: [0], aggregates, retracts: false, sendsBefore: false, ttlMs, isBatch: false }),
    ArrivalOver: () => new ArrivalOver({ partitionBy: [0], aggregates, preceding: 1, unit: "ROWS", ttlMs }),
    KeepFirstArrival: () => new KeepFirstArrival([0], ttlMs),
    KeepLast: () => new KeepLast({ partitionBy: [0], ttlMs, timeOf: null, sendsBefore: false }),
    Normalize: () => new Normalize({ key: [0], condition: null, sendsBefore: false, ttlMs }),
    ProcessRows: counting,
  };
  test.each(Object.entries(operators))("%s", (_name, create) => {
    const operator = create();
    let now = 0;
    operator.host = { now: () => now, onDropped() {} };
    const store = new MemoryStore();
    const entryCountAfterRow = (): number => {
      inputsOf(operator)[0]!.onRow(rowKinds.insert, [1, now]);
      store.write(takeStateChanges([operator], plainOnly));
      return [...store.prefix(Buffer.alloc(0))].length;
    };
    const before = entryCountAfterRow();
    now += ttlMs;
    expect(entryCountAfterRow()).toBe(before);
  });
});

test("the expired rows of a join leave the state store", () => {
  const operator = new Join({ left: joinSide, right: joinSide, keepsLeft: false, keepsRight: false, condition: null });
  let now = 0;
  operator.host = { now: () => now, onDropped() {} };
  const store = new MemoryStore();
  const entryCount = (): number => {
    store.write(takeStateChanges([operator], plainOnly));
    return [...store.range()].length;
  };
  const before = entryCount();
  for (const input of operator.inputs) input.onRow(rowKinds.insert, [1, 1]);
  expect(entryCount()).toBe(before + 2);
  now += ttlMs;
  for (const table of operator.tables) table.sweep();
  expect(entryCount()).toBe(before);
});

test("a process table function gets a new state when the old one has expired, and its timers stay", () => {
  const operator = counting();
  let now = 0;
  operator.host = { now: () => now, onDropped() {} };
  const sent: Row[] = [];
  operator.output = { onRow: (_kind, row) => sent.push(row), onWatermark() {}, onIdle() {} };
  const [input] = operator.inputs;
  const expire = (): void => {
    now += ttlMs;
    for (const table of operator.tables) table.sweep();
  };
  input!.onRow(rowKinds.insert, [1, 0]);
  input!.onRow(rowKinds.insert, [1, 1]);
  expire();
  input!.onWatermark(200);
  input!.onRow(rowKinds.insert, [1, 201]);
  now += ttlMs;
  input!.onRow(rowKinds.insert, [1, 202]);
  input!.onWatermark(400);
  expect(sent).toEqual([
    ["row", 1],
    ["row", 2],
    ["timer", 0],
    ["row", 1],
    ["row", 1],
    ["timer", 1],
  ]);
});

describe("nothing stays in memory of keys whose state has expired", () => {
  const temporalSide = { keyOf: (row: Row) => row[0] as number, timeOf: (row: Row) => row[1] as number };
  const operators: Readonly<Record<string, () => RowOperator>> = {
    ValueOver: () =>
      new ValueOver({
        partitionBy: [0],
        order: () => 0,
        aggregates,
        sentCallCount: 0,
        unit: "ROWS",
        sendsBefore: false,
        ttlMs,
      }),
    TemporalJoin: () =>
      new TemporalJoin({
        left: temporalSide,
        right: temporalSide,
        rightColumnCount: 2,
        keepsLeft: false,
        isSame: null,
        condition: null,
        ttlMs,
      }),
    Join: () => new Join({ left: joinSide, right: joinSide, keepsLeft: false, keepsRight: false, condition: null }),
  };
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("gc") as () => void;
  const usedBytes = (): number => {
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };

  test.each(Object.entries(operators))("%s", (_name, create) => {
    const operator = create();
    let now = 0;
    operator.host = { now: () => now, onDropped() {} };
    const inputs = inputsOf(operator);
    const keyCount = 5000;
    const addKeys = (from: number): void => {
      // Fills the right side of a join first: a temporal join keeps the rows of this side, and looks them up for the rows of the left side.
      for (const input of inputs.toReversed()) {
        for (let key = from; key < from + keyCount; key++) input.onRow(rowKinds.insert, [key, 0]);
        now += ttlMs;
      }
      for (const input of inputs) input.onWatermark(now);
      for (const table of operator.tables) table.sweep();
    };
    addKeys(0);
    const before = usedBytes();
    // Compiled code is on the heap too, and can grow by half a megabyte whatever the number of keys.
    for (let round = 1; round <= 12; round++) addKeys(round * keyCount);
    expect((usedBytes() - before) / (12 * keyCount)).toBeLessThan(20);
    expect(operator.tables.length).toBeGreaterThan(1);
  });
});
