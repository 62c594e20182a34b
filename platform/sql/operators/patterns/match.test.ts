// Tests that the state of a pattern is bounded, also for partitions that get no more rows.
import { expect, test } from "vitest";
import { rowKinds } from "../base/row.ts";
import { Match, type MatchOptions } from "./match.ts";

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

/** Looks for a row with "a" and then one with "b" among rows of the form [key, time, letter]. Each match adds its key to `found`. */
function matchOfAB(options: Partial<MatchOptions>, found: unknown[]): Match {
  const match = new Match({
    partitionBy: [0],
    order: () => 0,
    timeOf: (row) => row[1] as number,
    pattern: { kind: "sequence", parts: [0, 1].map((variable) => ({ kind: "variable", variable })) },
    conditions: [({ row }) => row[2] === "a", ({ row }) => row[2] === "b"],
    withinMs: null,
    after: { skip: "pastLastRow" },
    startsAnchored: false,
    measure: () => [],
    ...options,
  });
  match.host = { ...match.host, now: () => 0 };
  match.output = { onRow: (_kind, [key]) => void found.push(key), onWatermark() {}, onIdle() {} };
  return match;
}

/** Gives each letter to the partition `key` as a row, followed by a watermark. */
function feed(match: Match, key: string, letters: string): void {
  for (const letter of letters) {
    const time = Math.max(0, match.watermark) + 1;
    match.onRow(rowKinds.insert, [key, time, letter]);
    match.onWatermark(time);
  }
}

test.each<[string, Partial<MatchOptions>]>([
  ["event time", {}],
  ["the order of arrival", { timeOf: null }],
  ["WITHIN", { withinMs: 40 }],
])("a partition without an open match leaves the state, with %s", (_name, options) => {
  const found: unknown[] = [];
  const match = matchOfAB(options, found);
  feed(match, "twice", "xabxab");
  feed(match, "never", "axb");
  match.onWatermark(1000);
  expect(found).toEqual(["twice", "twice"]);
  expect(match.tables.at(-1)!.count).toBe(0);
});

test("with ^, a partition remembers that it has had its first row", () => {
  const found: unknown[] = [];
  const match = matchOfAB({ startsAnchored: true }, found);
  feed(match, "late", "xab");
  feed(match, "first", "abab");
  expect(found).toEqual(["first"]);
});
