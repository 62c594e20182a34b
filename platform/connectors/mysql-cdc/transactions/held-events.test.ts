// Tests a transaction that outgrows the memory bound.
import { expect, test } from "vitest";
import { decodeAgain } from "../binlog/events.ts";
import { TableMaps } from "../binlog/table-map.ts";
import { HeldEvents } from "./held-events.ts";

const annotateRows = 160;

test("events of all sizes come back from the file unchanged, and in order", async () => {
  const sizes = Array.from({ length: 300 }, (_, index) => (index % 100 === 70 ? 2_000_000 : 100 + index * 150));
  const raws = sizes.map((size, index) => Buffer.alloc(size, index).fill(annotateRows, 4, 5));
  const memory = { bytes: 0, eventsMax: 0 };
  const held = new HeldEvents(memory);
  for (const [start, raw] of raws.entries())
    await held.add({ event: decodeAgain(raw, new TableMaps()), start, end: start + 1 });
  expect(held.inMemory).toBeNull();
  const read = [];
  for await (const block of held.blocks()) read.push(...block);
  await held.close();
  expect(read.map(({ end, event, start }) => [start, end, event.raw!.equals(raws[start]!)])).toEqual(
    raws.map((_, start) => [start, start + 1, true]),
  );
  expect(memory.bytes).toBe(0);
});
