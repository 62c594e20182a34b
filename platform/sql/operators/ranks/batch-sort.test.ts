import { expect, test } from "vitest";
import { rowKinds } from "../base/row.ts";
import { BatchSort } from "./batch-sort.ts";

test("a sort of which ten rows are needed keeps few rows, even if each new row is the first", () => {
  const sort = new BatchSort((one, other) => (other[0] as number) - (one[0] as number), 10);
  let keptMax = 0;
  for (let number = 0; number < 10_000; number++) {
    sort.onRow(rowKinds.insert, [number]);
    keptMax = Math.max(keptMax, sort.tables.at(-1)!.count);
  }
  expect(keptMax).toBeGreaterThanOrEqual(10);
  expect(keptMax).toBeLessThan(100);
});
