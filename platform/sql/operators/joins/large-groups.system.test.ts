// Joins of one key with thousands of rows, which are on disk and are read with pauses. The judge is a nested loop.
import { seededRandom } from "@blumfeld/core/base";
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import {
  Backlogs,
  isRemoval,
  Join,
  plainOnly,
  type Row,
  restoreStates,
  rowKinds,
  ScratchStore,
  SemiJoin,
  swapOrigin,
  takeStateChanges,
} from "../index.ts";

// A row has the join key, an id and a value.
const side = (isInsertOnly: boolean) => ({
  key: [0],
  nullsMatch: [false],
  uniqueKey: isInsertOnly ? null : [1],
  isInsertOnly,
  columnCount: 3,
  ttlMs: 0,
});
const condition = (joined: Row): boolean => joined[2] === joined[5];
const nulls = [null, null, null];

const subjects = {
  inner: {
    create: (isInsertOnly: boolean) =>
      new Join({ left: side(isInsertOnly), right: side(false), keepsLeft: false, keepsRight: false, condition }),
    resultsOf: (row: Row, matches: readonly Row[]) => matches.map((match) => [...row, ...match]),
  },
  left: {
    create: (isInsertOnly: boolean) =>
      new Join({ left: side(isInsertOnly), right: side(false), keepsLeft: true, keepsRight: false, condition }),
    resultsOf: (row: Row, matches: readonly Row[]) =>
      (matches.length === 0 ? [nulls] : matches).map((match) => [...row, ...match]),
  },
  anti: {
    create: (isInsertOnly: boolean) =>
      new SemiJoin({ left: side(isInsertOnly), right: side(false), isAnti: true, condition }),
    resultsOf: (row: Row, matches: readonly Row[]) => (matches.length === 0 ? [row] : []),
  },
};

const cases = Object.entries(subjects).flatMap(([name, subject]) =>
  [true, false].map((isInsertOnly) => ({ name, isInsertOnly, ...subject })),
);

test.each(cases)("$name join, whose large side only inserts: $isInsertOnly", ({ create, isInsertOnly, resultsOf }) => {
  const random = seededRandom(7);
  const backlogs = new Backlogs(500);
  const scratch = new ScratchStore(new MemoryStore(), plainOnly);
  const store = new MemoryStore();
  const results = new Map<string, number>();
  const open = () => {
    const opened = create(isInsertOnly);
    opened.backlog.all = backlogs;
    opened.output = {
      onRow: (kind, row) => results.set(row.join(), (results.get(row.join()) ?? 0) + (isRemoval(kind) ? -1 : 1)),
      onWatermark() {},
      onIdle() {},
    };
    restoreStates([opened], store, plainOnly);
    return opened;
  };
  let join = open();
  const tables = [new Map<number, Row>(), new Map<number, Row>()];
  const toggle = (input: number, id: number): void => {
    const known = tables[input]!.get(id);
    const row = known ?? [1, id, random.below(4)];
    if (known === undefined) tables[input]!.set(id, row);
    else tables[input]!.delete(id);
    join.inputs[input]!.onRow(known === undefined ? rowKinds.insert : rowKinds.delete, row);
  };
  let nextId = 0;
  let pauseCount = 0;
  for (let round = 0; round < 9; round++) {
    for (let added = 0; added < (round === 0 ? 1100 : 20); added++) toggle(0, nextId++);
    for (let changed = 0; changed < 2; changed++) toggle(1, random.below(3));
    if (!isInsertOnly) for (let changed = 0; changed < 20; changed++) toggle(0, random.below(nextId));
    for (; !backlogs.isEmpty; pauseCount++) backlogs.resumeNext();
    if (round % 2 === 1) store.write(takeStateChanges([join], plainOnly));
    if (round === 5) join = open();
    for (const table of join.tables) if (table.isEvictable) Array.from(table.evict(scratch));
  }
  const right = [...tables[1]!.values()];
  const expected = [...tables[0]!.values()].flatMap((row) =>
    resultsOf(
      row,
      right.filter((other) => other[2] === row[2]),
    ),
  );
  expect(new Map([...results].filter(([, count]) => count !== 0))).toEqual(
    new Map(expected.map((row) => [row.join(), 1])),
  );
  expect(pauseCount).toBeGreaterThan(30);
});

test("an error after a pause names the record that has made the row", () => {
  const backlogs = new Backlogs(1);
  const join = subjects.inner.create(true);
  join.backlog.all = backlogs;
  join.output = {
    onRow(_, row) {
      if (row[4] === 2) throw new Error("division by zero");
    },
    onWatermark() {},
    onIdle() {},
  };
  for (const id of [1, 2]) join.inputs[0]!.onRow(rowKinds.insert, [1, id, 0]);
  for (const id of [1, 2, 3]) {
    const former = swapOrigin(() => `shops-0, offset ${id}`);
    join.inputs[1]!.onRow(rowKinds.insert, [1, id, 0]);
    swapOrigin(former);
  }
  expect(() => backlogs.resumeNext()).toThrow(/^shops-0, offset 2: division by zero$/);
});
