// What records do to a table: its creation, its schema, and changes by key, as the manual describes them.
import { type SinkRecord, schemaOf, struct } from "@blumfeld/connect";
import { currentSchema, specOf } from "@blumfeld/iceberg";
import { expect, test } from "vitest";
import { SinkLab, table, upserts } from "./test-support/sink-lab.ts";

const evolving = { "iceberg.tables.evolve-schema-enabled": "true" };
const placeholder = "__debezium_unavailable_value";
const int = schemaOf("int32");
const text = schemaOf("string");

type Sent = readonly [value: unknown, more?: Partial<SinkRecord>];
const keyed = (id: number | bigint, value: unknown, more: Partial<SinkRecord> = {}): Sent => [
  value,
  { key: { id }, ...more },
];
const envelope = (op: string, before: unknown, after: unknown) => ({ op, before, after, source: {} });

/** Each list of records is committed by a new task. */
async function sink(config: Record<string, string>, ...commits: (readonly Sent[])[]): Promise<SinkLab> {
  const lab = new SinkLab();
  for (const records of commits) {
    const worker = await lab.start(config);
    for (const [value, more] of records) lab.produce(value, more);
    await worker.commit();
    await worker.stop();
  }
  return lab;
}
const refused = (lab: SinkLab): number[] => lab.deadLetters.map(({ offset }) => offset);

test("a new table has the first record's columns, its key, and the configured partitions and branch", async () => {
  const config = {
    ...upserts,
    "iceberg.tables.default-partition-by": "id",
    [`iceberg.table.${table}.partition-by`]: "truncate(note, 1)",
    "iceberg.tables.default-commit-branch": "staging",
    "iceberg.tables.auto-create-props.owner": "sales",
  };
  const lab = await sink(config, [keyed(1, { id: 1n, note: "ab" })]);
  expect(lab.columns()).toEqual(["id: long", "note: string?"]);
  expect(currentSchema(lab.metadata())["identifier-field-ids"]).toEqual([1]);
  expect(specOf(lab.metadata()).fields).toMatchObject([{ transform: "truncate[1]", "source-id": 2 }]);
  expect(lab.metadata().properties.owner).toBe("sales");
  expect([await lab.rows(), await lab.rows(table, "staging")]).toEqual([[], [[1n, "ab"]]]);
});

test("neither a tombstone nor a refused record decides the columns, and a later fraction does", async () => {
  const lab = await sink(upserts, [
    keyed(1, null),
    keyed(1, { id: 1n, broken: "\ud800" }),
    keyed(1, { id: 1n, price: 3n }),
    keyed(2, { id: 2n, price: 3.5 }),
  ]);
  expect([lab.columns(), refused(lab)]).toEqual([["id: long", "price: double?"], [1]]);
});

test("a field without a column is omitted with one warning, unless the schema may evolve", async () => {
  const records: Sent[] = [[{ id: 1n }], [{ id: 2n, note: "a" }], [{ id: 3n, note: "b" }]];
  const fixed = await sink({}, records);
  expect([await fixed.rows(), fixed.warnings]).toMatchObject([[[1n], [2n], [3n]], [{ field: "note" }]]);
  expect((await (await sink(evolving, records)).rows()).map(([, note]) => note)).toEqual([null, "a", "b"]);
});

test("columns are added, widened and made optional, but not for a record that is refused", async () => {
  const lab = await sink(evolving, [
    [{ id: 1, note: "a" }, { valueSchema: struct({ id: int, note: text }) }],
    [{ id: "2", bad: 2 }, { valueSchema: struct({ id: text, bad: int }) }],
    [{ id: 2n ** 40n, size: 3 }, { valueSchema: struct({ id: schemaOf("int64"), size: int }) }],
  ]);
  expect([lab.columns(), refused(lab)]).toEqual([["id: long", "note: string?", "size: int?"], [1]]);
  expect(await lab.rows()).toEqual([
    [1n, "a", null],
    [2n ** 40n, null, 3],
  ]);
});

test("a record replaces the row of its key also after a restart, and a tombstone deletes it", async () => {
  const row = (id: number, note: string): Sent => keyed(id, { id, note });
  const lab = await sink(
    upserts,
    [row(1, "a"), row(2, "a"), row(3, "a"), row(1, "b")],
    [keyed(2, null), [null, { key: 3 }], [{ note: "without a key" }], [null], row(4, "c"), row(1, "c")],
  );
  expect([(await lab.rows()).join(" "), refused(lab), lab.closedIndexes]).toEqual(["1,c 4,c", [6, 7], [true, true]]);
});

