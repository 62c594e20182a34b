import { expect, test } from "vitest";
import type { Uuid } from "../base/index.ts";
import { ReportedLogs } from "./reported-logs.ts";

const topicId = "orders" as Uuid;
const broker = { id: 1, epoch: 10 };
const log = { topicId, partitionId: 0, leaderEpoch: 4, lastEpoch: 3, endOffset: 70, partitionEpoch: 8 };

function setUp(waitMs = 1000) {
  const clock = { nowMs: 0 };
  return { clock, logs: new ReportedLogs({ monotonicMs: () => clock.nowMs, waitMs: () => waitMs }) };
}

test("a report counts only for its registration and its leader epoch, and until the next heartbeat", () => {
  const { logs } = setUp();
  logs.onHeartbeat(broker, [log]);
  expect(logs.reportOf(broker, topicId, 0, log)).toEqual({ lastEpoch: 3, endOffset: 70, isOverdue: false });
  expect(logs.reportOf(broker, topicId, 0, { ...log, leaderEpoch: 5 })).toBe("unknown");
  expect(logs.reportOf({ id: 1, epoch: 11 }, topicId, 0, log)).toBe("unknown");
  logs.onHeartbeat(broker, []);
  expect(logs.reportOf(broker, topicId, 0, log)).toBe("unknown");
});

test("a heartbeat without the field shows a broker that never reports", () => {
  const { logs } = setUp();
  expect([logs.onHeartbeat(broker, null), logs.onHeartbeat(broker, null)]).toEqual([true, false]);
  expect(logs.reportOf(broker, topicId, 0, log)).toBe("unsupported");
});

test.each([
  [1000, 10, true],
  [1001, 10, false],
  [-1, 10, false],
  [1000, 11, false],
])("with a wait of %i ms, a report that is repeated after a second in epoch %i", (waitMs, epoch, isOverdue) => {
  const { clock, logs } = setUp(waitMs);
  logs.onHeartbeat(broker, [log]);
  clock.nowMs = 1000;
  logs.onHeartbeat({ id: 1, epoch }, [log]);
  expect(logs.reportOf({ id: 1, epoch }, topicId, 0, log)).toMatchObject({ isOverdue });
});

test("a change of the partition begins the wait again", () => {
  const { clock, logs } = setUp();
  const changed = { ...log, partitionEpoch: 9 };
  logs.onHeartbeat(broker, [log]);
  clock.nowMs = 1000;
  expect(logs.reportOf(broker, topicId, 0, changed)).toMatchObject({ isOverdue: false });
  logs.onHeartbeat(broker, [changed]);
  expect(logs.reportOf(broker, topicId, 0, changed)).toMatchObject({ isOverdue: false });
  clock.nowMs = 2000;
  expect(logs.reportOf(broker, topicId, 0, changed)).toMatchObject({ isOverdue: true });
});
