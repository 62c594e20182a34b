// Readers see a table's former rows and columns until a resync has brought all new ones.
import { expect, test } from "vitest";
import { ChangeLab, evolving, following, int, text } from "../test-support/change-lab.ts";
import { table } from "../test-support/sink-lab.ts";

const row = (id: unknown, note: unknown = "new") => ({ id, note });
const waiting = expect.stringContaining("keeps its former rows until a resync has ended");
const old = "1,a 2,b";

async function filled(partitionCount = 1, config = following): Promise<ChangeLab> {
  const lab = new ChangeLab(partitionCount);
  lab.change("c", row(1, "a"));
  await lab.table(config);
  // This row is not committed yet when the resync begins.
  lab.change("c", row(2, "b"));
  return lab;
}

test.each([1, 3])("with %i partitions and a restart after each commit, readers see two states", async (count) => {
  const lab = await filled(count);
  lab.alter({ id: text, code: int }, ["code"]);
  const rows = [1, 2, 3, 4, 5].map((code) => ({ id: "x", code }));
  lab.beginResync("one", rows)({ id: "x", code: 6 });
  const states = new Set<string>();
  for (let step = 0; step < 10; step++) {
    await (await lab.follow()).commit(undefined, 1);
    states.add(`${lab.columns()} ${await lab.shown()}`);
  }
  expect([...states]).toEqual([`id: int,note: string? ${old}`, "id: string?,code: int x,1 x,2 x,3 x,4 x,5 x,6"]);
  expect(JSON.stringify([Object.keys(lab.metadata().refs), lab.metadata().properties])).not.toContain("staged");
  lab.change("d", { id: "x", code: 1 });
  expect([await lab.table(), lab.said]).toEqual(["x,2 x,3 x,4 x,5 x,6", []]);
});

test.each([
  ["another resync", (lab: ChangeLab) => lab.beginResync("two", [])(row(7)), "7,new"],
  ["a resync without an end mark", (lab: ChangeLab) => lab.resync("two", [row(7)]), "7,new"],
  ["the resync of an empty table", (lab: ChangeLab) => lab.resync("two", []), ""],
  ["a truncate", (lab: ChangeLab) => lab.truncate(), ""],
])("an abandoned resync leaves the old table with a notice, until %s", async (_, next, expected) => {
  const lab = await filled(2);
  lab.beginResync("one", [row(3)]);
  lab.change("c", row(4));
  expect([await lab.table(), lab.said]).toEqual([old, [waiting]]);
  await lab.notices.withdraw(lab.notices.list()[0]!.subject);
  expect([await lab.table(), lab.said]).toEqual([old, [waiting]]);
  next(lab);
  expect([await lab.table(), lab.said]).toEqual([expected, []]);
});

test("the last row of an earlier resync does not end a later one", async () => {
  const lab = await filled();
  const end = lab.beginResync("one", []);
  lab.beginResync("two", [row(3)]);
  end(row(4));
  expect(await lab.table()).toBe(old);
});

test.each([
  ["stops the table leaves the old rows", following, old],
  ["is skipped does not hold back the others", evolving, "3,new"],
])("a row that %s", async (_, config, expected) => {
  const lab = await filled();
  lab.beginResync("one", [row(3)])(row(null));
  expect(await lab.table(config)).toBe(expected);
});

test("a column that a later row adds stays hidden too", async () => {
  const lab = await filled();
  lab.hasSchemas = false;
  const end = lab.beginResync("one", [row(3), { ...row(4), more: "m" }]);
  expect(await lab.table()).toBe(old);
  end({ ...row(5), more: "m" });
  expect(await lab.table()).toBe("3,new, 4,new,m 5,new,m");
});

