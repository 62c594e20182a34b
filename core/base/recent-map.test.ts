import fc from "fast-check";
import { expect, test } from "vitest";
import { RecentMap } from "./recent-map.ts";

test("what was among the last uses is there, and memory is bounded", () => {
  const sizeMax = 5;
  fc.assert(
    fc.property(fc.array(fc.nat(20), { maxLength: 200 }), (keys) => {
      const map = new RecentMap<number, { readonly key: number }>(sizeMax);
      for (const [index, key] of keys.entries()) {
        const others = new Set(keys.slice(keys.lastIndexOf(key, index - 1) + 1, index));
        const isKnown = index > 0 && keys.lastIndexOf(key, index - 1) >= 0;
        if (isKnown && others.size < sizeMax) expect(map.get(key)).toEqual({ key });
        if (map.get(key) === undefined) map.set(key, { key });
      }
      const kept = Array.from({ length: 21 }, (_, key) => map.get(key)).filter((value) => value !== undefined);
      expect(kept.length).toBeLessThanOrEqual(2 * sizeMax);
    }),
  );
});

test("with a period, an unused entry stays for one period and is gone after two", () => {
  const map = new RecentMap<string, number>(10, 100);
  map.set("used", 1, 1000);
  map.set("unused", 2, 1000);
  expect([1099, 1198, 1297, 1396].map((nowMs) => map.get("used", nowMs))).toEqual([1, 1, 1, 1]);
  expect(map.get("unused", 1396)).toBeUndefined();
  expect(map.get("used", 1600)).toBeUndefined();
});
