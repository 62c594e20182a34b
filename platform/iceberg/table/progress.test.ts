// When no snapshot has a writer's offsets, sequence numbers tell an expiry from a rollback.
import { expect, test } from "vitest";
import { blankMetadata, type TableMetadata, TableProblem } from "../format/index.ts";
import { decidesProgress, progressOf } from "./progress.ts";

/** The writer began at offset 10, made the commits 3 to 6, and reached 20. Only a foreign snapshot is left. */
function tableWith(sequence: number, hasParent: boolean): TableMetadata {
  const snapshot = { "snapshot-id": 1, "sequence-number": sequence, "timestamp-ms": 0, "manifest-list": "" };
  return {
    ...blankMetadata,
    snapshots: [{ ...snapshot, "parent-snapshot-id": hasParent ? 2 : undefined }],
    refs: { main: { type: "branch", "snapshot-id": 1 } },
    properties: {
      "blumfeld.starts.sink": '{"a":{"0":10}}',
      "blumfeld.offsets.sink": '{"a":{"0":20}}',
      "blumfeld.commits.sink": "3-6",
    },
  };
}

test.each([
  [2, true, 10, true],
  [3, true, 10, true],
  [4, false, 10, true],
  [6, true, 20, false],
  [7, true, 20, false],
])("at the sequence number %i (with a parent: %s), the offset is %i", (sequence, hasParent, offset, isDecided) => {
  const table = tableWith(sequence, hasParent);
  expect(progressOf(table, "main", "sink").offsets.get("a/0")).toBe(offset);
  expect(decidesProgress(table.snapshots[0]!, table, "main", "sink")).toBe(isDecided);
});

test.each([4, 5])("at the sequence number %i between the writer's commits, the offset is unknown", (sequence) => {
  expect(() => progressOf(tableWith(sequence, true), "main", "sink")).toThrow(TableProblem);
});
