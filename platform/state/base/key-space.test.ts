import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { openDiskStore } from "../disk/open-disk-store.ts";
import { KeySpace } from "./key-space.ts";

const formatEntries = (space: KeySpace, list = space.range()): string =>
  [...list].map(({ key, value }) => `${key}=${value}`).join(" ");
const bytes = (text: string): Buffer => Buffer.from(text);

test("key spaces of a store do not see each other, and are committed together", () => {
  const disk = new MemoryDisk();
  const open = () => openDiskStore("state", { disk });
  const store = open();
  const numbers = [0, 1, 255, 256, 2 ** 32 - 1];
  for (const number of numbers) {
    const space = new KeySpace(store, number);
    for (const key of ["", "a", "ab", "b", "c"]) space.put(bytes(key), bytes(`${key}${number}`));
    space.delete(bytes("c"));
  }
  store.commit(new Map([["input", 7]]));
  new KeySpace(store, 1).put(bytes("a"), bytes("not committed"));
  const after = open();
  for (const number of numbers) {
    const space = new KeySpace(after, number);
    expect(formatEntries(space)).toBe(`=${number} a=a${number} ab=ab${number} b=b${number}`);
    expect(formatEntries(space, space.prefix(bytes("a")))).toBe(`a=a${number} ab=ab${number}`);
    expect(formatEntries(space, space.range({ from: bytes("a"), to: bytes("b"), isReverse: true }))).toBe(
      `ab=ab${number} a=a${number}`,
    );
    expect(String(space.get(bytes("ab")))).toBe(`ab${number}`);
    expect(space.get(bytes("c"))).toBe(null);
  }
  new KeySpace(after, 255).deleteRange();
  new KeySpace(after, 256).deleteRange({ from: bytes("ab") });
  expect(numbers.map((number) => [...new KeySpace(after, number).range()].length)).toEqual([4, 4, 0, 2, 4]);
});

test("a number or a key that does not fit is refused", () => {
  const store = openDiskStore("state", { disk: new MemoryDisk() });
  expect(() => new KeySpace(store, 2 ** 32)).toThrow("key space 4294967296: its number must be an integer");
  expect(() => new KeySpace(store, 1).get(Buffer.alloc(65_532))).toThrow(
    "a key of 65532 bytes: a state store takes up to 65531",
  );
});
