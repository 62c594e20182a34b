// Tests that every range of a file comes back from its chunks.
import { expect, test } from "vitest";
import { chunkedSource, chunksOf } from "./chunks.ts";

test.each([0, 3, 4, 8, 9])("a file of %i bytes in chunks of 4", async (size) => {
  const whole = Buffer.from("abcdefghi".slice(0, size));
  const chunks = new Map<number, Buffer>();
  const read = async (start: number, end: number) => whole.subarray(start, end);
  for await (const { bytes, number } of chunksOf({ location: "a", size, read }, 4)) chunks.set(number, bytes);
  expect([...chunks.keys()].at(-1)).toBe(0);
  const source = chunkedSource(4, async (location, number) => (location === "a" ? chunks.get(number)! : null));
  expect(await source.read("a")).toEqual(whole);
  for (let start = 0; start <= size; start++)
    for (let end = start; end <= size; end++)
      expect(await source.read("a", { start, end })).toEqual(await read(start, end));
  await expect(source.read("b")).rejects.toThrow("b does not exist");
});
