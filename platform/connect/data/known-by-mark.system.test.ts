import { expect, test, vi } from "vitest";
import { DataError, Decimal, defineConverter, RetriableError, startConverter } from "../plug-in.ts";
import { sameValue } from "./equality.ts";
import { plainToJson } from "./json/plain-json.ts";

test("what a plug-in's own copy of the package has made is recognized, and the other way round", async () => {
  vi.resetModules();
  const copy = await import("../plug-in.ts");
  expect(copy.Decimal).not.toBe(Decimal);
  expect(new copy.Decimal(150n, 2)).toBeInstanceOf(Decimal);
  expect(new Decimal(150n, 2)).toBeInstanceOf(copy.Decimal);
  expect(new copy.RetriableError("away")).toBeInstanceOf(RetriableError);
  expect(new copy.DataError("wrong")).toBeInstanceOf(DataError);
  expect(sameValue(new copy.Decimal(150n, 2), new Decimal(150n, 2))).toBe(true);
  const converter = copy.defineConverter({
    kind: "converter",
    name: "Own",
    version: "1",
    settings: { level: copy.pluginSetting(copy.int(copy.required, copy.high, copy.atLeast(1)), "A number.") },
    create: (settings) => ({
      fromData: () => plainToJson(BigInt(settings.get("level"))),
      toData: () => ({ schema: null, value: null }),
    }),
  });
  // A plug-in may bring its own copy of this package and define its converter with that copy, as here. The worker's copy must still be able to check the
  // converter's settings.
  const own = defineConverter(converter);
  expect(startConverter(own, { level: "3" }).fromData({ schema: null, value: 1 }, { topic: "t" })).toBe("3");
  expect(() => startConverter(own, {})).toThrow("level is required");
  expect(() => startConverter(own, { level: "0" })).toThrow("level");
});

test("a class that extends a recognized one has only its own objects", () => {
  class Busy extends RetriableError {}
  expect(new Busy()).toBeInstanceOf(RetriableError);
  expect(new Busy()).toBeInstanceOf(Busy);
  expect(new RetriableError()).not.toBeInstanceOf(Busy);
  for (const other of [null, undefined, 1, {}, new Error("away")]) expect(other instanceof RetriableError).toBe(false);
});
