// Tests tables with keys among which a field of the row chooses.
import { expect, test } from "vitest";
import { ChangeLab, evolving } from "./test-support/change-lab.ts";
import { SinkLab } from "./test-support/sink-lab.ts";

const tables = {
  "iceberg.tables": "a.x,a.y",
  "iceberg.table.a.x.route-regex": "x",
  "iceberg.table.a.y.route-regex": "y",
};
const byRow = { ...evolving, ...tables, "iceberg.tables.route-field": "after.note" };
const idsOf = async (lab: SinkLab) => [(await lab.ids("a.x")).sort(), (await lab.ids("a.y")).sort()];

test.each<[string, (lab: ChangeLab) => void, number[][]]>([
  ["an update that stays", (lab) => lab.change("u", { id: 1, note: "x" }), [[1, 2], [3]]],
  ["an update that moves", (lab) => lab.change("u", { id: 1, note: "y" }), [[2], [1, 3]]],
  ["an update that matches no table", (lab) => lab.change("u", { id: 1, note: null }), [[2], [3]]],
  ["a deletion with its row", (lab) => lab.change("d", { id: 2, note: "x" }), [[1], [3]]],
  ["a deletion with only its key", (lab) => lab.change("d", { id: 3, note: null }), [[1, 2], []]],
  ["a truncate", (lab) => lab.truncate(), [[], []]],
])("after %s and a restart, each table has the rows that belong there", async (_name, change, ids) => {
  const lab = new ChangeLab();
  for (const [at, note] of ["x", "x", "y"].entries()) lab.change("c", { id: at + 1, note });
  await (await lab.follow(byRow)).catchUp();
  change(lab);
  await (await lab.follow(byRow)).catchUp();
  expect([await idsOf(lab), lab.deadLetters]).toEqual([ids, []]);
});

test("a plain deletion without the route field deletes its row", async () => {
  const lab = new SinkLab();
  lab.produce({ id: 1, to: "x", op: "I" }, { key: { id: 1 } });
  lab.produce({ id: 2, to: "y", op: "I" }, { key: { id: 2 } });
  lab.produce({ id: 1, op: "D" }, { key: { id: 1 } });
  const config = { ...tables, "iceberg.tables.route-field": "to", "iceberg.tables.cdc-field": "op" };
  await (await lab.start(config)).commit();
  expect(await idsOf(lab)).toEqual([[], [2]]);
});

test("with dynamic routing, an update that may have moved its row is refused", async () => {
  const lab = new ChangeLab();
  lab.change("c", { id: 1, note: "a.x" });
  lab.change("c", { id: 2, note: "a.x" });
  lab.change("u", { id: 1, note: "a.y" });
  lab.change("d", { id: 2, note: "a.x" });
  const dynamic = { "iceberg.tables": "", "iceberg.tables.dynamic-enabled": "true" };
  await (await lab.follow({ ...evolving, ...dynamic, "iceberg.tables.route-field": "after.note" })).catchUp();
  expect([await lab.ids("a.x"), lab.deadLetters.map(({ offset }) => offset)]).toEqual([[1], [2]]);
});
