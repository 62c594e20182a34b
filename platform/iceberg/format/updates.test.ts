// What each update does to a table's metadata, by Iceberg's specification.
import { expect, test } from "vitest";
import {
  applyUpdates,
  CommitConflict,
  newMetadata,
  type Schema,
  type Snapshot,
  type TableMetadata,
  TableProblem,
  type Update,
} from "./index.ts";

const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7";
const id = { id: 1, name: "id", required: true, type: "long" };
const schema: Schema = { type: "struct", fields: [id] };
const tableOf = (version = 2): TableMetadata =>
  newMetadata({ schema, properties: { "format-version": String(version) } }, uuid, "s3://lake/t/", 10);
const adding = (number: number, more: Partial<Snapshot> = {}): Update => ({
  action: "add-snapshot",
  snapshot: {
    "snapshot-id": number,
    "parent-snapshot-id": number - 1 || undefined,
    "sequence-number": number,
    "timestamp-ms": 100 * number,
    "manifest-list": "list",
    ...more,
  },
});
const pointing = (name: string, number: number, type: "branch" | "tag" = "branch"): Update => ({
  action: "set-snapshot-ref",
  "ref-name": name,
  type,
  "snapshot-id": number,
});
const apply = (table: TableMetadata, ...updates: Update[]): TableMetadata => applyUpdates(table, updates, 1000);
const withThree = [1, 2, 3].reduce((table, one) => apply(table, adding(one), pointing("main", one)), tableOf());
const logOf = (table: TableMetadata): string[] =>
  table["snapshot-log"].map((entry) => `${entry["snapshot-id"]} at ${entry["timestamp-ms"]}`);

test("a new table's columns get new ids, which its key, partitions and order follow", () => {
  const fields = [
    { ...id, id: 7, name: "note" },
    { ...id, id: 5 },
  ];
  const sorted = { "source-id": 7, transform: "identity", direction: "asc", "null-order": "nulls-first" };
  const table = {
    schema: { ...schema, fields, "identifier-field-ids": [5] },
    "partition-spec": { "spec-id": 9, fields: [{ name: "p", transform: "bucket[4]", "source-id": 5, "field-id": 1 }] },
    "write-order": { "order-id": 9, fields: [sorted] },
  };
  expect(newMetadata(table, uuid, "s3://lake/t/", 10)).toMatchObject({
    location: "s3://lake/t",
    schemas: [{ "schema-id": 0, fields: [{ id: 1 }, { id: 2 }], "identifier-field-ids": [2] }],
    "last-column-id": 2,
    "partition-specs": [{ "spec-id": 0, fields: [{ "source-id": 2, "field-id": 1000 }] }],
    "last-partition-id": 1000,
    "sort-orders": [{ "order-id": 1, fields: [{ "source-id": 1 }] }],
    "default-sort-order-id": 1,
    "current-snapshot-id": -1,
  });
});

test("an equal schema is used again, and the last column id never falls", () => {
  const use = (table: TableMetadata, fields: Schema["fields"]) =>
    apply(
      table,
      { action: "add-schema", schema: { ...schema, fields } },
      { action: "set-current-schema", "schema-id": -1 },
    );
  const wider = use(tableOf(), [id, { ...id, id: 5, name: "b" }]);
  expect(wider).toMatchObject({ "current-schema-id": 1, "last-column-id": 5 });
  expect(use(wider, [id])).toMatchObject({ "current-schema-id": 0, schemas: wider.schemas });
  const renamed = use(wider, [{ ...id, name: "c" }]);
  expect(renamed).toMatchObject({ "current-schema-id": 2, "last-column-id": 5 });
  expect(apply(renamed, { action: "remove-schemas", "schema-ids": [1] }).schemas).toMatchObject([
    { "schema-id": 0 },
    { "schema-id": 2 },
  ]);
});

test("a partition spec gets the next id, or that of an equal one, and the default cannot be removed", () => {
  const use = (table: TableMetadata, fields: object[]) =>
    apply(table, { action: "add-spec", spec: { "spec-id": 0, fields } } as Update, {
      action: "set-default-spec",
      "spec-id": -1,
    });
  const bucketed = use(tableOf(), [{ name: "p", transform: "bucket[4]", "source-id": 1 }]);
  expect(bucketed).toMatchObject({ "default-spec-id": 1, "last-partition-id": 1000 });
  expect(use(bucketed, [])).toMatchObject({ "default-spec-id": 0, "partition-specs": bucketed["partition-specs"] });
  const removing = (spec: number) => apply(bucketed, { action: "remove-partition-specs", "spec-ids": [spec] });
  expect(removing(0)["partition-specs"]).toMatchObject([{ "spec-id": 1 }]);
  expect(() => removing(1)).toThrow(TableProblem);
  expect(() => use(bucketed, [{ name: "p", transform: "identity", "source-id": 9 }])).toThrow(TableProblem);
});

test("properties are set and removed one by one, and an update without effect returns the table itself", () => {
  const table = apply(tableOf(), { action: "set-properties", updates: { a: "1", b: "1" } });
  const { properties } = apply(table, { action: "remove-properties", removals: ["a", "none"] });
  expect([properties.a, properties.b, table["last-updated-ms"]]).toEqual([undefined, "1", 1000]);
  expect(apply(table, { action: "set-properties", updates: { a: "1" } })).toBe(table);
});

