import { expect, test } from "vitest";
import { checkKeptLog, keptLogReport, SlotOverflow } from "./kept-log.ts";

const kept = (keptBytes: number) => ({ keptBytes, lagBytes: 3 });

test("a slot overflows only above a bound that is set", () => {
  const config = { "blumfeld.slot.kept.bytes.max": "100" };
  expect(() => checkKeptLog(config, "shop", kept(101))).toThrow(SlotOverflow);
  expect(() => checkKeptLog(config, "shop", kept(100))).not.toThrow();
  expect(() => checkKeptLog(config, "shop", null)).not.toThrow();
  expect(() => checkKeptLog({}, "shop", kept(2 ** 40))).not.toThrow();
});

test("the kept log is measured, and noticed from a gibibyte on", () => {
  expect(keptLogReport("shop", null)).toEqual({ notice: null, measures: [] });
  expect(keptLogReport("shop", kept(9))).toMatchObject({ notice: null, measures: [{ value: 3 }, { value: 9 }] });
  expect(keptLogReport("shop", kept(2 ** 30)).notice).toContain("1.0 GiB of its log for the slot shop");
});