test("upserts without any key columns fail the task", async () => {
  await expect(sink(upserts, [[{ id: 1 }]])).rejects.toThrow("need key columns");
});

test("Debezium's envelopes are applied in their order, and an unknown operation is refused", async () => {
  const lab = await sink({ ...upserts, "iceberg.tables.default-id-columns": "id" }, [
    [envelope("r", null, { id: 9, note: "a" })],
    [envelope("t", null, null)],
    [envelope("c", null, { id: 1, note: "a" })],
    [envelope("c", null, { id: 2, note: "a" })],
    [envelope("m", null, null)],
    [envelope("u", { id: 1 }, { id: 1, note: "b" })],
    [envelope("d", { id: 2 }, null)],
  ]);
  expect([await lab.rows(), refused(lab)]).toEqual([[[1, "b"]], [4]]);
});

test("a field may have the operation, and a truncation is refused in a topic with several partitions", async () => {
  const lab = Object.assign(new SinkLab(), { partitionCount: 2 });
  const worker = await lab.start({ "iceberg.tables.cdc-field": "_cdc.op" });
  for (const [id, op] of ["I", "U", "T"].entries()) lab.produce(...keyed(id, { id, _cdc: { op } }));
  lab.produce(...keyed(0, { id: 0, _cdc: { op: "D" } }));
  await worker.commit();
  expect([await lab.ids(), refused(lab)]).toEqual([[1], [2]]);
});

test("a placeholder keeps the stored value, also through a change of the key, and needs a former row", async () => {
  const header = (name: string, id: number) => ({
    headers: [{ name: `__debezium.${name}`, schema: null, value: { id } }],
  });
  const lab = await sink(
    upserts,
    [1, 2, 3].map((id) => keyed(id, { id, size: 1, note: `of ${id}` })),
    [
      keyed(1, { id: 1, size: 2, note: placeholder }),
      keyed(2, envelope("d", { id: 2 }, null), header("newkey", 20)),
      keyed(20, { id: 20, size: 2, note: placeholder }, header("oldkey", 2)),
      // In another partition, the insertion can come before the deletion.
      keyed(30, { id: 30, size: 2, note: placeholder }, header("oldkey", 3)),
      keyed(3, envelope("d", { id: 3 }, null), header("newkey", 30)),
      keyed(4, { id: 4, size: 2, note: placeholder }),
    ],
  );
  expect([(await lab.rows()).join(" "), refused(lab)]).toEqual(["1,2,of 1 20,2,of 2 30,2,of 3", [8]]);
});

test("without upserts, a placeholder is a value like any other", async () => {
  expect(await (await sink({}, [[{ note: placeholder }]])).rows()).toEqual([[placeholder]]);
});

test.each([
  ["true", [[1], [2]]],
  ["false", [[null], [1]]],
])("with schema-case-insensitive=%s, the fields id and ID give %j", async (value, rows) => {
  const lab = await sink({ "iceberg.tables.schema-case-insensitive": value }, [[{ id: 1 }], [{ ID: 2 }]]);
  expect(await lab.rows()).toEqual(rows);
});

test("the key is id-columns, or else the table's identifier fields, or else the record's key", async () => {
  const lab = await sink(upserts, [keyed(1n, { size: 1n, id: 1n, note: "a" })]);
  const rowsAfter = async (config: Record<string, string>, value: object): Promise<string> => {
    lab.produce(value, { key: { note: "a" } });
    await (await lab.start({ ...upserts, ...config })).commit();
    return (await lab.rows()).join(" ");
  };
  expect(await rowsAfter({}, { size: 2n, id: 2n, note: "a" })).toBe("1,1,a 2,2,a");
  const named = { "iceberg.tables.default-id-columns": "SIZE, note", "iceberg.tables.schema-case-insensitive": "true" };
  expect(await rowsAfter(named, { size: 2n, id: 1n, note: "a" })).toBe("1,1,a 2,1,a");
});

test("a key of floating-point numbers works, but the specification forbids it as an identifier", async () => {
  const lab = await sink(upserts, [keyed(0.5, { id: 0.5, note: "a" }), keyed(0.5, { id: 0.5, note: "b" })]);
  expect([await lab.rows(), currentSchema(lab.metadata())["identifier-field-ids"]]).toEqual([[[0.5, "b"]], undefined]);
});
