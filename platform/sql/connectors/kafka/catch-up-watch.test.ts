import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { AssignTimestamps } from "../../operators/elements/index.ts";
import { rowKinds } from "../../operators/index.ts";
import { CatchUpWatch } from "./catch-up-watch.ts";

const quiet = { position: 5, all: 1, isDelivering: false };

function watched() {
  let state = { ...quiet, nowMs: 0 };
  const reports: string[] = [];
  const search = vi.fn(async () => {});
  const at = (offset: number) => [{ topic: "t", partition: 0, offset }];
  const watch = new CatchUpWatch({
    consumer: {
      inputEnds: async () => ({
        timeMs: 0,
        ends: at(5),
        partitions: { own: 1, all: state.all, ownHash: 0, allHash: 0 },
      }),
      positions: () => at(state.position),
    },
    host: { logger: silentLogger, timers: systemTimers, now: () => state.nowMs },
    output: { onCaughtUp: async (split, timeMs) => void reports.push(`${split} ${timeMs}`) },
    idleMs: 1000,
    isDelivering: () => state.isDelivering,
    search,
  });
  function look(nowMs: number, change: Partial<typeof quiet> = {}): Promise<void> {
    state = { ...quiet, ...change, nowMs };
    return watch.look();
  }
  return { look, reports, search };
}

test("a partition is reported only when the brokers have been reachable for the idle time", async () => {
  const { look, reports } = watched();
  for (const nowMs of [0, 999, 1000, 4000, 7001, 8000, 8001]) await look(nowMs);
  expect(reports).toEqual(["t-0 1000", "t-0 4000", "t-0 8001"]);
});

test.each([{ position: 4 }, { isDelivering: true }, { all: 2 }])("a topic with %j is not quiet", async (change) => {
  const { look, reports, search } = watched();
  await look(0);
  await look(1000, change);
  expect(reports).toEqual([]);
  expect(search).toHaveBeenCalledTimes("all" in change ? 1 : 0);
});

test.each([
  [true, [89, 4989]],
  [false, [89, true]],
])("a silent partition that follows the clock (%s) sends %j", (followsClock, expected) => {
  const sent: unknown[] = [];
  const send = (value: unknown) => void sent.push(value);
  const assigner = new AssignTimestamps({ timeOf: null, outOfOrderMs: 10, idleMs: 1000 }, followsClock);
  assigner.output = { onRow() {}, onWatermark: send, onIdle: send };
  assigner.host = { now: () => 5000, onDropped() {} };
  assigner.onRow(rowKinds.insert, ["order", 100]);
  assigner.onWatermark(5999);
  assigner.onWatermark(6000);
  assigner.onClock(60_000);
  expect(sent).toEqual(expected);
});
