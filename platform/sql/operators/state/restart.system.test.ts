import { seededRandom } from "@blumfeld/core/base";
import { MemoryStore } from "@blumfeld/state";
import { describe, expect, test } from "vitest";
import {
  Aggregates,
  type Aggregation,
  AssignSessions,
  GroupAggregate,
  hop,
  IntervalJoin,
  Join,
  type JoinSideOptions,
  KeepFirstByTime,
  KeepLastOfKey,
  Match,
  plainOnly,
  type Row,
  type RowInput,
  type RowKind,
  type RowOperator,
  restoreStates,
  rowKindNames,
  rowKinds,
  ScratchStore,
  SemiJoin,
  SessionAggregate,
  sameZone,
  TemporalJoin,
  TimeOver,
  TimeSort,
  TopN,
  takeStateChanges,
  ValueOver,
  WindowAggregate,
  WindowJoin,
  WindowRank,
} from "../index.ts";

const sum: Aggregation = {
  create: () => 0,
  add: (total, [value]) => (total as number) + (value as number),
  retract: (total, [value]) => (total as number) - (value as number),
  merge: (one, other) => (one as number) + (other as number),
  result: (total) => total,
};
/** The rows of these tests are [key, value, time]. */
const value = (row: Row): unknown => row[1];
const timeOf = (row: Row): number => row[2] as number;
const keyOf = (row: Row): number => row[0] as number;
const aggregates = (): Aggregates =>
  new Aggregates([
    { aggregation: sum, args: [value], filter: null },
    { aggregation: sum, args: [value], filter: (row) => keyOf(row) > 1 },
  ]);
const side: JoinSideOptions = {
  key: [0],
  nullsMatch: [false],
  uniqueKey: null,
  isInsertOnly: false,
  columnCount: 3,
  ttlMs: 0,
};
const byValue = (one: Row, other: Row): number => (one[1] as number) - (other[1] as number);
/** Rows belong to windows of 5 ms. */
const closesAt = (row: Row): number => Math.floor(timeOf(row) / 5) * 5 + 4;
const joinSide = { keyOf, timeOf, keepsAll: true, columnCount: 3 };

interface Subject {
  readonly create: () => RowOperator;
  /** Whether the operator accepts deleted rows. */
  readonly retracts: boolean;
}

const subjects: Readonly<Record<string, Subject>> = {
  GroupAggregate: {
    retracts: true,
    create: () =>
      new GroupAggregate({
        groupBy: [0],
        aggregates: aggregates(),
        retracts: true,
        sendsBefore: true,
        ttlMs: 0,
        isBatch: false,
      }),
  },
  Join: {
    retracts: true,
    create: () => new Join({ left: side, right: side, keepsLeft: true, keepsRight: true, condition: null }),
  },
  SemiJoin: { retracts: true, create: () => new SemiJoin({ left: side, right: side, isAnti: true, condition: null }) },
  IntervalJoin: {
    retracts: false,
    create: () =>
      new IntervalJoin({
        left: joinSide,
        right: joinSide,
        lowerMs: -5,
        upperMs: 3,
        cleanupIntervalMs: 0,
        condition: null,
      }),
  },
  TemporalJoin: {
    retracts: false,
    create: () =>
      new TemporalJoin({
        left: joinSide,
        right: joinSide,
        rightColumnCount: 3,
        keepsLeft: true,
        isSame: null,
        condition: null,
        ttlMs: 0,
      }),
  },
  TopN: {
    retracts: true,
    create: () =>
      new TopN({
        partitionBy: [0],
        order: byValue,
        strategy: "retract",
        uniqueKey: [],
        ttlMs: 0,
        first: 1,
        last: 3,
        hasNumber: true,
        sendsBefore: true,
      }),
  },
  KeepFirstByTime: { retracts: false, create: () => new KeepFirstByTime([0], 0, timeOf) },
  WindowAggregate: {
    retracts: true,
    create: () =>
      new WindowAggregate({
        groupBy: [0],
        aggregates: aggregates(),
        windows: hop(5, 15, 0),
        zone: sameZone,
        timeOf,
        retracts: true,
        hasOwnStart: false,
      }),
  },
  SessionAggregate: {
    retracts: false,
    create: () =>
      new SessionAggregate({
        groupBy: [0],
        aggregates: aggregates(),
        gapMs: 3,
        zone: sameZone,
        timeOf,
        retracts: false,
      }),
  },
  AssignSessions: {
    retracts: false,
    create: () => new AssignSessions({ partitionBy: [0], gapMs: 3, zone: sameZone, timeOf }),
  },
  WindowRank: {
    retracts: false,
    create: () =>
      new WindowRank({
        partitionBy: [0],
        closesAt,
        order: byValue,
        first: 1,
        last: 2,
        hasNumber: true,
        prefersLater: false,
      }),
  },
  WindowJoin: {
    retracts: false,
    create: () => {
      const windowSide = { keyOf, closesAt, columnCount: 3 };
      return new WindowJoin({ kind: "full", left: windowSide, right: windowSide, condition: null });
    },
  },
  TimeSort: { retracts: false, create: () => new TimeSort((one, other) => timeOf(one) - timeOf(other), timeOf) },
  TimeOver: {
    retracts: false,
    create: () => new TimeOver({ partitionBy: [0], timeOf, aggregates: aggregates(), unit: "ROWS", preceding: 2 }),
  },
  ValueOver: {
    retracts: true,
    create: () =>
      new ValueOver({
        partitionBy: [0],
        order: byValue,
        aggregates: aggregates(),
        sentCallCount: 2,
        unit: "RANGE",
        sendsBefore: true,
        ttlMs: 0,
      }),
  },
  KeepLastOfKey: { retracts: true, create: () => new KeepLastOfKey({ key: [0], upsertKey: null, ttlMs: 0 }) },
  Match: {
    retracts: false,
    create: () =>
      new Match({
        partitionBy: [0],
        order: () => 0,
        timeOf,
        pattern: {
          kind: "sequence",
          parts: [
            { kind: "variable", variable: 0 },
            { kind: "repeat", part: { kind: "variable", variable: 1 }, min: 1, max: null, isReluctant: false },
            { kind: "variable", variable: 2 },
          ],
        },
        conditions: [null, ({ before, row }) => byValue(row, before!.row) < 0, null],
        withinMs: 40,
        after: { skip: "toNextRow" },
        startsAnchored: false,
        measure: ({ number, row }) => [number, row[1]],
      }),
  },
};