test.each([".parquet", "-m.avro", "-list.avro"])("a table without its %s files is rebuilt", async (ending) => {
  const lab = await filled();
  for (const location of lab.lake.files.keys()) if (location.endsWith(ending)) lab.lake.files.delete(location);
  const end = lab.beginResync("one", [row(3)]);
  await (await lab.follow()).catchUp();
  expect(lab.said).toEqual([waiting]);
  end(row(4));
  expect([await lab.table(), lab.said]).toEqual(["3,new 4,new", []]);
});

test("maintenance keeps the files of both states for days", async () => {
  const lab = await filled();
  const end = lab.beginResync("one", [row(3)]);
  const worker = await lab.follow({ ...following, "iceberg.tables.maintenance-enabled": "true" });
  for (let halfDay = 0; halfDay < 24; halfDay++) {
    lab.change("u", row(3));
    lab.elapsedMs += 12 * 3_600_000;
    await worker.commit();
    await new Promise(setImmediate);
  }
  await worker.stop();
  expect(lab.metadata().snapshots.length).toBeLessThan(24);
  expect([await lab.shown(), lab.warnings]).toEqual([old, []]);
  end(row(4));
  expect(await lab.table()).toBe("3,new 4,new");
});

test("after somebody has dropped the staging branch, its records are read again", async () => {
  const lab = await filled();
  lab.alter({ id: int, note: int });
  const end = lab.beginResync("one", [row(3, 3)]);
  await lab.table();
  const updates = [{ action: "remove-snapshot-ref", "ref-name": "blumfeld-staged-sink" } as const];
  await lab.ports.catalog.commit(table, { requirements: [], updates });
  expect(await lab.table()).toBe(old);
  end(row(4, 4));
  expect(await lab.table()).toBe("3,3 4,4");
});

test("the last row ends the resync in the tables to which it is not routed", async () => {
  const routed = {
    ...following,
    "iceberg.tables.route-field": "after.note",
    [`iceberg.table.${table}.route-regex`]: "a|b",
  };
  const lab = await filled(1, routed);
  const end = lab.beginResync("one", [row(3, "a")]);
  expect(await lab.table(routed)).toBe(old);
  end(row(4));
  expect([await lab.table(routed), lab.said]).toEqual(["3,a", []]);
});

test("a sink whose transform may drop the last row does not wait for it", async () => {
  const lab = await filled();
  lab.beginResync("one", [row(3)]);
  expect(await lab.table({ ...following, transforms: "a, b", "transforms.b.type": "Filter$Value" })).toBe("3,new");
});

test("a table that appends says that a resync has repeated its rows", async () => {
  const lab = new ChangeLab();
  const config = { "iceberg.tables.evolve-schema-enabled": "true" };
  lab.hasSchemas = false;
  const end = lab.beginResync("one", [row(1)]);
  await lab.table(config);
  end(row(2));
  await lab.table(config);
  expect(lab.said).toEqual([]);
  lab.resync("two", [row(1), row(2)]);
  await lab.table(config);
  expect(lab.said).toEqual([expect.stringMatching(/has rows twice.*offset 3 of orders-0.*op = 't'/)]);
  expect(await lab.rows()).toHaveLength(6);
});

test.each([
  ["was emptied", "t", undefined, "1,a", [waiting]],
  ["has rows", "c", undefined, "3,new", [expect.stringContaining("rows of all topics")]],
  ["is being read again", "t", "pending", "", expect.arrayContaining([expect.stringContaining("rows of all topics")])],
])("a resync beside another topic of the table, which %s", async (_, op, rows, shown, said) => {
  const lab = new ChangeLab();
  lab.topicOf = (partition) => (partition === 0 ? "orders" : "Orders");
  const run = async () => (await lab.start(following, [0, 1])).catchUp();
  lab.change("c", row(9), { partition: 1 });
  lab.change("d", row(9), { partition: 1 });
  lab.change(op, op === "t" ? null : row(8), { partition: 1, reading: "former", rows });
  await run();
  lab.change("c", row(1, "a"));
  lab.beginResync("one", [row(3)]);
  await run();
  expect([await lab.shown(), lab.said]).toEqual([shown, said]);
});
