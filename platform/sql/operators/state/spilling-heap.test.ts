import { seededRandom } from "@blumfeld/core/base";
import { MemoryStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { finish } from "../base/backlog.ts";
import { ScratchStore } from "./scratch-store.ts";
import { SpillingHeap, TableHeaps } from "./spilling-heap.ts";
import { plainOnly } from "./value-codec.ts";

function open() {
  const store = new MemoryStore();
  const scratch = new ScratchStore(store, plainOnly);
  const heaps = new TableHeaps();
  const live = new Set<number>();
  const heap = new SpillingHeap<readonly [number]>({
    isBefore: ([one], [other]) => one < other,
    isLive: ([value]) => live.has(value),
    evictedWith: heaps,
  });
  return {
    heap,
    heaps,
    live,
    blockCount: () => [...store.range()].length,
    evict: () => finish(heaps.evict(scratch)),
    add(value: number): void {
      live.add(value);
      heap.push([value]);
    },
    remove(value: number): void {
      if (live.delete(value)) heap.onGone();
    },
  };
}

test("entries come in order, wherever they were in between", () => {
  const random = seededRandom(1);
  const { add, blockCount, evict, heap, heaps, live, remove } = open();
  const scattered = (at: number): number => ((at * 7919) % 10_007) - 5000;
  for (let at = 0; at < 5000; at++) {
    add(scattered(at));
    if (random.below(2) === 0) remove(scattered(random.below(at + 1)));
    if (at % 700 > 0) continue;
    expect(heap.first).toEqual([Math.min(...live)]);
    evict();
    expect([heap.sizeInMemory, heaps.bytes]).toEqual([0, 0]);
  }
  const wanted = [...live].sort((one, other) => one - other);
  expect(Array.from(wanted, () => heap.pop()![0])).toEqual(wanted);
  expect([heap.pop(), blockCount()]).toEqual([undefined, 0]);
});

test.each([false, true])("entries that have gone behind the first one do not pile up; with evictions: %s", (evicts) => {
  const { add, blockCount, evict, heap, remove } = open();
  add(-1);
  for (let at = 0; at < 20_000; at++) {
    add(at);
    remove(at - 300 < 0 ? Number.NaN : at - 300);
    if (evicts && at % 200 === 0) evict();
  }
  expect([heap.sizeInMemory < 1000, blockCount() < 6, heap.first]).toEqual([true, true, [-1]]);
});
