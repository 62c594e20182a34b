// Tests that WITHIN bounds the state of a pattern, also for partitions that get no more rows.
import { expect, test } from "vitest";
import { rowKinds } from "../base/row.ts";
import { Match } from "./match.ts";

test("the watermark ends the attempts of quiet partitions", () => {
  const match = new Match({
    partitionBy: [0],
    order: () => 0,
    timeOf: (row) => row[1] as number,
    pattern: { kind: "sequence", parts: [0, 1].map((variable) => ({ kind: "variable", variable })) },
    conditions: [null, null],
    withinMs: 40,
    after: { skip: "pastLastRow" },
    startsAnchored: false,
    measure: () => [],
  });
  match.output = { onRow() {}, onWatermark() {}, onIdle() {} };
  for (let key = 0; key < 10; key++) match.onRow(rowKinds.insert, [key, 100 + key]);
  const heldCounts = [110, 139, 144, 149].map((watermark) => {
    match.onWatermark(watermark);
    return match.heldRowCount;
  });
  expect(heldCounts).toEqual([10, 10, 5, 0]);
});
