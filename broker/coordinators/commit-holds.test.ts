import { SimWorld } from "@blumfeld/testing/commands/sim/world.ts";
import { expect, test } from "vitest";
import { CommitHolds, holdMsMax, settlingMsMax } from "./commit-holds.ts";

const shardWith = (...states: string[]) => ({
  currentState: "active",
  shard: { transactions: states.map((state) => ({ state })) },
});

function holdsOf(...shards: ReturnType<typeof shardWith>[]) {
  const world = new SimWorld(1, { keepsTrace: false });
  const process = { name: "broker", isAlive: true, pausedUntilMs: 0, wallSkewMs: 0 };
  const holds = new CommitHolds({ clock: world.clockOf(process), timers: world.timersOf(process) }, () => [...shards]);
  return { holds, shards, world };
}

test("commits wait until the last of several holds has ended", async () => {
  const { holds, world } = holdsOf(shardWith("Ongoing", "PrepareAbort"));
  expect([await holds.begin("a"), await holds.begin("b")]).toEqual([true, true]);
  await world.runUntil(3);
  const released = holds.released();
  await world.runUntil(10);
  expect([holds.end("a"), holds.end("a"), holds.isHeld]).toEqual([true, false, true]);
  expect([holds.end("b"), holds.isHeld, holds.delayMs]).toEqual([true, false, 7]);
  await released;
  await holds.begin("c");
  await world.runUntil(holdMsMax + 9);
  expect([holds.end("c"), holds.delayMs]).toEqual([true, 0]);
});

test("overlapping holds lapse together, and their holders learn of it", async () => {
  const { holds, world } = holdsOf();
  for (const round of [1, 2]) {
    await holds.begin("a");
    const released = holds.released();
    await world.runUntil(round * holdMsMax - 1);
    await holds.begin("b");
    await world.runUntil(round * holdMsMax);
    await released;
    expect([holds.end("a"), holds.end("b"), holds.delayMs]).toEqual([false, false, holdMsMax]);
  }
});

test("a hold begins when the earlier commits have their markers, and fails if a coordinator is not ready", async () => {
  const { holds, shards, world } = holdsOf(shardWith(), shardWith("Empty", "PrepareCommit"));
  const begin = () => holds.begin("a").then((isSettled) => [isSettled, world.nowMs]);
  const first = begin();
  world.at(9, null, () => shards[1]!.shard.transactions.pop());
  await world.runUntil(20);
  expect(await first).toEqual([true, 10]);
  shards[0]!.currentState = "loading";
  const second = begin();
  await world.runUntil(holdMsMax);
  expect(await second).toEqual([false, 20 + settlingMsMax]);
});

test("a hold is not kept if a coordinator has changed meanwhile", async () => {
  const { holds, shards } = holdsOf(shardWith(), shardWith());
  for (const change of [() => shards.splice(0, 1, shardWith()), () => shards.pop()]) {
    await holds.begin("a");
    change();
    expect(holds.end("a")).toBe(false);
  }
});
