// A list of changes returns what was put into it, also across its blocks, and its bytes keep the format that stored checkpoints have.
import { expect, test } from "vitest";
import { MemoryStore } from "../memory-store.ts";
import { ChangeList } from "./change-list.ts";

const change = (key: string, value: string | null) => ({
  key: Buffer.from(key),
  value: value === null ? null : Buffer.from(value),
});

test("the bytes of a block", () => {
  const list = new ChangeList();
  for (const one of [change("a", "bc"), change("d", null), change("e", "")]) list.push(one);
  expect(list.blocks().map((block) => block.toString("hex"))).toEqual(["016101026263" + "016400" + "01650100"]);
});

test("a store gets the changes of all blocks in their order, and a list made of blocks leaves the first one as it is", () => {
  const first = new ChangeList();
  for (const key of ["a", "b", "c"]) first.push(change(key, key.repeat(700_000)));
  const second = new ChangeList(first.blocks());
  second.push(change("a", null));
  second.push(change("b", "short"));
  const store = new MemoryStore();
  store.write(second);
  expect(Array.from(store.range({}), ({ key, value }) => `${key}:${value.length}`)).toEqual(["b:5", "c:700000"]);
  expect([first.blocks().length, [...first].length]).toEqual([2, 3]);
});