test("the log has each move of main, also a rollback, and its times never go back", () => {
  expect(withThree).toMatchObject({ "current-snapshot-id": 3, "last-sequence-number": 3, "last-updated-ms": 300 });
  const staged = apply(withThree, adding(4), pointing("audit", 4));
  expect(staged).toMatchObject({ "current-snapshot-id": 3, "snapshot-log": withThree["snapshot-log"] });
  const rolledBack = apply(withThree, pointing("main", 1));
  expect(rolledBack).toMatchObject({ "current-snapshot-id": 1, "last-sequence-number": 3 });
  expect(logOf(apply(rolledBack, adding(4), pointing("main", 4)))).toEqual([
    ...["1 at 100", "2 at 200", "3 at 300"],
    ...["1 at 1000", "4 at 1000"],
  ]);
  expect(apply(withThree, { action: "remove-snapshot-ref", "ref-name": "main" })["current-snapshot-id"]).toBe(-1);
});

test("a snapshot with a known id or an old sequence number is a conflict, and main is no tag", () => {
  expect(() => apply(withThree, adding(3, { "sequence-number": 4 }))).toThrow(CommitConflict);
  expect(() => apply(withThree, adding(4, { "sequence-number": 3 }))).toThrow(CommitConflict);
  expect(() => apply(withThree, pointing("main", 1, "tag"))).toThrow(TableProblem);
});

test("a removed snapshot takes its refs and statistics along, and leaves no gap in the log", () => {
  const files = [2, 3, 3].map((number, at) => ({ "snapshot-id": number, at }));
  const table = apply(
    withThree,
    pointing("release", 2, "tag"),
    ...files.map((statistics): Update => ({ action: "set-statistics", statistics })),
    ...files.map((file): Update => ({ action: "set-partition-statistics", "partition-statistics": file })),
    { action: "remove-snapshots", "snapshot-ids": [2] },
  );
  expect(table.snapshots.map((one) => one["snapshot-id"])).toEqual([1, 3]);
  expect([Object.keys(table.refs), logOf(table)]).toEqual([["main"], ["3 at 300"]]);
  expect(table).toMatchObject({ statistics: [files[2]], "partition-statistics": [files[2]] });
  expect(apply(table, { action: "remove-statistics", "snapshot-id": 3 }).statistics).toEqual([]);
  expect(apply(table, { action: "remove-partition-statistics", "snapshot-id": 3 })["partition-statistics"]).toEqual([]);
});

test("version 1 has its older members and no sequence, version 3 counts row ids, and no version goes back", () => {
  const first = apply(tableOf(1), adding(2, { "sequence-number": 0 }));
  expect(first).toMatchObject({ schema, "partition-spec": [] });
  const third = apply(first, { action: "upgrade-format-version", "format-version": 3 });
  expect(third).toMatchObject({ schema: undefined, "next-row-id": 0, "current-snapshot-id": null });
  const filled = apply(third, adding(3, { "first-row-id": 0, "added-rows": 5 }));
  expect(apply(filled, adding(4, { "first-row-id": 5, "added-rows": 2 }))["next-row-id"]).toBe(7);
  expect(() => apply(filled, adding(4, { "first-row-id": 4 }))).toThrow(CommitConflict);
  expect(() => apply(third, { action: "upgrade-format-version", "format-version": 2 })).toThrow(TableProblem);
});

test("a schema with another key is another schema, and an update may name an earlier one", () => {
  const keyed = apply(
    tableOf(),
    { action: "add-schema", schema: { ...schema, "identifier-field-ids": [1] } },
    { action: "set-current-schema", "schema-id": 0 },
  );
  expect([keyed.schemas.length, keyed["current-schema-id"]]).toEqual([2, 0]);
});

test("partition fields keep their ids or get the next ones, and equal sort orders share theirs", () => {
  const field = (name: string) => ({ name, transform: "identity", "source-id": 1 });
  const fields = [field("a"), field("b"), { ...field("c"), "field-id": 1007 }];
  const sorting = (direction: string) => ({
    action: "add-sort-order",
    "sort-order": { fields: [{ ...field("a"), direction, "null-order": "nulls-last" }] },
  });
  const updates: object[] = [{ action: "add-spec", spec: { fields } }, ...["asc", "desc", "asc"].map(sorting)];
  const table = apply(tableOf(), ...(updates as Update[]), { action: "set-default-sort-order", "sort-order-id": -1 });
  expect(table["partition-specs"][1]?.fields.map((one) => one["field-id"])).toEqual([1000, 1001, 1007]);
  expect([table["sort-orders"].map((one) => one["order-id"]), table["default-sort-order-id"]]).toEqual([[0, 1, 2], 1]);
});

test("members of other versions are not added, and a repeated upgrade keeps the row ids", () => {
  expect(withThree["next-row-id"]).toBeUndefined();
  expect(withThree).toMatchObject({ "partition-spec": undefined });
  const table = { ...tableOf(3), "next-row-id": 5 };
  expect(apply(table, { action: "upgrade-format-version", "format-version": 3 })).toBe(table);
});

test.each<object>([
  ...["snapshot-id", "sequence-number", "timestamp-ms", "manifest-list"].map((name) => adding(4, { [name]: 4.5 })),
  adding(4, { summary: { count: 1 } } as object),
  { ...pointing("release", 1), type: "label" },
  { action: "set-properties", updates: "text" },
  { action: "add-spec", spec: { fields: [{ name: "p", "source-id": 1 }] } },
  { action: "add-spec", spec: { fields: [{ name: "p", transform: "void" }] } },
  { action: "add-spec", spec: { fields: [{ name: "p", transform: "void", "source-id": 1, "field-id": "1" }] } },
  { action: "add-sort-order", "sort-order": { fields: [{ transform: "identity", "source-id": 1 }] } },
])("a malformed update is refused: %j", (update) => {
  expect(() => apply(withThree, update as Update)).toThrow(TableProblem);
});
