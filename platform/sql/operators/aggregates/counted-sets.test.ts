import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { plainOnly, restoreStates, takeStateChanges } from "../index.ts";
import { CountedSets } from "./counted-sets.ts";
import type { LargeValues } from "./large-part.ts";

const ascending: LargeValues = {
  kind: "set",
  keyOf: Number,
  isBefore: (one, other) => Number(one) < Number(other),
  sizeOf: () => 0,
  detach: (accumulator) => [accumulator, []],
};

function open() {
  const owner = { host: { now: () => 0 }, tables: [] };
  return { owner, set: new CountedSets(owner, [ascending]).open(0, 0, "key") };
}

test("a value that was taken back before it came is not the first one, also after a restart", () => {
  const before = open();
  before.set.change(1, -1);
  before.set.change(2, 1);
  const store = new MemoryStore();
  store.write(takeStateChanges([before.owner], plainOnly));
  const { owner, set } = open();
  restoreStates([owner], store, plainOnly);
  expect([before.set.first, set.first, set.change(1, 1), set.size]).toEqual([2, 2, 0, 1]);
});
