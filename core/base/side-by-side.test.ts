import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { type CallBounds, readAhead, sideBySide } from "./side-by-side.ts";

/** An item is its number of bytes. The later calls end first. */
function newCalls(failing: readonly number[] = []) {
  const seen = { started: [] as number[], open: 0, openMax: 0 };
  async function call(item: number): Promise<number> {
    seen.open += item;
    seen.openMax = Math.max(seen.openMax, seen.open);
    const turnCount = Math.max(1, 12 - 3 * seen.started.push(item));
    for (let turn = 0; turn < turnCount; turn++) await nextTurn();
    seen.open -= item;
    if (failing.includes(item)) throw new Error(`no ${item}`);
    return -item;
  }
  return { call, seen };
}

async function ahead(items: number[], call: (item: number) => Promise<number>, bounds?: CallBounds<number>) {
  const results: number[] = [];
  for await (const result of readAhead(items, call, bounds)) results.push(result);
  return results;
}

const bytesOf = (item: number): number => item;

test.each([
  [[1, 2, 3, 4], {}, 10],
  [[1, 1, 1, 1], { countMax: 3 }, 3],
  [[2, 3, 4, 1], { bytesOf, bytesMax: 5 }, 5],
  [[1, 9, 1], { bytesOf, bytesMax: 5 }, 9],
])("the calls for %j stay within %j", async (items, bounds, openMax) => {
  for (const run of [sideBySide<number, number>, ahead]) {
    const { call, seen } = newCalls();
    expect(await run(items, call, bounds)).toEqual(items.map((item) => -item));
    expect(seen.openMax).toBe(openMax);
  }
});

test("after a failure, no call starts or stays open, and the earliest item's error counts", async () => {
  const { call, seen } = newCalls([2, 3]);
  await expect(sideBySide([1, 2, 3, 4], call, { countMax: 3 })).rejects.toThrow("no 2");
  expect(seen).toMatchObject({ started: [1, 2, 3], open: 0 });
  await expect(ahead([1, 2, 3], newCalls([2, 3]).call)).rejects.toThrow("no 2");
});
