import { expect, test } from "vitest";
import { RowRate } from "./row-rate.ts";

test("the rate is that of the last ten seconds, and falls to 0 when no rows come", () => {
  const rate = new RowRate(0);
  rate.add(500, 1);
  expect([rate.perSecond(2), rate.perSecond(5000)]).toEqual([500, 100]);
  for (let ms = 5000; ms < 60_000; ms += 100) rate.add(3, ms);
  expect([rate.perSecond(60_000), rate.perSecond(70_000)]).toEqual([30, 0]);
});
