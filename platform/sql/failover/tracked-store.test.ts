// Tests that the changes of a job's store reach a copy through their chunks.
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { Checkpoints, isDefinition } from "../jobs/checkpoints.ts";
import { ChunkReader, chunksOfList } from "./chunks.ts";
import { type Delta, TrackedStore } from "./tracked-store.ts";

const definition = Array.from({ length: 256 }, (_, kind) => Buffer.of(0xff, 0xff, kind))
  .filter(isDefinition)
  .map((key) => ({ key, value: Buffer.from("a password") }));

test.each([
  [0, 1],
  [1, 1],
  [5, 3],
])("%i large values and the positions arrive in %i chunks, but the definition does not", (count, chunkCount) => {
  const store = new TrackedStore(new MemoryStore(), { async afterFlush() {}, async beforeClose() {} });
  const written = Array.from({ length: count }, (_, at) => ({ key: Buffer.of(at), value: Buffer.alloc(600_000, at) }));
  store.write([...definition, ...written], new Map([["orders-0", 7]]));
  const { changes, positions } = store.takeNews() as Delta;
  const copy = new MemoryStore();
  const reader = new ChunkReader(copy);
  for (const chunk of chunksOfList(changes, positions)) reader.add(chunk);
  expect([reader.count, [...copy.range()].length, [...copy.offsets()]]).toEqual([chunkCount, count, [["orders-0", 7]]]);
  for (const { key, value } of written) expect(copy.get(key)!.equals(value)).toBe(true);
});

test("a held checkpoint has its number in the copy, although that has omitted the idle ones before it", async () => {
  const store = new TrackedStore(new MemoryStore(), { async afterFlush() {}, async beforeClose() {} });
  const checkpoints = new Checkpoints(store);
  const copy = new MemoryStore();
  const numbered = (number: number) => ({ number, changes: [], positions: new Map(), saved: [], prepared: [] });
  for (const number of [1, 2, 3, 4]) {
    await (number < 4 ? checkpoints.save(numbered(number)) : checkpoints.hold(numbered(number)));
    const news = store.takeNews();
    expect(news === "nothing").toBe(number === 2 || number === 3);
    if (typeof news === "object") copy.write(news.changes, news.positions);
  }
  expect(new Checkpoints(copy).heldNumber()).toBe(4);
});
