import { expect, test } from "vitest";
import { rowKinds } from "../../operators/index.ts";
import { IntervalJoin } from "./interval-join.ts";

test("an element with the time of the watermark is not late yet, as in Flink", () => {
  const found: unknown[] = [];
  const join = new IntervalJoin([() => 0, () => 0], -5, 5, (one, other) => void found.push([one, other]));
  const [ones, others] = join.inputs;
  ones!.onRow(rowKinds.insert, ["one", 10]);
  ones!.onWatermark(9);
  others!.onWatermark(9);
  others!.onRow(rowKinds.insert, ["in time", 9]);
  others!.onRow(rowKinds.insert, ["late", 8]);
  expect(found).toEqual([["one", "in time"]]);
});