type Item = readonly [input: number, kind: RowKind, row: Row] | readonly [input: number, watermark: number];

/** Makes rows whose times rise on the whole but are slightly out of order. With `retracts`, some of the rows are deleted again. */
function randomItems(seed: number, retracts: boolean): Item[] {
  const random = seededRandom(seed);
  const items: Item[] = [];
  const known: [number, Row][] = [];
  for (let time = 20; time < 300; time++) {
    const back = retracts && random.below(3) === 0 ? known.splice(random.below(known.length), 1)[0] : undefined;
    if (back !== undefined) items.push([back[0], rowKinds.delete, back[1]]);
    const row = [random.below(4), random.below(6), time - random.below(random.below(4) === 0 ? 40 : 12)];
    const input = random.below(2);
    known.push([input, row]);
    items.push([input, rowKinds.insert, row]);
    if (random.below(3) === 0) items.push([0, time - 8], [1, time - 8]);
  }
  items.push([0, Number.POSITIVE_INFINITY], [1, Number.POSITIVE_INFINITY]);
  return items;
}

const inputsOf = (operator: RowOperator): readonly RowInput[] =>
  "inputs" in operator ? (operator.inputs as RowInput[]) : [operator as unknown as RowInput];

/**
 * Returns what the operator sends for these items, sorted, because rows of different keys have no fixed order. `restarts` contains indexes of items: after each
 * of these items, a new operator continues from the saved state. `isOnDisk` decides for each of these operators whether unused records of its state are removed
 * from memory. It gets the number of restarts so far.
 */
function run(
  create: () => RowOperator,
  items: readonly Item[],
  restarts: ReadonlySet<number>,
  isOnDisk: (life: number) => boolean = () => false,
): string[] {
  const results: string[] = [];
  const output: RowInput = {
    onRow: (kind, row) => results.push(`${rowKindNames[kind]} ${row.join(" ")}`),
    onWatermark() {},
    onIdle() {},
  };
  const store = new MemoryStore();
  let life = 0;
  let isEvicted = false;
  const scratch = new ScratchStore(new MemoryStore(), plainOnly);
  const open = (): RowOperator => {
    isEvicted = isOnDisk(life++);
    return Object.assign(create(), isEvicted && { inlineCountMax: 2 });
  };
  const save = (): void => store.write(takeStateChanges([operator], plainOnly));
  let operator = open();
  operator.output = output;
  for (const [at, [number, second, row]] of items.entries()) {
    const inputs = inputsOf(operator);
    const input = number % inputs.length;
    if (row !== undefined) inputs[input]!.onRow(second as RowKind, row);
    else inputs[input]!.onWatermark(second);
    if (isEvicted && at % 3 === 0)
      for (const table of operator.tables) if (table.isEvictable) Array.from(table.evict(scratch));
    if (restarts.size > 0 && at % 7 === 0) save();
    if (!restarts.has(at)) continue;
    save();
    operator = open();
    restoreStates([operator], store, plainOnly);
    operator.output = output;
    // Sources compute their watermarks again after a restart, so the first watermarks after it are lower than the last ones before it.
    for (const each of inputsOf(operator)) each.onWatermark(second - 30);
  }
  return results.sort();
}

describe("operators go on after a restart as if there had been none", () => {
  test.each(Object.entries(subjects))("%s", (_name, { create, retracts }) => {
    for (let seed = 1; seed <= 2; seed++) {
      const items = randomItems(seed, retracts);
      const watermarks = [...items.keys()].filter((at) => items[at]!.length === 2 && items[at]![0] === 1);
      const expected = run(create, items, new Set());
      expect(expected.length).toBeGreaterThan(3);
      const restarts = new Set(watermarks.filter((_, number) => number % 4 === 1));
      expect(run(create, items, restarts)).toEqual(expected);
      expect(run(create, items, restarts, () => true)).toEqual(expected);
      expect(run(create, items, restarts, (life) => life % 3 !== 0)).toEqual(expected);
    }
  });
});
