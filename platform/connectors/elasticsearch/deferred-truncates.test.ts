// Tests when the documents from before a resync are deleted.
import { MemoryNoticeBoard } from "@blumfeld/service";
import { expect, test } from "vitest";
import { CopyNotices } from "../base/copy-notices.ts";
import type { CopyContext, TableChange } from "../base/copy-watch.ts";
import { resyncRowsHeader } from "../base/resync-end.ts";
import { DeferredTruncates, quietMsMin } from "./deferred-truncates.ts";

const places = [0, 1].map((partition) => ({ topic: "orders", partition }));

function change(partition: number, resyncId: string | null, rows = ""): TableChange {
  const whole = { headers: [{ name: resyncRowsHeader, value: Buffer.from(rows) }] };
  return { ...places[partition], resyncId, whole, record: { original: { offset: 5 } } } as unknown as TableChange;
}

function begun(partitionCount: number, notices?: MemoryNoticeBoard) {
  const world = { nowMs: 1, hasUnread: false };
  const worker = { hasUnread: async (some: unknown[]) => some.map(() => world.hasUnread) };
  const deferred = new DeferredTruncates(
    { assignment: () => places, worker, notices } as unknown as CopyContext,
    () => world.nowMs,
  );
  for (const { partition } of places) deferred.add(change(partition, "a"));
  return { deferred, world, dueCount: async () => (await deferred.due(() => partitionCount)).length };
}

test("a task with all partitions waits for the last row, and then for the rows of the other partitions", async () => {
  const { deferred, dueCount, world } = begun(2);
  deferred.onChange(change(1, "a"));
  world.nowMs += quietMsMin;
  expect(await dueCount()).toBe(0);
  deferred.onChange(change(0, "a", "3"));
  expect(await dueCount()).toBe(2);
  world.hasUnread = true;
  expect(await dueCount()).toBe(0);
  expect(deferred.onChange(change(1, null))).toBe("a");
  expect(await dueCount()).toBe(2);
});

test("a task that may never get the last row waits until no more rows come", async () => {
  const { deferred, dueCount, world } = begun(3);
  world.nowMs += quietMsMin;
  deferred.onChange(change(0, "a"));
  expect(await dueCount()).toBe(0);
  world.nowMs += quietMsMin;
  deferred.onChange(change(0, null));
  expect(await dueCount()).toBe(2);
});

test("no task deletes while all other partitions wait for the last row too", async () => {
  const board = new MemoryNoticeBoard();
  const { dueCount, world } = begun(4, board);
  const ofOthers = new CopyNotices(board);
  for (const partition of [2, 3]) ofOthers.awaitReading({ topic: "orders", table: "orders", partition });
  await ofOthers.store();
  world.nowMs += quietMsMin;
  expect(await dueCount()).toBe(0);
  await ofOthers.withdraw(["reading"], { topic: "orders", partition: 3 });
  expect(await dueCount()).toBe(2);
});

test("no offset passes a truncate that waits", () => {
  const { deferred } = begun(2);
  deferred.remove(places[1]!);
  expect([...deferred.safe(new Map(places.map((place) => [place, 9]))).values()]).toEqual([5, 9]);
  expect(deferred.onChange(change(1, null))).toBeNull();
});
