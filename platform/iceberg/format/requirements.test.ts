// Each requirement of Iceberg's REST specification holds for the table's own value, and for no other.
import { expect, test } from "vitest";
import { blankMetadata, CommitConflict, checkRequirements, type TableMetadata, TableProblem } from "./index.ts";
import { unchangedRefs } from "./requirements.ts";

const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7";
const id = 2n ** 62n + 1n;
const table: TableMetadata = {
  ...blankMetadata,
  "table-uuid": uuid,
  "last-column-id": 1,
  "current-schema-id": 2,
  "last-partition-id": 3,
  "default-spec-id": 4,
  "default-sort-order-id": 0,
  refs: { main: { type: "branch", "snapshot-id": id }, release: { type: "tag", "snapshot-id": 0 } },
};

test.each<[type: string, member: string, holding: unknown[], failing: unknown[], ref?: string]>([
  ["table-uuid", "uuid", [uuid, uuid.toUpperCase()], [uuid.replace("f", "e"), undefined]],
  ["last-assigned-field-id", "last-assigned-field-id", [1], [0, 2, undefined]],
  ["current-schema-id", "current-schema-id", [2], [1, 3]],
  ["last-assigned-partition-id", "last-assigned-partition-id", [3], [2, 4]],
  ["default-spec-id", "default-spec-id", [4], [3, 5]],
  ["default-sort-order-id", "default-sort-order-id", [0], [1, null]],
  ["ref-snapshot-id", "snapshot-id", [id], [id - 1n, Number(id), null], "main"],
  ["ref-snapshot-id", "snapshot-id", [0], [id, null], "release"],
  ["ref-snapshot-id", "snapshot-id", [null, undefined], [id, 0], "constructor"],
])("assert-%s compares %s (%#)", (type, member, holding, failing, ref) => {
  const check = (value: unknown) => () =>
    checkRequirements(table, [...unchangedRefs(table, ["main"]), { type: `assert-${type}`, ref, [member]: value }]);
  for (const value of holding) expect(check(value)).not.toThrow();
  for (const value of failing) expect(check(value)).toThrow(CommitConflict);
});

test("an existing table cannot be created, and an unknown requirement is refused and not ignored", () => {
  expect(() => checkRequirements(table, [{ type: "assert-create" }])).toThrow(CommitConflict);
  expect(() => checkRequirements(table, [{ type: "assert-view-uuid" }])).toThrow(TableProblem);
});

test("unchanged refs require the same table, the same snapshots, and that a missing branch stays missing", () => {
  expect(unchangedRefs(table, ["main", "new"])).toEqual([
    { type: "assert-table-uuid", uuid },
    { type: "assert-ref-snapshot-id", ref: "main", "snapshot-id": id },
    { type: "assert-ref-snapshot-id", ref: "new", "snapshot-id": null },
  ]);
});
